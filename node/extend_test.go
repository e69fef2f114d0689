package node

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/accounting"
	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/policy"
	"starling/node/problem"
	"starling/node/site"
	"starling/node/store"
)

func (w *world) extend(caller identity.Caller, s *ivoa.Session, to time.Duration) (*ivoa.Session, error) {
	return w.Sessions.Update(context.Background(), caller, id(w.t, s), ivoa.SetDuration(to), "")
}

// behind has the site at work for ten minutes, and a session of a minute wait for that.
func (w *world) behind(caller identity.Caller) (first *despatch.Despatch, waits *ivoa.Session) {
	w.accepted(bob, request(8, func(r *ivoa.ExecutionRequest) { r.Schedule.Requested.Duration = "PT10M" }))
	first = w.takeWork()
	return first, w.accepted(caller, request(8))
}

// booked is for how long a session has its executor.
func (w *world) booked(s *ivoa.Session) time.Duration {
	defer w.hold()()
	b, _ := w.booking.Pools(w.tx)[identity.UUID{}].Timeline.Booking(store.EntryID(id(w.t, s)))
	return b.Slot.Length().Duration()
}

func lengthOf(s *ivoa.Session) string { return s.Schedule.Available.Duration }

func TestExtendWhatWaits(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		first, s := w.behind(alice)
		extended, err := w.extend(alice, s, 2*time.Hour)
		require.NoError(t, err)
		assert.Equal(t, "PT2H", lengthOf(extended))
		assert.Equal(t, s.Schedule.Available.Start, extended.Schedule.Available.Start)
		assert.Contains(t, extended.Costs, func() ivoa.CostItem {
			cost := ivoa.NewFloatCost(ivoa.CostMonetary, 8*7200*0.01)
			cost.Description = "EUR"
			return cost
		}())

		// The same again changes nothing, and others begin behind it.
		_, err = w.extend(alice, s, 2*time.Hour)
		require.NoError(t, err)
		next := w.accepted(bob, request(8))
		assert.Greater(t, next.Schedule.Preparing.Start, w.session(s).Schedule.Releasing.Start)

		w.crash()
		w.register()
		assert.Equal(t, "PT2H", lengthOf(w.session(s)))
		_, err = w.complete(first, completion(first, despatch.Completed))
		require.NoError(t, err)
		d := w.takeWork()
		assert.Equal(t, s.UUID(), d.Session.UUID)
		assert.EqualValues(t, 7200, d.WalltimeSeconds)
	})
}

func TestExtendWhatRuns(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		s := w.accepted(alice, request(8, func(r *ivoa.ExecutionRequest) { r.Schedule.Requested.Duration = "PT10M" }))
		d := w.takeWork()
		_, err := w.report(d, despatch.ActionStarted, "run")
		require.NoError(t, err)
		// heartbeat is the answer to an executor that goes by a walltime, and how long it took.
		heartbeat := func(knows float64) (despatch.UpdatesAnswer, time.Duration) {
			began := time.Now()
			answer, err := w.Dispatch.Report(context.Background(), builtIn, ref(t, d), despatch.Updates{Fence: d.Fence, WalltimeSeconds: knows}, 20*time.Second)
			assert.NoError(t, err)
			return answer, time.Since(began)
		}
		var held despatch.UpdatesAnswer
		var took time.Duration
		var holding sync.WaitGroup
		holding.Go(func() { held, took = heartbeat(600) })
		synctest.Wait()
		extended, err := w.extend(alice, s, time.Hour)
		require.NoError(t, err)
		assert.Equal(t, "PT1H", lengthOf(extended))
		holding.Wait()
		assert.EqualValues(t, 3600, held.WalltimeSeconds)
		assert.Zero(t, took, "the executor hears of it at once")
		next := w.accepted(bob, request(8))
		assert.GreaterOrEqual(t, next.Schedule.Preparing.Start, w.session(s).Schedule.Releasing.Start)

		w.crash()
		w.register()
		again, took := heartbeat(600)
		assert.EqualValues(t, 3600, again.WalltimeSeconds)
		assert.Zero(t, took, "it may not have had the answer")
		var stopped time.Duration
		for began := time.Now(); again.Stop == nil; again, _ = heartbeat(3600) {
			stopped = time.Since(began)
		}
		assert.InDelta(t, time.Hour, stopped, float64(time.Minute))
		_, err = w.extend(alice, s, 2*time.Hour)
		assert.Contains(t, conflictOf(t, err).Detail, "is being stopped")
	})
}

func TestExtendWhatRunsTakesNobodysRoom(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		s := w.accepted(alice, request(8, func(r *ivoa.ExecutionRequest) { r.Schedule.Requested.Duration = "PT10M" }))
		w.takeWork()
		next := w.accepted(bob, request(8, func(r *ivoa.ExecutionRequest) {
			r.Schedule.Requested.Start = ivoa.FormatInstant(time.Now().Add(30*time.Minute)) + "/PT1M"
		}))
		_, err := w.extend(alice, s, time.Hour)
		assert.Contains(t, conflictOf(t, err).Detail, "for 29m in all")
		_, err = w.extend(alice, s, 29*time.Minute)
		require.NoError(t, err)
		assert.Equal(t, next.Schedule, w.session(next).Schedule)
	})
}

