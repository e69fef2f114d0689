package scheduling

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

// A gang gets the first hour at which enough pools are free for all of its time, and only such pools.
func TestAGangStartsWhenEnoughPoolsAreFreeTogether(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var team []*Pool
		for range rapid.IntRange(2, 5).Draw(t, "pools") {
			line, _ := NewTimeline(Resources{Cores: 4})
			for i, hour := range rapid.SliceOfN(rapid.Int64Range(0, 12), 0, 8).Draw(t, "busy") {
				_ = line.Book(Booking{ID: EntryID{byte(i)}, Slot: Slot{noon.Add(Span(hour) * Hour).From(Hour), Resources{Cores: 3}}})
			}
			team = append(team, &Pool{Timeline: line})
		}
		n := rapid.IntRange(2, len(team)).Draw(t, "machines")
		j := &Job{Machines: n, Need: Resources{Cores: 2}.Times(n), Duration: Span(rapid.IntRange(1, 3).Draw(t, "hours")) * Hour}
		freeAt := func(at Instant) []*Pool {
			return slices.DeleteFunc(slices.Clone(team), func(p *Pool) bool { return !p.Timeline.fits(Slot{at.From(j.Duration), j.PerMachine()}) })
		}
		want := noon
		for len(freeAt(want)) < n {
			want = want.Add(Hour)
		}
		pools, start := commonStart(team, j, noon)
		require.Equal(t, want, start)
		require.Equal(t, freeAt(want)[:n], pools)
	})
}
