package node

import (
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/api/submit"
	"starling/federation/identity"
	"starling/node/broker/offers"
	"starling/node/broker/sessions"
	"starling/node/policy"
	"starling/node/problem"
	"starling/node/site"
	"starling/scheduling"
)

func (w *world) changeQueue(caller identity.Caller, s *ivoa.Session, change ivoa.QueueChange) (*ivoa.Session, error) {
	return w.Sessions.Update(w.t.Context(), caller, id(w.t, s), ivoa.ChangeQueue(change), "")
}

func (w *world) changedQueue(caller identity.Caller, s *ivoa.Session, change ivoa.QueueChange) *ivoa.Session {
	w.t.Helper()
	changed, err := w.changeQueue(caller, s, change)
	require.NoError(w.t, err)
	return changed
}

func queueChoices(s *ivoa.Session) []string {
	for _, option := range s.Meta.Options {
		if option.OptionPath() == ivoa.PathQueue {
			return option.(*ivoa.EnumValueOption).Values
		}
	}
	return nil
}

// listedQueue is the queue of a site that is alone.
func (w *world) listedQueue(caller identity.Caller, filter sessions.QueueFilter) ivoa.SiteQueue {
	w.t.Helper()
	list, err := w.Sessions.Queue(w.t.Context(), caller, filter)
	require.NoError(w.t, err)
	require.Len(w.t, list.Sites, 1)
	return list.Sites[0]
}

func jobIDs(queue ivoa.SiteQueue) (ids []string) {
	for _, job := range queue.Jobs {
		ids = append(ids, job.UUID)
	}
	return ids
}

// crowd fills a site with a job of alice's that runs, three of hers that are queued, and bob's reservation.
func (w *world) crowd() (running *despatch.Despatch, queued []*ivoa.Session, reserved *ivoa.Session) {
	w.submitted(alice, request(8))
	running = w.takeWork()
	reserved = w.submitted(bob, request(8))
	for range 3 {
		queued = append(queued, w.submitted(alice, request(8)))
	}
	return running, queued, reserved
}

func TestTheQueueListsReservedThenQueuedThenHeldJobs(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		_, queued, reserved := w.crowd()
		w.changedQueue(alice, queued[0], ivoa.QueueHold)
		for _, caller := range []identity.Caller{operator, auditor} {
			queue := w.listedQueue(caller, sessions.QueueFilter{})
			require.Equal(t, []string{reserved.UUID(), queued[1].UUID(), queued[2].UUID(), queued[0].UUID()}, jobIDs(queue))
			assert.Equal(t, []int{1, 1, 2, 1, 0}, []int{queue.Running, queue.Reserved, queue.Queued, queue.Held, queue.More})
			for i, want := range []ivoa.WaitingJob{{Reserved: true, Reason: "resources"}, {Position: 1, Reason: "resources"}, {Position: 2, Reason: "jobs ahead"}, {Reason: "held"}} {
				job := queue.Jobs[i]
				assert.Equal(t, want, ivoa.WaitingJob{Position: job.Position, Reserved: job.Reserved, Reason: job.Reason})
			}
			assert.Equal(t, startOf(t, w.session(queued[1])), queue.Jobs[1].Start.UTC())
			assert.Zero(t, queue.Jobs[3].Start)
		}
		for limit := 1; limit <= 4; limit++ {
			queue := w.listedQueue(operator, sessions.QueueFilter{Limit: limit})
			assert.Equal(t, []int{limit, 4 - limit}, []int{len(queue.Jobs), queue.More})
		}
		fast, _ := w.Digest()
		assert.Equal(t, 3, fast.Queue, "peers and `starling nodes` count the queue, but not held jobs")
	})
}

