package node

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/booking"
	"starling/node/problem"
)

// within is how soon promise 10 has whoever may begin begin.
const within = 5 * time.Second

// pollFor waits for work at an executor for as long as promise 10 allows.
func (w *world) pollFor(executor identity.UUID) *despatch.Despatch {
	w.t.Helper()
	d, _, err := w.Dispatch.Despatch(context.Background(), robot, executor, within)
	require.NoError(w.t, err)
	return d
}

// Promise 10: whoever accepts an offer that others' open offers delay hears when it really begins.
func TestPromise10AnAcceptTellsTheStartThatComes(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		w.offer(alice, request(4))
		later := w.offer(bob, request(4))
		assert.False(t, w.startsNow(later), "others hold as much as they may")
		assert.Contains(t, w.lastMessage(later), "if accepted now, it starts at "+ivoa.FormatInstant(w.site.Now().Time()))
		accepted, err := w.update(bob, later, ivoa.SessionAccepted)
		require.NoError(t, err)
		assert.True(t, w.startsNow(accepted))
	})
}

// Promise 10: what was booked at an executor that signs off begins at another at once.
func TestPromise10WhatWaitsForAnExecutorThatSignsOffBeginsAtAnother(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := onlyLent(t)
		first := w.lend()
		s := w.accepted(alice, request(3))
		offered := w.offer(alice, request(1))
		other := w.lend(second)
		require.NoError(t, w.Dispatch.SignOff(context.Background(), robot, first))
		d, _ := w.poll(other)
		require.NotNil(t, d)
		assert.Equal(t, s.UUID(), d.Session.UUID)
		assert.Equal(t, ivoa.SessionExpired, w.session(offered).Phase)
		assert.Contains(t, w.lastMessage(offered), "no longer accepts work")
		_, why := w.poll(first)
		assert.Equal(t, despatch.Reasons{despatch.ReasonSignedOff: 1}, why)
		assert.Equal(t, problem.CodeNotFound, codeOf(w.Dispatch.SignOff(context.Background(), thief, other)))
		w.lend()
		s = w.accepted(alice, request(4))
		d, _ = w.poll(first)
		require.NotNil(t, d, "registering takes it back")
		assert.Equal(t, s.UUID(), d.Session.UUID)
	})
}

// Promise 10: what is due at an executor that doesn't come begins at one that waits for work.
func TestPromise10WhatIsDueAtALostExecutorBeginsAtAnother(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := onlyLent(t)
		w.lend()
		s := w.accepted(alice, request(3))
		d := w.pollFor(w.lend(second))
		require.NotNil(t, d)
		assert.Equal(t, s.UUID(), d.Session.UUID)
		_, err := w.Dispatch.Complete(context.Background(), robot, ref(t, d), completion(d, despatch.Completed))
		require.NoError(t, err)
		w.audit()
	})
}

// Promise 10: an attempt that was lost with its executor is followed by one at another.
func TestPromise10ALostExecutorsSessionIsTriedAtAnother(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := onlyLent(t)
		lost := w.lend(func(r *despatch.Registration) { r.LeaseSeconds = 10 })
		s := w.accepted(alice, request(3))
		_, _ = w.poll(lost)
		other := w.lend(second)
		time.Sleep(w.options.Sessions.LeaseMin)
		d := w.pollFor(other)
		require.NotNil(t, d)
		assert.Equal(t, s.UUID(), d.Session.UUID)
	})
}

// Promise 10: a session outlives the windows of the executor that it is booked at.
func TestPromise10WindowsThatHavePassedEndNoSession(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := onlyLent(t)
		e := w.lend()
		s := w.accepted(alice, request(1, w.startingWithin(7*24*time.Hour)))
		passed := func(r *despatch.Registration) {
			r.Windows = []despatch.Window{{Start: w.site.Now().Time().Add(-time.Hour), End: w.site.Now().Time().Add(-time.Minute)}}
		}
		w.lend(passed)
		synctest.Wait()
		assert.False(t, w.session(s).Phase == ivoa.SessionFailed)
		d, _ := w.poll(e)
		assert.Nil(t, d)
		d = w.pollFor(w.lend(second))
		require.NotNil(t, d)
		assert.Equal(t, s.UUID(), d.Session.UUID)
	})
}

// Promise 10: room that appears at an executor is for what waits at any other.
func TestPromise10WhatWaitsBehindOthersBeginsWhereRoomAppears(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := onlyLent(t)
		busy := w.lend()
		w.accepted(alice, request(4))
		require.NotNil(t, w.pollFor(busy))
		waits := w.accepted(alice, request(4))
		d := w.pollFor(w.lend(second))
		require.NotNil(t, d, "it waits for %s", waits.Schedule.Available.Start)
		assert.Equal(t, waits.UUID(), d.Session.UUID)
	})
}

// Where two executors have one name, neither ends what the other runs.
func TestTwoExecutorsOfOneNameKeepTheirWork(t *testing.T) {
	for name, instances := range map[string][2]string{"told apart": {"a", "b"}, "not told apart": {}} {
		t.Run(name, func(t *testing.T) {
			inTime(t, func(t *testing.T) {
				w := onlyLent(t)
				e := w.lend(func(r *despatch.Registration) { r.Instance = instances[0] })
				w.accepted(alice, request(1))
				d, _ := w.poll(e)
				require.NotNil(t, d)
				other := w.lend(func(r *despatch.Registration) { r.Instance, r.Holding = instances[1], []string{} })
				assert.Equal(t, instances[0] == instances[1], e == other)
				time.Sleep(booking.RenewSeconds / 2 * time.Second)
				_, err := w.Dispatch.Report(context.Background(), robot, ref(t, d), despatch.Updates{Fence: d.Fence}, 0)
				assert.NoError(t, err)
			})
		})
	}
}
