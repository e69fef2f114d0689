package grants

import (
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/encoding/charmap"

	"starling/api/ivoa"
)

const (
	// maxBytes is room for the most rows that a node takes, with long titles beside them.
	maxBytes = 8 << 20
	// maxTitleLines is how far down the names of the columns are looked for.
	maxTitleLines = 30
)

// readText decodes a file. What is no Unicode is in the encoding of Excel's plain "CSV".
func readText(in io.Reader) (string, error) {
	body, err := io.ReadAll(io.LimitReader(in, maxBytes+1))
	switch {
	case err != nil:
		return "", err
	case len(body) > maxBytes:
		return "", fmt.Errorf("it has more than %d MiB; split it", maxBytes>>20)
	case bytes.HasPrefix(body, []byte("PK\x03\x04")), bytes.HasPrefix(body, []byte("\xd0\xcf\x11\xe0")):
		return "", errors.New("it is in a spreadsheet's own format; save it as CSV")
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
	separator rune
	lines     []line
}

func (s sheet) cell(l line, c column) string {
	index, has := s.indexOf[c]
	if !has {
		return ""
	}
	return l.at(index)
}

// findSheet tries each separator, and takes the first with which a line names an owner's column and an amount's.
func findSheet(text string) (sheet, error) {
	for _, separator := range ",;\t|" {
		lines, err := split(text, separator)
		for i, l := range lines[:min(len(lines), maxTitleLines)] {
			h, twice := readHeader(l.cells)
			if _, hasOwner := h.indexOf[ownerColumn]; !hasOwner || len(h.amounts) == 0 {
				continue
			}
			if twice != nil {
				return sheet{}, fmt.Errorf("line %d: %w", l.number, twice)
			}
			isRepeated := func(other line) bool { return slices.Equal(other.cells, l.cells) } // tables that were joined
			return sheet{h, separator, slices.DeleteFunc(lines[i+1:], isRepeated)}, err
		}
	}
	return sheet{}, errors.New(`no line names its columns; begin it with a line such as "proposal,core-hours,first day,last day"`)
}

// split returns the lines that have anything but a comment. With an error, it returns those before that.
func split(text string, separator rune) (lines []line, err error) {
	r := csv.NewReader(strings.NewReader(text))
	r.Comma, r.FieldsPerRecord, r.LazyQuotes, r.TrimLeadingSpace = separator, -1, true, separator != '\t'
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
			if swallowsLines(cell, separator) {
				return lines, fmt.Errorf("line %d: a quotation mark isn't closed", number)
			}
			cells[i] = clean(cell)
		}
		isComment := strings.HasPrefix(cells[0], "#") && !slices.ContainsFunc(cells[1:], isFilled)
		if slices.ContainsFunc(cells, isFilled) && !isComment {
			lines = append(lines, line{number, cells})
		}
	}
}

// swallowsLines reports whether a cell has taken in the rest of the file, or rows up to the next quotation mark.
func swallowsLines(cell string, separator rune) bool {
	_, below, _ := strings.Cut(cell, "\n")
	return strings.ContainsRune(below, separator) && (strings.HasSuffix(cell, "\n") || strings.ContainsRune(below, '"'))
}

func isFilled(cell string) bool { return cell != "" }

// clean takes off what spreadsheets put around a cell to keep it text, and what can't be seen.
func clean(cell string) string {
	cell = strings.TrimFunc(cell, func(r rune) bool { return unicode.IsSpace(r) || unicode.Is(unicode.Cf, r) })
	if inner, isFormula := strings.CutPrefix(cell, `="`); isFormula {
		return strings.TrimSuffix(inner, `"`)
	}
	return strings.TrimPrefix(cell, "'")
}
