// Package spreadsheet reads the lines of a table as people save it: as CSV in any encoding, or as a workbook.
package spreadsheet

import (
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/encoding/charmap"

	"starling/api/ivoa"
)

// MaxBytes is room for the most rows that a node takes, with long titles beside them.
const MaxBytes = 8 << 20

// Separators are those that CSV is saved with, the most common first.
const Separators = ",;\t|"

// ErrSeveralSheets is for a workbook that is read without the name of a sheet.
var ErrSeveralSheets = errors.New("it has several filled sheets")

func readLimited(in io.Reader) ([]byte, error) {
	body, err := io.ReadAll(io.LimitReader(in, MaxBytes+1))
	if len(body) > MaxBytes {
		return nil, fmt.Errorf("it has more than %d MiB; split it", MaxBytes>>20)
	}
	return body, err
}

// IsWorkbook reports whether a file's name is one for ReadWorkbook.
func IsWorkbook(name string) bool { return strings.EqualFold(filepath.Ext(name), ".xlsx") }

// ReadText decodes a file. What is no Unicode is in the encoding of Excel's plain "CSV".
func ReadText(in io.Reader) (string, error) {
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

// A Line is a row that has content.
type Line struct {
	Number int
	Cells  []string
	// Numbers are the values of a workbook's numeric cells, by their columns, with as many digits as Excel shows.
	Numbers map[int]string
	// Exact has them with all digits that are stored, and percentages too.
	Exact map[int]string
	// Unclear are the columns of a workbook's cells that don't have what they show. Their text says why.
	Unclear []int
}

// At returns a cell, or "" beyond the line's end.
func (l Line) At(index int) string {
	if index >= len(l.Cells) {
		return ""
	}
	return l.Cells[index]
}

// Split returns the lines that have anything but a comment. With an error, it returns those before that.
func Split(text string, separator rune) (lines []Line, err error) {
	lines, err = splitWith(text, separator, false)
	if err != nil {
		return splitWith(text, separator, true)
	}
	return lines, nil
}

func splitWith(text string, separator rune, lazyQuotes bool) (lines []Line, err error) {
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
			cells[i] = strings.TrimFunc(cell, IsInvisible)
		}
		if HasContent(cells) {
			lines = append(lines, Line{Number: number, Cells: cells})
		}
	}
}

// HasContent is false for an empty line and for a comment.
func HasContent(cells []string) bool {
	return len(cells) > 0 && (isFilled(cells[0]) && !strings.HasPrefix(cells[0], "#") || slices.ContainsFunc(cells[1:], isFilled))
}

// swallowsLines reports whether a cell has taken in the rest of the file, or rows up to the next quotation mark.
func swallowsLines(cell string, separator rune) bool {
	_, below, _ := strings.Cut(cell, "\n")
	return strings.ContainsRune(below, separator) && (strings.HasSuffix(cell, "\n") || strings.ContainsRune(below, '"'))
}

func isFilled(cell string) bool { return cell != "" }

// IsInvisible is true for spaces, and for marks that only format text.
func IsInvisible(r rune) bool { return unicode.IsSpace(r) || unicode.Is(unicode.Cf, r) }
