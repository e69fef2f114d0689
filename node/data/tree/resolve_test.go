package tree

import (
	"iter"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

type sortedEntries []Entry

func (s sortedEntries) Entries(from string) iter.Seq2[Entry, error] {
	return func(yield func(Entry, error) bool) {
		for _, e := range s {
			if Compare(e.Path, from) >= 0 && !yield(e, nil) {
				return
			}
		}
	}
}

func TestPathsInAListingResolveAsOnADisk(t *testing.T) {
	link := func(path, target string) Entry { return Entry{Path: path, Kind: Link, Target: target} }
	listing := sortedEntries{
		link("above", "../file"), link("absolute", "/file"), {Path: "deep/er/image", Kind: File}, {Path: "file", Kind: File},
		link("into", "deep/er"), link("loop", "loop"), {Path: "lost", Kind: Omitted}, link("up", "into/.."),
	}
	for path, want := range map[string]string{
		"into/image": "deep/er/image", "up": "deep", "deep": "deep", "lost/file": "lost",
		"above": "", "absolute": "", "loop": "", "file/../file": "", "missing": "",
	} {
		e, found, err := Resolve(listing, path)
		require.NoError(t, err)
		assert.Equal(t, want, e.Path, path)
		assert.Equal(t, want != "", found, path)
	}
}
