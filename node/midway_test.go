package node

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/offers"
	"starling/node/broker/sessions"
	"starling/node/site"
	"starling/node/store"
)

// submittingItsRun returns an array whose only run is being submitted: that waits for the offers of a slow peer.
func submittingItsRun(t *testing.T) (*world, *ivoa.Session) {
	f := newField(t, []identity.NodeName{"a", "b"})
	f.set(func() { f.slow["b"] = time.Hour })
	s := f.worlds["a"].submitted(alice, request(1, array("1")))
	synctest.Wait()
	f.set(func() { f.cut["b"], f.slow["b"] = true, 0 })
	return f.worlds["a"], s
}

func TestPromise7ARunThatIsSubmittedDuringACancelIsCancelled(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w, s := submittingItsRun(t)
		_, err := w.update(alice, s, ivoa.SessionCancelled)
		require.NoError(t, err)
		time.Sleep(10 * time.Second)
		runs := w.runsOf(alice, s)
		require.Len(t, runs, 1)
		assert.Equal(t, ivoa.SessionCancelled, runs[0].Phase)
	})
}

func TestPromise18ARunThatIsSubmittedDuringAChangeGetsIt(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w, s := submittingItsRun(t)
		require.NoError(t, w.change(s, `{"cores": {"min": 2, "max": 2}}`))
		time.Sleep(10 * time.Second)
		assert.EqualValues(t, 2, w.takeWork().Resources.Cores)
	})
}

func TestPromise7ARunThatMovesToItsCancelledArrayEnds(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		s := w.submitted(alice, request(1, array("1-2%1")))
		w.takeWork() // the array stays until this run has stopped
		_, err := w.update(alice, s, ivoa.SessionCancelled)
		require.NoError(t, err)
		run := &store.Session{ID: store.NewMint("other", 0).New(w.site.Now()), Carried: store.Carried{Part: store.Part{Of: id(t, s), Name: "2"}}}
		arrival := sessions.Arrival{Described: run, Affordable: func([]store.Amount) bool { return true }}
		require.NoError(t, w.Sessions.Adopt(t.Context(), alice, request(2), offers.Asking{}, arrival))
		run, err = w.site.SessionOf(run.ID)
		require.NoError(t, err)
		assert.Equal(t, ivoa.SessionCancelled, run.Phase)
	})
}

// One user's offers share their room, since she accepts only one.
func TestPromise10AJobThatArrivesKeepsItsStartBesideItsOwnersNewerOffer(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		job, newer := &store.Session{ID: store.NewMint("other", 0).New(w.site.Now())}, (*ivoa.Session)(nil)
		arrival := sessions.Arrival{Described: job, Affordable: func([]store.Amount) bool {
			time.Sleep(10 * time.Millisecond) // what has passed of the first offer isn't held again
			newer = w.offer(alice, request(7))
			return true
		}}
		require.NoError(t, w.Sessions.Adopt(t.Context(), alice, request(2, w.startingWithin(10*time.Second)), offers.Asking{}, arrival))
		assert.Equal(t, job.ID.String(), w.takeWork().Session.UUID)
		_, err := w.update(alice, newer, ivoa.SessionAccepted)
		assert.NoError(t, err, "the newer offer starts later")
	})
}

// Before an upgrade is finalised the record has no outcomes, and so can't tell that the site of a job is lost.
func TestPromise16NobodyWaitsForAProgramAtADeadSiteThatKeepsNoOutcomes(t *testing.T) {
	inTime(t, func(t *testing.T) {
		g := newGrid(t, 3, func(o *site.Options) { o.Delegated = nil })
		a, b := g.sites[0], g.sites[1]
		first := g.submit(b, 1, 600, only("b"))
		next, err := a.Direct(g.ctx, alice, request(1, func(r *ivoa.ExecutionRequest) {
			r.Schedule.Timing = &ivoa.ArrayTiming{TimingKind: ivoa.TimingKind{Kind: ivoa.KindPipelineTiming}, AfterAny: []string{first.String()}}
		}), nil, "", only("a"))
		require.NoError(t, err)
		g.field.set(func() { g.field.cut["b"] = true })
		_, err = b.Sessions.Update(g.ctx, alice, first, ivoa.SetPhase(ivoa.SessionCancelled), "")
		require.NoError(t, err)
		time.Sleep(time.Minute)
		require.Zero(t, g.started(id(t, next)), "b lives, and doesn't say that the program has stopped")
		g.kill(b)
		time.Sleep(2 * time.Minute)
		assert.Equal(t, 1, g.started(id(t, next)))
	})
}

func TestPromise14NoJobReadsTheResultsOfOneThatIsStillStopping(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		s := w.accepted(alice, request(1))
		w.takeWork()
		_, err := w.update(alice, s, ivoa.SessionCancelled)
		require.NoError(t, err)
		_, err = w.Sessions.FinalResults(alice, id(t, s))
		assert.ErrorContains(t, err, "is still saving its files")
	})
}
