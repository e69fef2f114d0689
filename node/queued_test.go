package node

import (
	"context"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
)

// tells has an executor that was lent say something of an attempt.
func (w *world) tells(d *despatch.Despatch, u despatch.Update) despatch.UpdatesAnswer {
	w.t.Helper()
	w.keys++
	u.Key, u.Time = strconv.Itoa(w.keys), time.Now()
	answer, err := w.Dispatch.Report(context.Background(), robot, ref(w.t, d), despatch.Updates{Fence: d.Fence, Updates: []despatch.Update{u}}, 0)
	require.NoError(w.t, err)
	return answer
}

// idles has it say only that it lives, until it is told to stop, or so long.
func (w *world) idles(d *despatch.Despatch, most time.Duration) (lived time.Duration) {
	w.t.Helper()
	for began := time.Now(); ; time.Sleep(20 * time.Second) {
		if w.tells(d, despatch.Update{Type: despatch.Heartbeat}).Stop != nil || time.Since(began) >= most {
			return time.Since(began)
		}
	}
}

// What waits in the queue of a batch system for longer than it was booked for goes on waiting,
// over a restart of the node too, and has all of its time when it begins.
func TestQueueOfABatchSystemCostsNoWalltime(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := onlyLent(t)
		e := w.lend()
		s := w.accepted(alice, request(4, lasting("PT10M")))
		d := w.pollFor(e)
		require.NotNil(t, d)
		next := w.accepted(bob, request(4, lasting("PT10M")))
		w.tells(d, despatch.Update{Type: despatch.Progressed, Action: "run", Message: "it waits for free machines"})
		require.GreaterOrEqual(t, w.idles(d, 2*time.Hour), 2*time.Hour)
		w.options.BuiltIn = []string{"none"}
		w.crash()
		require.GreaterOrEqual(t, w.idles(d, 2*time.Hour), 2*time.Hour)
		assert.NotEqual(t, ivoa.SessionRunning, w.session(s).Phase)

		w.tells(d, despatch.Update{Type: despatch.ActionStarted, Action: "run"})
		assert.Equal(t, ivoa.SessionRunning, w.session(s).Phase)
		assert.InDelta(t, 10*time.Minute, w.idles(d, time.Hour), float64(time.Minute))
		done := completion(d, despatch.Completed)
		_, err := w.Dispatch.Complete(context.Background(), robot, ref(t, d), done)
		require.NoError(t, err)
		then := w.pollFor(e)
		require.NotNil(t, then)
		assert.Equal(t, next.UUID(), then.Session.UUID)
	})
}

// The machines of a batch system aren't the node's, though its executor is built in: what they
// have is booked apart, also after a restart.
func TestABatchSystemSharesNothingWithTheNodesMachine(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		for range 2 {
			answer, _, err := w.Dispatch.Register(context.Background(), builtIn, despatch.Registration{
				Name: "slurm", Kinds: testKinds, Capacity: despatch.Capacity{Cores: 1000, Memory: 4000, Storage: 100}, Elsewhere: true,
				Protocol: despatch.ProtocolLonger - 1,
			})
			require.NoError(t, err)
			large := w.accepted(alice, request(600))
			slurm, err := identity.ParseUUID(answer.UUID)
			require.NoError(t, err)
			d, _, err := w.Dispatch.Despatch(context.Background(), builtIn, slurm, time.Minute)
			require.NoError(t, err)
			require.NotNil(t, d)
			assert.Equal(t, large.UUID(), d.Session.UUID)
			_, err = w.extend(alice, large, time.Hour)
			assert.Contains(t, conflictOf(t, err).Detail, "executor slurm can't give it more time there: extend jobs before they reach the batch system")
			_, err = w.complete(d, completion(d, despatch.Completed))
			require.NoError(t, err)
			assert.EqualValues(t, 8, w.freeCores())
			w.crash()
			w.register()
		}
	})
}

// Where others fill a batch system all the time, only what waits in its queue ever gets its turn. A
// session that its user wants later joins it then.
func TestSessionsJoinTheQueueOfABatchSystemAtOnce(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := onlyLent(t)
		free := w.site.Now().Time().Add(5 * time.Hour)
		e := w.lend(w.expecting(free), func(r *despatch.Registration) { r.Elsewhere = true })
		later := w.accepted(bob, request(1, func(r *ivoa.ExecutionRequest) {
			r.Schedule.Requested.Start = ivoa.FormatInstant(free.Add(time.Hour)) + "/PT1M"
		}))
		s := w.accepted(alice, request(2))
		assert.Equal(t, free, startOf(t, s), "that is expected")
		d := w.pollFor(e)
		require.NotNil(t, d)
		assert.Equal(t, s.UUID(), d.Session.UUID)
		w.tells(d, despatch.Update{Type: despatch.Progressed, Action: "run", Message: "it waits for free machines"})
		assert.Nil(t, w.pollFor(e), "the other isn't wanted yet")
		w.idles(d, 6*time.Hour)
		d = w.pollFor(e)
		require.NotNil(t, d)
		assert.Equal(t, later.UUID(), d.Session.UUID)
	})
}

