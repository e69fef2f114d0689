package node

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/accounting"
	"starling/api/ivoa"
	"starling/consensus"
	"starling/federation/identity"
	"starling/node/broker/offers"
	"starling/node/broker/sessions"
	"starling/node/engine"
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

func TestPromise7ARunThatAwaitsOffersDuringACancelIsNotMade(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w, s := submittingItsRun(t)
		_, err := w.update(alice, s, ivoa.SessionCancelled)
		require.NoError(t, err)
		time.Sleep(10 * time.Second)
		assert.Empty(t, w.runsOf(alice, s))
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

func generousTerms() store.Terms {
	return store.Terms{Price: store.NewQuantity(accounting.Monetary, 1000, "EUR")}
}

func TestPromise7ARunThatMovesToItsCancelledArrayEnds(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		s := w.submitted(alice, request(1, array("1-2%1")))
		w.takeWork() // the array stays until this run has stopped
		_, err := w.update(alice, s, ivoa.SessionCancelled)
		require.NoError(t, err)
		run := &store.Session{ID: store.NewMint("other", 0).New(w.site.Now()), Carried: store.Carried{Part: store.Part{Of: id(t, s), Name: "2"}, Terms: generousTerms()}}
		arrival := sessions.Arrival{Described: run}
		require.NoError(t, w.Sessions.Adopt(t.Context(), alice, request(2), offers.Asking{}, arrival))
		run, err = w.site.SessionOf(run.ID)
		require.NoError(t, err)
		assert.Equal(t, ivoa.SessionCancelled, run.Phase)
	})
}

// hooked is a record that calls the function which a context has under beforeViewKey, before it is read.
type hooked struct{ *consensus.Local }

type beforeViewKey struct{}

func (h hooked) View(ctx context.Context, read func(accounting.View) error) error {
	if before, has := ctx.Value(beforeViewKey{}).(func()); has {
		before()
	}
	return h.Local.View(ctx, read)
}

// One user's offers share their room, since she accepts only one.
func TestPromise10AJobThatArrivesKeepsItsStartBesideItsOwnersNewerOffer(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		job, newer := &store.Session{ID: store.NewMint("other", 0).New(w.site.Now()), Carried: store.Carried{Terms: generousTerms()}}, (*ivoa.Session)(nil)
		ctx := context.WithValue(t.Context(), beforeViewKey{}, func() { // the funds are read between the offer and its acceptance
			isOffered := false
			w.site.Engine.Decide(func(tx *engine.Tx) { isOffered = len(w.booking.OpenSets(tx)) > 0 })
			if isOffered && newer == nil {
				time.Sleep(10 * time.Millisecond) // what has passed of the first offer isn't held again
				newer = w.offer(alice, request(7))
			}
		})
		require.NoError(t, w.Sessions.Adopt(ctx, alice, request(2, w.startingWithin(10*time.Second)), offers.Asking{}, sessions.Arrival{Described: job}))
		require.NotNil(t, newer)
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
