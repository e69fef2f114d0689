package submission

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"

	"starling/federation/text"
)

// Any text is a valid value, so a slip in --values would give runs that complete. These get a warning.

// warnOfValues warns of those in the flags, and in the files that they name.
func (q *Request) warnOfValues(home string) {
	w := q.Wish
	if len(q.values) > 1 {
		w.Warn("the lists of all --values are joined, and each run gets one value; for several in a run, use --table")
	}
	for _, typed := range q.values {
		name, isFile := strings.CutPrefix(typed, "@")
		replaced := func(problem, meant string) string {
			return w.AdviseAgain(problem, "write --values "+meant, w.Line.EditedValues("--values", func(value string) string {
				if value == typed {
					return meant
				}
				return value
			}))
		}
		switch ranged := withRanges(typed); {
		case isFile:
			lines, _ := readLines(expandHome(name, home)) // it has just been read
			for _, warning := range slipsInFile(lines) {
				w.Warn(name + ":" + warning)
			}
		case ranged != typed:
			w.Warn(replaced("--values writes a range with two dots, so "+typed+" is taken as it is", ranged))
		case isListFile(expandHome(typed, home)):
			w.Warn(replaced("--values gives one run the text "+typed+", and doesn't read that file", "@"+typed))
		}
	}
}

var indexRange = text.Pattern(`^([0-9]{1,18})-([0-9]{1,18})(?::[0-9]+)?$`)

// withRanges rewrites the items of a list that are ranges as --array writes them. A month such as 2026-01 is none.
func withRanges(list string) string {
	items := strings.Split(list, ",")
	for i, item := range items {
		bounds := indexRange().FindStringSubmatch(strings.TrimSpace(item))
		if bounds == nil {
			continue
		}
		first, _ := strconv.Atoi(bounds[1]) // the pattern has found them to be at most 18 digits
		last, _ := strconv.Atoi(bounds[2])
		if first < last {
			items[i] = strings.NewReplacer("-", "..", ":", "..").Replace(item)
		}
	}
	return strings.Join(items, ",")
}

func isListFile(name string) bool {
	info, err := os.Stat(name)
	return err == nil && info.Mode().IsRegular()
}

// slipsInFile returns a warning, after its line's number, for a heading and for the first comment behind a value.
func slipsInFile(lines []string) (warnings []string) {
	var values []string
	var numbers []int
	for i, line := range lines {
		if line = strings.TrimSpace(line); line != "" && line[0] != '#' {
			values, numbers = append(values, line), append(numbers, i+1)
		}
	}
	if len(values) > 1 && isHeading(values[0], values[1:]) {
		warnings = append(warnings, fmt.Sprintf("%d: %.40q looks like a heading, but gets a run; put # before it, or use --table", numbers[0], values[0]))
	}
	if at := slices.IndexFunc(values, trailingComment().MatchString); at >= 0 {
		warnings = append(warnings, fmt.Sprintf("%d: the value is all of %.60q; a comment needs a line that begins with #", numbers[at], values[at]))
	}
	return warnings
}

var (
	trailingComment = text.Pattern(`\s#`)
	usualHeading    = text.Pattern(`(?i)^"?(?:name|value|target|source|field|object|\w*_id|obsid|id)s?"?(?:[,;\t]|$)`)
)

func isHeading(first string, others []string) bool {
	lacksDigits := func(value string) bool { return !strings.ContainsAny(value, "0123456789") }
	const fewest = 3 // among fewer values, one without digits says too little
	return usualHeading().MatchString(first) || lacksDigits(first) && len(others) >= fewest && !slices.ContainsFunc(others, lacksDigits)
}