func TestPromise8TheQueueAndTheSharesShowOthersOnlyAsCounts(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		_, queued, reserved := w.crowd()
		w.changedQueue(alice, queued[0], ivoa.QueueHold)
		queue := w.listedQueue(bob, sessions.QueueFilter{})
		assert.Equal(t, []string{reserved.UUID()}, jobIDs(queue))
		assert.Equal(t, []int{2, 1, 0}, []int{queue.Queued, queue.Held, queue.More})
		assert.Equal(t, queue, w.listedQueue(operator, sessions.QueueFilter{User: "bob"}))
		assert.Equal(t, 2, w.listedQueue(alice, sessions.QueueFilter{Limit: 1}).More)

		for _, user := range []string{"carol", "dora"} {
			w.submitted(identity.Caller{User: user, Roles: alice.Roles, Proposal: "P-7"}, request(8))
		}
		paths := func(caller identity.Caller, limit int) (paths []string, shares ivoa.SiteShares) {
			list, err := w.Sessions.Shares(t.Context(), caller, sessions.QueueFilter{Limit: limit})
			require.NoError(t, err)
			for _, a := range list.Sites[0].Accounts {
				paths = append(paths, strings.Join(a.Path, "/"))
			}
			return paths, list.Sites[0]
		}
		hers, shares := paths(identity.Caller{User: "carol", Roles: alice.Roles}, 0)
		assert.Equal(t, []string{"proposal:P-7", "proposal:P-7/user:carol"}, hers)
		assert.Equal(t, []int{3, 2}, []int{shares.Accounts[0].Siblings, shares.Accounts[1].Siblings})
		assert.InDelta(t, 1.0/6, shares.Accounts[1].Share, 1e-9)
		_, shares = paths(auditor, 0)
		used := 0.0
		for _, a := range shares.Accounts {
			if len(a.Path) == 1 {
				used += a.Used
			}
		}
		assert.InDelta(t, 1, used, 1e-9)
		everybody, shares := paths(auditor, 4)
		assert.Equal(t, []int{4, 1}, []int{len(everybody), shares.More})

		engine := bob
		engine.Run.Session = id(t, reserved)
		for _, caller := range []identity.Caller{bob, engine, {}} {
			_, err := w.Sessions.Queue(t.Context(), caller, sessions.QueueFilter{User: "alice"})
			assert.Equal(t, problem.CodeForbidden, codeOf(err))
			_, err = w.Sessions.Shares(t.Context(), caller, sessions.QueueFilter{User: "alice"})
			assert.Equal(t, problem.CodeForbidden, codeOf(err))
		}
	})
}

func TestTheQueueIsOfAllSitesAndNamesThoseThatAreMissing(t *testing.T) {
	inTime(t, func(t *testing.T) {
		f := newField(t, []identity.NodeName{"a", "b", "cut", "liar", "old", "slow"})
		a := f.worlds["a"]
		there := a.submittedWith(alice, request(8), onlyAt("b"))
		f.set(func() {
			f.cut["cut"], f.slow["slow"] = true, time.Minute
			f.lie("old", func(w http.ResponseWriter, _ *http.Request) bool { w.WriteHeader(http.StatusNotFound); return true })
			f.lie("liar", func(w http.ResponseWriter, _ *http.Request) bool {
				_, _ = w.Write([]byte(`{"sites": [{"site": "liar", "jobs": [{"uuid": "` + there.UUID() + `"}]}]}`))
				return true
			})
		})
		list, err := a.Sessions.Queue(t.Context(), alice, sessions.QueueFilter{})
		require.NoError(t, err)
		require.Len(t, list.Sites, 2)
		assert.Equal(t, []string{there.UUID()}, jobIDs(list.Sites[1]))
		var missing []string
		for _, m := range list.Messages {
			missing = append(missing, m.Text)
		}
		assert.Equal(t, []string{
			"cut doesn't show its queue: it can't be reached at the moment", "liar doesn't show its queue: it lists a job that is not its own",
			"old doesn't show its queue: it runs an older release", "slow doesn't show its queue: it has not answered in time",
		}, missing)

		shares, err := a.Sessions.Shares(t.Context(), alice, sessions.QueueFilter{Sites: []identity.NodeName{"b"}})
		require.NoError(t, err)
		require.Len(t, shares.Sites, 1)
		assert.Equal(t, []string{"user:alice"}, shares.Sites[0].Accounts[0].Path)
		assert.Empty(t, shares.Messages)
		_, err = a.Sessions.Queue(t.Context(), alice, sessions.QueueFilter{Sites: []identity.NodeName{"z"}})
		assert.ErrorContains(t, err, "no site is called z")
	})
}

