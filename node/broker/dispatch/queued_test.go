package dispatch

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/api/despatch"
	"starling/node/store"
	"starling/scheduling"
)

// A wait is free and takes none of a job's time, so a late report of one must not stop the clock of a program that runs.
func TestOnlyAJobBetweenItsInstallationAndItsProgramWaitsAgain(t *testing.T) {
	const first, second scheduling.Instant = 100, 200
	for name, c := range map[string]struct {
		kinds         []string
		lastStart, at scheduling.Instant
		waits         bool
	}{
		"after the installation":       {[]string{despatch.KindRequirements}, first, first + 1, true},
		"from before the installation": {[]string{despatch.KindRequirements}, first, first - 1, false},
		"after the program's start":    {[]string{despatch.KindRequirements}, second, second + 1, false},
		"without requirements":         {nil, first, first + 1, false},
	} {
		s := &store.Session{Data: c.kinds}
		s.Attempt.Running, s.Attempt.LastStart = first, c.lastStart
		assert.Equal(t, c.waits, afterInstallation(s, c.at), name)
	}
}
