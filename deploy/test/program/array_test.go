package program

import (
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// array is the timing that asks for one.
func array(indices string) object {
	return object{"requested": object{"duration": "PT1M"}, "timing": object{"kind": "urn:starling:timing:array-1.0", "indices": indices}}
}

// Promise 2: a node that is killed in the middle of an array makes none of its runs twice, and
// forgets none.
func TestPromise2KilledInTheMiddleOfAnArrayEachIndexRunsOnce(t *testing.T) {
	t.Parallel()
	n, g := start(t), newGate(t)
	host, port, _ := net.SplitHostPort(g.listener.Addr().String())
	const runs = 40
	request := work{command: sh(`exec 3<>/dev/tcp/%s/%s; echo run $STARLING_ARRAY_INDEX >&3; echo began >&3; sleep 0.05`, host, port)}.
		with(object{"schedule": array(fmt.Sprintf("1-%d", runs))})
	began := time.Now()
	var of session
	answer := n.do("POST", "/direct", request)
	require.Equal(t, 303, answer.Status, "%s", answer.Body)
	answer.into(t, &of)
	assert.Less(t, time.Since(began), 5*time.Second, "nobody waits for the runs")
	for _, some := range []int{5, 17} {
		g.began(some)
		n.Kill()
		n.Start()
	}
	n.await(of.Meta.UUID, "COMPLETED")
	for i := range runs {
		assert.Equal(t, 1, g.count(fmt.Sprintf("run %d", i+1)), "run %d", i+1)
	}
}

// The store lags behind the node's decisions here, which it doesn't in the simulation.
func TestAnArrayIsChangedWhileItsRunsStart(t *testing.T) {
	t.Parallel()
	n := start(t)
	for range 12 {
		id := strings.TrimSpace(n.starling("run", "--detach", "--array", "1-16", "--", "true").out)
		changed := n.starling("change", id, "--memory", "2")
		assert.NotContains(t, changed.err, "not all of its runs")
		n.starling("cancel", id)
		n.await(id, "CANCELLED", "COMPLETED")
	}
}
