package node

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/ivoa"
	"starling/api/wire"
	"starling/node/broker/booking"
	"starling/node/broker/sessions"
	"starling/node/store"
)

// What a site has is what executors offer, and its operator hears when nobody can do the work.
func TestASiteWithoutExecutorsSaysSo(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		assert.Empty(t, w.Warnings())
		s := w.accepted(alice, request(1))
		time.Sleep(2 * booking.AliveFor.Duration())
		fast, _ := w.Digest()
		assert.Zero(t, fast.Capacity.Cores, "nobody is there")
		require.Len(t, w.Warnings(), 2)
		assert.Contains(t, w.Warnings()[0], "no executor is connected")
		assert.Contains(t, w.Warnings()[1], "1 job waits for an executor that can run it")
		w.lend()
		fast, _ = w.Digest()
		assert.EqualValues(t, 4, fast.Capacity.Cores, "the machine's own cores aren't added")
		d := w.pollFor(w.lend())
		require.NotNil(t, d)
		assert.Equal(t, s.UUID(), d.Session.UUID)
	})
}

// Operators see of everybody's sessions where they are, and why they wait; users don't.
func TestOperatorsSeeWhereSessionsAreAndWhyTheyWait(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := onlyLent(t)
		e := w.lend()
		w.accepted(alice, request(4))
		require.NotNil(t, w.pollFor(e))
		w.accepted(bob, request(4))
		synctest.Wait()
		list, err := w.Sessions.Sessions(t.Context(), operator, sessions.SessionFilter{}, "", 10)
		require.NoError(t, err)
		require.Len(t, list.Sessions, 2)
		assert.Equal(t, map[string]string{"user": "bob", "executor": "lt-1", "reason": "resources"}, placeOf(list.Sessions[0]))
		assert.Equal(t, map[string]string{"user": "alice", "executor": "lt-1", "reason": ""}, placeOf(list.Sessions[1]))
		_, err = w.update(bob, list.Sessions[0], ivoa.SessionCancelled)
		require.NoError(t, err)
		synctest.Wait()
		list, err = w.Sessions.Sessions(t.Context(), operator, sessions.SessionFilter{}, "", 10)
		require.NoError(t, err)
		assert.Equal(t, map[string]string{"user": "bob", "executor": "", "reason": ""}, placeOf(list.Sessions[0]))
		list, err = w.Sessions.Sessions(t.Context(), alice, sessions.SessionFilter{}, "", 10)
		require.NoError(t, err)
		assert.Nil(t, placeOf(list.Sessions[0]))
	})
}

func placeOf(s *ivoa.Session) map[string]string {
	for _, m := range s.Meta.Messages {
		if m.Kind == store.MessageQueue {
			return m.Values
		}
	}
	return nil
}

func TestADrainedNodeIsNotAskedByOthers(t *testing.T) {
	w := newWorld(t)
	_, err := w.Maintenance().Drain(t.Context(), operator, wire.Closure{Reason: "power"})
	require.NoError(t, err)
	fast, _ := w.Digest()
	assert.True(t, fast.Closed)
	assert.Equal(t, []string{"test takes no new work: power"}, w.Warnings())
}
