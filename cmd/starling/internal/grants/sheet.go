package grants

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"starling/accounting"
	"starling/cmd/starling/internal/spreadsheet"
	"starling/federation/text"
)

// maxTitleLines is how far down the names of the columns are looked for.
const maxTitleLines = 30

// A sheet is the lines below the names of the columns.
type sheet struct {
	header
	separator     rune // 0 in a workbook
	titles, lines []spreadsheet.Line
}

func (s sheet) cell(l spreadsheet.Line, c column) string {
	index, has := s.indexOf[c]
	if !has {
		return ""
	}
	return l.At(index)
}

var errNoHeader = errors.New(`no line names its columns; begin it with a line such as "proposal,core-hours,first day,last day"`)

// findSheet tries each separator, and takes the first with which the text has a header.
func findSheet(text string) (sheet, error) {
	for _, separator := range spreadsheet.Separators {
		lines, unread := spreadsheet.Split(text, separator)
		for _, l := range lines {
			for i, cell := range l.Cells {
				l.Cells[i] = clean(cell)
			}
		}
		lines = slices.DeleteFunc(lines, func(l spreadsheet.Line) bool { return !spreadsheet.HasContent(l.Cells) })
		s, err := sheetOf(lines)
		if !errors.Is(err, errNoHeader) {
			s.separator = separator
			return s, cmp.Or(err, unread)
		}
	}
	return sheet{}, errNoHeader
}

// sheetOf takes the first line that names an owner's column and an amount's for the header.
func sheetOf(lines []spreadsheet.Line) (sheet, error) {
	for i, l := range lines[:min(len(lines), maxTitleLines)] {
		h, ambiguous := readHeader(l.Cells)
		if _, hasOwner := h.indexOf[ownerColumn]; !hasOwner || len(h.amounts) == 0 {
			continue
		}
		isRepeated := func(other spreadsheet.Line) bool { return slices.Equal(other.Cells, l.Cells) } // tables that were joined
		s := sheet{header: h, titles: lines[:i], lines: slices.DeleteFunc(lines[i+1:], isRepeated)}
		if err := cmp.Or(ambiguous, s.chooseOwnerColumn()); err != nil {
			return sheet{}, fmt.Errorf("line %d: %w", l.Number, err)
		}
		return s, nil
	}
	return sheet{}, errNoHeader
}

// chooseOwnerColumn decides between a column "Owner", which may have the investigator, and one such as "Proposal".
func (s *sheet) chooseOwnerColumn() error {
	owner := s.indexOf[ownerColumn]
	hasKind := func(l spreadsheet.Line) bool { return string(ownerOf(l.At(owner)).ID) != l.At(owner) }
	if lettersOf(s.names[owner]) != "owner" || slices.ContainsFunc(s.lines, hasKind) {
		return nil
	}
	for _, known := range columnNames[ownerColumn] {
		other := slices.IndexFunc(s.names, func(name string) bool { return lettersOf(name) == known })
		if other < 0 || other == owner {
			continue
		}
		switch name := s.names[other]; {
		case !s.mayHoldIDs(other), !strings.HasPrefix(known, "pro") && s.countsRows(other):
		case s.mayHoldIDs(owner):
			return fmt.Errorf("the columns %.40q and %.40q could both hold the ids; rename the one that doesn't", name, s.names[owner])
		default:
			s.ignored[slices.Index(s.ignored, name)], s.indexOf[ownerColumn] = s.names[owner], other
			return nil
		}
	}
	return nil
}

// countsRows reports whether a column begins with 1, 2 and 3, as one called "ID" often does.
func (s sheet) countsRows(index int) bool {
	for i, l := range s.lines[:min(len(s.lines), 3)] {
		if l.At(index) != strconv.Itoa(i+1) && !slices.ContainsFunc(l.Cells, isSumWord) {
			return false
		}
	}
	return true
}

// mayHoldIDs reports whether a column has one word in each line but the sums, or a word with a digit in half of them.
func (s sheet) mayHoldIDs(index int) bool {
	var rows, words, numbered int
	for _, l := range s.lines {
		if slices.ContainsFunc(l.Cells, isSumWord) {
			continue
		}
		rows++
		if len(strings.Fields(l.At(index))) != 1 {
			continue
		}
		words++
		if digits().MatchString(l.At(index)) {
			numbered++
		}
	}
	return words == rows || 2*numbered >= rows
}

var semester = text.Pattern(`(?i)\b[0-9]{4}[AB]\b`)

// titlePeriod returns the semester that the titles name, unless they name several.
func (s sheet) titlePeriod() accounting.Period {
	var named []string
	for _, l := range s.titles {
		named = append(named, semester().FindAllString(strings.ToUpper(strings.Join(l.Cells, " ")), -1)...)
	}
	if len(slices.Compact(named)) != 1 {
		return ""
	}
	return accounting.Period(named[0])
}

// clean takes off what spreadsheets put around a cell to keep it text.
func clean(cell string) string {
	if inner, isFormula := strings.CutPrefix(cell, `="`); isFormula {
		return strings.TrimSuffix(inner, `"`)
	}
	return strings.TrimPrefix(cell, "'")
}

func isFilled(cell string) bool { return cell != "" }
