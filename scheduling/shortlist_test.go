package scheduling

import (
	"math"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

// Of many candidates few are probed, and still nobody is told of a later start, or of a higher price for the least that
// is needed at its earliest start, than the best of them has.
func TestOfManyCandidatesTheBestAreFound(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var candidates []Candidate
		earliest, cheapest := Forever, math.Inf(1)
		d := demand(rapid.Int64Range(1, 8).Draw(t, "least"), 16)
		for i := range rapid.IntRange(maxProbed+1, 3*maxProbed).Draw(t, "candidates") {
			line := idle(t, rapid.Int64Range(4, 16).Draw(t, "cores"), 0)
			if busy := rapid.Int64Range(0, 9).Draw(t, "busy for"); busy > 0 {
				booked(t, line, byte(i), noon, hours(busy), line.Capacity().Cores)
			}
			c := Candidate{Timeline: line, Terms: tariff{rates: []float64{float64(rapid.IntRange(1, 50).Draw(t, "rate"))}}}
			candidates = append(candidates, c)
			alone, _ := Propose([]Candidate{c}, d, Constraints{}, limits())
			for _, p := range alone {
				earliest, cheapest = min(earliest, p.Available.Start), min(cheapest, price(p))
			}
		}
		l := limits()
		l.MaxOffers = 1000
		proposals, refusals := Propose(candidates, d, Constraints{}, l)
		assert.LessOrEqual(t, len(refusals), maxProbed)
		if earliest == Forever {
			require.Empty(t, proposals)
			require.NotEmpty(t, refusals)
			return
		}
		require.Equal(t, earliest, proposals[0].Available.Start)
		least := math.Inf(1)
		for _, p := range proposals {
			least = min(least, price(p))
		}
		require.Equal(t, cheapest, least)
	})
}

func TestManyThatRefuseSayWhyWithTheHopefulFirst(t *testing.T) {
	var candidates []Candidate
	for range 10 * maxProbed {
		candidates = append(candidates, Candidate{Timeline: idle(t, 1, 0), Terms: nil})
	}
	line := idle(t, 8, 0)
	booked(t, line, 1, noon, hours(3), 8)
	candidates = append(candidates, Candidate{Timeline: line, Terms: nil})
	d := demand(4, 4)
	d.Start.Latest = hours(1)
	proposals, refusals := Propose(candidates, d, Constraints{}, limits())
	assert.Empty(t, proposals)
	require.LessOrEqual(t, len(refusals), maxProbed)
	last := refusals[len(refusals)-1]
	assert.Equal(t, len(candidates)-1, last.Candidate)
	assert.Equal(t, CodeStartInterval, last.Code)
}