func TestAHeldSessionStartsOnlyWhenItIsReleased(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		s := w.submitted(alice, request(1))
		assert.Equal(t, []string{"HOLD"}, queueChoices(s))
		for caller, code := range map[*identity.Caller]problem.Code{&bob: problem.CodeNotFound, &auditor: problem.CodeForbidden} {
			_, err := w.changeQueue(*caller, s, ivoa.QueueHold)
			assert.Equal(t, code, codeOf(err))
		}
		_, err := w.changeQueue(alice, s, "PAUSE")
		assert.Equal(t, problem.CodeInvalid, codeOf(err))

		w.changedQueue(alice, s, ivoa.QueueHold)
		held := w.changedQueue(alice, s, ivoa.QueueHold)
		assert.Equal(t, ivoa.ReasonHeld, held.Waiting.Reason)
		assert.Equal(t, []string{"RELEASE"}, queueChoices(held))
		w.eventuallyTold("alice hold session: allowed by owner")
		w.crash()
		assert.Empty(t, w.work(all(despatch.Completed)))

		w.changedQueue(alice, s, ivoa.QueueRelease)
		d := w.takeWork()
		_, err = w.changeQueue(alice, s, ivoa.QueueHold)
		assert.ErrorContains(t, err, "only a waiting job can be held")
		w.finish(d)
		_, err = w.changeQueue(alice, s, ivoa.QueueRelease)
		assert.ErrorContains(t, err, "the job has ended")
	})
}

func TestOnlyAnOperatorReleasesAnOperatorsHold(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		s := w.submitted(alice, request(1))
		w.changedQueue(alice, s, ivoa.QueueHold)
		assert.Contains(t, queueChoices(w.changedQueue(operator, s, ivoa.QueueHold)), "RELEASE")
		w.crash()
		assert.Empty(t, queueChoices(w.changedQueue(alice, s, ivoa.QueueHold)), "her own hold doesn't replace it")
		_, err := w.changeQueue(alice, s, ivoa.QueueRelease)
		assert.Equal(t, problem.CodeForbidden, codeOf(err))
		w.changedQueue(operator, s, ivoa.QueueRelease)
		w.changedQueue(alice, s, ivoa.QueueHold)
		w.changedQueue(alice, s, ivoa.QueueRelease)
		assert.Len(t, w.work(all(despatch.Completed)), 1)
	})
}

// Once released it could start at any hour.
func TestASessionForCertainHoursCannotBeHeld(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := under(t, policy.Config{Rules: []policy.RuleConfig{rule("day", `offer.cores > 2 && offer.timeOfDay < "20:00"`)}})
		s := w.submitted(alice, request(3))
		assert.Empty(t, queueChoices(s))
		_, err := w.changeQueue(alice, s, ivoa.QueueHold)
		assert.ErrorContains(t, err, "only at certain hours")
		w.changedQueue(bob, w.submitted(bob, request(1)), ivoa.QueueHold)
	})
}

func TestOnlyAnOperatorMovesASessionToTheFront(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		_, queued, reserved := w.crowd()
		_, err := w.changeQueue(alice, queued[2], ivoa.QueueFront)
		assert.Equal(t, problem.CodeForbidden, codeOf(err))
		_, err = w.changeQueue(operator, reserved, ivoa.QueueFront)
		assert.Equal(t, problem.CodeConflict, codeOf(err))
		seen, err := w.Sessions.Session(t.Context(), operator, id(t, queued[2]))
		require.NoError(t, err)
		assert.Equal(t, []string{"HOLD", "FRONT"}, queueChoices(seen))
		assert.Zero(t, *w.changedQueue(operator, queued[2], ivoa.QueueFront).Waiting.Ahead)
		assert.Equal(t, []string{queued[2].UUID(), queued[0].UUID(), queued[1].UUID()}, jobIDs(w.listedQueue(alice, sessions.QueueFilter{})))
		w.eventuallyTold("oscar front session: allowed by role operator")
	})
}

