package when

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/ivoa"
)

func TestTimesAreReadAsPeopleTypeThem(t *testing.T) {
	now := time.Date(2026, 12, 21, 18, 30, 0, 0, time.FixedZone("AWST", 8*3600)) // 10:30 UTC
	for typed, want := range map[string]string{
		"2026-12-24T18:00:00Z": "2026-12-24T18:00:00Z", "2026-12-24t18:00z": "2026-12-24T18:00:00Z", " 2026-12-24 ": "2026-12-24T00:00:00Z",
		"2026-12-24 18:00": "2026-12-24T18:00:00Z", "2026-12-24 18:00+08:00": "2026-12-24T10:00:00Z", "2026-12-24 18:00:05.5 UTC": "2026-12-24T18:00:05Z",
		"2026/12/24": "2026-12-24T00:00:00Z", "24.12.2026 18:00": "2026-12-24T18:00:00Z", "24 Dec 2026": "2026-12-24T00:00:00Z",
		"December 24, 2026 6pm": "2026-12-24T18:00:00Z", "24 dec 18:00 UTC": "2026-12-24T18:00:00Z", "2 Jan": "2027-01-02T00:00:00Z",
		"18:00": "2026-12-21T18:00:00Z", "18:00:05 UTC": "2026-12-21T18:00:05Z", "now": "2026-12-21T10:30:00Z",
		"Yesterday": "2026-12-20T00:00:00Z", "tomorrow": "2026-12-22T00:00:00Z", "today 22:00": "2026-12-21T22:00:00Z", "tomorrow 8:00 UTC": "2026-12-22T08:00:00Z",
		"24h": "2026-12-20T10:30:00Z", "7d": "2026-12-14T10:30:00Z", "1W": "2026-12-14T10:30:00Z", "90m": "2026-12-21T09:00:00Z", "2 days": "2026-12-19T10:30:00Z",
		"now+2h": "2026-12-21T12:30:00Z", "now - 30 min": "2026-12-21T10:00:00Z", "tomorrow+8h": "2026-12-22T08:00:00Z", "-3h": "2026-12-21T07:30:00Z",
		"2026-12-24 - 1d": "2026-12-23T00:00:00Z", "2h ago": "2026-12-21T08:30:00Z", "in 2h": "2026-12-21T12:30:00Z",
	} {
		got, err := Parse(typed, now, Back)
		assert.NoError(t, err, typed)
		assert.Equal(t, want, got.Format(time.RFC3339), typed)
	}
	later, err := Parse("2h", now, Forward)
	assert.NoError(t, err)
	assert.Equal(t, "12:30", later.Format("15:04"))
	for _, typed := range []string{"", "90", "soon", "99999999d", "25:00", "18:00 CET", "2026-13-24", "now+"} {
		_, err := Parse(typed, now, Back)
		assert.ErrorContains(t, err, "is not a time", typed)
	}
	for typed, want := range map[string]string{"3/12/2026": "write 2026-12-03 or 2026-03-12", "20/12/2026": "write 2026-12-20", "20-12-2026 18:00": "write 2026-12-20"} {
		_, err = Parse(typed, now, Back)
		assert.ErrorContains(t, err, "is ambiguous: the day and month could be in either order; "+want)
	}
}

func TestAStartIsATimeOrAnInterval(t *testing.T) {
	now := time.Date(2026, 12, 21, 10, 30, 0, 0, time.UTC)
	for typed, want := range map[string]string{
		"2026-12-25T22:00": "2026-12-25T22:00:00Z/PT1M", "now+2h": "2026-12-21T12:30:00Z/PT1M", "2026-12-25T00:00Z/P1D": "2026-12-25T00:00Z/P1D",
		"tomorrow/P1D": "2026-12-22T00:00:00Z/P1D", "tomorrow/2026-12-25": "2026-12-22T00:00:00Z/2026-12-25", "18:00/2h": "2026-12-21T18:00:00Z/2026-12-21T20:00:00Z",
		"2026/12/25 18:00": "2026-12-25T18:00:00Z/PT1M",
	} {
		got, err := Interval(typed, now)
		assert.NoError(t, err, typed)
		assert.Equal(t, want, got, typed)
	}
	for _, typed := range []string{"soon", "tomorrow/soon", "/"} {
		_, err := Interval(typed, now)
		assert.Error(t, err, typed)
	}
	_, err := Interval("25/12/2026", now)
	assert.ErrorContains(t, err, "the day and month could be in either order; write 2026-12-25")
}

