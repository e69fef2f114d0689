package flock

import (
	"io"
	"net/http"
	"slices"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// leader is the node that leads, once there is one and all of these say so.
func (f *flock) leader(of ...*node) *node {
	f.t.Helper()
	var leader string
	eventually(f.t, "a leader", func() bool {
		leader = ""
		for _, n := range of {
			var log struct{ Leader string }
			n.get(operator, "/federation/log", &log)
			if log.Leader == "" || leader != "" && leader != log.Leader {
				return false
			}
			leader = log.Leader
		}
		return true
	})
	return f.nodes[slices.IndexFunc(f.nodes, func(n *node) bool { return n.name == leader })]
}

func TestPromise6ALeaderThatStopsHandsOverBeforeItWaitsForRequestsUnderWay(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		f := newFive(t)
		old := f.leader(f.nodes...)

		// A user whose question isn't all there yet: the node waits for the rest of it. The
		// first half goes out once the node reads it.
		rest, question := io.Pipe()
		r, err := http.NewRequestWithContext(t.Context(), "POST", old.config.URL+"/maintenance", rest)
		require.NoError(t, err)
		r.Header.Set("Authorization", "Bearer "+old.token(operator))
		r.Header.Set("Expect", "100-continue")
		answered := make(chan int, 1)
		var waits sync.WaitGroup
		t.Cleanup(func() { _ = question.Close(); waits.Wait() })
		waits.Go(func() {
			defer close(answered)
			if answer, err := f.transport().RoundTrip(r); err == nil {
				answered <- answer.StatusCode
				_ = answer.Body.Close()
			}
		})
		_, err = question.Write([]byte(`{"reason": "slow",`))
		require.NoError(t, err)

		others, stopped := f.but(old), make(chan struct{})
		waits.Go(func() { defer close(stopped); old.down() })
		eventually(t, "another leader", func() bool { return f.leader(others...) != old })
		select {
		case <-answered:
			assert.Fail(t, "the old leader had answered all before another led")
		case <-stopped:
			assert.Fail(t, "the old leader had ended before another led")
		default:
		}
		_, err = question.Write([]byte(`"executor": "none"}`))
		require.NoError(t, err)
		require.NoError(t, question.Close())
		assert.NotZero(t, <-answered, "who asked is answered")
		<-stopped
	})
}
