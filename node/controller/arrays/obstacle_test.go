package arrays

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/node/store"
	"starling/node/verdict"
)

func TestRunsThatFitPassThoseThatDoNot(t *testing.T) {
	for name, c := range map[string]struct {
		runs     int
		tooLarge func(int) bool
		accepted []int
		requests int // before the first pause
	}{
		"all fit":      {3, func(int) bool { return false }, []int{0, 1, 2}, 3},
		"the first":    {3, func(n int) bool { return n == 0 }, []int{1, 2}, 4},
		"the last":     {3, func(n int) bool { return n == 2 }, []int{0, 1}, 3},
		"none fits":    {3, func(int) bool { return true }, nil, 3},
		"none of many": {1_000_000, func(int) bool { return true }, nil, maxStreak},
	} {
		var o putOff
		var accepted []int
		ready, requests := store.Ranges{0, c.runs}, 0
		for goOn := true; goOn && len(ready) > 0; requests++ {
			if position := o.take(ready, 1)[0]; c.tooLarge(position) {
				goOn = o.add(position, verdict.Unfit, ready)
			} else {
				accepted, ready = append(accepted, position), ready.Set(position, position+1, false)
			}
		}
		assert.True(t, slices.Equal(c.accepted, accepted), "%s: %v", name, accepted)
		assert.Equal(t, c.requests, requests, name)
	}
}

func TestAnArrayGoesOnBehindALongRowOfOversizedRuns(t *testing.T) {
	var o putOff
	ready := store.Ranges{0, 100}
	for o.add(o.take(ready, 1)[0], verdict.Unfit, ready) {
	}
	assert.Equal(t, []int{maxStreak}, o.take(ready, 1))
}

func TestRunsWhoseInputIsDownAreAllPassedAndThenTriedInTurn(t *testing.T) {
	var o putOff
	ready := store.Ranges{0, 101}
	for position := range 100 {
		assert.Equal(t, []int{position}, o.take(ready, 1))
		assert.True(t, o.add(position, verdict.InputDown, ready))
	}
	assert.Equal(t, []int{100}, o.take(ready, 1))
	ready = store.Ranges{0, 100}
	assert.Equal(t, []int{0, 1}, o.take(ready, 2))
	assert.Equal(t, []int{2}, o.take(ready, 1))
}

func TestAnArrayGoesPastOnlyAsManyGapsAsItCanStore(t *testing.T) {
	var o putOff
	ready := store.Ranges{0, 100_000}
	for position := 0; position < 4*store.MaxRanges && len(o.fresh(ready)) > 0; position += 2 {
		o.add(position, verdict.InputDown, ready)
		ready = ready.Set(position+1, position+2, false)
	}
	assert.Empty(t, o.fresh(ready))
	assert.Equal(t, []int{0}, o.take(ready, 1))
}
