package node

import (
	"context"
	"io"
	"net/http"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/api/submit"
	"starling/api/wire"
	"starling/federation/fanout"
	"starling/federation/identity"
	"starling/node/broker/dispatch"
	"starling/node/broker/offers"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/site"
	"starling/node/store"
	"starling/scheduling"
)

// withCheckpoints registers the world's executor as one that saves and restores checkpoints.
func (w *world) withCheckpoints() *world {
	w.checkpoints = true
	w.register()
	return w
}

func anHour(r *ivoa.ExecutionRequest) { r.Schedule.Requested.Duration = "PT1H" }

// runNext takes the next attempt and starts its program.
func (w *world) runNext() *despatch.Despatch {
	w.t.Helper()
	d := w.takeWork()
	_, err := w.report(d, despatch.ActionStarted, "run")
	require.NoError(w.t, err)
	return d
}

func (w *world) saveCheckpoint(d *despatch.Despatch, archive string) error {
	piece := despatch.Piece{Role: despatch.RoleCheckpoint, SHA256: sumOf(archive), Bytes: int64(len(archive))}
	_, err := w.Staging.SaveCheckpoint(w.t.Context(), builtIn, ref(w.t, d), d.Fence, piece, strings.NewReader(archive))
	return err
}

// checkpointIn is the checkpoint that an attempt gets; "" if it gets none.
func (w *world) checkpointIn(d *despatch.Despatch) string {
	w.t.Helper()
	require.NotNil(w.t, d.Checkpoint)
	if d.Checkpoint.Restore == nil {
		return ""
	}
	file, err := w.Staging.Staged(w.t.Context(), builtIn, ref(w.t, d), dispatch.CheckpointAction)
	require.NoError(w.t, err)
	defer file.Close()
	content, err := io.ReadAll(file)
	require.NoError(w.t, err)
	archive := string(content)
	assert.Equal(w.t, sumOf(archive), d.Checkpoint.Restore.SHA256)
	return archive
}

// stopOf is the order that an attempt gets with its next report.
func (w *world) stopOf(d *despatch.Despatch) *despatch.Stop {
	w.t.Helper()
	synctest.Wait()
	answer, err := w.Dispatch.Report(w.t.Context(), builtIn, ref(w.t, d), despatch.Updates{Fence: d.Fence}, 0)
	require.NoError(w.t, err)
	return answer.Stop
}

// abandon completes an attempt that was stopped.
func (w *world) abandon(d *despatch.Despatch, checkpointError string) {
	w.t.Helper()
	stopped := completion(d, despatch.Abandoned)
	stopped.Failure, stopped.CheckpointError = &despatch.Failure{Code: 601, Message: "stopped"}, checkpointError
	_, err := w.complete(d, stopped)
	require.NoError(w.t, err)
}

// preempt has an urgent job displace an attempt, which sends an archive, and returns the next attempt.
func (w *world) preempt(d *despatch.Despatch, archive string) *despatch.Despatch {
	w.t.Helper()
	w.submit(operator, scheduling.Urgent, request(2))
	time.Sleep(time.Second)
	require.NotNil(w.t, w.stopOf(d))
	why := ""
	if err := w.saveCheckpoint(d, archive); err != nil {
		why = problem.Reason(err)
	}
	w.abandon(d, why)
	require.Equal(w.t, "o", w.turns(1))
	return w.runNext()
}

// keptForAlice is how many bytes of uploads she has once released checkpoints are removed.
func (w *world) keptForAlice() int64 {
	time.Sleep(2 * time.Second)
	return w.usedByAlice()
}

func TestTheNewestCheckpointIsKeptUntilTheSessionEnds(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t, withUserFiles(t)).withCheckpoints()
		s := w.submit(alice, scheduling.Low, request(8, anHour))
		d := w.runNext()
		assert.Equal(t, &despatch.Checkpoint{MaxBytes: 10}, d.Checkpoint)

		d = w.preempt(d, "first")
		assert.Equal(t, "first", w.checkpointIn(d))
		d = w.preempt(d, "2nd")
		assert.EqualValues(t, 3, w.keptForAlice(), "it replaces the first")
		w.crash()
		w.Staging.Sweep(t.Context())
		assert.Equal(t, problem.CodeConflict, codeOf(w.Staging.DeleteUpload(t.Context(), alice, sumOf("2nd"))))
		assert.Equal(t, "2nd", w.checkpointIn(d))

		d = w.preempt(d, "far too large")
		assert.Equal(t, "2nd", w.checkpointIn(d))
		assert.Contains(t, strings.Join(w.messages(s), "\n"), "the checkpoint was not saved: the file has 13 bytes; "+
			"this node accepts files of up to 10B (userFiles.largest); the next attempt gets the previous checkpoint")

		_, err := w.complete(d, completion(d, despatch.Completed))
		require.NoError(t, err)
		assert.Zero(t, w.keptForAlice())
		w.audit()
	})
}

func TestTheCheckpointOfAQueuedSessionIsNotDeleted(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t, withUserFiles(t)).withCheckpoints()
		s := w.submit(alice, scheduling.Low, request(8, anHour))
		d := w.runNext()
		w.submit(operator, scheduling.Urgent, request(2))
		time.Sleep(time.Second)
		require.NoError(t, w.saveCheckpoint(d, "state"))
		w.abandon(d, "")
		require.Equal(t, ivoa.StartEstimated, w.session(s).Waiting.Start)
		time.Sleep(time.Second)
		_, err := w.Staging.DeleteUploads(t.Context(), alice)
		require.NoError(t, err)
		assert.EqualValues(t, 5, w.usedByAlice())
	})
}