func TestAHeldArrayStartsNoRunAtAnySite(t *testing.T) {
	inTime(t, func(t *testing.T) {
		f := newField(t, []identity.NodeName{"a", "b"})
		a, b := f.worlds["a"], f.worlds["b"]
		s := a.submitted(alice, request(8, array("1-12")))
		synctest.Wait()
		running := b.takeWork()
		f.set(func() { f.cut["b"] = true })
		_, err := a.changeQueue(alice, s, ivoa.QueueHold)
		assert.ErrorContains(t, err, "the array is held, but some of its runs at other sites are not")
		f.set(func() { f.cut["b"] = false })
		assert.Equal(t, ivoa.ReasonHeld, a.changedQueue(alice, s, ivoa.QueueHold).Waiting.Reason)
		b.finish(running)
		for range 4 {
			assert.Empty(t, a.work(all(despatch.Completed)))
			assert.Empty(t, b.work(all(despatch.Completed)))
			time.Sleep(20 * time.Second)
		}

		assert.Nil(t, a.changedQueue(alice, s, ivoa.QueueRelease).Waiting)
		for range 20 {
			a.work(all(despatch.Completed))
			b.work(all(despatch.Completed))
			time.Sleep(20 * time.Second)
		}
		assert.EqualValues(t, 12, a.session(s).Array.Completed)
	})
}

// The first estimate of a run's start says nothing about whether it still waits.
func TestAnArrayCountsItsRunsAsWaitingWhileTheyAreQueuedElsewhere(t *testing.T) {
	inTime(t, func(t *testing.T) {
		f := newField(t, []identity.NodeName{"a", "b"})
		a, b := f.worlds["a"], f.worlds["b"]
		s := a.submittedWith(alice, request(8, array("1-100")), onlyAt("b"))
		for range 40 { // b's executor is alive, but takes nothing
			time.Sleep(30 * time.Second)
			b.register()
		}
		assert.LessOrEqual(t, a.session(s).Array.Running, int64(10))
	})
}

func TestMetricsCountQueuedHeldAndPreemptedJobs(t *testing.T) {
	inTime(t, func(t *testing.T) {
		registry := prometheus.NewRegistry()
		w := newWorld(t, func(o *site.Options) { o.Metrics = registry })
		low := offers.Asking{Options: submit.Options{Priority: scheduling.Low}}
		w.submittedWith(alice, request(8, lasting("PT1H")), low)
		_, err := w.report(w.takeWork(), despatch.ActionStarted, "run")
		require.NoError(t, err)
		w.submittedWith(alice, request(8), low)
		w.changedQueue(alice, w.submittedWith(alice, request(8), low), ivoa.QueueHold)
		w.submittedWith(operator, request(8), offers.Asking{Options: submit.Options{Priority: scheduling.Urgent}})
		time.Sleep(time.Second)
		value := func(name, label string) float64 {
			families, err := registry.Gather()
			require.NoError(t, err)
			for _, family := range families {
				for _, m := range family.Metric {
					if family.GetName() == name && (label == "" || m.Label[0].GetValue() == label) {
						return m.GetGauge().GetValue() + m.GetCounter().GetValue()
					}
				}
			}
			return -1
		}
		assert.Equal(t, []float64{1, 0, 1, 1, 0}, []float64{
			value("starling_sessions_queued", "low"), value("starling_sessions_queued", "normal"), value("starling_sessions_held", ""),
			value("starling_preemptions_total", "low"), value("starling_preemptions_total", "normal"),
		})
		time.Sleep(10 * time.Minute) // the executor is lost
		assert.GreaterOrEqual(t, value("starling_sessions_stranded", ""), value("starling_sessions_queued", "low"))
		assert.Contains(t, strings.Join(w.Warnings(), "\n"), "3 jobs wait for an executor")
	})
}