// An executor that was written for an earlier version ends the program when the time is up that
// it was told first, also when it has been replaced since.
func TestExtendNothingThatAnOldExecutorRuns(t *testing.T) {
	w := newWorld(t)
	_, _, err := w.Dispatch.Register(context.Background(), builtIn, despatch.Registration{
		Name: "process", Kinds: testKinds, Capacity: despatch.Capacity{Cores: 8, Memory: 16, Storage: 100}, Protocol: despatch.ProtocolLonger - 1,
	})
	require.NoError(t, err)
	s := w.accepted(alice, request(1))
	w.takeWork()
	w.register()
	_, err = w.extend(alice, s, time.Hour)
	assert.Contains(t, conflictOf(t, err).Detail, "executor process is too old to extend a running job")
	assert.Equal(t, "PT1M", lengthOf(w.session(s)))
}

func TestExtendTakesNobodysRoom(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		_, s := w.behind(alice)
		begins, err := ivoa.ParseInterval(s.Schedule.Available.Start)
		require.NoError(t, err)
		next := w.accepted(bob, request(8, func(r *ivoa.ExecutionRequest) {
			r.Schedule.Requested.Start = ivoa.FormatInstant(begins.Start.Add(30*time.Minute)) + "/PT1M"
		}))
		_, err = w.extend(alice, s, time.Hour)
		assert.Contains(t, conflictOf(t, err).Detail, "in all")
		assert.Equal(t, "PT1M", lengthOf(w.session(s)))
		_, err = w.extend(alice, s, 29*time.Minute)
		require.NoError(t, err)
		assert.Equal(t, next.Schedule, w.session(next).Schedule)
	})
}

func TestExtendIsPaidFor(t *testing.T) {
	w := newWorld(t)
	payer := accounting.User("alice")
	w.allocate(allocated(t, payer, accounting.Hard, "14.4")) // three minutes of 8 cores
	first, s := w.behind(alice)
	_, err := w.extend(alice, s, 2*time.Minute)
	require.NoError(t, err)
	booked := w.booked(s)
	assert.Equal(t, "9.6", euros(w.budget(payer).Held))
	_, err = w.extend(alice, s, 4*time.Minute)
	require.Equal(t, problem.CodeFunds, codeOf(err))
	assert.ErrorContains(t, err, "user:alice can't pay 9.6 EUR: of 14.4 EUR allocated")
	assert.Equal(t, "PT2M", lengthOf(w.session(s)))
	assert.Equal(t, booked, w.booked(s))

	_, err = w.complete(first, completion(first, despatch.Completed))
	require.NoError(t, err)
	d := w.takeWork()
	_, err = w.extend(alice, s, 3*time.Minute) // while it runs
	require.NoError(t, err)
	assert.Equal(t, "14.4", euros(w.budget(payer).Held))
	_, err = w.complete(d, completion(d, despatch.Completed))
	require.NoError(t, err)
	assert.Equal(t, "0", euros(w.budget(payer).Held))
	w.audit()
}

func TestExtendIsRefused(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t, func(o *site.Options) { o.Offers.MaxDuration = 2 * time.Hour })
		offer := w.offer(alice, request(1))
		_, err := w.extend(alice, offer, time.Hour)
		assert.Contains(t, conflictOf(t, err).Detail, "an offer can't be extended")
		_, err = w.update(alice, offer, ivoa.SessionRejected)
		require.NoError(t, err)
		_, s := w.behind(alice)
		_, err = w.extend(bob, s, time.Hour)
		assert.Equal(t, problem.CodeNotFound, codeOf(err))
		_, err = w.extend(alice, s, 3*time.Hour)
		assert.Contains(t, conflictOf(t, err).Detail, "for longer than 2h")
		_, err = w.extend(alice, s, time.Second)
		assert.Contains(t, conflictOf(t, err).Detail, "can only be raised")
		_, err = w.Sessions.Update(context.Background(), alice, id(t, s), &ivoa.StringValueUpdate{Target: ivoa.Target{Path: ivoa.PathDuration}, Value: "long"}, "")
		assert.Equal(t, problem.CodeInvalid, codeOf(err))
		_, err = w.update(alice, s, ivoa.SessionCancelled)
		require.NoError(t, err)
		_, err = w.extend(alice, s, time.Hour)
		assert.Contains(t, conflictOf(t, err).Detail, "has ended")
	})
}

func TestExtendWithinTheSitesRules(t *testing.T) {
	inTime(t, func(t *testing.T) {
		c := quota(policy.PerUser, policy.Quota{CoreHours: most(8.0), Period: 24 * time.Hour})
		c.Rules = []policy.RuleConfig{{Name: "short", When: `user == "alice"`, Then: policy.Limit, Cap: policy.Cap{Duration: 90 * time.Minute}}}
		w := under(t, c)
		_, s := w.behind(alice)
		_, err := w.extend(alice, s, 2*time.Hour)
		assert.Contains(t, conflictOf(t, err).Detail, "(rule short)")
		_, err = w.extend(alice, s, 80*time.Minute)
		assert.Equal(t, problem.CodeQuota, codeOf(err))
		_, err = w.extend(alice, s, 50*time.Minute)
		assert.NoError(t, err)
	})
}