func TestDataMayTakeLongerThanWasBookedWhileTheyMove(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := onlyLent(t)
		e := w.lend()
		w.accepted(alice, reading("http://archive.example.org/cube.fits"))
		d := w.pollFor(e)
		require.NotNil(t, d)
		w.tells(d, despatch.Update{Type: despatch.ActionStarted, Action: "stage-1"})
		for range 100 {
			require.GreaterOrEqual(t, w.idles(d, 2*time.Minute), 2*time.Minute)
			require.Nil(t, w.tells(d, despatch.Update{Type: despatch.Progressed, Action: "stage-1", Progress: new(0.5)}).Stop)
		}
		assert.Less(t, w.idles(d, 2*time.Hour), 2*time.Hour, "a transfer that stands still is stopped")
	})
}

func TestPullingAnImageCostsNoWalltime(t *testing.T) {
	pulling := despatch.Update{Type: despatch.LogLine, Action: "run", Message: "pulling wsclean:3"}
	pull := func(t *testing.T, protocol int, setsUp bool) (*world, *despatch.Despatch) {
		w := onlyLent(t)
		e := w.lend(func(r *despatch.Registration) { r.Protocol, r.SetsUp = protocol, setsUp })
		w.accepted(alice, request(1, lasting("PT2M")))
		d := w.pollFor(e)
		require.NotNil(t, d)
		w.tells(d, pulling)
		return w, d
	}
	inTime(t, func(t *testing.T) {
		w, d := pull(t, despatch.Protocol, true)
		require.GreaterOrEqual(t, w.idles(d, 5*time.Minute), 5*time.Minute)
		w.tells(d, despatch.Update{Type: despatch.ActionStarted, Action: "run"})
		w.tells(d, despatch.Update{Type: despatch.LogLine, Action: "run", Message: "it runs"})
		ran := w.idles(d, time.Hour)
		assert.GreaterOrEqual(t, ran, 2*time.Minute)
		assert.Less(t, ran, 3*time.Minute)
	})
	inTime(t, func(t *testing.T) {
		w, d := pull(t, despatch.Protocol, false)
		assert.Less(t, w.idles(d, time.Hour), 3*time.Minute, "a plain executor may never report a start")
	})
	inTime(t, func(t *testing.T) {
		w, d := pull(t, 0, true)
		assert.Less(t, w.idles(d, time.Hour), 3*time.Minute, "the first protocol has no time to set up")
	})
	inTime(t, func(t *testing.T) { // release 0.5 promised that time without setsUp
		w, first := pull(t, despatch.Protocol, false)
		w.tells(first, despatch.Update{Type: despatch.ActionStarted, Action: "run"})
		w.accepted(alice, request(1, lasting("PT2M")))
		d := w.pollFor(w.lend(func(r *despatch.Registration) { r.Protocol = despatch.Protocol }))
		require.NotNil(t, d)
		w.tells(d, pulling)
		assert.GreaterOrEqual(t, w.idles(d, 5*time.Minute), 5*time.Minute)
	})
	inTime(t, func(t *testing.T) {
		w, d := pull(t, despatch.Protocol, true)
		for began := time.Now(); w.tells(d, pulling).Stop == nil; time.Sleep(20 * time.Second) {
			require.Less(t, time.Since(began), 65*time.Minute, "a pull that never ends is stopped")
		}
	})
}

func TestAShortJobThatIsSetUpSlowlyNeedsOnlyItsOwnTimeBeforeTheNextBooking(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := onlyLent(t)
		e := w.lend(func(r *despatch.Registration) { r.Protocol, r.SetsUp = despatch.Protocol, true })
		w.accepted(alice, request(4, lasting("PT5S")))
		w.accepted(bob, request(4, func(r *ivoa.ExecutionRequest) {
			r.Schedule.Requested.Start = ivoa.FormatInstant(time.Now().Add(50 * time.Second))
		}))
		d := w.pollFor(e)
		require.NotNil(t, d)
		w.tells(d, despatch.Update{Type: despatch.LogLine, Action: "run", Message: "pulling wsclean:3"})
		time.Sleep(8 * time.Second)
		assert.Nil(t, w.tells(d, despatch.Update{Type: despatch.ActionStarted, Action: "run"}).Stop)
	})
}

func TestPromise1AJobThatABatchSystemStartsLateDisplacesTheNext(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := onlyLent(t)
		e := w.lend()
		w.accepted(alice, request(4, lasting("PT10M")))
		d := w.pollFor(e)
		next := w.accepted(bob, request(4, lasting("PT10M")))
		w.tells(d, despatch.Update{Type: despatch.Progressed, Action: "run", Message: "it waits for free machines"})
		w.idles(d, 5*time.Minute)
		w.tells(d, despatch.Update{Type: despatch.ActionStarted, Action: "run"})
		assert.GreaterOrEqual(t, time.Until(startOf(t, w.session(next))), 10*time.Minute)
	})
}
