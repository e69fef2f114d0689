package text

import (
	"strings"
	"unicode"
)

// WithoutURLs replaces every URL in a text by "(URL)".
func WithoutURLs(said string) string {
	for {
		at := strings.Index(said, "://")
		if at < 0 {
			break
		}
		from := len(strings.TrimRightFunc(said[:at], func(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) }))
		to := strings.IndexAny(said[at:], " \"'<>)")
		if to < 0 {
			to = len(said) - at
		}
		said = said[:from] + "(URL)" + said[at+to:]
	}
	return said
}
