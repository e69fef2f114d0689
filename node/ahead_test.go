package node

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/wire"
	"starling/federation/identity"
)

func TestPromise8OnlyStaffSeeWhoseJobsAreAhead(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		his, hers := w.submitted(bob, request(4)), w.submitted(alice, request(4))
		waiting := id(t, w.submitted(alice, request(8)))
		ahead := func(caller identity.Caller) (ids []string) {
			told, err := w.Explain.Explanation(t.Context(), caller, waiting)
			require.NoError(t, err)
			for _, job := range told.Ahead {
				ids = append(ids, job.Session)
			}
			return ids
		}
		assert.Equal(t, []string{hers.UUID()}, ahead(alice))
		assert.ElementsMatch(t, []string{his.UUID(), hers.UUID()}, ahead(operator))
	})
}

func TestADrainIsTheAnswerWhateverWasAheadBefore(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		w.submitted(alice, request(8))
		w.takeWork()
		waiting := id(t, w.accepted(alice, request(8)))
		_, err := w.Maintenance().Drain(t.Context(), operator, wire.Closure{})
		require.NoError(t, err)
		told, err := w.Explain.Explanation(t.Context(), alice, waiting)
		require.NoError(t, err)
		assert.Regexp(t, "its start is unknown.*--site", told.Answer)
		assert.Empty(t, told.Ahead)
	})
}
