package program

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// threeSites starts a federation that takes over from a lost site as soon as it may.
func threeSites(t *testing.T) (f *federation, a, b, c *Node) {
	f = federate(t, 3, "--set", "sessions.takeover=10s")
	f.allVote()
	return f, f.nodes[0], f.nodes[1], f.nodes[2]
}

// name is the name of the node's site.
func (n *Node) name() string {
	for name, m := range n.members() {
		if m.Self {
			return name
		}
	}
	n.t.Fatal("the node doesn't list itself")
	return ""
}

// must runs a command line that has to succeed, and returns its output.
func (n *Node) must(args ...string) string {
	n.t.Helper()
	said := n.starling(args...)
	require.Zero(n.t, said.status, "starling %s: %s", strings.Join(args, " "), said.err)
	return strings.TrimSpace(said.out)
}

// submit has the broker choose a site for a command, and returns the session.
func (n *Node) submit(flags string, command ...string) string {
	n.t.Helper()
	return n.must(append(append([]string{"run", "--detach"}, strings.Fields(flags)...), append([]string{"--"}, command...)...)...)
}

// occupy fills sites until their gates open.
func occupy(t *testing.T, duration string, nodes ...*Node) (gates []*gate) {
	for _, n := range nodes {
		g := newGate(t)
		n.submit("--cores 8 --for "+duration+" --site "+n.name(), g.program()...)
		g.began(1)
		gates = append(gates, g)
	}
	return gates
}

// onlyAt runs submit while all other sites are drained, so that its sessions begin at one site but aren't bound to it.
func (f *federation) onlyAt(site *Node, submit func()) {
	for _, n := range f.nodes {
		if n != site {
			n.must("drain")
		}
	}
	submit()
	for _, n := range f.nodes {
		if n != site {
			n.must("resume")
		}
	}
}

// completedOnce waits for a session's one attempt that counts, and returns it.
func (n *Node) completedOnce(id string) (counted attempt) {
	n.t.Helper()
	completed := func(a attempt) bool { return a.Phase == "COMPLETED" && !a.Pending }
	eventually(n.t, "the history of "+id, func() bool { return countFunc(n.history(id), completed) > 0 })
	require.Equal(n.t, 1, countFunc(n.history(id), completed))
	for _, a := range n.history(id) {
		if completed(a) {
			counted = a
		} else {
			assert.Empty(n.t, a.Charges, "attempt %d", a.Attempt)
		}
	}
	n.chargedOnce(counted)
	return counted
}

func TestPromise16AWaitingJobMovesToASiteThatBecomesIdle(t *testing.T) {
	t.Parallel()
	f, a, b, c := threeSites(t)
	gates := append(occupy(t, "1h", a), occupy(t, "2h", b, c)...)
	input := filepath.Join(t.TempDir(), "input.txt")
	require.NoError(t, os.WriteFile(input, []byte("sent along\n"), 0o600))
	free := a.submit("--name free --data "+input, "sh", "-c", "cat input/*; echo result > result.txt")
	named := a.submit("--site "+a.name(), "true")
	chosen := a.accept(work{command: []string{"true"}})
	followed := make(chan said)
	go func() { followed <- c.starling("logs", "--follow", free) }()

	gates[1].Open()
	assert.Equal(t, said{out: "sent along\n"}, <-followed)
	for _, n := range f.nodes {
		n.must("wait", "free")
		assert.Equal(t, b.name(), n.completedOnce(free).Node)
		assert.Equal(t, "result\n", n.file(free, "result.txt"))
		assert.Contains(t, n.must("explain", free), "moved from "+a.name()+" to "+b.name())
		assert.Equal(t, 1, strings.Count(n.must("sessions"), "free"))
	}
	assert.Equal(t, "WAITING", c.session(named).Phase, "it names its site")
	assert.Equal(t, "WAITING", c.session(chosen).Phase, "its user chose the offer")

	a.must("drain")
	c.await(chosen, "COMPLETED")
	assert.Equal(t, b.name(), c.completedOnce(chosen).Node)
	assert.Equal(t, "WAITING", c.session(named).Phase)
	c.must("cancel", named)
	a.must("resume")
	gates[0].Open()
	gates[2].Open()
	a.settled()
	f.sameEverywhere()
}

