package node

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/api/ivoa"
)

// What is away for a moment costs a session one attempt, not all of them.
func TestFailedAttemptsAreFollowedByGrowingPauses(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		s := w.accepted(alice, request(1))
		var began []time.Time
		for range w.options.Sessions.Attempts {
			d := w.takeWork()
			began = append(began, time.Now())
			c := completion(d, despatch.Failed)
			c.Failure = &despatch.Failure{Code: 1, Message: "the registry is away", Retry: true}
			_, err := w.complete(d, c)
			require.NoError(t, err)
		}
		assert.Equal(t, ivoa.SessionFailed, w.session(s).Phase)
		assert.Equal(t, 5*time.Second, began[1].Sub(began[0]).Truncate(time.Second))
		assert.Equal(t, 20*time.Second, began[2].Sub(began[1]).Truncate(time.Second))
	})
}

// An executor at which an attempt failed isn't the one that tries again, where another can.
func TestAFailedAttemptIsFollowedByOneAtAnotherExecutor(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := onlyLent(t)
		broken := w.lend()
		s := w.accepted(alice, request(1))
		other := w.lend(second)
		d, _ := w.poll(broken)
		require.NotNil(t, d)
		c := completion(d, despatch.Failed)
		c.Failure = &despatch.Failure{Code: 1, Message: "no space left", Retry: true}
		_, err := w.Dispatch.Complete(t.Context(), robot, ref(t, d), c)
		require.NoError(t, err)
		time.Sleep(6 * time.Second)
		d, _ = w.poll(broken)
		assert.Nil(t, d)
		d, _ = w.poll(other)
		require.NotNil(t, d)
		assert.Equal(t, s.UUID(), d.Session.UUID)
	})
}

// A broken executor is always free. A session waits for a busy one rather than spend its last attempt there.
func TestTheLastAttemptIsNotSpentOnTheExecutorThatFailed(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := onlyLent(t)
		sound := w.lend(second)
		w.accepted(bob, request(4, func(r *ivoa.ExecutionRequest) { r.Schedule.Requested.Duration = "PT1H" }))
		long, _ := w.poll(sound)
		require.NotNil(t, long)
		broken := w.lend()
		s := w.accepted(alice, request(1))
		for range 30 {
			if d, _ := w.poll(broken); d != nil {
				c := completion(d, despatch.Failed)
				c.Failure = &despatch.Failure{Code: 1, Message: "no space left", Retry: true}
				_, err := w.Dispatch.Complete(t.Context(), robot, ref(t, d), c)
				require.NoError(t, err)
			}
			time.Sleep(time.Second) // virtual time
		}
		require.Equal(t, ivoa.SessionWaiting, w.session(s).Phase)

		_, err := w.Dispatch.Complete(t.Context(), robot, ref(t, long), completion(long, despatch.Completed))
		require.NoError(t, err)
		d := w.pollFor(sound)
		require.NotNil(t, d)
		assert.Equal(t, s.UUID(), d.Session.UUID)
	})
}
