package node

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/accounting"
	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/consensus"
	"starling/federation/identity"
	"starling/node/engine"
)

func TestQueuedSessionsLeaveMemoryAndStayLive(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		pagedOut := func() (n int) {
			w.keepAlive(time.Second)
			w.site.Engine.Decide(func(tx *engine.Tx) { n = len(tx.PagedOut()) })
			return n
		}
		sessions := w.flood(alice, 5, 8)
		assert.Equal(t, 4, pagedOut(), "the first has a slot")
		w.crash()
		assert.Equal(t, 4, pagedOut())
		assert.Equal(t, 5, w.Unfinished())

		id, err := identity.ParseUUID(sessions[2].UUID())
		require.NoError(t, err)
		_, err = w.Sessions.Update(context.Background(), alice, id, ivoa.SetPhase(ivoa.SessionCancelled), "")
		require.NoError(t, err)
		assert.Equal(t, 3, pagedOut())
		assert.Equal(t, "aaaa", w.turns(4))
		assert.Zero(t, w.Unfinished())
		w.audit()
	})
}

// slowStart is a record that waits before it is read.
type slowStart struct {
	*consensus.Local
	wait func()
}

func (s slowStart) View(ctx context.Context, read func(accounting.View) error) error {
	s.wait()
	return s.Local.View(ctx, read)
}

func TestAStartThatTakesLongerThanALeaseLosesNoAttempt(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		w.flood(alice, 1, 8)
		d := w.takeWork()
		w.startTakes = 5 * time.Minute
		w.crash()
		time.Sleep(time.Second)
		w.site.Engine.Decide(func(tx *engine.Tx) { assert.Len(t, w.Dispatch.Attempts(tx), 1) })
		w.flood(bob, 1, 8) // the executor counts as alive
		_, err := w.complete(d, completion(d, despatch.Completed))
		require.NoError(t, err)
	})
}
