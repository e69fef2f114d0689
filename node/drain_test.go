package node

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/api/wire"
	"starling/node/problem"
	"starling/node/site"
	"starling/scheduling"
)

// Maintenance of one executor: what waits for it begins at another, what runs is told.
func TestDrainingAnExecutorMovesWhatWaitsThere(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := onlyLent(t)
		first := w.lend()
		runs := w.accepted(alice, request(1))
		d, _ := w.poll(first)
		require.NotNil(t, d)
		s := w.accepted(alice, request(3))
		other := w.lend(second)
		drained, err := w.Maintenance().Drain(t.Context(), operator, wire.Closure{Executor: "lt-1", Reason: "new disks"})
		require.NoError(t, err)
		require.Len(t, drained.Running, 1)
		assert.Equal(t, runs.UUID(), drained.Running[0].UUID)
		assert.Contains(t, w.lastMessage(runs), "before this job is due to end (new disks)")
		synctest.Wait()
		none, _ := w.poll(first)
		assert.Nil(t, none)
		taken, _ := w.poll(other)
		require.NotNil(t, taken)
		assert.Equal(t, s.UUID(), taken.Session.UUID)
		assert.True(t, w.startsNow(w.offer(bob, request(1))), "the other has a core left")
		_, err = w.Dispatch.Complete(t.Context(), robot, ref(t, d), completion(d, despatch.Completed))
		assert.NoError(t, err, "what runs goes on")
	})
}

// Maintenance of a node outlasts its restart, and loses nothing that waits.
func TestADrainedNodeKeepsWhatWaitsUntilItResumes(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		s := w.accepted(alice, request(1))
		_, err := w.Maintenance().Drain(t.Context(), alice, wire.Closure{})
		assert.Equal(t, problem.CodeForbidden, codeOf(err))
		_, err = w.Maintenance().Drain(t.Context(), operator, wire.Closure{Reason: "power"})
		require.NoError(t, err)
		assert.Contains(t, w.lastMessage(s), "test takes no new work: power")
		w.crash()
		for range 6 * 60 * 2 { // beyond sessions.lapse
			time.Sleep(30 * time.Second)
			w.register()
		}
		no := w.ask(bob, request(1))
		assert.Equal(t, ivoa.No, no.Result)
		assert.Equal(t, "test takes no new work: power\n", messagesOf(no))
		none, _, err := w.Dispatch.Despatch(t.Context(), builtIn, w.executor, 0)
		require.NoError(t, err)
		assert.Nil(t, none)
		assert.Len(t, w.Maintenance().Closures(t.Context(), alice), 1)
		require.NoError(t, w.Maintenance().Resume(t.Context(), operator, ""))
		assert.Equal(t, s.UUID(), w.takeWork().Session.UUID)
		assert.Equal(t, problem.CodeNotFound, codeOf(w.Maintenance().Resume(t.Context(), operator, "")))
	})
}

// An operator sees maintenance wherever the node tells how it is. What is planned is nothing to
// be warned of.
func TestMaintenanceIsShown(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := onlyLent(t)
		w.lend()
		w.lend(second)
		from := w.site.Now().Time().Add(time.Hour)
		warned := w.Warnings()
		_, err := w.Maintenance().Drain(t.Context(), operator, wire.Closure{Executor: "lt-1", From: from, Reason: "new disks"})
		require.NoError(t, err)
		_, slow := w.Digest()
		assert.Empty(t, slow.Maintenance)
		_, err = w.Maintenance().Drain(t.Context(), operator, wire.Closure{From: from, To: from.Add(time.Hour)})
		require.NoError(t, err)
		const node = "test takes no new work from 2000-01-01T01:03:00.000Z until 2000-01-01T02:03:00.000Z"
		_, slow = w.Digest()
		assert.Equal(t, node, slow.Maintenance)
		assert.Equal(t, []string{"executor lt-1 of test takes no new work from 2000-01-01T01:03:00.000Z: new disks", node}, w.Maintenance().Planned())
		assert.Equal(t, warned, w.Warnings())
		executors, err := w.Dispatch.Executors(t.Context(), operator)
		require.NoError(t, err)
		closures := map[string]int{}
		for _, e := range executors {
			closures[e.Name] = len(e.Closures)
		}
		assert.Equal(t, map[string]int{"process": 1, "lt-1": 2, "lt-2": 1}, closures)
		time.Sleep(time.Hour)
		assert.Empty(t, w.Maintenance().Planned())
		_, slow = w.Digest()
		assert.Equal(t, "test takes no new work until 2000-01-01T02:03:00.000Z", slow.Maintenance)
	})
}

