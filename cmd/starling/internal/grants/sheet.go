package grants

import (
	"bytes"
	"cmp"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"golang.org/x/text/encoding/charmap"

	"starling/accounting"
	"starling/api/ivoa"
	"starling/federation/text"
)

const (
	// maxBytes is room for the most rows that a node takes, with long titles beside them.
	maxBytes = 8 << 20
	// maxTitleLines is how far down the names of the columns are looked for.
	maxTitleLines = 30
)

func readLimited(in io.Reader) ([]byte, error) {
	body, err := io.ReadAll(io.LimitReader(in, maxBytes+1))
	if len(body) > maxBytes {
		return nil, fmt.Errorf("it has more than %d MiB; split it", maxBytes>>20)
	}
	return body, err
}

// IsWorkbook reports whether a file's name is one for ReadWorkbook.
func IsWorkbook(name string) bool { return strings.EqualFold(filepath.Ext(name), ".xlsx") }

// readText decodes a file. What is no Unicode is in the encoding of Excel's plain "CSV".
func readText(in io.Reader) (string, error) {
	body, err := readLimited(in)
	switch {
	case err != nil:
		return "", err
	case bytes.HasPrefix(body, []byte("PK\x03\x04")), bytes.HasPrefix(body, []byte("\xd0\xcf\x11\xe0")):
		return "", errors.New("it is in a spreadsheet's own format; save it as CSV, or give the name of an .xlsx file")
	}
	text, err := ivoa.UTF8(body)
	if err != nil {
		text, err = charmap.Windows1252.NewDecoder().Bytes(body)
	}
	return strings.NewReplacer("\r\n", "\n", "\r", "\n", "\x1a", "").Replace(string(text)), err
}

type line struct {
	number int
	cells  []string
	// numbers are the values of a workbook's numeric cells, by their columns.
	numbers map[int]string
}

func (l line) at(index int) string {
	if index >= len(l.cells) {
		return ""
	}
	return l.cells[index]
}

// A sheet is the lines below the names of the columns.
type sheet struct {
	header
	separator     rune // 0 in a workbook
	titles, lines []line
}

func (s sheet) cell(l line, c column) string {
	index, has := s.indexOf[c]
	if !has {
		return ""
	}
	return l.at(index)
}

var errNoHeader = errors.New(`no line names its columns; begin it with a line such as "proposal,core-hours,first day,last day"`)

// findSheet tries each separator, and takes the first with which the text has a header.
func findSheet(text string) (sheet, error) {
	for _, separator := range ",;\t|" {
		lines, unread := split(text, separator)
		s, err := sheetOf(lines)
		if !errors.Is(err, errNoHeader) {
			s.separator = separator
			return s, cmp.Or(err, unread)
		}
	}
	return sheet{}, errNoHeader
}

// sheetOf takes the first line that names an owner's column and an amount's for the header.
func sheetOf(lines []line) (sheet, error) {
	for i, l := range lines[:min(len(lines), maxTitleLines)] {
		h, ambiguous := readHeader(l.cells)
		if _, hasOwner := h.indexOf[ownerColumn]; !hasOwner || len(h.amounts) == 0 {
			continue
		}
		isRepeated := func(other line) bool { return slices.Equal(other.cells, l.cells) } // tables that were joined
		s := sheet{header: h, titles: lines[:i], lines: slices.DeleteFunc(lines[i+1:], isRepeated)}
		if err := cmp.Or(ambiguous, s.chooseOwnerColumn()); err != nil {
			return sheet{}, fmt.Errorf("line %d: %w", l.number, err)
		}
		return s, nil
	}
	return sheet{}, errNoHeader
}

// chooseOwnerColumn decides between a column "Owner", which may have the investigator, and one such as "Proposal".
func (s *sheet) chooseOwnerColumn() error {
	owner := s.indexOf[ownerColumn]
	hasKind := func(l line) bool { return string(ownerOf(l.at(owner)).ID) != l.at(owner) }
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
		if l.at(index) != strconv.Itoa(i+1) && !slices.ContainsFunc(l.cells, isSumWord) {
			return false
		}
	}
	return true
}

// mayHoldIDs reports whether a column has one word in each line but the sums, or a word with a digit in half of them.
func (s sheet) mayHoldIDs(index int) bool {
	var rows, words, numbered int
	for _, l := range s.lines {
		if slices.ContainsFunc(l.cells, isSumWord) {
			continue
		}
		rows++
		if len(strings.Fields(l.at(index))) != 1 {
			continue
		}
		words++
		if digits().MatchString(l.at(index)) {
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
		named = append(named, semester().FindAllString(strings.ToUpper(strings.Join(l.cells, " ")), -1)...)
	}
	if len(slices.Compact(named)) != 1 {
		return ""
	}
	return accounting.Period(named[0])
}

// split returns the lines that have anything but a comment. With an error, it returns those before that.
func split(text string, separator rune) (lines []line, err error) {
	lines, err = splitWith(text, separator, false)
	if err != nil {
		return splitWith(text, separator, true)
	}
	return lines, nil
}

func splitWith(text string, separator rune, lazyQuotes bool) (lines []line, err error) {
	r := csv.NewReader(strings.NewReader(text))
	r.Comma, r.FieldsPerRecord, r.LazyQuotes, r.TrimLeadingSpace = separator, -1, lazyQuotes, separator != '\t'
	for {
		cells, err := r.Read()
		if errors.Is(err, io.EOF) {
			return lines, nil
		}
		if err != nil {
			return lines, err
		}
		number, _ := r.FieldPos(0)
		for i, cell := range cells {
			if lazyQuotes && swallowsLines(cell, separator) {
				return lines, fmt.Errorf("line %d: a quotation mark isn't closed", number)
			}
			cells[i] = clean(cell)
		}
		if hasContent(cells) {
			lines = append(lines, line{number: number, cells: cells})
		}
	}
}

// hasContent is false for an empty line and for a comment.
func hasContent(cells []string) bool {
	return len(cells) > 0 && (isFilled(cells[0]) && !strings.HasPrefix(cells[0], "#") || slices.ContainsFunc(cells[1:], isFilled))
}

// swallowsLines reports whether a cell has taken in the rest of the file, or rows up to the next quotation mark.
func swallowsLines(cell string, separator rune) bool {
	_, below, _ := strings.Cut(cell, "\n")
	return strings.ContainsRune(below, separator) && (strings.HasSuffix(cell, "\n") || strings.ContainsRune(below, '"'))
}

func isFilled(cell string) bool { return cell != "" }

func isInvisible(r rune) bool { return unicode.IsSpace(r) || unicode.Is(unicode.Cf, r) }

// clean takes off what spreadsheets put around a cell to keep it text, and what can't be seen.
func clean(cell string) string {
	cell = strings.TrimFunc(cell, isInvisible)
	if inner, isFormula := strings.CutPrefix(cell, `="`); isFormula {
		return strings.TrimSuffix(inner, `"`)
	}
	return strings.TrimPrefix(cell, "'")
}
