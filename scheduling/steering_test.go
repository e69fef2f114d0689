package scheduling

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestAnArrayAvoidsAPoolForLongerEachTimeUntilARunWorksThere(t *testing.T) {
	var s Steering
	now := noon
	assert.False(t, s.Failed(1, now, now))
	assert.False(t, s.Failed(1, now, now))
	s.WorksElsewhere(1)
	for _, span := range []Span{Minute, 4 * Minute, 16 * Minute, Hour, Hour} {
		assert.False(t, s.Avoids(1, now))
		assert.True(t, s.Failed(1, now, now))
		assert.False(t, s.Failed(1, now, now), "runs that fail together count once")
		assert.False(t, s.Avoids(2, now))
		assert.Equal(t, now.From(span), s.Avoided(1))
		now = now.Add(span)
	}
	s.Failed(1, now, now)
	assert.True(t, s.Succeeded(1, now, now))
	assert.False(t, s.Avoids(1, now))

	s.Failed(2, now, now.Add(Day))
	assert.Len(t, s.streaks, 1)
}

func TestAnArrayWithManyBadInputsKeepsItsPools(t *testing.T) {
	for seed := range uint64(20) {
		var s Steering
		dice, avoided := rand.New(rand.NewPCG(seed, 0)), 0
		for range 10_000 {
			if dice.IntN(2) == 0 {
				s.Succeeded(1, noon, noon)
			} else if s.Failed(1, noon, noon) {
				avoided++
			}
		}
		assert.LessOrEqual(t, avoided, 3)
	}
}
