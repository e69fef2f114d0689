// Package text makes what others have written fit to be shown and recorded, and
// writes times and sizes as people do.
package text

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// Line puts text on one line: valid UTF-8, with spaces for tabs and ends of lines, and without
// what people don't see and terminals obey. It has at most so many bytes.
func Line(text string, most int) string {
	if len(text) > 4*most { // so much of it can go
		text = text[:4*most]
	}
	if isPlain(text) {
		return text[:min(len(text), most)]
	}
	text = strings.Map(func(r rune) rune {
		switch {
		case r == '\n' || r == '\t' || unicode.Is(unicode.Z, r):
			return ' '
		case r == utf8.RuneError || unicode.IsControl(r) || unicode.Is(unicode.Cf, r):
			return -1
		}
		return r
	}, text)
	return strings.ToValidUTF8(text[:min(len(text), most)], "")
}

// Clip cuts text after so many bytes, between two characters, and marks the cut with "…".
func Clip(text string, most int) string {
	if len(text) <= most {
		return text
	}
	return strings.ToValidUTF8(text[:most], "") + "…"
}

// isPlain reports whether text is letters, digits and signs of ASCII, as most is.
func isPlain(text string) bool {
	for i := range len(text) {
		if text[i] < ' ' || text[i] > '~' {
			return false
		}
	}
	return true
}
