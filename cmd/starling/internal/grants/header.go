package grants

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/currency"

	"starling/accounting"
	"starling/federation/text"
)

// A column is one that a table has at most once.
type column int

const (
	ownerColumn column = iota
	unitColumn
	resourceColumn
	periodColumn
	startColumn
	endColumn
	limitColumn
	// An export has these beside its days.
	exactStartColumn
	exactEndColumn
)

// columnNames are in lower case, with only their letters. Of two columns for the owner, the earlier name here wins.
var columnNames = map[column][]string{
	ownerColumn:    {"owner", "proposalid", "proposalcode", "proposalnumber", "proposalno", "proposal", "projectid", "projectcode", "project", "account", "code", "id"},
	unitColumn:     {"unit", "units", "currency"},
	resourceColumn: {"resource"},
	periodColumn:   {"period", "semester"},
	startColumn:    {"firstday", "start", "startdate", "starts", "from", "validfrom", "begin", "begindate"},
	endColumn:      {"lastday", "end", "enddate", "ends", "to", "until", "validto", "validuntil", "expires", "expiry", "expirydate"},
	limitColumn:    {"limit"},

	exactStartColumn: {"startsat"},
	exactEndColumn:   {"endsat"},
}

// amountWords may stand beside a unit in the name of an amount's column. "Requested core-hours" is no such name.
var amountWords = []string{"amount", "granted", "grant", "allocation", "allocated", "award", "awarded", "approved", "budget", "total", "time", "in", "of"}

type amountColumn struct {
	index int
	unit  string // "" if its name has none
}

// header is what the names of the columns say.
type header struct {
	indexOf map[column]int
	amounts []amountColumn
	ignored []string
	names   []string
}

// readHeader returns a header even if it is ambiguous, so that the caller can tell it from a title.
func readHeader(names []string) (h header, ambiguous error) {
	h = header{indexOf: map[column]int{}, names: names}
	for index, name := range names {
		if amount, isAmount := amountColumnOf(name); isAmount {
			if i := slices.IndexFunc(h.amounts, func(other amountColumn) bool { return other.unit == amount || other.unit == "" || amount == "" }); i >= 0 {
				ambiguous = errTwice(names[h.amounts[i].index], name)
			}
			if mayHaveScale(name) {
				ambiguous = fmt.Errorf("the column %.40q may have a scale; write its amounts in full, and remove the digits from its name", name)
			}
			h.amounts = append(h.amounts, amountColumn{index, amount})
			continue
		}
		c, rank := columnOf(name)
		earlier, isTaken := h.indexOf[c]
		_, earlierRank := columnOf(names[earlier])
		switch {
		case name == "":
		case rank < 0, isTaken && c == ownerColumn && earlierRank < rank:
			h.ignored = append(h.ignored, name)
		case isTaken && c == ownerColumn && rank < earlierRank:
			h.ignored, h.indexOf[c] = append(h.ignored, names[earlier]), index
		case isTaken:
			ambiguous = errTwice(names[earlier], name)
		default:
			h.indexOf[c] = index
		}
	}
	return h, ambiguous
}

var (
	years  = text.Pattern(`\b(?:19|20)[0-9]{2}(?:[-/–](?:[0-9]{2}){1,2})?\b|\b[2-9][0-9]/[2-9][0-9]\b`)
	digits = text.Pattern(`[0-9]`)
)

// mayHaveScale reports whether a column's name has digits other than a year's, or a footnote's single one.
func mayHaveScale(name string) bool {
	return len(digits().FindAllString(years().ReplaceAllString(name, ""), 2)) > 1
}

func errTwice(first, second string) error {
	return fmt.Errorf("the columns %.40q and %.40q say the same thing; rename or remove one", first, second)
}

func wordsOf(name string) []string {
	return strings.FieldsFunc(name, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.Is(unicode.Sc, r) })
}

func lettersOf(name string) string { return strings.ToLower(strings.Join(wordsOf(name), "")) }

// columnOf returns the place of a name among those of its column, or -1.
func columnOf(name string) (c column, rank int) {
	letters := strings.TrimSuffix(lettersOf(name), "utc")
	for c, known := range columnNames {
		if rank := slices.Index(known, letters); rank >= 0 {
			return c, rank
		}
	}
	return 0, -1
}

func amountColumnOf(name string) (unit string, is bool) {
	words := wordsOf(name)
	rest := slices.DeleteFunc(slices.Clone(words), func(word string) bool { return slices.Contains(amountWords, strings.ToLower(word)) })
	unit = canonicalUnit(strings.Join(rest, " "))
	switch {
	case len(words) == 0:
		return "", false
	case unit == "", unit == hours, accounting.ResourceOfHours(unit) != "":
		return unit, true
	}
	_, unknown := currency.ParseISO(unit)
	// "PI" and "TAG" are no currencies, but "ALL", "TOP" and "TRY" are: only the usual ones name a column by themselves.
	return unit, unknown == nil && (len(rest) < len(words) || slices.Contains([]string{"EUR", "USD", "GBP", "JPY", "AUD", "CAD", "CHF", "CNY", "INR", "KRW", "SEK", "ZAR"}, unit))
}

// hours is the unit that doesn't say of what.
const hours = "h"

func canonicalUnit(typed string) string {
	if resource := accounting.ResourceOfHours(typed); resource != "" {
		return accounting.HourName(resource, accounting.Seconds)
	}
	if accounting.IsBareHours(typed) {
		return hours
	}
	switch strings.ToLower(typed) {
	case "€", "euro", "euros":
		return "EUR"
	case "£":
		return "GBP"
	}
	if _, unknown := currency.ParseISO(typed); unknown == nil {
		return strings.ToUpper(typed)
	}
	return typed
}
