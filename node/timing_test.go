package node

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/ivoa"
	"starling/node/problem"
	"starling/scheduling"
)

// timedProgram asks for a minute, from a start on, with a timing.
func timedProgram(start, timing string) string {
	return program + "schedule: {requested: {duration: PT1M, start: '" + start + "'}, timing: {kind: 'urn:starling:timing:" + timing + "}}\n"
}

const day1 = "2026-12-01T12:00:00Z/P1D" // from asked on

// Promise 9: what can't be kept is said, and where it stands.
func TestPromise9TimingsThatMakeNoSenseAreObjections(t *testing.T) {
	for name, c := range map[string]struct{ request, text string }{
		"unknown":                 {timedProgram(day1, "weekly-1.0'"), "urn:starling:timing:weekly-1.0 is not a known kind of timing"},
		"fixed without instant":   {timedProgram(day1, "fixed-1.0'"), "at of timing is missing"},
		"fixed and passed":        {timedProgram(day1, "fixed-1.0', at: 2026-12-01T11:00:00Z, slack: PT1M"), "timing allows no future start"},
		"fixed, out of the start": {timedProgram(day1, "fixed-1.0', at: 2026-12-03T11:00:00Z"), "timing allows no future start within the requested interval"},
		"no period":               {timedProgram(day1, "monitor-1.0', window: PT1M"), "period of timing is missing"},
		"period of nothing":       {timedProgram(day1, "monitor-1.0', period: PT0S, window: PT0S"), "period of timing is PT0S: it must be more than 0"},
		"negative window":         {timedProgram(day1, "monitor-1.0', period: PT1H, window: -PT1M"), "window of timing is -PT1M: it must not be negative"},
		"window longer":           {timedProgram(day1, "monitor-1.0', period: PT1H, window: PT2H"), "window of timing is longer than the period of PT1H"},
		"period too short":        {timedProgram(day1, "monitor-1.0', period: PT1M, window: PT1M"), "period of timing is PT1M, but each execution takes PT1M5S"},
		"maximum of nothing":      {timedProgram(day1, "minimum-interval-1.0', interval: PT1H, maximum: 0"), "maximum of timing is 0: it must be from 1 to 100000"},
		"no cycle":                {timedProgram(day1, "ephemeris-1.0', epoch: 2026-01-01T00:00:00Z, phase: 0, window: 0"), "cycle of timing is missing"},
		"phase 1":                 {timedProgram(day1, "ephemeris-1.0', epoch: 2026-01-01T00:00:00Z, cycle: PT3H, phase: 1, window: 0"), "phase of timing is 1"},
		"phase beyond":            {timedProgram(day1, "ephemeris-1.0', epoch: 2026-01-01T00:00:00Z, cycle: PT3H, phase: 1.5, window: 0"), "phase of timing is 1.5: it must be a fraction of the cycle"},
		"no epoch":                {timedProgram(day1, "ephemeris-1.0', cycle: PT3H, phase: 0, window: 0"), "epoch of timing is missing"},
	} {
		q, err := read(t, c.request)
		require.NoError(t, err, name)
		require.NotEmpty(t, q.Objections, name)
		assert.Contains(t, q.Objections[0].Text, c.text, name)
		assert.NotEmpty(t, q.Objections[0].Kind, name)
	}
	_, err := read(t, timedProgram(day1, "monitor-1.0', period: hourly, window: PT1M"))
	assert.Equal(t, problem.CodeInvalid, codeOf(err))
	assert.ErrorContains(t, err, "/schedule/timing/period")
}

func TestATimingIsReadInMilliseconds(t *testing.T) {
	start := scheduling.StartInterval{Earliest: scheduling.InstantOf(asked), Latest: scheduling.InstantOf(asked).Add(scheduling.Day)}
	for timing, want := range map[string]scheduling.Timing{
		"flexible-1.0'": {Kind: scheduling.Flexible},
		"fixed-1.0', at: 2026-12-01T13:00:00Z, slack: PT1.5S": {Kind: scheduling.Fixed, At: scheduling.InstantOf(asked).Add(scheduling.Hour), Slack: 1500},
		"monitor-1.0', period: P1D, window: PT1H, maximum: 3": {Kind: scheduling.Monitor, Period: scheduling.Day, Window: scheduling.Hour, Maximum: 3},
		"minimum-interval-1.0', interval: PT1H":               {Kind: scheduling.MinimumInterval, Interval: scheduling.Hour},
		"ephemeris-1.0', epoch: 2026-12-01T12:00:00Z, cycle: PT1H, phase: 0.3333, window: 0.1": {
			Kind: scheduling.Ephemeris, At: scheduling.InstantOf(asked), Period: scheduling.Hour, Phase: 1_199_880, Window: 6 * scheduling.Minute},
	} {
		q, err := read(t, timedProgram(day1, timing))
		require.NoError(t, err, timing)
		require.Empty(t, q.Objections, timing)
		want.Start = start
		assert.Equal(t, want, q.Times, timing)
		assert.Equal(t, want.Repeats(), q.Demand.Starts != nil, timing)
	}
}

// A timing of a kind that nobody knows is answered NO, whatever the form.
func TestAnUnknownTimingIsNotIgnored(t *testing.T) {
	q, err := read(t, timedProgram(day1, "sometimes-2.0', often: true"))
	require.NoError(t, err)
	require.Len(t, q.Objections, 1)
	assert.Equal(t, ivoa.MessageUnknownType, q.Objections[0].Kind)
}