// Maintenance that is planned lets begin what ends before, and what can begin after.
func TestPlannedMaintenanceIsWorkedAround(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		from := w.site.Now().Time().Add(20 * time.Minute)
		_, err := w.Maintenance().Drain(t.Context(), operator, wire.Closure{From: from, To: from.Add(time.Hour)})
		require.NoError(t, err)
		assert.True(t, w.startsNow(w.offer(alice, request(1))))
		long := w.offer(alice, request(1, func(r *ivoa.ExecutionRequest) { r.Schedule.Requested.Duration = "PT30M" }))
		at, err := ivoa.ParseInterval(long.Schedule.Available.Start)
		require.NoError(t, err)
		assert.False(t, at.Start.Before(from.Add(time.Hour)))
		time.Sleep(time.Until(from.Add(time.Hour)))
		w.register()
		assert.True(t, w.startsNow(w.offer(bob, request(8))))
	})
}

// The node's own executors get another capacity while it runs, and keep it when they renew.
func TestANodeIsResizedWhileItRuns(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		cores := func(n int64) wire.Resize { return wire.Resize{Cores: &n} }
		_, err := w.Maintenance().Resize(t.Context(), alice, cores(2))
		assert.Equal(t, problem.CodeForbidden, codeOf(err))
		s := w.accepted(alice, request(6))
		now, err := w.Maintenance().Resize(t.Context(), operator, cores(2))
		require.NoError(t, err)
		assert.Equal(t, wire.Resized{Capacity: despatch.Capacity{Cores: 2, Memory: 16, Storage: 100}}, now)
		w.register()
		assert.Contains(t, w.lastMessage(s), "no executor of test has 6 cores")
		assert.Equal(t, ivoa.No, w.ask(bob, request(4)).Result)
		_, err = w.Maintenance().Resize(t.Context(), operator, cores(12))
		require.NoError(t, err)
		assert.Equal(t, s.UUID(), w.takeWork().Session.UUID)
		assert.True(t, w.startsNow(w.offer(bob, request(6))))
		_, err = w.Maintenance().Resize(t.Context(), operator, cores(-1))
		assert.Equal(t, problem.CodeInvalid, codeOf(err))
	})
}

// Without executors of its own, a node says what to do for the others.
func TestANodeWithoutExecutorsOfItsOwnSaysThatItIsResizedInVain(t *testing.T) {
	w := newWorld(t)
	w.options.BuiltIn = []string{}
	w.crash()
	cores := int64(2)
	now, err := w.Maintenance().Resize(t.Context(), operator, wire.Resize{Cores: &cores})
	require.NoError(t, err)
	assert.Equal(t, cores, now.Cores, "it is kept for those to come")
	require.Len(t, now.Messages, 1)
	assert.Contains(t, now.Messages[0], "no executors of its own")
	assert.Contains(t, now.Messages[0], "--capacity")
}

// What an operator has said lasts over restarts, until the configuration says something else.
func TestAResizedNodeStaysSoUntilItIsConfiguredOtherwise(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		capacity := func() int64 {
			w.register()
			fast, _ := w.Digest()
			return fast.Capacity.Cores
		}
		cores := int64(12)
		_, err := w.Maintenance().Resize(t.Context(), operator, wire.Resize{Cores: &cores})
		require.NoError(t, err)
		s := w.accepted(alice, request(12))
		w.crash()
		w.register()
		assert.Equal(t, s.UUID(), w.takeWork().Session.UUID)
		assert.Equal(t, int64(12), capacity())
		w.options.Capacity.Cores = 10
		w.crash()
		assert.Equal(t, int64(10), capacity())
		w.options.Capacity.Cores = 8
		w.crash()
		assert.Equal(t, int64(8), capacity(), "forgotten for good")
	})
}

func messagesOf(set *ivoa.OfferSet) (all string) {
	for _, m := range set.Meta.Messages {
		all += m.Text + "\n"
	}
	return all
}

