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
	"starling/node/site"
)

// openEnded starts a task on all cores of which the request doesn't say how long it may run.
func openEnded(t *testing.T, edit ...func(*site.Options)) (*world, *ivoa.Session, *despatch.Despatch) {
	w := newSender(t, edit...)
	s := w.accepted(alice, request(8, sending(), lasting("")))
	d := w.takeWork()
	_, err := w.report(d, despatch.ActionStarted, "run-1")
	require.NoError(t, err)
	return w, s, d
}

// works has an executor report until so much time has passed since the session began to run.
func (w *world) works(d *despatch.Despatch, began time.Time, until time.Duration) {
	w.t.Helper()
	for time.Since(began) < until {
		answer, err := w.Dispatch.Report(context.Background(), builtIn, ref(w.t, d), despatch.Updates{Fence: d.Fence}, 0)
		require.NoError(w.t, err)
		require.Nil(w.t, answer.Stop, "after %s", time.Since(began))
		time.Sleep(min(20*time.Second, until-time.Since(began)))
	}
	synctest.Wait()
}

// about are the messages of a session in which a text is.
func (w *world) about(s *ivoa.Session, text string) (found []string) {
	for _, m := range w.messages(s) {
		if strings.Contains(m, text) {
			found = append(found, m)
		}
	}
	return found
}

func TestOpenEndATaskRunsForFiveHours(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w, s, d := openEnded(t)
		began := time.Now()
		assert.Equal(t, "PT1H", lengthOf(w.session(s)))
		w.works(d, began, 53*time.Minute)
		assert.Equal(t, "PT1H", lengthOf(w.session(s)))
		w.works(d, began, 55*time.Minute)
		assert.Equal(t, "PT2H", lengthOf(w.session(s)))
		w.crash()
		w.runTasks()
		w.works(d, began, 5*time.Hour)
		assert.Equal(t, "PT8H", lengthOf(w.session(s)))
		_, err := w.complete(d, completion(d, despatch.Completed))
		require.NoError(t, err)
		synctest.Wait()
		assert.Equal(t, ivoa.SessionCompleted, w.session(s).Phase)

		assert.Equal(t, []string{"time limit raised to 8h"}, w.about(s, "time"))
		_, chapters := w.explained(s)
		assert.Equal(t, 1, strings.Count(strings.Join(chapters, "\n"), "time limit raised"), "%q", chapters)
		var given []string
		for _, line := range w.told(auditor) {
			if strings.Contains(line, "extend") {
				given = append(given, line)
			}
		}
		const once = "alice extend session: allowed by node, for the owner"
		assert.Equal(t, []string{once, once, once}, given)
		w.audit()
	})
}

func TestOpenEndTakesNobodysRoom(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w, s, d := openEnded(t)
		began := time.Now()
		next := w.accepted(bob, request(8, func(r *ivoa.ExecutionRequest) {
			r.Schedule.Requested.Start = ivoa.FormatInstant(began.Add(90*time.Minute)) + "/PT1M"
		}))
		w.works(d, began, 59*time.Minute)
		assert.Equal(t, "PT1H", lengthOf(w.session(s)))
		warnings := w.about(s, "it will be stopped at")
		require.Len(t, warnings, 1)
		assert.Contains(t, warnings[0], "since it can't be given more time: that much time isn't free")
		assert.Equal(t, despatch.StopWalltime, w.untilStopped(d).Stop.Reason)
		assert.InDelta(t, time.Hour, time.Since(began), float64(time.Minute))
		assert.Equal(t, next.Schedule, w.session(next).Schedule)
	})
}

