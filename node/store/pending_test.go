package store

import (
	"encoding/json/v2"
	"fmt"
	"slices"
	"testing"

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
				a.Submit(n)
				a.RunRows++
			case "failed":
				a.GiveUp(Ranges{n, n + 1})
			default:
				a.Held = a.Held.Set(n, n+1, states[n] == "held")
			}
		}
		pending := indices.Select(a.Pending().All)
		for n, state := range states {
			require.Equal(t, state == "pending" || state == "held", pending.Position(indices.At(n)) >= 0)
			require.Equal(t, state == "pending", a.Ready().Has(n))
			require.Equal(t, state == "held", a.Held.Has(n))
			require.Equal(t, state == "failed", a.GivenUp.Has(n))
		}
		require.Equal(t, a.Total, pending.Count+a.Active()+a.Failed)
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

// The arithmetic on ranges gives what a look at each index would.
func TestTheRunsThatAnotherArrayLacks(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		draw := func() ivoa.Indices {
			n := rapid.SliceOfN(rapid.IntRange(1, 9), 6, 6).Draw(t, "numbers")
			indices, err := ivoa.ParseIndices(fmt.Sprintf("%d-%d:%d,%d-%d:%d", 30+n[0], 40+n[1], n[2], n[3], 9+2*n[4], n[5]))
			require.NoError(t, err)
			return indices
		}
		own, other := draw(), draw()
		lacking := Ranges{0, own.Count}.Without(Union(own.PositionsOf(other)))
		for n := range own.Count {
			require.Equal(t, other.Position(own.At(n)) < 0, lacking.Has(n))
		}
	})
}
