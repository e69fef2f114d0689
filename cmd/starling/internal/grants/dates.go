package grants

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"starling/cmd/starling/internal/when"
	"starling/federation/text"
)

var (
	// numericDate has a day and a month in either order, the year, and perhaps a time.
	numericDate = text.Pattern(`^([0-9]{1,2})([/.-])([0-9]{1,2})[/.-]([0-9]{4}|[0-9]{2})( .*)?$`)
	// namedMonth is Excel's 30-Jun-27.
	namedMonth = text.Pattern(`^([0-9]{1,2})[- ]([A-Za-z]{3,})[- ]([0-9]{4}|[0-9]{2})$`)
	yearFirst  = text.Pattern(`^([0-9]{4})[/.-]([0-9]{1,2})[/.-]([0-9]{1,2})([ T].*)?$`)
	shortYear  = text.Pattern(`^([0-9]{1,2})[/. -]([0-9]{1,2}|[A-Za-z]{3,})[/. -]([0-9]{2})(?: .*)?$`)
	hasYear    = text.Pattern(`\b[0-9]{4}\b.*[0-9A-Za-z]|[A-Za-z].*\b[0-9]{4}\b`)
)

// dateOrder says in which orders a table is seen to write days and months.
type dateOrder struct {
	dayFirst, monthFirst bool
	// mayBeYearFirst says that all dates with a year of two digits lie nearer to today when they are read year first,
	// or that one is likely only then.
	mayBeYearFirst bool
}

func (s sheet) dateOrder(today time.Time) (order dateOrder) {
	var cells []string
	for _, l := range s.lines {
		cells = append(cells, s.cell(l, startColumn), s.cell(l, endColumn))
	}
	for _, cell := range cells {
		if parts := numericDate().FindStringSubmatch(cell); parts != nil {
			order.dayFirst = order.dayFirst || atoi(parts[1]) > 12
			order.monthFirst = order.monthFirst || atoi(parts[3]) > 12
		}
	}
	telling := slices.DeleteFunc(cells, func(cell string) bool {
		parts := shortYear().FindStringSubmatch(cell)
		return parts == nil || parts[1] == parts[3] // that is the same date either way
	})
	allAreNearer, oneIsUnlikely := len(telling) > 0, false
	for _, cell := range telling {
		usual, other, hasBoth := order.bothReadings(cell)
		allAreNearer = allAreNearer && hasBoth && other.Sub(today).Abs() < usual.Sub(today).Abs()
		oneIsUnlikely = oneIsUnlikely || hasBoth && today.Sub(usual) > longAgo && other.Sub(today).Abs() < near
	}
	order.mayBeYearFirst = allAreNearer || oneIsUnlikely
	return order
}

// Grants last a few years at most, so their dates are near, and hardly ever long ago.
const (
	near    = 5 * 365 * 24 * time.Hour
	longAgo = 2 * near
)

// bothReadings reads a date with a year of two digits as usual, and year first.
func (order dateOrder) bothReadings(cell string) (usual, other time.Time, hasBoth bool) {
	parts := shortYear().FindStringSubmatch(cell)
	usual, _, unread := order.read(cell)
	for _, layout := range []string{"2006 1 02", "2006 Jan 02", "2006 January 02"} {
		other, err := time.Parse(layout, "20"+strings.Join(parts[1:], " "))
		if err == nil {
			return usual, other, unread == nil
		}
	}
	return usual, other, false
}

// atoi is for what a pattern has found to be a few digits.
func atoi(digits string) int {
	n, _ := strconv.Atoi(digits)
	return n
}

func fullYear(digits string) int {
	if len(digits) == 2 {
		return 2000 + atoi(digits)
	}
	return atoi(digits)
}

// read returns the time of a cell, and whether that is a date alone. An empty cell is zero.
func (order dateOrder) read(cell string) (at time.Time, isWholeDay bool, err error) {
	if cell == "" {
		return at, false, nil
	}
	if order.mayBeYearFirst && shortYear().MatchString(cell) {
		return at, false, fmt.Errorf("%s could begin with the year; write it as 2027-06-30", cell)
	}
	plain, err := order.rewrite(cell)
	if err != nil {
		return at, false, err
	}
	at, err = when.Parse(plain, time.Time{}, when.Forward)
	if err != nil || !hasYear().MatchString(plain) { // "tomorrow" would mean another day when the table is repeated
		return time.Time{}, false, fmt.Errorf("%.40q is not a date; write it as 2027-06-30", cell)
	}
	return at, at.Equal(at.Truncate(24 * time.Hour)), nil // spreadsheets add 00:00 to dates
}

// rewrite turns the forms that only spreadsheets use into those that can be typed.
func (order dateOrder) rewrite(cell string) (string, error) {
	if parts := namedMonth().FindStringSubmatch(cell); parts != nil {
		return fmt.Sprint(parts[1], " ", parts[2], " ", fullYear(parts[3])), nil
	}
	if parts := yearFirst().FindStringSubmatch(cell); parts != nil {
		return fmt.Sprintf("%s-%02d-%02d%s", parts[1], atoi(parts[2]), atoi(parts[3]), parts[4]), nil
	}
	parts := numericDate().FindStringSubmatch(cell)
	if parts == nil {
		return cell, nil
	}
	day, month := atoi(parts[1]), atoi(parts[3])
	switch {
	case day == month, day > 12, strings.Contains(parts[2], ".") && !order.monthFirst:
	case month > 12, order.monthFirst && !order.dayFirst:
		day, month = month, day
	case order.monthFirst == order.dayFirst:
		return "", fmt.Errorf("in %s the day and the month could be in either order; write it as 2027-06-30", cell)
	}
	return fmt.Sprintf("%d-%02d-%02d%s", fullYear(parts[4]), month, day, parts[5]), nil
}
