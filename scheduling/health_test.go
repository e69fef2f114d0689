package scheduling

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestABreakerOpensTriesOneJobAndCloses(t *testing.T) {
	var h Health
	began := Instant(Day)
	for range 100 {
		h.Failed(Evidence{Proven: true}, began, began)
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

func TestWhichFailuresOpenABreaker(t *testing.T) {
	by := func(suspects ...string) Evidence { return Evidence{Suspects: suspects} }
	for name, c := range map[string]struct {
		failures []Evidence
		sick     bool
	}{
		"a failed probe":                  {[]Evidence{{Proven: true, Repeated: true}}, true},
		"two users":                       {[]Evidence{by("alice"), by("bob"), by("alice"), by("bob")}, false},
		"three users":                     {[]Evidence{by("alice"), by("bob"), by("carol")}, true},
		"three users of one server":       {[]Evidence{by("alice", "x"), by("bob", "x"), by("carol", "y", "x")}, false},
		"one user of three servers":       {[]Evidence{by("alice", "x"), by("alice", "y"), by("alice", "z")}, false},
		"three users of three servers":    {[]Evidence{by("alice", "x"), by("bob", "y"), by("carol", "z")}, true},
		"a job that has failed elsewhere": {[]Evidence{by("alice"), by("bob"), {Repeated: true, Suspects: []string{"carol"}}}, false},
	} {
		var h Health
		now := Instant(Day)
		for _, e := range c.failures {
			h.Failed(e, now, now)
		}
		assert.Equal(t, c.sick, h.Sick(now), name)
		assert.Equal(t, !c.sick, h.Admits(now), name)
	}
}
