package site

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/federation/identity"
)

func TestACauseIsLoggedWhenItChangesAndCostsNothingAboveDebugLevel(t *testing.T) {
	var log strings.Builder
	var level slog.LevelVar
	n := New(Options{Name: "here", Logger: slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: &level}))}, 0)
	job := identity.UUID{15: 1}
	assert.Zero(t, testing.AllocsPerRun(100, func() { n.NotNow(Booking, job, "quota") }))
	assert.Empty(t, log.String())

	level.Set(slog.LevelDebug)
	for _, cause := range []string{"quota", "quota", "funds", "quota"} {
		n.NotNow(Booking, job, cause)
		n.NotNow(Mobility, job, "drained")
	}
	n.NoLongerWaits(Booking, job)
	n.NotNow(Booking, job, "quota")
	assert.Equal(t, 3, strings.Count(log.String(), "part=booking cause=quota"))
	assert.Equal(t, 1, strings.Count(log.String(), "part=mobility"))
}