func TestPromise10TheWorkOfAKilledSiteGoesOnElsewhere(t *testing.T) {
	t.Parallel()
	f, a, b, c := threeSites(t)
	g, unwanted := newGate(t), newGate(t)
	input := filepath.Join(t.TempDir(), "input.txt")
	require.NoError(t, os.WriteFile(input, []byte("sent along\n"), 0o600))
	host, port, _ := net.SplitHostPort(g.listener.Addr().String())
	var running, once, cancelled, after, array string
	f.onlyAt(a, func() {
		running = a.submit("--name running --data "+input, sh(`echo attempt $STARLING_ATTEMPT; %s; cat input/*`, g.program()[2])...)
		once = a.submit("--name once --no-restart", unwanted.program()...)
		cancelled = a.submit("--name cancelled", unwanted.program()...)
		after = a.submit("--after "+running, "echo", "afterwards")
		array = a.submit("--array 1-8", sh(`exec 3<>/dev/tcp/%s/%s; echo began >&3; [ $STARLING_ARRAY_INDEX -lt 5 ] || read -r go <&3; echo run $STARLING_ARRAY_INDEX >&3`, host, port)...)
		g.began(9)
		unwanted.began(2)
		eventually(t, "four runs to be on record", func() bool {
			return countFunc(b.history(""), func(a attempt) bool { return a.Phase == "COMPLETED" }) == 4
		})
	})
	eventually(t, "a second copy of the upload", func() bool { return b.hasUpload()+c.hasUpload() > 0 })
	lost := a.name()
	waited := make(chan said)
	go func() { waited <- b.starling("wait", running) }()
	follower, followed := c.follow(running)
	eventually(t, "the first line to reach its reader", func() bool { return followed() == "attempt 1\n" })
	eventually(t, "the readers to be passed on", func() bool { return a.metric("starling_http_streams") >= 2 })
	a.Kill()

	eventually(t, "the loss to be told", func() bool { return strings.Contains(c.starling("sessions").err, lost+" is unreachable since") })
	assert.Regexp(t, `RUNNING.*once|once.*RUNNING`, c.must("sessions"))
	c.must("cancel", "cancelled")
	assert.Equal(t, "CANCELLED", c.session(cancelled).Phase)

	g.began(9 + 5)
	g.Open()
	for _, id := range []string{running, after, array} {
		c.must("wait", id)
	}
	told := <-waited
	assert.Zero(t, told.status, told.err)
	assert.Contains(t, oneLine(told.err), lost+" is unreachable since")
	assert.NoError(t, follower.Wait())
	assert.Equal(t, "attempt 1\nattempt 2\nsent along\n", followed())
	assert.Equal(t, "attempt 2\nsent along", b.must("logs", running))
	assert.NotEqual(t, lost, b.completedOnce(running).Node)
	assert.Len(t, b.history(running), 2)
	for i := 1; i < 5; i++ {
		assert.Equal(t, 1, g.count(fmt.Sprint("run ", i)), "run %d had ended before", i)
	}
	eventually(t, "the reason", func() bool { return strings.Contains(oneLine(c.must("explain", once)), "it must not run twice") })
	assert.Contains(t, c.must("explain", once), "at "+lost+": RUNNING")
	assert.Equal(t, 2, unwanted.count("began"))

	b.must("nodes", "remove", lost)
	assert.NotZero(t, c.starling("wait", once).status)
	assert.Regexp(t, `once.*FAILED`, c.must("sessions"))
	b.settled()
	unwanted.Open()
}

// follow starts `starling logs --follow`. printed returns its output so far.
func (n *Node) follow(id string) (follower *exec.Cmd, printed func() string) {
	out, err := os.Create(filepath.Join(n.t.TempDir(), "followed"))
	require.NoError(n.t, err)
	defer out.Close()
	follower = exec.CommandContext(n.t.Context(), binary, "logs", "--follow", id)
	follower.Env, follower.Stdout = append(os.Environ(), n.clientEnv()...), out
	require.NoError(n.t, follower.Start())
	return follower, func() string {
		text, err := os.ReadFile(out.Name())
		require.NoError(n.t, err)
		return string(text)
	}
}

func oneLine(text string) string { return strings.Join(strings.Fields(text), " ") }

// hasUpload counts the uploaded files that a node has.
func (n *Node) hasUpload() int {
	files, _ := filepath.Glob(filepath.Join(n.Data, "user-files", "*", "*"))
	return len(files)
}

