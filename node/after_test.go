package node

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/api/submit"
	"starling/federation/identity"
	"starling/node/broker/offers"
	"starling/node/site"
)

// unfinalised is the record of a federation that still uses an earlier version of the commands.
type unfinalised struct {
	site.Record
	version int
}

func (u unfinalised) SharedVersion() int { return u.version }

func TestPromise13AWaitingJobIsAnArrayOfOneUntilTheUpgradeIsFinalised(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		w.version = 5
		w.crash()
		old := w.submitted(alice, request(1, array("", w.submitted(alice, request(1)))))
		require.True(t, old.Array.Single)
		w.version = 0
		w.crash()
		job := w.submitted(alice, request(1, array("", old)))
		assert.Nil(t, job.Array)
		assert.Equal(t, []string{old.UUID()}, job.After)
		w.crash()

		assert.Len(t, w.work(all(despatch.Completed)), 3)
		assert.Equal(t, ivoa.SessionCompleted, w.session(old).Phase)
		assert.Equal(t, ivoa.SessionCompleted, w.session(job).Phase)
		assert.NotEqual(t, old.UUID(), w.runsOf(alice, old)[0].UUID())
		assert.Equal(t, job.UUID(), w.runsOf(alice, job)[0].UUID())
	})
}

func TestAWaitingJobReadsWithTheTokenOfItsSubmission(t *testing.T) {
	w := newRucioSite(t)
	job := w.submitted(withToken(alice), request(1, reads(w.storage+"/d/a", ivoa.ReadOnly), array("", w.submitted(alice, request(1)))))
	w.completes(job, 1)
	d := w.takeWork()
	assert.Equal(t, job.UUID(), d.Session.UUID)
	assert.NotNil(t, d.Sequence[0].Stage.Authorization)
}

func TestAWaitingJobThatNoSiteTakesIsGivenUp(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		first := w.submitted(alice, request(1))
		job := w.submitted(alice, request(1, array("", first)))
		change := func(c ivoa.QueueChange) {
			_, err := w.Sessions.Update(t.Context(), alice, id(t, job), ivoa.ChangeQueue(c), "")
			require.NoError(t, err)
		}
		change(ivoa.QueueHold)
		assert.Len(t, w.work(all(despatch.Completed)), 1)
		time.Sleep(time.Hour) // the executor has gone
		change(ivoa.QueueRelease)
		time.Sleep(w.options.Sessions.Lapse - time.Minute)
		assert.Equal(t, ivoa.SessionWaiting, w.session(job).Phase)
		time.Sleep(3 * time.Minute)
		assert.Equal(t, ivoa.SessionFailed, w.session(job).Phase)
		assert.Contains(t, strings.Join(allSaid(w.session(job)), "\n"), "no executor")
	})
}

func TestPromise13APendingRunChangesOnlyOnceTheUpgradeIsFinalised(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		w.version = 5
		w.crash()
		parent := w.submitted(alice, request(1, array("1-4%1")))
		change := func(run string, update ivoa.Update) error {
			_, err := w.Sessions.UpdateRun(t.Context(), alice, identity.JobID{Session: id(t, parent), Run: run}, update)
			return err
		}
		require.ErrorContains(t, change("2", ivoa.ChangeQueue(ivoa.QueueHold)), "finalise")
		w.version = 0
		w.crash()
		require.NoError(t, change("2", ivoa.ChangeQueue(ivoa.QueueHold)))
		require.NoError(t, change("3", ivoa.SetPhase(ivoa.SessionCancelled)))
		after := request(1, array("", parent))
		after.Schedule.Timing.(*ivoa.ArrayTiming).After[0] += "_2"
		follower := w.submitted(alice, after)
		w.crash()

		assert.Equal(t, []string{"1", "4"}, w.work(all(despatch.Completed)))
		require.NoError(t, change("2", ivoa.ChangeQueue(ivoa.QueueRelease)))
		assert.Equal(t, []string{"2", ""}, w.work(all(despatch.Completed)))
		assert.Equal(t, ivoa.SessionFailed, w.session(parent).Phase)
		assert.Equal(t, ivoa.SessionCompleted, w.session(follower).Phase)
	})
}

func TestPromise14AnOptionThatAnOlderNodeWouldDropIsRefused(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		w.version = 5
		w.crash()
		ask := func(how offers.Asking) error {
			_, err := w.Offers.Inquire(t.Context(), alice, request(1), nil, how)
			return err
		}
		for flag, options := range map[string]submit.Options{"--crate": {Crate: true}, "--requeue": {Requeue: true}, "--retry-with-more": {RetryWithMore: 1}} {
			assert.ErrorContains(t, ask(offers.Asking{Options: options}), flag+" is new in this version")
		}
		assert.NoError(t, ask(offers.Asking{Options: submit.Options{NoRestart: true}}))
		assert.NoError(t, ask(offers.Asking{Options: submit.Options{Requeue: true}, Purpose: offers.ToPlace}), "the last release may have accepted it")
	})
}

func TestPromise9AnExecutorThatCannotPassOnADirectoryNamesTheWayOut(t *testing.T) {
	inTime(t, func(t *testing.T) {
		set := newWorld(t).ask(alice, request(1, func(r *ivoa.ExecutionRequest) {
			storage := &ivoa.SimpleStorageResource{Size: ivoa.Exactly(1)}
			storage.Kind, storage.Meta = ivoa.KindSimpleStorage, &ivoa.Metadata{Name: "copy"}
			volume := &ivoa.SimpleVolumeMount{Resource: "copy", Path: "/input", Mode: ivoa.Copy} // it has the same need as a layer
			volume.Kind = ivoa.KindSimpleVolume
			r.Storage, r.Compute.Mounted().Volumes = append(r.Storage, storage), []ivoa.VolumeMount{volume}
		}))
		assert.Equal(t, ivoa.No, set.Result)
		assert.Contains(t, textsOfSet(set)[0], "--fresh-workdir")
	})
}
