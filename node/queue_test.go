package node

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/accounting"
	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/api/submit"
	"starling/federation/identity"
	"starling/node/broker/booking"
	"starling/node/broker/offers"
	"starling/node/config"
	"starling/node/engine"
	"starling/node/policy"
	"starling/node/site"
	"starling/node/store"
	"starling/scheduling"
)

func (w *world) submit(caller identity.Caller, priority scheduling.Priority, req *ivoa.ExecutionRequest) *ivoa.Session {
	w.t.Helper()
	s, err := w.Sessions.Direct(context.Background(), caller, req, nil, "", offers.Asking{Options: submit.Options{Priority: priority}})
	require.NoError(w.t, err)
	return s
}

func (w *world) flood(caller identity.Caller, n int, cores int64) (list []*ivoa.Session) {
	for range n {
		list = append(list, w.submit(caller, scheduling.Normal, request(cores)))
	}
	return list
}

// turns runs the next jobs one after the other, each for 20 s, and returns the initials of their users.
func (w *world) turns(n int) (initials string) {
	w.t.Helper()
	for range n {
		d := w.takeWork()
		time.Sleep(20 * time.Second)
		done := completion(d, despatch.Completed)
		done.Time, done.Resources = time.Now(), nil
		entry, err := w.complete(d, done)
		require.NoError(w.t, err)
		initials += string(entry.Owners.User.ID[:1])
	}
	return initials
}

// keepAlive lets time pass while the world's executor renews its registration.
func (w *world) keepAlive(span time.Duration) {
	for until := time.Now().Add(span); time.Now().Before(until); w.register() {
		time.Sleep(min(30*time.Second, time.Until(until)))
	}
	synctest.Wait()
}

func between(from, until time.Time) func(*ivoa.ExecutionRequest) {
	return func(r *ivoa.ExecutionRequest) {
		r.Schedule.Requested.Start = ivoa.FormatInterval(ivoa.Interval{Start: from, End: until})
	}
}

func TestPromise15TheOrderSurvivesACrash(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		w.flood(alice, 10, 8)
		assert.Equal(t, "aaa", w.turns(3))
		w.flood(bob, 10, 8)
		assert.Equal(t, "b", w.turns(1))
		require.NoError(t, w.site.Barrier(context.Background()))
		w.crash()
		synctest.Wait()
		assert.Equal(t, "bbaba", w.turns(5), "her earlier usage is read from the record")
		w.audit()
	})
}

func TestSharesAreReloaded(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		w.flood(alice, 10, 8)
		w.flood(bob, 10, 8)
		require.NoError(t, w.Reload(context.Background(), site.Terms{
			Policy: w.site.Policy(), Costs: w.site.Costs(), Capacity: w.site.Capacity(),
			Scheduling: config.Scheduling{Shares: []config.OwnerShare{{Owner: "user:bob", Weight: 2.5}}},
		}))
		assert.Equal(t, "abbbabb", w.turns(7))
	})
}

// ranElsewhere puts an attempt of another site on record, as the log would bring it. It returns a function that ends it.
func (w *world) ranElsewhere(user string, opened time.Time, cores int64) (end func()) {
	mint, at := store.NewMint("other", 0), accounting.Instant(scheduling.InstantOf(opened))
	ref := accounting.Ref(mint.New(scheduling.Instant(at)).String())
	record := func(c accounting.Command) {
		require.NoError(w.t, accounting.Acceptable(c))
		w.site.Engine.Decide(func(tx *engine.Tx) { tx.Record(c) })
	}
	record(accounting.OpenAttempt{
		Ref: ref, Session: accounting.SessionID(ref), Attempt: 1, Node: "other", Period: "2000A", Time: at,
		Owners: accounting.Owners{User: accounting.Party{ID: accounting.OwnerID(user)}}, Size: accounting.Size{Cores: cores},
	})
	return func() {
		used, err := accounting.Footprint{Resources: scheduling.Resources{Cores: cores}}.Usage(time.Since(opened))
		require.NoError(w.t, err)
		now := accounting.Instant(w.site.Now())
		record(accounting.CompleteAttempt{Ref: ref, Key: "done", Outcome: accounting.Completed, Started: at, Time: now, Recorded: now, Resources: used})
	}
}

func (w *world) coreSeconds(user string) float64 {
	defer w.hold()()
	for _, s := range w.booking.Scheduler(w.tx).Shares(w.site.Now()) {
		if s.Path[0] == "user:"+user {
			return s.Usage.Cores
		}
	}
	return 0
}

