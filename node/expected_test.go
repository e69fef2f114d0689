package node

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/api/ivoa"
)

// expecting lends an executor that has nothing free until a time, since others use its machines.
func (w *world) expecting(until time.Time) func(*despatch.Registration) {
	return func(r *despatch.Registration) {
		r.Expected = []despatch.Level{{From: w.site.Now().Time()}, {From: until, Free: r.Capacity}}
	}
}

// Offers of machines that others use too begin when those are expected to be free, say that
// this is no promise, and follow what is expected.
func TestStartsAreExpectedWhereOthersUseTheMachines(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := onlyLent(t)
		free := w.site.Now().Time().Add(time.Hour)
		e := w.lend(w.expecting(free))
		s := w.offer(alice, request(2))
		assert.Equal(t, free, startOf(t, s))
		assert.Contains(t, allTexts(s), "the start is an estimate, not a guarantee")
		_, err := w.update(alice, s, ivoa.SessionAccepted)
		require.NoError(t, err)
		w.options.BuiltIn = []string{"none"} // the node's own isn't started again
		w.crash()
		w.lend(w.expecting(free.Add(time.Hour)))
		synctest.Wait()
		assert.Equal(t, free.Add(time.Hour), startOf(t, w.session(s)))
		assert.Equal(t, ivoa.StartEstimated, w.session(s).Waiting.Start)
		w.lend(w.expecting(w.site.Now().Time().Add(time.Second)))
		time.Sleep(2 * time.Second)
		d := w.pollFor(e)
		require.NotNil(t, d, "it begins as soon as there is room")
		assert.Equal(t, s.UUID(), d.Session.UUID)
	})
}

func startOf(t *testing.T, s *ivoa.Session) time.Time {
	t.Helper()
	at, err := ivoa.ParseInterval(s.Schedule.Available.Start)
	require.NoError(t, err)
	return at.Start.UTC()
}

func allTexts(s *ivoa.Session) (all string) {
	for _, m := range s.Meta.Messages {
		all += m.Text + "\n"
	}
	return all
}
