package node

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/api/submit"
	"starling/federation/identity"
	"starling/node/broker/admission"
	"starling/node/broker/offers"
)

// eachOf makes a request one for a run for each file of the data that reads has added.
func eachOf(match string, after ...*ivoa.Session) func(*ivoa.ExecutionRequest) {
	return func(r *ivoa.ExecutionRequest) {
		array("", after...)(r)
		timing := r.Schedule.Timing.(*ivoa.ArrayTiming)
		timing.Kind, timing.Each = ivoa.KindRunsTiming, &ivoa.ArrayInput{Data: "it", Match: match}
	}
}

func (w *world) rerunFailed(s *ivoa.Session) *ivoa.Session {
	w.t.Helper()
	sub, err := w.Submission(w.t.Context(), alice, id(w.t, s))
	require.NoError(w.t, err)
	again, err := w.Rerun(w.t.Context(), alice, id(w.t, s), sub, admission.Again{Failed: true}, "")
	require.NoError(w.t, err)
	return again
}

// Promise 2: the list of files, and which runs a rerun has to make, survive a crash.
func TestFilesThatAreListedLateAreRunAndRerunThroughCrashes(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := withHomes(t, "a").worlds["a"]
		w.keeps(alice, "in/a.fits", "a")
		before := w.accepted(alice, request(1))
		s := w.submitted(alice, request(1, reads("starling://a/home/in/", ivoa.ReadOnly), eachOf("*.fits", before)))
		for _, name := range []string{"b.fits", "c.fits", "c.txt"} {
			w.keeps(alice, "in/"+name, name)
		}
		d := w.takeWork()
		_, err := w.complete(d, completion(d, despatch.Completed))
		require.NoError(t, err)
		time.Sleep(5 * time.Second)
		w.crash()
		assert.ElementsMatch(t, []string{"1", "2", "3"}, w.work(func(index string) despatch.Outcome {
			if index == "2" {
				return despatch.Failed
			}
			return despatch.Completed
		}))

		w.keeps(alice, "in/0.fits", "0") // which would shift the numbers
		again := w.rerunFailed(s)
		w.crash()
		d = w.takeWork()
		assert.Equal(t, "2", indexOf(t, d))
		assert.Contains(t, d.Sequence[0].Stage.Location, "/b.fits")
		_, err = w.complete(d, completion(d, despatch.Completed))
		require.NoError(t, err)
		again = w.session(again)
		assert.Equal(t, ivoa.SessionCompleted, again.Phase)
		assert.EqualValues(t, 3, again.Array.Completed)
		assert.Len(t, w.runsOf(alice, again), 3)
		assert.Equal(t, ivoa.SessionFailed, w.session(s).Phase)
	})
}

func TestAJobGetsTheResultsOfAnotherSiteAfterItsOwnersLoginHasEnded(t *testing.T) {
	inTime(t, func(t *testing.T) {
		f := withHomes(t, "a", "b")
		a, b := f.worlds["a"], f.worlds["b"]
		_, _, err := a.Dispatch.Register(t.Context(), builtIn, despatch.Registration{
			Name: "process", Kinds: append([]string{despatch.KindTask}, testKinds...), Schemes: []string{despatch.SchemeSent},
			Capacity: despatch.Capacity{Cores: 8, Memory: 16, Storage: 100},
		})
		require.NoError(t, err)
		first, err := b.Direct(t.Context(), alice, request(1, array("1-2")), nil, "", offers.Asking{Options: submit.Options{Sites: []identity.NodeName{"b"}}})
		require.NoError(t, err)
		leaving := alice
		leaving.Subject.Expires = time.Now().Add(2 * time.Second)
		a.submitted(leaving, request(1, reads(ivoa.ResultsOf{Session: first.UUID(), Name: "fit"}.Location().Unredacted(), ivoa.ReadOnly)))
		time.Sleep(3 * time.Second)
		assert.Len(t, b.work(all(despatch.Completed)), 2)
		assert.Equal(t, "/shared/fit", a.takeWork().Sequence[0].Stage.Path)
	})
}

func TestARunBeginsAtAnotherSiteAfterItsOwnersLoginHasEnded(t *testing.T) {
	inTime(t, func(t *testing.T) {
		f := withHomes(t, "a", "b")
		a, b := f.worlds["a"], f.worlds["b"]
		first := b.submittedWith(alice, request(1, array("1")), onlyAt("b"))
		leaving := alice
		leaving.Subject.Expires = time.Now().Add(2 * time.Second)
		a.submittedWith(leaving, request(1, array("1", first)), onlyAt("b"))
		time.Sleep(3 * time.Second)
		assert.Len(t, b.work(all(despatch.Completed)), 2, "the first array's run, and then hers")
	})
}

func TestThePriceOfALargeArrayHasNoExponent(t *testing.T) {
	s := newWorld(t).submitted(alice, request(1, array("1-100000")))
	assert.Contains(t, allSaid(s)[0], "about 0.6 EUR for one run, 60000 EUR for all")
}
