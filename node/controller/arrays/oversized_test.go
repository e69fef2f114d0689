package arrays

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/node/store"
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
		var o oversized
		var accepted []int
		ready, requests := store.Ranges{0, c.runs}, 0
		for goOn := true; goOn && len(ready) > 0; requests++ {
			if position := o.next(ready).First(1)[0]; c.tooLarge(position) {
				goOn = o.add(position, ready)
			} else {
				accepted, ready = append(accepted, position), ready.Set(position, position+1, false)
			}
		}
		assert.True(t, slices.Equal(c.accepted, accepted), "%s: %v", name, accepted)
		assert.Equal(t, c.requests, requests, name)
	}
}

func TestAnArrayGoesOnBehindALongRowOfOversizedRuns(t *testing.T) {
	var o oversized
	ready := store.Ranges{0, 100}
	for o.add(o.next(ready).First(1)[0], ready) {
	}
	assert.Equal(t, []int{maxStreak}, o.next(ready).First(1))
}
