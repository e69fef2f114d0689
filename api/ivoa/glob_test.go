package ivoa

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

// A pattern is refused, or matches at least the file of its own name.
func FuzzExtendedGlob(f *testing.F) {
	for _, pattern := range []string{"/a/**/{b,{c,ä}}[!x]?", `\{`, "{a,", "[]"} {
		f.Add(pattern)
	}
	f.Fuzz(func(t *testing.T, pattern string) {
		if glob, err := ExtendedGlob(pattern); err == nil {
			assert.True(t, glob.MatchString(pattern))
		}
	})
}
