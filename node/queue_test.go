package node

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/store"
)

// waits has an executor say why the program of an attempt waits, and until when.
func (w *world) waits(d *despatch.Despatch, why string, start time.Time) {
	w.t.Helper()
	w.tells(d, despatch.Update{Type: despatch.Progressed, Action: "run", Message: why, Start: start})
}

func queueMessages(s *ivoa.Session) (texts []string) {
	for _, m := range s.Meta.Messages {
		if m.Kind == store.MessageQueued {
			texts = append(texts, m.Text)
		}
	}
	return texts
}

// While a session waits in the queue of a site's batch system, its user sees why, and when it is
// expected to begin, as its executor has said it last; over a restart, and no longer than it waits.
func TestAQueuedSessionSaysWhyItWaitsAndWhenItBegins(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := onlyLent(t)
		e := w.lend()
		s := w.accepted(alice, request(4, lasting("PT10M")))
		d := w.pollFor(e)
		require.NotNil(t, d)
		start := w.site.Now().Time().Add(3 * time.Hour)
		w.waits(d, "it waits for free machines.", time.Time{})
		assert.Equal(t, []string{"test: it waits in the queue of a batch system: it waits for free machines"}, queueMessages(w.session(s)))
		w.waits(d, "others come first", start)
		w.options.BuiltIn = []string{"none"}
		w.crash()
		now := w.session(s)
		assert.Equal(t, []string{"test: it waits in the queue of a batch system: others come first; it is expected to begin at " + ivoa.FormatInstant(start)}, queueMessages(now))
		assert.Equal(t, start, startOf(t, now))
		told, err := w.Explain.Explanation(t.Context(), alice, id(t, s))
		require.NoError(t, err)
		last := told.Chapters[len(told.Chapters)-1]
		assert.Contains(t, last.Reasons[len(last.Reasons)-1].Text, "others come first; it is expected to begin at "+ivoa.FormatInstant(start))
		time.Sleep(20 * time.Second)
		told, err = w.Explain.Explanation(t.Context(), alice, id(t, s))
		require.NoError(t, err)
		assert.Regexp(t, "^it waited 2[0-9]s, mostly in the queue of a batch system: others come first$", told.Summary)

		w.idles(d, 90*time.Minute)
		w.tells(d, despatch.Update{Type: despatch.ActionStarted, Action: "run"})
		now = w.session(s)
		assert.Equal(t, ivoa.SessionRunning, now.Phase)
		assert.Empty(t, queueMessages(now))
		assert.WithinDuration(t, time.Now(), startOf(t, now), time.Second)
		told, err = w.Explain.Explanation(t.Context(), alice, id(t, s))
		require.NoError(t, err)
		all := ""
		for _, c := range told.Chapters {
			for _, r := range c.Reasons {
				all += r.Text + "\n"
			}
		}
		assert.Contains(t, all, "it waited in the queue of a batch system for 1h30m20s: others come first")
		assert.Regexp(t, "^it waited 1h30m2[0-9]s, mostly in the queue of a batch system: others come first$", told.Summary)
	})
}

// What waits in a queue takes no room from others: they are given out meanwhile.
func TestAQueuedSessionTakesNoRoom(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := onlyLent(t)
		e := w.lend()
		large := w.accepted(alice, request(4, lasting("PT1H")))
		d := w.pollFor(e)
		require.NotNil(t, d)
		small := w.accepted(bob, request(2, lasting("PT10M")))
		assert.WithinDuration(t, time.Now().Add(time.Hour), startOf(t, small), time.Minute)
		w.waits(d, "others come first", time.Now().Add(2*time.Hour))
		next := w.pollFor(e)
		require.NotNil(t, next, "it begins before")
		assert.Equal(t, small.UUID(), next.Session.UUID)
		between := w.offer(bob, request(4, lasting("PT2H")))
		assert.True(t, startOf(t, between).After(time.Now().Add(3*time.Hour-time.Minute)), "behind what is in the queue")

		// The queue is quicker than was expected: it begins all the same, and others make way.
		_, err := w.update(bob, between, ivoa.SessionAccepted)
		require.NoError(t, err)
		w.waits(d, "others come first", time.Now().Add(4*time.Hour))
		time.Sleep(time.Second)
		assert.True(t, startOf(t, w.session(between)).Before(time.Now().Add(time.Hour)))
		w.tells(d, despatch.Update{Type: despatch.ActionStarted, Action: "run"})
		assert.Equal(t, ivoa.SessionRunning, w.session(large).Phase)
		assert.False(t, startOf(t, w.session(between)).Before(time.Now().Add(time.Hour)))
	})
}

// Promise 7: whoever cancels what waits in a queue pays nothing for the time that it has waited.
func TestPromise7AQueuedSessionIsCancelledForNothing(t *testing.T) {
	inTime(t, func(t *testing.T) {
		for _, cancel := range []bool{true, false} {
			w := onlyLent(t)
			e := w.lend()
			s := w.accepted(alice, request(4, lasting("PT1H")))
			d := w.pollFor(e)
			require.NotNil(t, d)
			w.waits(d, "others come first", time.Time{})
			w.idles(d, 5*time.Hour)
			if cancel {
				_, err := w.update(alice, s, ivoa.SessionCancelled)
				require.NoError(t, err)
				require.NotNil(t, w.tells(d, despatch.Update{Type: despatch.Heartbeat}).Stop)
			}
			answer, err := w.Dispatch.Complete(context.Background(), robot, ref(t, d), despatch.Completion{
				Fence: d.Fence, Key: "done", Time: time.Now(), Outcome: despatch.Failed, Failure: &despatch.Failure{Code: 600, Message: "it never ran"},
			})
			require.NoError(t, err)
			for _, charge := range answer.Charges {
				assert.Zero(t, charge.Amount, "%v", charge)
			}
			assert.Empty(t, queueMessages(w.session(s)))
			release := w.hold()
			assert.Zero(t, w.booking.Pools(w.tx)[e].Running)
			assert.Equal(t, identity.UUID(e), w.booking.Pools(w.tx)[e].ID)
			release()
		}
	})
}