func TestADrainThatStopsSessionsQueuesThemAgainAtNoCost(t *testing.T) {
	for _, crashAfter := range []time.Duration{0, 5 * time.Minute, 10 * time.Minute} {
		inTime(t, func(t *testing.T) {
			w := newWorld(t, withUserFiles(t), func(o *site.Options) { o.Sessions.Attempts = 1 }).withCheckpoints()
			s := w.submit(alice, scheduling.Normal, request(8, anHour))
			d := w.runNext()
			order := wire.Closure{Stop: true, StopAfterSeconds: 600, Reason: "power"}
			drained, err := w.Maintenance().Drain(t.Context(), operator, order)
			require.NoError(t, err)
			assert.Equal(t, []any{true, int64(600)}, []any{drained.Stop, drained.StopAfterSeconds})
			assert.Contains(t, w.lastMessage(s), "if this job is still running at "+ivoa.FormatInstant(time.Now().Add(10*time.Minute)))
			for passed := 10 * time.Second; passed <= 10*time.Minute; passed += 10 * time.Second {
				require.Nil(t, w.stopOf(d))
				if w.keepAlive(10 * time.Second); passed == crashAfter {
					w.crash()
				}
			}
			time.Sleep(time.Second)
			stop := w.stopOf(d)
			require.NotNil(t, stop)
			assert.Equal(t, despatch.StopPreempted, stop.Reason)
			assert.Equal(t, "test is drained for maintenance (power): this job is stopped, and will run again", w.lastMessage(s))
			require.NoError(t, w.saveCheckpoint(d, "state"))
			w.abandon(d, "")
			said := strings.Join(w.messages(s), "\n")
			assert.Contains(t, said, "attempt 1 was stopped for a drain, and is neither counted nor charged")
			assert.NotContains(t, said, "urgent")
			assert.NotContains(t, said, "next try at")

			w.keepAlive(7 * time.Hour) // beyond sessions.lapse
			require.NoError(t, w.Maintenance().Resume(t.Context(), operator, ""))
			d = w.runNext()
			assert.Equal(t, "state", w.checkpointIn(d))
			assert.Nil(t, w.stopOf(d))
			_, err = w.complete(d, completion(d, despatch.Completed))
			require.NoError(t, err)
			attempts, charged, held := w.ledger(s)
			assert.Equal(t, []any{2, 1, []string(nil)}, []any{attempts, charged, held})
			w.audit()
		})
	}
}

func TestADrainThatWasResumedOrReplacedStopsNothing(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		w.submit(alice, scheduling.Normal, request(8, anHour))
		d := w.runNext()
		for _, takeBack := range []func() error{
			func() error { return w.Maintenance().Resume(t.Context(), operator, "") },
			func() error {
				_, err := w.Maintenance().Drain(t.Context(), operator, wire.Closure{})
				return err
			},
		} {
			_, err := w.Maintenance().Drain(t.Context(), operator, wire.Closure{Stop: true, StopAfterSeconds: 5})
			require.NoError(t, err)
			require.NoError(t, takeBack())
			time.Sleep(10 * time.Second)
			assert.Nil(t, w.stopOf(d))
		}
	})
}

func TestADrainOfOneExecutorStopsItsSessionsOnly(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := onlyLent(t)
		first := w.lend()
		s := w.accepted(alice, request(2))
		stopped, _ := w.poll(first)
		w.accepted(alice, request(1))
		ending, _ := w.poll(first)
		other := w.lend(second)
		w.accepted(alice, request(2))
		goesOn, _ := w.poll(other)
		report := func(d *despatch.Despatch, updates ...despatch.Update) *despatch.Stop {
			require.NotNil(t, d)
			answer, err := w.Dispatch.Report(t.Context(), robot, ref(t, d), despatch.Updates{Fence: d.Fence, Updates: updates}, 0)
			require.NoError(t, err)
			return answer.Stop
		}
		report(ending, despatch.Update{Key: "ran", Type: despatch.ActionCompleted, Action: "run", Time: time.Now()})

		_, err := w.Maintenance().Drain(t.Context(), operator, wire.Closure{Executor: "lt-1", Stop: true})
		require.NoError(t, err)
		time.Sleep(time.Second)
		assert.NotNil(t, report(stopped))
		assert.Nil(t, report(ending), "its program has ended")
		assert.Nil(t, report(goesOn))
		_, err = w.Dispatch.Complete(t.Context(), robot, ref(t, stopped), completion(stopped, despatch.Abandoned))
		require.NoError(t, err)
		synctest.Wait() // until its funds are read
		again, _ := w.poll(other)
		require.NotNil(t, again)
		assert.Equal(t, s.UUID(), again.Session.UUID)
	})
}

func TestADelayOfADrainThatMakesNoSenseIsRefused(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		for _, order := range []wire.Closure{
			{StopAfterSeconds: 1}, {Stop: true, StopAfterSeconds: -1}, {Stop: true, StopAfterSeconds: 1 << 62},
			{Stop: true, StopAfterSeconds: 60, To: time.Now().Add(time.Minute)},
		} {
			_, err := w.Maintenance().Drain(t.Context(), operator, order)
			assert.Equal(t, problem.CodeInvalid, codeOf(err), "%+v", order)
		}
		assert.Empty(t, w.Maintenance().Closures(t.Context(), alice))
	})
}

