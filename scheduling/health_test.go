package scheduling

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestABreakerOpensTriesOneJobAndCloses(t *testing.T) {
	var h Health
	began := Instant(Day)
	for range 100 {
		h.Failed("", began, began)
	}
	assert.True(t, h.Sick(began))
	assert.False(t, h.Admits(began))
	assert.False(t, h.Sick(began.Add(ForgetFailuresAfter)))

	now := began.Add(5 * Second)
	assert.True(t, h.Admits(now), "attempts that fail together don't lengthen the pause")
	h.Succeeded(began, now)
	assert.True(t, h.Started(now), "an older attempt proves nothing")
	assert.False(t, h.Admits(now.Add(Minute)))
	assert.True(t, h.Admits(now.Add(TrialTimeout)))
	h.Succeeded(now, now.Add(Second))
	assert.Zero(t, h)
}

func TestDoubtfulFailuresCountOnceForEachUser(t *testing.T) {
	var h Health
	now := Instant(Day)
	for range 100 {
		h.Failed("alice", now, now)
		h.Failed("bob", now, now)
	}
	assert.True(t, h.Admits(now))
	assert.False(t, h.Sick(now))
	h.Failed("carol", now, now)
	assert.True(t, h.Sick(now))
}
