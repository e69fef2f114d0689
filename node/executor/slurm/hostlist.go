//go:build linux

package slurm

import (
	"fmt"
	"strconv"
	"strings"
)

// maxHosts bounds the names that one list stands for.
const maxHosts = 1 << 17

// expandHosts returns the names in a list such as "cpu[001-003,7],rack[1-2]gpu[1-4]". It leaves
// out what it can't read.
func expandHosts(list string) (names []string) {
	for _, item := range splitOutside(list, '[', ']') {
		if item != "(null)" {
			names = appendHosts(names, item)
		}
	}
	return names
}

func appendHosts(names []string, item string) []string {
	stems := []string{""}
	for len(stems) > 0 {
		prefix, rest, bracket := strings.Cut(item, "[")
		if !bracket {
			break
		}
		var ranges string
		ranges, item, _ = strings.Cut(rest, "]")
		var longer []string
		all := numbers(ranges)
		for _, stem := range stems {
			for _, n := range all[:min(len(all), maxHosts-len(longer))] {
				longer = append(longer, stem+prefix+n)
			}
		}
		stems = longer
	}
	for _, stem := range stems[:min(len(stems), maxHosts-len(names))] {
		names = append(names, stem+item)
	}
	return names
}

// numbers expands ranges such as "01-03,7,10-20:2", with their leading zeros.
func numbers(ranges string) (all []string) {
	for part := range strings.SplitSeq(ranges, ",") {
		part, stride, _ := strings.Cut(part, ":")
		from, to, isRange := strings.Cut(part, "-")
		if !isRange {
			to = from
		}
		first, bad := strconv.ParseUint(from, 10, 32)
		last, worse := strconv.ParseUint(to, 10, 32)
		step, _ := strconv.ParseUint(stride, 10, 32)
		for n := first; bad == nil && worse == nil && n <= last && len(all) < maxHosts; n += max(1, step) {
			all = append(all, fmt.Sprintf("%0*d", len(from), n))
		}
	}
	return all
}

// splitOutside splits a text at the commas that aren't within brackets.
func splitOutside(text string, open, shut rune) (items []string) {
	depth, begin := 0, 0
	for i, r := range text + "," {
		switch {
		case r == open:
			depth++
		case r == shut:
			depth--
		case r == ',' && depth <= 0:
			if i > begin {
				items = append(items, text[begin:i])
			}
			begin = i + 1
		}
	}
	return items
}
