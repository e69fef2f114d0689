package submission

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"

	"starling/api/ivoa"
	"starling/federation/text"
)

// readValues reads all --values: lists with commas, and files as @FILE.
func readValues(flags []string, home string) (values []string, err error) {
	for _, typed := range flags {
		var more []string
		if name, isFile := strings.CutPrefix(typed, "@"); isFile {
			more, err = readValueFile(expandHome(name, home))
		} else {
			more, err = splitValues(typed)
		}
		if err != nil {
			return nil, err
		}
		values = append(values, more...)
	}
	if len(values) > ivoa.MaxItems {
		return nil, errManyValues
	}
	return values, nil
}

var errManyValues = fmt.Errorf("an array takes at most %d values", ivoa.MaxItems)

// readValueFile takes a value from each line, but for empty lines and comments.
func readValueFile(name string) (values []string, err error) {
	info, err := os.Stat(name)
	if err == nil && info.Size() > ivoa.MaxItemListBytes {
		return nil, fmt.Errorf("%s has more than %d MiB", name, ivoa.MaxItemListBytes>>20)
	}
	lines, err := readLines(name)
	if err != nil {
		return nil, fmt.Errorf("the list %s: %w", name, err)
	}
	for i, line := range lines {
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' {
			continue
		}
		value := unquoted(line)
		if err := ivoa.CheckValue(value); err != nil {
			return nil, fmt.Errorf("%s:%d: %w", name, i+1, err)
		}
		values = append(values, value)
	}
	if len(values) == 0 {
		return nil, fmt.Errorf("%s has no values", name)
	}
	return values, nil
}

var (
	// quotedCell matches a cell as spreadsheets quote it.
	quotedCell = text.Pattern(`^"(?:[^"]|"")*"$`)
	// listItem matches the first item of a list, and the comma after it.
	listItem = text.Pattern(`^\s*("(?:[^"]|"")*"|[^,]*?)\s*(,|$)`)
	// valueRange matches FIRST..LAST and FIRST..LAST..STEP, as in a shell.
	valueRange = text.Pattern(`^([0-9]{1,18})\.\.([0-9]{1,18})(?:\.\.([0-9]{1,18}))?$`)
	otherRange = text.Pattern(`^-?[0-9][0-9.]*\.\.-?[0-9.]+$`)
)

func unquoted(cell string) string {
	if !quotedCell().MatchString(cell) {
		return cell
	}
	return strings.ReplaceAll(cell[1:len(cell)-1], `""`, `"`)
}

// splitValues reads a list. An item in double quotes may have commas, and is never a range.
func splitValues(list string) (values []string, err error) {
	for more := true; more; {
		item := listItem().FindStringSubmatch(list)
		list, more = list[len(item[0]):], item[2] != ""
		if bounds := valueRange().FindStringSubmatch(item[1]); bounds != nil {
			values, err = appendRange(values, bounds[1], bounds[2], bounds[3])
		} else if otherRange().MatchString(item[1]) {
			err = fmt.Errorf("%.40s is no range of whole numbers from 0 up, such as 1..20; list the values, or put this one in double quotes", item[1])
		} else {
			values = append(values, unquoted(item[1]))
			err = ivoa.CheckValue(unquoted(item[1]))
		}
		if err != nil {
			return nil, err
		}
	}
	return values, nil
}

// appendRange keeps the width of a first number with leading zeros, as in 001..120.
func appendRange(values []string, firstText, lastText, stepText string) ([]string, error) {
	first, _ := strconv.Atoi(firstText) // the pattern has found them to be at most 18 digits
	last, _ := strconv.Atoi(lastText)
	step, _ := strconv.Atoi(cmp.Or(stepText, "1"))
	if last < first || step == 0 {
		return nil, errors.New("write a range as 1..20, or as 0..100..10 for every tenth number")
	}
	if len(values)+(last-first)/step >= ivoa.MaxItems {
		return nil, errManyValues
	}
	for n := first; n <= last; n += step {
		values = append(values, fmt.Sprintf("%0*d", len(firstText), n))
	}
	return values, nil
}