func TestDurationsAreReadAsTheyAreWritten(t *testing.T) {
	for _, text := range []string{"90m", "1h30m", "PT1H30M", "pt90m", "1:30:00", "90 min", "1.5h", "1 hour 30 minutes", "0-1:30:00"} {
		d, err := Duration(text)
		require.NoError(t, err, text)
		assert.Equal(t, 90*time.Minute, d, text)
	}
	for text, want := range map[string]time.Duration{"1d": 24 * time.Hour, "2d12h": 60 * time.Hour, "1w": 168 * time.Hour, "1500ms": 1500 * time.Millisecond, "P1D": 24 * time.Hour} {
		d, err := Duration(text)
		require.NoError(t, err, text)
		assert.Equal(t, want, d, text)
	}
	for text, want := range map[string]string{
		"90":       `"90" has no unit; write 90m for minutes or 90h for hours`,
		"1:30":     "1:30 could be hours or minutes; write 1h30m or 1m30s",
		"-5m":      `"-5m" must be more than 0`,
		"9999999w": `"9999999w" is not a duration; write it as 10m, 1h30m, 2d or 1:30:00`,
	} {
		_, err := Duration(text)
		require.EqualError(t, err, want)
	}
}

func TestADayIsCountedInTheZoneThatIsTyped(t *testing.T) {
	for _, c := range []struct{ now, typed, want string }{
		{"2026-12-21T18:30:00Z", "tomorrow 8:00+08:00", "2026-12-23T08:00:00+08:00"}, // it is the 22nd in Perth
		{"2026-12-21T18:30:00Z", "9:00+08:00", "2026-12-22T09:00:00+08:00"},
		{"2026-12-21T02:00:00Z", "tomorrow 8:00-10:00", "2026-12-21T08:00:00-10:00"}, // and the 20th in Hawaii
		{"2026-12-21T02:00:00Z", "yesterday 8pm -10:00", "2026-12-19T20:00:00-10:00"},
		{"2026-12-21T02:00:00Z", "today 20:00-10:00 + 1h", "2026-12-20T21:00:00-10:00"},
	} {
		got, err := Parse(c.typed, instant(t, c.now), Forward)
		require.NoError(t, err, c.typed)
		assert.Equal(t, instant(t, c.want).UTC(), got, c.typed)
	}
}

func TestTheEndOfAnIntervalNamesDaysAsItsBeginningDoes(t *testing.T) {
	now := instant(t, "2026-12-21T10:30:00Z")
	for typed, want := range map[string]time.Duration{
		"tomorrow 20:00/tomorrow 23:00": 3 * time.Hour, "now+2h/now+5h": 3 * time.Hour, "in 2h/in 5h": 3 * time.Hour,
		"tomorrow 20:00/23:00": 3 * time.Hour, "tomorrow 22:00/01:00": 3 * time.Hour, "tomorrow 22:00/1am": 3 * time.Hour,
		"20:00-10:00/23:00-10:00": 3 * time.Hour, "6:00+08:00/9:00+08:00": 3 * time.Hour, "tomorrow/+3h": 3 * time.Hour,
		"today 20:00/tomorrow 23:00": 27 * time.Hour,
	} {
		text, err := Interval(typed, now)
		require.NoError(t, err, typed)
		got, err := ivoa.ParseInterval(text)
		require.NoError(t, err, typed)
		assert.Equal(t, want, got.End.Sub(got.Start), typed)
	}
	_, err := Interval("tomorrow 20:00/today 23:00", now)
	assert.ErrorContains(t, err, "ends at 2026-12-21T23:00:00Z, before it begins at 2026-12-22T20:00:00Z")
}

func instant(t *testing.T, text string) time.Time {
	at, err := time.Parse(time.RFC3339, text)
	require.NoError(t, err)
	return at
}