func TestAStoppedSessionRunsAgainAfterItsLatestStart(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		s := w.submit(alice, scheduling.Normal, request(8, anHour, between(time.Now(), time.Now().Add(time.Second))))
		d := w.runNext()
		_, err := w.Maintenance().Drain(t.Context(), operator, wire.Closure{Stop: true, StopAfterSeconds: 5})
		require.NoError(t, err)
		time.Sleep(10 * time.Second)
		w.abandon(d, "")
		w.keepAlive(5 * time.Minute)
		assert.Equal(t, ivoa.SessionWaiting, w.session(s).Phase, w.messages(s))
		_, charged, _ := w.ledger(s)
		assert.Zero(t, charged)
		require.NoError(t, w.Maintenance().Resume(t.Context(), operator, ""))
		assert.Equal(t, s.UUID(), w.takeWork().Session.UUID)
	})
}

func TestManyClosuresEndWithoutMultiplyingTimers(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := onlyLent(t)
		for i, name := range strings.Split("abcdefghijkl", "") {
			w.lend(func(r *despatch.Registration) { r.Name = name })
			_, err := w.Maintenance().Drain(t.Context(), operator, wire.Closure{Executor: name, To: time.Now().Add(time.Duration(i+1) * time.Second)})
			require.NoError(t, err)
		}
		time.Sleep(10500 * time.Millisecond)
		assert.Less(t, w.pendingTimers(), 20)
	})
}

// A renewal that changes nothing runs no scheduling cycle, unless the executor was away.
func TestOnlyARenewalWithNewsServesTheQueue(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := onlyLent(t)
		serves := func(edit ...func(*despatch.Registration)) bool {
			time.Sleep(1100 * time.Millisecond)
			before := w.pendingTimers()
			w.lend(edit...)
			return w.pendingTimers() > before
		}
		executor := w.lend()
		w.lend()
		assert.False(t, serves())
		time.Sleep(2 * time.Minute)
		w.poll(executor)
		assert.True(t, serves(), "it was away")
		assert.False(t, serves())
		assert.True(t, serves(func(r *despatch.Registration) { r.Capacity.Cores++ }))
	})
}

func (w *world) pendingTimers() int {
	defer w.hold()()
	return w.tx.Timers()
}

// An operator may resume before she has started the executors again.
func TestTheTimeOfADrainDoesNotCountTowardsTheLapse(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := onlyLent(t)
		w.lend()
		s := w.accepted(alice, request(1))
		_, err := w.Maintenance().Drain(t.Context(), operator, wire.Closure{})
		require.NoError(t, err)
		time.Sleep(3 * time.Hour)
		require.NoError(t, w.Maintenance().Resume(t.Context(), operator, ""))
		time.Sleep(110 * time.Minute)
		require.Equal(t, ivoa.SessionWaiting, w.session(s).Phase, w.messages(s))
		time.Sleep(15 * time.Minute)
		assert.Equal(t, ivoa.SessionFailed, w.session(s).Phase, "no executor has come back")
	})
}

func TestAJobWhoseExecutorIsGoneWaitsForADrainedOne(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := onlyLent(t)
		w.lend()
		s := w.accepted(alice, request(1))
		w.lend(second)
		_, err := w.Maintenance().Drain(t.Context(), operator, wire.Closure{Executor: "lt-2"})
		require.NoError(t, err)
		time.Sleep(5 * time.Hour)
		require.Contains(t, w.lastMessage(s), "executor lt-2 of test takes no new work")
		require.NoError(t, w.Maintenance().Resume(t.Context(), operator, "lt-2"))
		d, _ := w.poll(w.lend(second))
		require.NotNil(t, d, w.messages(s))
		assert.Equal(t, s.UUID(), d.Session.UUID)
	})
}

func TestAnExecutorThatWasOffForDaysIsStillDrained(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := onlyLent(t)
		w.lend()
		_, err := w.Maintenance().Drain(t.Context(), operator, wire.Closure{Executor: "lt-1"})
		require.NoError(t, err)
		time.Sleep(25 * time.Hour)
		w.lend()
		assert.Equal(t, ivoa.No, w.ask(alice, request(1)).Result)
		assert.NoError(t, w.Maintenance().Resume(t.Context(), operator, "lt-1"))
		assert.Empty(t, w.Maintenance().Closures(t.Context(), alice))
	})
}
