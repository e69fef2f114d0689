package upload

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The expectations are those of `git check-ignore`.
func TestPatternsMeanWhatTheyMeanToGit(t *testing.T) {
	for _, c := range []struct{ patterns, ignored, kept string }{
		{"*.log", "a.log d/.log d/e/b.log", "a.logs log"},
		{"/top", "top top/", "d/top"},
		{"venv/", "venv/ d/venv/", "venv"},
		{"d/*.c", "d/a.c d/.c", "d/e/a.c e/d/a.c"},
		{"**/x/y", "x/y a/b/x/y", "x/a/y"},
		{"a/**/b", "a/b a/x/b a/.x/y/b", "b a/xb"},
		{"a/**", "a/b a/b/c", "a/"},
		{"*.fits\n!keep.fits", "a.fits", "keep.fits d/keep.fits"},
		{"# comment\n\n\\#a\n\\!b", "#a !b", "comment a b"},
		{"f[0-9]\ng[!a]\nh?\ni[[:upper:]]", "f1 gb hé iA", "fa ga h ia"},
		{"a+(b).{c,d}  ", "a+(b).{c,d}", "ab.c"},
	} {
		rules, err := parseRules(c.patterns, "")
		require.NoError(t, err, c.patterns)
		for want, paths := range map[bool]string{true: c.ignored, false: c.kept} {
			for path := range strings.FieldsSeq(paths) {
				plain, directory := strings.CutSuffix(path, "/")
				assert.Equal(t, want, rules.ignore(plain, directory), "%q against %q", path, c.patterns)
			}
		}
	}
}

func TestAnIgnoreFileCountsForItsOwnDirectoryHoweverItIsSaved(t *testing.T) {
	for _, saved := range []string{"/x\n", "\ufeff/x\r\n", "\xff\xfe/\x00x\x00\r\x00\n\x00", "y\r/x"} {
		dir := t.TempDir()
		for path, content := range map[string]string{"a/" + IgnoreFile: saved, "a/x": "", "a/b/x": "", "b/x": "", "x": ""} {
			require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(dir, path)), 0o755))
			require.NoError(t, os.WriteFile(filepath.Join(dir, path), []byte(content), 0o644))
		}
		found, err := Directory(dir)
		require.NoError(t, err)
		assert.Equal(t, []string{"a/x, as .starlingignore says"}, found.LeftOut, "%q", saved)
		_, _, sent := found.Sent("a/x")
		assert.False(t, sent)
	}
}

func TestABrokenPatternIsNamedByItsLine(t *testing.T) {
	_, err := parseRules("fine\nsecret[", "")
	assert.ErrorContains(t, err, `2: "secret[" is no pattern`)
}

func FuzzIgnoreRules(f *testing.F) {
	f.Add("!/a/**/[b-c]*\\ \n**/", "a/x/b ")
	f.Fuzz(func(t *testing.T, patterns, path string) {
		if rules, err := parseRules(patterns, ""); err == nil && len(patterns)+len(path) < 60 {
			rules.ignore(path, true)
		}
	})
}
