// Package when reads times and spans as people type them. A time without a zone is UTC.
package when

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"starling/api/ivoa"
	"starling/federation/text"
)

// Direction is where a span without an anchor leads: "24h" is since yesterday, or until tomorrow.
type Direction int

// The directions.
const (
	Back    Direction = -1
	Forward Direction = 1
)

// The ways to write a day and a time of day. Those of yearless are days of the nearest year.
var (
	days = []string{
		"2006-01-02", "2006/01/02", "2.1.2006", "2 Jan 2006", "2 January 2006", "Jan 2 2006", "January 2 2006", "Jan 2, 2006", "January 2, 2006",
	}
	yearless = []string{"2 Jan", "2 January", "Jan 2", "January 2"}
	clocks   = []string{"15:04:05.999999999", "15:04", "3PM", "3:04PM"}
	zones    = []string{"", "Z07:00", " Z07:00"}
)

// words are days that have names, by how far they are from today.
var words = map[string]int{"YESTERDAY": -1, "TODAY": 0, "TOMORROW": 1}

var (
	utc        = text.Pattern(` ?(?:UTC|GMT|Z)$`)
	ambiguous  = text.Pattern(`^([0-9]{1,2})[/-]([0-9]{1,2})[/-]([0-9]{4})\b`)
	fromNow    = text.Pattern(`^(?:NOW|YESTERDAY|TODAY|TOMORROW|IN)\b`)
	clockFirst = text.Pattern(`^ *[0-9]+:`)
	offset     = text.Pattern(`^(.*?) ?([+-]) ?([0-9.]+ ?[A-Z][A-Z0-9. ]*)$`)
)

// Parse reads a time: 2026-12-24T18:00:00Z, "2026-12-24 18:00", 2026-12-24, 18:00 (today),
// "tomorrow 8:00", now, now+2h, or a span from now, as 30m, 24h, 1d and 2w are.
func Parse(typed string, now time.Time, to Direction) (time.Time, error) {
	now = now.UTC()
	text := normalise(typed)
	if at, ok := absolute(text, now); ok {
		return at, nil
	}
	if m := ambiguous().FindStringSubmatch(text); m != nil {
		return time.Time{}, fmt.Errorf("%q is ambiguous: the day and month could be in either order; write %s", typed, readings(m[1:]))
	}
	if m := offset().FindStringSubmatch(text); m != nil {
		from, ok := now, true
		if m[1] != "" {
			from, ok = absolute(m[1], now)
		}
		if span, err := Duration(m[3]); ok && err == nil {
			if m[2] == "-" {
				span = -span
			}
			return from.Add(span), nil
		}
	}
	if before, found := strings.CutSuffix(text, " AGO"); found {
		text, to = before, Back
	} else if after, found := strings.CutPrefix(text, "IN "); found {
		text, to = after, Forward
	}
	if span, err := Duration(text); err == nil {
		return now.Add(time.Duration(to) * span), nil
	}
	return time.Time{}, fmt.Errorf("%q is not a time; write 2026-12-24, \"2026-12-24 18:00\", 18:00, yesterday, \"tomorrow 8:00\", 24h or now+2h (all UTC)", typed)
}

// readings are the dates that two numbers and a year may mean.
func readings(parts []string) string {
	var dates []string
	for _, layout := range []string{"2/1/2006", "1/2/2006"} {
		if at, err := time.Parse(layout, strings.Join(parts, "/")); err == nil {
			dates = append(dates, at.Format(time.DateOnly))
		}
	}
	if len(dates) == 0 {
		return "2026-12-24"
	}
	return strings.Join(slices.Compact(dates), " or ")
}

// absolute reads a day, a time of day, or both, in upper case.
func absolute(text string, now time.Time) (time.Time, bool) {
	if text == "NOW" {
		return now, true
	}
	text = utc().ReplaceAllString(text, "")
	if far, rest, found := named(text); found {
		return timeOfDay(cmp.Or(rest, "0:00"), now.AddDate(0, 0, far))
	}
	if found, ok := timeOfDay(text, now); ok {
		return found, true
	}
	for _, layout := range slices.Concat(days, yearless) {
		for _, clock := range slices.Concat([]string{""}, clocks) {
			for _, zone := range zones {
				for _, between := range []string{" ", "T"} {
					if clock == "" {
						between, zone = "", ""
					}
					found, err := time.Parse(layout+between+clock+zone, text)
					if err != nil {
						continue
					}
					if slices.Contains(yearless, layout) {
						found = nearest(found, now)
					}
					return found.UTC(), true
				}
			}
		}
	}
	return time.Time{}, false
}

// named reads a day that has a name, and returns what stands behind it.
func named(text string) (far int, rest string, found bool) {
	first, rest, _ := strings.Cut(text, " ")
	far, found = words[first]
	return far, rest, found
}

// timeOfDay reads a time on the date that day has in the zone of that time.
func timeOfDay(clock string, day time.Time) (time.Time, bool) {
	for _, layout := range clocks {
		for _, zone := range zones {
			found, err := time.ParseInLocation(layout+zone, clock, time.UTC)
			if err != nil {
				continue
			}
			year, month, date := day.In(found.Location()).Date()
			return found.AddDate(year, int(month)-1, date-1).UTC(), true // it was on 1 January of the year 0
		}
	}
	return time.Time{}, false
}

// nearest is a day of the year that is nearest to now.
func nearest(at, now time.Time) time.Time {
	best := at.AddDate(now.Year()-at.Year(), 0, 0)
	for _, years := range []int{-1, 1} {
		if other := best.AddDate(years, 0, 0); other.Sub(now).Abs() < best.Sub(now).Abs() {
			best = other
		}
	}
	return best
}

// Interval reads when something may start: an ISO 8601 interval, whose beginning may be
// typed as Parse reads it, or a time, which stands for the minute that it begins.
func Interval(typed string, now time.Time) (string, error) {
	start, rest, found := strings.Cut(typed, "/")
	if _, err := Parse(typed, now, Forward); err == nil || ambiguous().MatchString(typed) { // a date with slashes
		start, found = typed, false
	}
	if !found {
		rest = "PT1M"
	} else if _, err := ivoa.ParseInterval(typed); err == nil {
		return typed, nil
	}
	at, err := Parse(start, now, Forward)
	if err != nil {
		return "", err
	}
	text := at.Format(time.RFC3339Nano) + "/" + normalise(rest)
	if _, err := ivoa.ParseInterval(text); err == nil && !clockFirst().MatchString(rest) {
		return text, nil
	}
	until, err := end(rest, at, now)
	if err != nil {
		return "", err
	}
	if until.Before(at) {
		return "", fmt.Errorf("%q ends at %s, before it begins at %s", typed, until.Format(time.RFC3339), at.Format(time.RFC3339))
	}
	return at.Format(time.RFC3339Nano) + "/" + until.Format(time.RFC3339Nano), nil
}

// end reads the end of an interval. A time of day is the next one after start, and a bare span counts from start.
func end(typed string, start, now time.Time) (time.Time, error) {
	text := normalise(typed)
	if fromNow().MatchString(text) {
		return Parse(typed, now, Forward)
	}
	until, ok := timeOfDay(utc().ReplaceAllString(text, ""), start)
	if !ok {
		return Parse(typed, start, Forward)
	}
	if until.Before(start) {
		return until.AddDate(0, 0, 1), nil
	}
	return until, nil
}

func normalise(typed string) string { return strings.ToUpper(strings.Join(strings.Fields(typed), " ")) }
