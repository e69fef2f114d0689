package program

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Promise 2: kill -9 finds sessions at every step of their lives. Nothing that was
// accepted is lost, what was cancelled is stopped (promise 7), and the work is done
// once, recorded once and charged once (promises 3 and 4).
func TestPromise2KilledWithSessionsAtEveryStepNothingIsLostOrDoneTwice(t *testing.T) {
	t.Parallel()
	n := start(t)
	begin := func() (*gate, string) {
		g := newGate(t)
		id := n.accept(work{command: g.program()})
		g.began(1)
		n.await(id, "RUNNING")
		return g, id
	}
	completed := newGate(t)
	completed.Open()
	done := n.accept(work{command: completed.program()})
	n.await(done, "COMPLETED")
	goesOn, running := begin()
	ends, ending := begin()
	stops, cancelled := begin()
	data, fetches := newSlowFile(t, strings.Repeat("0123456789", 100_000)), newGate(t)
	fetches.Open()
	program := fetches.program()
	program[2] += "; sha256sum < input/data.txt > sum.txt"
	fetching := n.accept(work{command: program, data: data.URL})
	data.began(1)
	n.await(fetching, "PREPARING")
	later := n.accept(work{command: sh("true"), start: time.Now().Add(time.Hour).UTC().Format(time.RFC3339) + "/PT1M"})
	taken, waits := newGate(t), newGate(t)
	offered := n.own(n.ask(work{command: taken.program()}))
	accepted := n.accept(work{command: waits.program()})
	require.Equal(t, 200, n.setPhase(cancelled, "CANCELLED").Status)

	n.Kill()
	assert.Equal(t, 1, goesOn.waiting(), "the program goes on without the node")
	ends.Open()
	eventually(t, "a program to end meanwhile", func() bool { return ends.waiting() == 0 })
	n.Start()

	n.await(running, "RUNNING")
	n.await(later, "WAITING")
	require.Equal(t, 200, n.setPhase(later, "CANCELLED").Status)
	require.Equal(t, 200, n.setPhase(offered, "ACCEPTED").Status, "the offer stands")
	n.await(cancelled, "CANCELLED")
	eventually(t, "the program to be stopped", func() bool { return stops.waiting() == 0 })
	assert.Zero(t, stops.count("ended"))
	data.release()
	for _, g := range []*gate{goesOn, taken, waits} {
		g.Open()
	}
	all := map[string]*gate{done: completed, running: goesOn, ending: ends, fetching: fetches, offered: taken, accepted: waits}
	for id := range all {
		n.await(id, "COMPLETED")
	}
	for id, g := range all {
		n.ranOnce(id, "COMPLETED")
		assert.Equal(t, 1, g.count("began"), "how often the program began")
		assert.Equal(t, 1, g.count("ended"), "how often the program ended")
		assert.Equal(t, "done\n", n.file(id, "result.txt"))
	}
	assert.Equal(t, "ABANDONED", n.ranOnce(cancelled, "CANCELLED").Phase)
	assert.Contains(t, n.file(fetching, "sum.txt"), data.sum)
}

// The shim and the program die too: as when the machine's memory runs out.
func TestPromise2WorkThatDiedWithTheNodeIsDoneAgain(t *testing.T) {
	t.Parallel()
	n, g := start(t), newGate(t)
	id := n.accept(work{command: g.program()})
	g.began(1)
	n.await(id, "RUNNING")
	n.Kill()
	for _, p := range processesOf(n.Data) {
		kill(t, p.pid)
	}
	eventually(t, "everything to be dead", func() bool { return len(processesOf(n.Data)) == 0 })
	g.Open()
	n.Start()
	n.await(id, "COMPLETED")
	n.settled()
	history := n.history(id)
	require.Len(t, history, 2)
	for _, a := range history {
		assert.Contains(t, map[int][]string{1: {"ABANDONED", "FAILED", "STALLED"}, 2: {"COMPLETED"}}[a.Attempt], a.Phase)
	}
	assert.Equal(t, "done\n", n.file(id, "result.txt"))
}