func TestASiteThatComesBackStopsWhatWasTakenFromIt(t *testing.T) {
	t.Parallel()
	f, a, b, _ := threeSites(t)
	finished, running := newGate(t), newGate(t)
	var first, second string
	f.onlyAt(a, func() {
		first, second = a.submit("", finished.program()...), a.submit("", running.program()...)
		finished.began(1)
		running.began(1)
		eventually(t, "both to be on record", func() bool { return len(b.history("")) == 2 })
	})
	frozen := a.name()
	require.NoError(t, syscall.Kill(a.Pid(), syscall.SIGSTOP)) // its programs go on
	finished.began(2)
	running.began(2)
	finished.Open()
	b.await(first, "COMPLETED")
	require.NoError(t, syscall.Kill(a.Pid(), syscall.SIGCONT))

	eventually(t, "the first attempt to be stopped", func() bool { return running.waiting() == 1 })
	running.Open()
	for _, n := range f.nodes {
		for _, id := range []string{first, second} {
			n.await(id, "COMPLETED")
			assert.NotEqual(t, frozen, n.completedOnce(id).Node)
			assert.Equal(t, 1, countFunc(n.history(id), func(a attempt) bool { return a.Superseded && a.Node == frozen }))
		}
	}
	assert.Equal(t, 1, running.count("ended"))
	assert.Contains(t, b.must("history"), "SUPERSEDED")
	a.settled()
	f.sameEverywhere()
}

// Unlike in the simulation, the timers of a stopped process jump, and it finds old heartbeats in its sockets.
func TestPromise7AStoppedNodeStartsNoJobThatWasCancelledMeanwhile(t *testing.T) {
	t.Parallel()
	_, a, b, _ := threeSites(t)
	name, filler := a.name(), occupy(t, "1h", a)[0]
	id := a.submit("--site "+name, "true")
	a.must("history", "--consistency", "strong")
	require.NoError(t, syscall.Kill(a.Pid(), syscall.SIGSTOP))
	filler.Open()
	eventually(t, "b to miss the node", func() bool { return strings.Contains(oneLine(b.starling("sessions").err), "unreachable since") })
	b.must("cancel", id)
	require.NoError(t, syscall.Kill(a.Pid(), syscall.SIGCONT))

	b.completedOnce(a.submit("--cores 8 --site "+name, "true"))
	a.await(id, "CANCELLED")
	assert.Empty(t, b.history(id))
}

func TestACheckpointFollowsItsJobToAnotherSite(t *testing.T) {
	t.Parallel()
	f, a, b, c := threeSites(t)
	g := newGate(t)
	reaches := func(count string) {
		t.Helper()
		eventually(t, "the job to count to "+count, func() bool { return g.count("at "+count) > 0 })
	}
	var id string
	f.onlyAt(a, func() { id = a.submit("", g.counter()...) })
	c.must("drain")
	reaches("3")
	a.must("drain", "--stop")
	reaches("6")
	c.must("resume")
	b.must("drain", "--stop")
	reaches("9")
	g.Open()
	a.must("wait", id)
	assert.Equal(t, "counted to 9", a.must("logs", id))
	assert.Equal(t, c.name(), a.completedOnce(id).Node)
}

func TestAProgramThatMustNotRunTwiceFailsWhenItIsStopped(t *testing.T) {
	t.Parallel()
	n, g := start(t), newGate(t)
	id := n.submit("--no-restart", g.program()...)
	g.began(1)
	n.must("drain", "--stop")
	n.await(id, "FAILED")
	assert.Contains(t, oneLine(n.must("explain", id)), "it must not run twice")
	assert.Equal(t, 1, g.count("began"))
}

func TestANodeThatHasLostItsDiskRunsItsSessionsAgain(t *testing.T) {
	t.Parallel()
	f, a, b, _ := threeSites(t)
	g := newGate(t)
	var id string
	f.onlyAt(b, func() { id = b.submit("", g.program()...) })
	fixed := b.submit("--site "+b.name(), g.program()...)
	g.began(2)
	eventually(t, "both to be on record", func() bool { return len(a.history("")) == 2 })
	b.Kill()
	require.NoError(t, os.RemoveAll(b.Data))
	b.Start()
	g.began(3)
	g.Open()
	a.must("wait", id)
	a.completedOnce(id)
	a.await(fixed, "FAILED")
	assert.Contains(t, oneLine(a.must("explain", fixed)), "has lost its store")
	assert.Contains(t, a.must("sessions"), "FAILED")
}
