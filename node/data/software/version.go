package software

import (
	"cmp"
	"slices"
	"strings"
)

// unfinished are the words of versions that come before the one without them: 3.4-rc1 before 3.4.
var unfinished = []string{"dev", "snapshot", "a", "alpha", "b", "beta", "pre", "preview", "c", "rc"}

// CompareVersions orders versions as people number them: 3.9, 3.10-rc1, 3.10, 3.10.1. A v before
// the number doesn't count.
func CompareVersions(a, b string) int {
	x, y := partsOf(a), partsOf(b)
	for i := range max(len(x), len(y)) {
		if c := compareParts(partAt(x, i), partAt(y, i)); c != 0 {
			return c
		}
	}
	return 0
}

// partsOf are the numbers and the words of a version, in lower case.
func partsOf(version string) (parts []string) {
	version = strings.ToLower(version)
	if number, found := strings.CutPrefix(version, "v"); found && number != "" && isDigit(rune(number[0])) {
		version = number
	}
	for _, field := range strings.FieldsFunc(version, func(r rune) bool { return strings.ContainsRune(".-_+ ", r) }) {
		for field != "" {
			number := isDigit(rune(field[0]))
			end := strings.IndexFunc(field, func(r rune) bool { return isDigit(r) != number })
			if end < 0 {
				end = len(field)
			}
			parts, field = append(parts, field[:end]), field[end:]
		}
	}
	return parts
}

func partAt(parts []string, i int) string {
	if i < len(parts) {
		return parts[i]
	}
	return ""
}

// rank says which kinds of parts come first: an unfinished version, its end, a word, a number.
func rank(part string) int {
	switch {
	case part == "":
		return 1
	case isDigit(rune(part[0])):
		return 3
	case slices.Contains(unfinished, part):
		return 0
	}
	return 2
}

func compareParts(a, b string) int {
	if c := cmp.Compare(rank(a), rank(b)); c != 0 || a == b {
		return c
	}
	switch rank(a) {
	case 0:
		return cmp.Compare(slices.Index(unfinished, a), slices.Index(unfinished, b))
	case 3:
		a, b = strings.TrimLeft(a, "0"), strings.TrimLeft(b, "0")
		return cmp.Or(cmp.Compare(len(a), len(b)), cmp.Compare(a, b))
	}
	return cmp.Compare(a, b)
}

func isDigit(r rune) bool { return r >= '0' && r <= '9' }