func TestAnAttemptAfterALostOneGetsTheLastCheckpoint(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t, withUserFiles(t)).withCheckpoints()
		w.submit(alice, scheduling.Low, request(8, anHour))
		lost := w.preempt(w.runNext(), "state")
		w.keepAlive(time.Duration(lost.Lease.Seconds+1) * time.Second)
		assert.Equal(t, problem.CodeConflict, codeOf(w.saveCheckpoint(lost, "stale")))
		assert.Equal(t, "state", w.checkpointIn(w.takeWork()))
	})
}

func TestAnUrgentJobWaitsForASlowCheckpoint(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t, withUserFiles(t)).withCheckpoints()
		w.submit(alice, scheduling.Low, request(8, anHour))
		d := w.runNext()
		w.submit(operator, scheduling.Urgent, request(2))
		for range 10 * 6 {
			w.keepAlive(10 * time.Second)
			require.NotNil(t, w.stopOf(d))
		}
		require.NoError(t, w.saveCheckpoint(d, "state"))
		w.abandon(d, "")
		require.Equal(t, "o", w.turns(1))
		assert.Equal(t, "state", w.checkpointIn(w.takeWork()))
	})
}

func TestPromise13OnlyAnExecutorThatCanRestoreACheckpointGetsItsSession(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t, withUserFiles(t)).withCheckpoints()
		s := w.submit(alice, scheduling.Normal, request(1))
		d := w.runNext()
		old := w.lend()
		_, err := w.Maintenance().Drain(t.Context(), operator, wire.Closure{Executor: "process"})
		require.NoError(t, err)
		require.NoError(t, w.saveCheckpoint(d, "state"))
		failed := completion(d, despatch.Failed)
		failed.Failure = &despatch.Failure{Code: 605, Message: "the machine is gone", Retry: true}
		_, err = w.complete(d, failed)
		require.NoError(t, err)
		plain := w.submit(alice, scheduling.Normal, request(1))

		time.Sleep(20 * time.Second)
		d, _ = w.poll(old)
		require.NotNil(t, d)
		assert.Equal(t, plain.UUID(), d.Session.UUID)
		assert.Nil(t, d.Checkpoint)
		d, _ = w.poll(old)
		assert.Nil(t, d)

		require.NoError(t, w.Maintenance().Resume(t.Context(), operator, "process"))
		d = w.takeWork()
		assert.Equal(t, s.UUID(), d.Session.UUID)
		assert.Equal(t, "state", w.checkpointIn(d))
	})
}

func TestEqualCheckpointsOfTwoSessionsAreKeptForTheLast(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t, withUserFiles(t)).withCheckpoints()
		for i, s := range w.flood(alice, 2, 1) {
			require.NoError(t, w.saveCheckpoint(w.runNext(), "same"))
			defer func() {
				_, err := w.update(alice, s, ivoa.SessionCancelled)
				require.NoError(t, err)
				assert.EqualValues(t, 4*i, w.keptForAlice())
			}()
		}
	})
}

func TestEachExecutionOfASeriesStartsWithoutACheckpoint(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t, withUserFiles(t)).withCheckpoints()
		s := w.submit(alice, scheduling.Normal, request(1, timed(monitor("PT1H", "PT1M", 2))))
		d := w.runNext()
		require.NoError(t, w.saveCheckpoint(d, "state"))
		_, err := w.complete(d, completion(d, despatch.Completed))
		require.NoError(t, err)
		w.keepAlive(time.Until(w.starts(s)) - 10*time.Second)
		assert.Empty(t, w.checkpointIn(w.takeWork()))
	})
}

// uploadsOfAlice lends her files without a look at the record, which the nodes of a field don't share.
type uploadsOfAlice struct{ *world }

func (w uploadsOfAlice) Lend(_ context.Context, _ identity.NodeName, f fanout.SentFile) (*os.File, error) {
	return w.Staging.Sent(alice, f.SHA256)
}

func TestACheckpointIsFetchedFromTheNodeThatHasIt(t *testing.T) {
	inTime(t, func(t *testing.T) {
		f := newField(t, []identity.NodeName{"a", "b"}, func(o *site.Options) { withUserFiles(t)(o) })
		a, b := f.worlds["a"], f.worlds["b"].withCheckpoints()
		require.NoError(t, a.sendOwn(alice, "state"))
		f.lie("a", func(w http.ResponseWriter, r *http.Request) bool {
			if r.URL.Path == fanout.SentPath {
				fanout.Lending(uploadsOfAlice{a}).ServeHTTP(w, r)
			}
			return r.URL.Path == fanout.SentPath
		})
		s, err := b.Sessions.Direct(t.Context(), alice, request(1), nil, "", offers.Asking{Options: submit.Options{Sites: []identity.NodeName{"b"}}})
		require.NoError(t, err)
		b.site.Engine.Decide(func(tx *engine.Tx) {
			tx.Change(tx.Session(id(t, s)), func(s *store.Session) {
				s.Checkpoint = ivoa.SentFile{Node: "a", SHA256: sumOf("state"), Name: "checkpoint/"}.Location()
			})
		})
		assert.Equal(t, "state", b.checkpointIn(b.takeWork()))
	})
}
