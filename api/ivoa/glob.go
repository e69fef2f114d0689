package ivoa

import (
	"fmt"
	"regexp"
	"strings"
)

// Wildcard returns the index of the first wildcard in the result's path, or -1.
func (r TaskResult) Wildcard() int {
	if r.ExtendedGlob {
		return strings.IndexAny(r.Path, "*?[{")
	}
	return strings.IndexAny(r.Path, "*?[")
}

// ExtendedGlob compiles a pattern as Java and Nextflow read it: ** also matches slashes, and {a,b} either
// alternative. As in a shell, **/ may stand for no directory. Wildcards match a leading dot too.
func ExtendedGlob(pattern string) (*regexp.Regexp, error) {
	var b strings.Builder
	depth := 0 // of braces
	for rest := pattern; rest != ""; {
		length, expression := 1, regexp.QuoteMeta(rest[:1])
		switch c := rest[0]; {
		case strings.HasPrefix(rest, "/**/"):
			length, expression = 4, "/(?:.*/)?"
		case strings.HasPrefix(rest, "**"):
			length, expression = 2, ".*"
		case c == '*':
			expression = "[^/]*"
		case c == '?':
			expression = "[^/]"
		case c == '\\' && len(rest) > 1:
			length, expression = 2, regexp.QuoteMeta(rest[1:2])
		case c == '[' && strings.Index(rest, "]") > 1:
			length = strings.Index(rest, "]") + 1
			expression = "[" + regexp.QuoteMeta(rest[1:length-1]) + "]"
			if rest[1] == '!' || rest[1] == '^' {
				expression = "[^/" + regexp.QuoteMeta(rest[2:length-1]) + "]"
			}
		case c == '{':
			depth, expression = depth+1, "(?:"
		case c == ',' && depth > 0:
			expression = "|"
		case c == '}' && depth > 0:
			depth, expression = depth-1, ")"
		}
		b.WriteString(expression)
		rest = rest[length:]
	}
	// A file may also have braces in its name.
	compiled, err := regexp.Compile("(?s)^(?:" + b.String() + "|" + regexp.QuoteMeta(pattern) + ")$")
	if err != nil {
		return nil, fmt.Errorf("%.200q is not a valid pattern: close each { and [, or put a \\ before it", pattern)
	}
	return compiled, nil
}
