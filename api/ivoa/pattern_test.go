package ivoa

import (
	"io/fs"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func findIn(files fstest.MapFS, text string) ([]string, error) {
	p, err := ParsePattern(text)
	if err != nil {
		return nil, err
	}
	return p.Find(func(dir string) (entries []DirEntry, err error) {
		list, err := fs.ReadDir(files, path.Clean(dir))
		for _, e := range list {
			entries = append(entries, DirEntry{Name: e.Name(), Directory: e.IsDir(), Link: e.Name() == "link"})
		}
		return entries, err
	})
}

func nights() fstest.MapFS {
	return fstest.MapFS{"a.fits": {}, "n/b.fits": {}, "n/n/c.fits": {}, "n/x.ms/sub.ms/t": {}, ".git/d.fits": {}, "link/e.fits": {}}
}

func TestPatternsFindFilesAtAnyDepth(t *testing.T) {
	for pattern, want := range map[string]string{
		"**/*.fits":         "a.fits n/b.fits n/n/c.fits",
		"**.fits":           "a.fits n/b.fits n/n/c.fits",
		"**/**/n/**/*.fits": "n/b.fits n/n/c.fits",
		"*/*.fits":          "link/e.fits n/b.fits",
		"**/*.ms":           "n/x.ms/",
		"n/**":              "n/b.fits n/n/c.fits n/x.ms/sub.ms/t",
		"n/*/":              "n/n/ n/x.ms/",
	} {
		found, err := findIn(nights(), pattern)
		require.NoError(t, err)
		assert.Equal(t, want, strings.Join(found, " "), pattern)
	}
	for _, pattern := range []string{"n**/*.fits", "***", "**/["} {
		_, err := ParsePattern(pattern)
		assert.Error(t, err, pattern)
	}
}

// No pattern finds a path twice, and a quoted name finds itself.
func FuzzPattern(f *testing.F) {
	for _, seed := range []string{"**/**", "a**[!b]", `\*`, "", "**/n/**/"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		found, _ := findIn(nights(), text)
		assert.Equal(t, found, slices.Compact(slices.Clone(found)))
		if fs.ValidPath(text) && text != "." {
			found, err := findIn(fstest.MapFS{text: {}}, QuotePattern(text))
			require.NoError(t, err)
			assert.Equal(t, []string{text}, found)
		}
	})
}