func TestPromise15UsageAtOtherSitesCounts(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newField(t, []identity.NodeName{"a"}).worlds["a"]
		w.keepAlive(2 * time.Hour)
		end := w.ranElsewhere("alice", time.Now(), 10)
		w.keepAlive(100 * time.Second)
		assert.InDelta(t, 1000, w.coreSeconds("alice"), 25, "while it runs")
		end()
		w.keepAlive(time.Minute)
		assert.InDelta(t, 1000, w.coreSeconds("alice"), 1, "once, when it has ended")

		w.flood(alice, 5, 8)
		w.flood(bob, 9, 8)
		assert.Equal(t, "abbbbbbbba", w.turns(10), "her first had the idle site")
	})
}

func TestUsageOfASiteThatWasCutOffCountsWhenItArrives(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newField(t, []identity.NodeName{"a"}).worlds["a"]
		w.keepAlive(2*time.Hour + time.Minute)
		w.ranElsewhere("alice", time.Now().Add(-time.Hour), 1)()
		w.keepAlive(10 * time.Minute)
		assert.InDelta(t, 3600, w.coreSeconds("alice"), 5, "at the next full reading")
		w.ranElsewhere("bob", time.Now().Add(-10*time.Minute), 1)()
		w.ranElsewhere("carol", time.Now(), 1)
		w.keepAlive(5 * time.Second)
		assert.InDelta(t, 600, w.coreSeconds("bob"), 1, "at once, if the site has started something since")
	})
}

func TestOffersSayWhetherTheirStartIsReserved(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		first, second := w.offer(alice, request(4)), w.offer(alice, request(4))
		assert.Equal(t, ivoa.StartReserved, first.Waiting.Start)
		assert.Equal(t, ivoa.StartEstimated, second.Waiting.Start, "her open offers count against her share")
		assert.Equal(t, ivoa.StartReserved, w.offer(bob, request(4)).Waiting.Start)
	})
}

func TestAQueuedSessionHasTodaysEstimate(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		last := w.flood(alice, 5, 8)[4]
		offered := startOf(t, last)
		w.flood(bob, 2, 8)
		later := w.session(last)
		assert.Equal(t, &ivoa.Waiting{Start: ivoa.StartEstimated, Ahead: new(int64(4)), Reason: "jobs ahead"}, later.Waiting)
		assert.Equal(t, 2*65*time.Second, startOf(t, later).Sub(offered))
		e, _ := w.explained(last)
		assert.Contains(t, e.Summary, "4 jobs are ahead of yours; the estimated start is "+ivoa.FormatInstant(startOf(t, later)))
	})
}

func TestUrgentWorkPreemptsLowWorkAtNoCost(t *testing.T) {
	for _, crash := range []bool{false, true} {
		inTime(t, func(t *testing.T) {
			w := newWorld(t, func(o *site.Options) { o.Sessions.Attempts = 1 })
			low := w.submit(alice, scheduling.Low, request(8, func(r *ivoa.ExecutionRequest) { r.Schedule.Requested.Duration = "PT1H" }))
			d := w.takeWork()
			_, err := w.report(d, despatch.ActionStarted, "run")
			require.NoError(t, err)
			time.Sleep(10 * time.Second)

			urgent := w.submit(operator, scheduling.Urgent, request(2))
			assert.Equal(t, time.Now().Add(30*time.Second).UTC(), startOf(t, urgent))
			time.Sleep(time.Second)
			if crash {
				w.crash()
			}
			answer, err := w.Dispatch.Report(context.Background(), builtIn, ref(t, d), despatch.Updates{Fence: d.Fence}, 0)
			require.NoError(t, err)
			require.NotNil(t, answer.Stop)
			assert.Equal(t, despatch.StopPreempted, answer.Stop.Reason)
			assert.WithinDuration(t, time.Now().Add(30*time.Second), answer.Stop.Deadline, 2*time.Second)
			stopped := completion(d, despatch.Abandoned)
			stopped.Failure = &despatch.Failure{Code: 604, Message: "stopped"}
			_, err = w.complete(d, stopped)
			require.NoError(t, err)
			assert.Contains(t, w.lastMessage(low), "was preempted by an urgent job")

			asked := time.Now()
			assert.Equal(t, "oa", w.turns(2))
			assert.Less(t, time.Since(asked), 41*time.Second, "the urgent job starts when the other has gone, and that again after it")
			assert.Equal(t, ivoa.SessionCompleted, w.session(low).Phase)
			attempts, charged, held := w.ledger(low)
			assert.Equal(t, []any{2, 1, []string(nil)}, []any{attempts, charged, held})
			w.audit()
		})
	}
}

