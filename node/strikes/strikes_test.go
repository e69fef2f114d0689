package strikes

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/federation/identity"
	"starling/scheduling"
)

const began = scheduling.Instant(1_800_000_000_000)

// jobOf returns a job of a small letter. Those of capitals are runs of the array r, or claim to be if they are X or Y.
// M and N are the run A under earlier ids.
func jobOf(letter byte) Suspect {
	s := Suspect{Job: identity.UUID{6: 0x70, 8: 0x80, 15: letter}, Family: Family{User: "alice"}}
	if letter <= 'Z' {
		s.Family.Parent = jobOf('r').Job
	}
	s.Run = string(letter)
	if letter == 'M' || letter == 'N' {
		s.Run = "A"
	}
	if letter == 'X' || letter == 'Y' {
		s.Family.User = "mallory"
	}
	return s
}

// "a" is a panic for the job a, "a!" one that ends the process, and "a?" the release of a. A number lets so many minutes pass.
func TestWhatStrikesCallFor(t *testing.T) {
	for claim, tt := range map[string]struct {
		events           string
		want, run, array Penalty // for a, A and r
		blamesNode       bool
	}{
		"one strike calls for nothing":        {events: "a b"},
		"two quarantine":                      {events: "a a", want: Quarantine},
		"exits count, too":                    {events: "a! a!", want: Quarantine},
		"a further panic fails nothing":       {events: "a a a a", want: Quarantine},
		"a further exit does":                 {events: "a a a!", want: Fail},
		"nothing undoes a failure":            {events: "a! a! a! a", want: Fail},
		"strikes add up within a day":         {events: "a 1439 a", want: Quarantine},
		"a strike lapses after a day":         {events: "a 1440 a"},
		"a failure lapses with its strikes":   {events: "a a 1000 a! 1000 a", want: Quarantine},
		"a release clears them":               {events: "a a a? a"},
		"an upgrade clears them":              {events: "a a upgrade a"},
		"a restart doesn't":                   {events: "a restart a restart", want: Quarantine},
		"the fifth job is blamed":             {events: "b b c c d d e e a a", want: Quarantine},
		"the sixth isn't":                     {events: "a b b c c d d e e f f a! a!", blamesNode: true},
		"an hour later it is":                 {events: "b b c c d d e e f f a 60 a a", want: Quarantine},
		"further panics use up no blame":      {events: "b b c c d d e e f f 60 b c d e f a a", want: Quarantine},
		"single strikes use up no blame":      {events: "b c d e f g a a", want: Quarantine},
		"a job with a penalty can still fail": {events: "a a b b c c d d e e f a!", want: Fail, blamesNode: true},
		"one bad run spares the others":       {events: "B! B! B!"},
		"two quarantine all, and their array": {events: "B! C!", run: Quarantine, array: Quarantine},
		"a run that is made again is one run": {events: "M! A!", run: Quarantine},
		"but it can't escape for ever":        {events: "M! N! A!", run: Quarantine, array: Quarantine},
		"a further exit fails all runs":       {events: "B! C! D!", run: Fail, array: Quarantine},
		"all runs count as one job":           {events: "B B C C D D E E F F a a", want: Quarantine, run: Quarantine, array: Quarantine},
		"a release of the array clears them":  {events: "B C r?"},
		"so does that of a run":               {events: "B C D A?"},
		"another user's jobs are no runs":     {events: "X! Y! X!"},
	} {
		t.Run(claim, func(t *testing.T) {
			path, program, now := filepath.Join(t.TempDir(), FileName), "1", began
			open := func() *Book {
				b, err := Open(path, program)
				require.NoError(t, err)
				return b
			}
			b := open()
			for event := range strings.FieldsSeq(tt.events) {
				minutes, err := strconv.Atoi(event)
				switch {
				case err == nil:
					now = now.Add(scheduling.Span(minutes) * scheduling.Minute)
				case event == "upgrade":
					program = "2"
					b = open()
				case event == "restart":
					b = open()
				case strings.HasSuffix(event, "!"):
					require.NoError(t, b.AddExit(jobOf(event[0]), now))
					b = open()
				case strings.HasSuffix(event, "?"):
					require.NoError(t, b.Clear(jobOf(event[0])))
				default:
					require.NoError(t, b.Add(jobOf(event[0]), now))
				}
			}
			assert.Equal(t, tt.want, b.Penalty(jobOf('a'), now))
			assert.Equal(t, tt.run, b.Penalty(jobOf('A'), now), "run")
			assert.Equal(t, tt.array, b.Penalty(jobOf('r'), now), "array")
			assert.True(t, max(tt.want, tt.run) == None || b.AnyPenalty(now))
			assert.Equal(t, tt.blamesNode, b.BlamesNode(now))
		})
	}
}

func TestPanicsThatFollowFromAnExitDoNotCount(t *testing.T) {
	b, err := Open(filepath.Join(t.TempDir(), FileName), "1")
	require.NoError(t, err)
	require.NoError(t, b.AddExit(Suspect{}, began))
	require.NoError(t, b.Add(jobOf('a'), began))
	require.NoError(t, b.AddExit(jobOf('a'), began))
	assert.False(t, b.AnyPenalty(began))
}

func TestStrikesCountWithoutTheirFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), FileName)
	require.NoError(t, os.Mkdir(path, 0o700))
	b, err := Open(path, "1")
	assert.ErrorContains(t, err, path)
	assert.Error(t, b.Add(jobOf('a'), began))
	assert.Error(t, b.Add(jobOf('a'), began))
	assert.Equal(t, Quarantine, b.Penalty(jobOf('a'), began))
}
