package store

import (
	"slices"
	"testing"

	"github.com/go-json-experiment/json"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"starling/accounting"
	"starling/api/ivoa"
)

// In any order of holds, submissions and failures, an array knows what a list with one state for each run would.
func TestAnArrayKnowsWhichRunsArePending(t *testing.T) {
	indices, err := ivoa.ParseIndices("40-60:5,3,7-12")
	require.NoError(t, err)
	rapid.Check(t, func(t *rapid.T) {
		a, states := &Array{Total: indices.Count}, slices.Repeat([]string{"pending"}, indices.Count)
		for _, n := range rapid.SliceOf(rapid.IntRange(0, a.Total-1)).Draw(t, "positions") {
			if !a.Pending().Has(n) {
				continue
			}
			switch states[n] = rapid.SampledFrom([]string{"pending", "held", "submitted", "failed"}).Draw(t, "state"); states[n] {
			case "submitted":
				a.Submit(n, Run{})
			case "failed":
				a.GiveUp(Ranges{n, n + 1})
			default:
				a.Held = a.Held.Set(n, n+1, states[n] == "held")
			}
		}
		pending := indices.Select(a.Pending().All)
		for n, state := range states {
			require.Equal(t, state == "pending" || state == "held", pending.Position(indices.At(n)) >= 0)
			require.Equal(t, state == "held", a.Held.Has(n))
			require.Equal(t, state == "failed", a.GivenUp.Has(n))
		}
		next, found := a.Next()
		require.Equal(t, slices.Contains(states, "pending"), found)
		require.Equal(t, max(0, slices.Index(states, "pending")), next)
		require.Equal(t, a.Total, pending.Count+len(a.Running)+a.Failed)
	})
}

func TestAMillionPendingRunsTakeAFewBytes(t *testing.T) {
	size := func(a *Array) int {
		data, err := json.Marshal(&Session{Array: a})
		require.NoError(t, err)
		return len(data)
	}
	a := &Array{Indices: "1-1000000", Total: 1_000_000}
	untouched := size(a)
	assert.LessOrEqual(t, untouched-size(&Array{Indices: "1-2", Total: 2}), 12)

	for n := 100_000; n < 200_000; n++ {
		a.Held = a.Held.Set(n, n+1, true)
	}
	assert.Less(t, size(a)-untouched, 30, "100,000 held runs in a row")

	for n := 300_000; !a.Held.Full(); n += 1000 {
		a.Held, a.HeldByOperator = a.Held.Set(n, n+1, true), a.HeldByOperator.Set(n, n+1, true)
		a.GiveUp(Ranges{n + 1, n + 2})
	}
	t.Logf("%d bytes untouched, %d with all sets full", untouched, size(a))
	assert.Less(t, size(a), accounting.MaxStateBytes*2/3)
}