func TestUrgentWorkIsForTheSitesGroupsAndOperators(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t, func(o *site.Options) { o.Scheduling.Urgent.Groups = []string{"/transients"} })
		set, err := w.Sessions.Ask(context.Background(), alice, request(1), nil, offers.Asking{Options: submit.Options{Priority: scheduling.Urgent}})
		require.NoError(t, err)
		assert.Equal(t, ivoa.No, set.Result)
		assert.True(t, says(set.Meta.Messages, booking.MessagePolicy, "only from operators and members of /transients"), "%v", set.Meta.Messages)
		member := alice
		member.Groups = []string{"transients"}
		assert.Equal(t, "urgent", w.submit(member, scheduling.Urgent, request(1)).Priority)
	})
}

func TestAQueuedSessionFailsAtItsLatestStart(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		w.flood(alice, 1, 8)
		s := w.submit(alice, scheduling.Normal, request(8, between(time.Now(), time.Now().Add(2*time.Minute))))
		require.Equal(t, ivoa.StartEstimated, s.Waiting.Start)
		w.submit(bob, scheduling.Normal, request(8, func(r *ivoa.ExecutionRequest) { r.Schedule.Requested.Duration = "PT1H" }))
		w.keepAlive(4 * time.Minute)
		assert.Equal(t, ivoa.SessionFailed, w.session(s).Phase)
		assert.Contains(t, w.lastMessage(s), "the job missed the latest start")
	})
}

// A user who is alone sees no difference, even with appointments and series beyond her share.
func TestWorkBeyondTheShareStartsOnTime(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		far := time.Now().Add(24 * time.Hour)
		w.submit(alice, scheduling.Normal, request(8, between(far, far), func(r *ivoa.ExecutionRequest) { r.Schedule.Requested.Duration = "PT10H" }))
		at := time.Now().Add(10 * time.Minute)
		once := w.submit(alice, scheduling.Normal, request(8, between(at, at)))
		series := w.submit(alice, scheduling.Normal, request(8, timed(monitor("PT1H", "PT1M", 3)), between(at.Add(time.Hour), far)))
		require.Equal(t, ivoa.StartEstimated, once.Waiting.Start)
		require.Equal(t, ivoa.StartEstimated, series.Waiting.Start)
		for _, s := range []*ivoa.Session{once, series, series, series} {
			at = w.starts(s)
			w.keepAlive(time.Until(at) - 10*time.Second)
			d := w.takeWork()
			assert.Equal(t, s.UUID(), d.Session.UUID)
			assert.WithinDuration(t, at, time.Now(), 10*time.Millisecond)
			_, err := w.complete(d, completion(d, despatch.Completed))
			require.NoError(t, err)
		}
		assert.Equal(t, ivoa.SessionCompleted, w.session(series).Phase)
	})
}

func TestASeriesCannotKeepOthersOut(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		w.submit(alice, scheduling.Normal, request(8, timed(spaced("PT2S", 100))))
		w.flood(bob, 10, 8)
		assert.InDelta(t, 5, strings.Count(w.turns(10), "b"), 1)
	})
}

func TestWorkThatRulesAllowAtCertainHoursIsReserved(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := under(t, policy.Config{Rules: []policy.RuleConfig{rule("nights", `offer.cores > 4 && offer.timeOfDay > "06:00"`)}})
		for _, s := range w.flood(alice, 3, 8) {
			assert.Equal(t, ivoa.StartReserved, s.Waiting.Start)
		}
		assert.Equal(t, ivoa.StartEstimated, w.flood(alice, 1, 4)[0].Waiting.Start)
	})
}

func TestQueuedSessionsFailWhenNoExecutorComes(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t, func(o *site.Options) { o.Sessions.Lapse = 10 * time.Minute })
		last := w.flood(alice, 5, 8)[4]
		time.Sleep(20 * time.Minute)
		synctest.Wait()
		assert.Equal(t, ivoa.SessionFailed, w.session(last).Phase)
		assert.Contains(t, w.lastMessage(last), "no executor has picked the job up")
	})
}