func TestOpenEndIsWhatTheSiteAndThePayerAllow(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w, s, d := openEnded(t, func(o *site.Options) { o.Offers.MaxDuration = 90 * time.Minute })
		began := time.Now()
		w.works(d, began, time.Hour)
		assert.Equal(t, "PT1H30M", lengthOf(w.session(s)))
		w.works(d, began, 89*time.Minute)
		require.Len(t, w.about(s, "runs nothing for longer than 1h30m"), 1)
	})
	inTime(t, func(t *testing.T) {
		w := newSender(t)
		w.allocate(allocated(t, accounting.User("alice"), accounting.Hard, "300")) // an hour of 8 cores is 288
		s := w.accepted(alice, request(8, sending(), lasting("")))
		d := w.takeWork()
		_, err := w.report(d, despatch.ActionStarted, "run-1")
		require.NoError(t, err)
		w.works(d, time.Now(), 59*time.Minute)
		require.Len(t, w.about(s, "user:alice can't pay 288 EUR"), 1)
		assert.Equal(t, "288", euros(w.budget(accounting.User("alice")).Held))
	})
}

// A node that was down when the time was nearly up gives more as soon as it is back.
func TestOpenEndAfterARestartAtTheLastMoment(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w, s, d := openEnded(t)
		began := time.Now()
		w.works(d, began, 53*time.Minute)
		copied := w.backup()
		w.stop()
		time.Sleep(time.Hour - time.Since(began) - 5*time.Second)
		w.restore(copied)
		w.runTasks()
		time.Sleep(time.Second)
		assert.Equal(t, "PT2H", lengthOf(w.session(s)))
		w.works(d, began, 61*time.Minute)
	})
}

func TestOpenEndIsOverWithItsAttempt(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w, s, d := openEnded(t)
		w.works(d, time.Now(), 55*time.Minute)
		time.Sleep(w.options.Sessions.Lease + time.Second) // its executor is lost
		again := w.takeWork()
		assert.Equal(t, s.UUID(), again.Session.UUID)
		assert.EqualValues(t, 7200, again.WalltimeSeconds)
		_, err := w.report(again, despatch.ActionStarted, "run-1")
		require.NoError(t, err)
		w.works(again, time.Now(), 107*time.Minute)
		_, err = w.update(alice, s, ivoa.SessionCancelled)
		require.NoError(t, err)
		assert.Equal(t, despatch.StopCancelled, w.untilStopped(again).Stop.Reason)
		_, err = w.complete(again, completion(again, despatch.Failed))
		require.NoError(t, err)
		time.Sleep(3 * time.Hour)
		assert.Equal(t, "PT2H", lengthOf(w.session(s)))
		assert.EqualValues(t, 8, w.freeCores())
		w.audit()
	})
}

// Whoever has said how long a session may run, or what it may cost, gets that; and so do plain
// programs.
func TestOpenEndIsForTasksAndWorkflowsOfWhichNobodySaidMore(t *testing.T) {
	w := newWorld(t, withResults, withEngine)
	w.runsWorkflows()
	cheap := func(r *ivoa.ExecutionRequest) {
		most := 1000.0
		cost := ivoa.NewFloatCost(ivoa.CostMonetary, 0)
		cost.Max = &most
		r.Costs = append(r.Costs, cost)
	}
	for name, c := range map[string]struct {
		request *ivoa.ExecutionRequest
		open    bool
	}{
		"task":         {request(1, sending(), lasting("")), true},
		"no schedule":  {request(1, sending(), func(r *ivoa.ExecutionRequest) { r.Schedule = nil }), true},
		"workflow":     {request(1, runs(&ivoa.Workflow{Type: "SH", URL: ivoa.ParseLocation("https://example.org/flow.sh")}), lasting("")), true},
		"task for 2h":  {request(1, sending(), lasting("PT2H")), false},
		"limited cost": {request(1, sending(), lasting(""), cheap), false},
		"process":      {request(1, lasting("")), false},
	} {
		stored, err := w.site.SessionOf(id(t, w.offer(alice, c.request)))
		require.NoError(t, err)
		assert.Equal(t, c.open, stored.OpenEnd != nil, name)
	}
}
