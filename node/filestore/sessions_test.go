package filestore

import (
	"crypto/sha256"
	"iter"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/node/data/tree"
)

// listedResults has only a list of entries.
type listedResults struct {
	Results
	entries []tree.Entry
}

func (r listedResults) Entries(from string) iter.Seq2[tree.Entry, error] {
	return func(yield func(tree.Entry, error) bool) {
		for _, e := range r.entries {
			if tree.Compare(e.Path, from) >= 0 && !yield(e, nil) {
				return
			}
		}
	}
}

func TestAPathOfResultsLeadsThroughLinksToDirectories(t *testing.T) {
	results := listedResults{entries: []tree.Entry{
		{Path: "best/a", Kind: tree.Link, Target: "../latest/a"},
		{Path: "latest", Kind: tree.Link, Target: "v1"},
		{Path: "loop", Kind: tree.Link, Target: "loop"},
		{Path: "out", Kind: tree.Link, Target: "../v1"},
		{Path: "v1/a", Kind: tree.File},
	}}
	for name, want := range map[string]string{"latest": "v1", "latest/a": "v1/a", "best/a": "v1/a", "loop/a": "", "out/a": ""} {
		e, found, err := tree.Resolve(results, name)
		require.NoError(t, err)
		if assert.Equal(t, want != "", found, name) && found {
			assert.Equal(t, want, e.Path)
		}
	}
}

func (listedResults) StartDir() (string, error) { return "", nil }

func (listedResults) OfArray() bool { return false }

func TestAJobThatNamesALinkAmongResultsGetsItsDirectory(t *testing.T) {
	results := listedResults{entries: []tree.Entry{
		{Path: "latest", Kind: tree.Link, Target: "v1"},
		{Path: "v1", Kind: tree.Directory},
		{Path: "v1/a", Kind: tree.File},
		{Path: "v1/b", Kind: tree.Link, Target: "../latest/a"},
	}}
	for part, file := range map[string]string{"latest": "latest/a", "latest/a": "latest/a", "v1": "v1/b"} {
		sources := map[string]origin{}
		assert.NoError(t, listRun(&listing{inodes: sha256.New()}, results, run{}, part, sources))
		assert.Equal(t, "v1/a", sources[file].Path, part)
	}
}
