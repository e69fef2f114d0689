package ivoa

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestPlaceholders(t *testing.T) {
	run := RunValues{Index: 7, File: "/input/m31.r.fits.FZ"}
	for text, want := range map[string]string{
		"{file} {name} {stem}":           "/input/m31.r.fits.FZ m31.r.fits.FZ m31.r",
		"{index} {index:03} {index:2d}":  "7 007 07",
		"${name} {{name}} {other} {}":    "${name} {name} {other} {}",
		`{"n":{index}} {print $1} {file`: `{"n":7} {print $1} {file`,
	} {
		assert.Equal(t, want, run.Fill(text, nil), text)
	}
	assert.Equal(t, "7 {name}", RunValues{Index: 7}.Fill("{index} {name}", nil))
	assert.Equal(t, "/{index}", RunValues{File: "/{index}"}.Fill("{file}", nil), "a value is not filled in again")
}

// What is left of indices reads back as the same, and Position is the inverse of At.
func FuzzIndicesWithout(f *testing.F) {
	f.Add("1-20,100-200:10,50%4", 3)
	f.Add("0-4000", 2)
	f.Fuzz(func(t *testing.T, text string, every int) {
		all, err := ParseIndices(text)
		if err != nil || every < 2 {
			return
		}
		var want, got []int
		for n := range all.Count {
			if require.Equal(t, n, all.Position(all.At(n))); all.At(n)%every != 0 {
				want = append(want, all.At(n))
			}
		}
		left, err := ParseOwnIndices(all.Without(func(index int) bool { return index%every == 0 }).String())
		for n := 0; err == nil && n < left.Count; n++ {
			got = append(got, left.At(n))
		}
		require.Equal(t, want, got)
	})
}

// A location of results that is accepted reads back as the same, and so does its selection.
func FuzzParseResultsOf(f *testing.F) {
	f.Add("session:01a2b349-edd6-8000-8000-ca978112ca1b/work/a%20b%23%3F&c#name=a%26b")
	f.Add("session:x/../y")
	f.Fuzz(func(t *testing.T, location string) {
		l := ParseLocation(location)
		r, is := l.Results()
		if !is || l.Err() != nil || l.OptionsErr() != nil {
			return
		}
		again, _ := r.Location().Results()
		require.NoError(t, r.Location().Err())
		require.Equal(t, r, again)
		want := Selection{Session: "id", Runs: 2, Path: r.Path}
		got, _ := ParseSelection(want.At("a").Path)
		require.Equal(t, want, got)
	})
}
