package node

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/accounting"
	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/consensus/consensustest"
	"starling/node/problem"
)

// tried is what is on record of a session, the newest first.
func (w *world) tried(s *ivoa.Session) []accounting.HistoryEntry {
	w.t.Helper()
	page, _, err := w.Record.History(context.Background(), operator, nil, accounting.HistoryFilter{Session: accounting.SessionID(s.UUID())}, "", 10)
	require.NoError(w.t, err)
	return page
}

// restored goes on with a backup, and lets the record be compared with it.
func (w *world) restored(copied string) {
	time.Sleep(time.Minute) // no UUID is minted twice
	w.restore(copied)
	w.register()
	time.Sleep(time.Second)
	synctest.Wait()
}

// What had ended is over, however old the backup is: it is neither run nor paid for twice.
func TestPromise3ARestoredNodeRunsNothingAgainThatHadEnded(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		running, waiting, cancelled := w.accepted(alice, request(1)), w.accepted(alice, request(1)), w.accepted(alice, request(1))
		unfinished := w.accepted(alice, request(1))
		first := w.takeWork()
		require.Equal(t, running.UUID(), first.Session.UUID)
		backup := w.backup()

		second := w.takeWork()
		require.Equal(t, waiting.UUID(), second.Session.UUID)
		for _, d := range []*despatch.Despatch{first, second} {
			_, err := w.complete(d, completion(d, despatch.Completed))
			require.NoError(t, err)
		}
		_, err := w.update(alice, w.session(cancelled), ivoa.SessionCancelled)
		require.NoError(t, err)
		charged := w.charged(alice)

		w.restored(backup)
		for _, s := range []*ivoa.Session{running, waiting} {
			assert.Equal(t, ivoa.SessionCompleted, w.session(s).Phase)
			assert.Contains(t, w.lastMessage(s), "this had ended before test was restored from a backup")
			assert.Len(t, w.tried(s), 1)
		}
		assert.Equal(t, ivoa.SessionCancelled, w.session(cancelled).Phase)
		assert.Equal(t, charged, w.charged(alice))
		assert.Equal(t, unfinished.UUID(), w.takeWork().Session.UUID, "which is all that is left to be done")
		w.audit()
	})
}

// A cancel is the end, also where the executor took its time to stop, and of a whole series.
func TestPromise7WhatWasCancelledWhileItRanStaysCancelledAfterARestore(t *testing.T) {
	for name, edit := range map[string]func(*ivoa.ExecutionRequest){
		"once": func(*ivoa.ExecutionRequest) {}, "a series": timed(spaced("PT1H", 3)),
	} {
		t.Run(name, func(t *testing.T) {
			inTime(t, func(t *testing.T) {
				w := newWorld(t)
				s := w.accepted(alice, request(1, edit))
				d := w.takeWork()
				backup := w.backup()
				_, err := w.update(alice, w.session(s), ivoa.SessionCancelled)
				require.NoError(t, err)
				time.Sleep(20 * time.Second) // in which it is being stopped
				_, err = w.complete(d, completion(d, despatch.Abandoned))
				require.NoError(t, err)

				w.restored(backup)
				assert.Equal(t, ivoa.SessionCancelled, w.session(s).Phase)
				assert.Len(t, w.tried(s), 1)
				w.audit()
			})
		})
	}
}

// A series goes on behind the executions that its node has forgotten.
func TestASeriesOfARestoredNodeGoesOn(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		s := w.accepted(alice, request(1, timed(spaced("PT1H", 2))))
		backup := w.backup()
		w.execute(despatch.Completed)
		synctest.Wait()
		next := w.starts(s)

		w.restored(backup)
		assert.Equal(t, ivoa.SessionWaiting, w.session(s).Phase)
		assert.WithinDuration(t, next, w.starts(s), time.Minute)
		w.execute(despatch.Completed)
		synctest.Wait()
		assert.Equal(t, ivoa.SessionCompleted, w.session(s).Phase)
		attempts, charged, held := w.ledger(s)
		assert.Equal(t, []int{2, 2}, []int{attempts, charged})
		assert.Empty(t, held)
		w.audit()
	})
}

// What was accepted after the backup, or by a store that is lost, is closed: an attempt
// that nobody ends is not in progress for ever, and nobody's money is held for it.
func TestWhatANodeHasForgottenIsClosedOnRecord(t *testing.T) {
	for name, before := range map[string]func(*world) string{
		"an old backup": (*world).backup,
		"a new store":   func(w *world) string { return consensustest.Dir(w.t) },
	} {
		t.Run(name, func(t *testing.T) {
			inTime(t, func(t *testing.T) {
				w := newWorld(t)
				w.allocate(allocated(t, accounting.User("alice"), accounting.Soft, "100"))
				offered := w.offer(alice, request(1))
				backup := before(w)

				running, waiting := w.accepted(alice, request(1)), w.accepted(alice, request(1))
				d := w.takeWork()
				require.Equal(t, running.UUID(), d.Session.UUID)
				_, err := w.update(alice, offered, ivoa.SessionAccepted)
				require.NoError(t, err)
				require.Equal(t, "1.8", euros(w.budget(accounting.User("alice")).Held))
				time.Sleep(time.Hour) // the offer's end

				w.restored(backup)
				assert.Equal(t, "0", euros(w.budget(accounting.User("alice")).Held))
				entries := w.tried(running)
				require.Len(t, entries, 1)
				assert.Equal(t, accounting.Stalled, entries[0].Phase)
				assert.Empty(t, w.tried(waiting))
				_, err = w.report(d, despatch.ActionStarted, "run")
				assert.Equal(t, problem.CodeNotFound, code(t, err), "by which its executor hears that it is to stop")
				w.audit()
			})
		})
	}
}

// A node that was only down has forgotten nothing, and closes nothing.
func TestANodeThatWasDownClosesNothing(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		w.allocate(allocated(t, accounting.User("alice"), accounting.Soft, "100"))
		running, waiting := w.accepted(alice, request(1)), w.accepted(alice, request(1))
		w.takeWork()
		w.restored(w.backup())
		assert.Equal(t, "1.2", euros(w.budget(accounting.User("alice")).Held))
		assert.Equal(t, accounting.Despatched, w.tried(running)[0].Phase)
		assert.Equal(t, waiting.UUID(), w.takeWork().Session.UUID)
		w.audit()
	})
}

// A node that was taken for gone and comes back goes on with what it has, though others
// have closed that on record.
func TestANodeThatWasGivenUpGoesOn(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		again := w.accepted(alice, request(1))
		first := w.takeWork()
		_, err := w.complete(first, abandoned(first, time.Hour)) // it is to be tried once more
		require.NoError(t, err)
		running, waiting := w.accepted(alice, request(1)), w.accepted(alice, request(1))
		d := w.takeWork()
		w.CloseFor("test")
		time.Sleep(time.Second)
		synctest.Wait()
		require.Equal(t, accounting.Stalled, w.tried(running)[0].Phase)

		w.crash()
		w.register()
		assert.Equal(t, ivoa.SessionWaiting, w.session(again).Phase)
		_, err = w.complete(d, completion(d, despatch.Completed))
		require.NoError(t, err)
		assert.Equal(t, ivoa.SessionCompleted, w.session(running).Phase)
		assert.Equal(t, accounting.Completed, w.tried(running)[0].Phase)
		assert.Equal(t, waiting.UUID(), w.takeWork().Session.UUID)
		w.audit()
	})
}
