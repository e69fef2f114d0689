//go:build !client

package spreadsheet

import (
	"archive/zip"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/xuri/excelize/v2"

	"starling/federation/text"
)

const (
	// MaxUnpackedBytes bounds the parts of a workbook together.
	MaxUnpackedBytes = 32 << 20
	// maxColumns keeps a stray cell far to the right from costing memory for all cells before it.
	maxColumns = 1000
	// excelDigits is the precision with which spreadsheets show and compare numbers.
	excelDigits = 15
)

var errNoWorkbook = errors.New("it can't be read as a workbook; save it as .xlsx without a password, or as CSV")

// ReadWorkbook reads a sheet of an .xlsx file, and also returns the numbers of the lines that are hidden. Without a name, only
// one sheet may be filled.
func ReadWorkbook(in io.Reader, name string) (lines []Line, hidden []int, err error) {
	w, err := openWorkbook(in)
	if err != nil {
		return nil, nil, err
	}
	defer w.Close()
	w.sheet, err = w.choose(name)
	if err != nil || w.sheet == "" {
		return nil, nil, err
	}
	lines, err = w.lines()
	for _, l := range lines {
		if visible, _ := w.GetRowVisible(w.sheet, l.Number); !visible {
			hidden = append(hidden, l.Number)
		}
	}
	return lines, hidden, err
}

type workbook struct {
	*excelize.File
	sheet    string
	from1904 bool
	// isUncomputed says that a library has written the file, and has left its formulas to a spreadsheet.
	isUncomputed bool
}

func openWorkbook(in io.Reader) (w workbook, err error) {
	body, err := readLimited(in)
	if err != nil {
		return w, err
	}
	archive, err := zip.NewReader(bytes.NewReader(body), int64(len(body)))
	if err != nil {
		return w, errNoWorkbook
	}
	room := uint64(MaxUnpackedBytes)
	for _, part := range archive.File {
		if part.UncompressedSize64 > room {
			return w, fmt.Errorf("it has more than %d MiB when it is unpacked; save the sheet as CSV", MaxUnpackedBytes>>20)
		}
		room -= part.UncompressedSize64
	}
	w.File, err = excelize.OpenReader(bytes.NewReader(body), excelize.Options{UnzipSizeLimit: MaxUnpackedBytes, UnzipXMLSizeLimit: MaxUnpackedBytes})
	if err != nil || w.SheetCount == 0 {
		return w, errNoWorkbook
	}
	properties, err := w.GetWorkbookProps()
	w.from1904 = properties.Date1904 != nil && *properties.Date1904
	calculation, unread := w.GetCalcProps()
	w.isUncomputed = calculation.FullCalcOnLoad != nil && *calculation.FullCalcOnLoad
	return w, cmp.Or(err, unread)
}

// choose returns the sheet with a name, or else the only one that is filled; "" if none is.
func (w workbook) choose(name string) (string, error) {
	all := w.GetSheetList()
	if name != "" {
		if !slices.ContainsFunc(all, func(sheet string) bool { return strings.EqualFold(sheet, name) }) {
			return "", fmt.Errorf("it has no sheet %.40q; there are %s", name, quoted(all))
		}
		return name, nil
	}
	switch filled := slices.DeleteFunc(all, w.isEmpty); len(filled) {
	case 0:
		return "", nil
	case 1:
		return filled[0], nil
	default:
		return "", fmt.Errorf("%w; add --sheet and one of %s", ErrSeveralSheets, quoted(filled))
	}
}

func quoted(names []string) string {
	var all []string
	for _, name := range names {
		all = append(all, strconv.Quote(name))
	}
	return strings.Join(all, ", ")
}

// isEmpty is also true for a sheet that is only a chart.
func (w workbook) isEmpty(sheet string) bool {
	rows, err := w.Rows(sheet)
	if err != nil {
		return true
	}
	defer rows.Close()
	for rows.Next() {
		cells, err := rows.Columns()
		if err != nil || slices.ContainsFunc(cells, isFilled) {
			return false
		}
	}
	return rows.Error() == nil
}

// lines returns the rows that have content.
func (w workbook) lines() (lines []Line, err error) {
	rows, err := w.Rows(w.sheet)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	for number := 1; rows.Next(); number++ {
		cells, err := rows.Columns()
		if err != nil {
			return nil, err
		}
		if len(cells) > maxColumns {
			return nil, fmt.Errorf("line %d has more than %s columns; remove those that are unused", number, text.Grouped(maxColumns))
		}
		l, err := w.typed(Line{Number: number, Cells: cells, Numbers: map[int]string{}, Exact: map[int]string{}})
		if err != nil {
			return nil, err
		}
		if HasContent(l.Cells) {
			lines = append(lines, l)
		}
	}
	return lines, cmp.Or(rows.Error(), w.markMerged(lines))
}

// typed adds to a line of texts, as the sheet shows them, what the types of its cells say.
func (w workbook) typed(l Line) (Line, error) {
	for i, shown := range l.Cells {
		at, _ := excelize.CoordinatesToCellName(i+1, l.Number) // the sheet has it
		l.Cells[i] = strings.TrimFunc(shown, IsInvisible)
		kind, err := w.GetCellType(w.sheet, at)
		if err != nil {
			return l, err
		}
		if kind != excelize.CellTypeUnset && kind != excelize.CellTypeNumber {
			continue
		}
		raw, _ := w.GetCellValue(w.sheet, at, excelize.Options{RawCellValue: true}) // it fails as GetCellType does
		value, err := strconv.ParseFloat(raw, 64)
		switch formula, _ := w.GetCellFormula(w.sheet, at); {
		case formula != "" && (raw == "" || raw == "0" && w.isUncomputed): // it mustn't pass for an empty cell, or withdraw a grant
			l.Cells[i], l.Unclear = "="+formula, append(l.Unclear, i)
		case err != nil, shown == "":
		case strings.Contains(shown, "%"):
			l.Exact[i] = withAllDigits(raw, value)
		case w.formatOf(at) == dateFormat:
			l.Cells[i] = w.dateOf(value, shown)
		case w.formatOf(at) == durationFormat: // its value counts days, and [h] shows hours that pass for a number
			l.Cells[i], l.Unclear = shown+" (formatted as a time)", append(l.Unclear, i)
		default:
			l.Exact[i] = withAllDigits(raw, value)
			value, _ = strconv.ParseFloat(strconv.FormatFloat(value, 'g', excelDigits, 64), 64)
			l.Numbers[i] = strconv.FormatFloat(value, 'f', -1, 64)
		}
	}
	return l, nil
}

// withAllDigits keeps a whole number as it is stored, since an id may have more digits than a float.
func withAllDigits(stored string, value float64) string {
	if strings.Trim(stored, "-0123456789") == "" {
		return stored
	}
	return strconv.FormatFloat(value, 'f', -1, 64)
}

// literals are the parts of a number format that are shown as they are, or that name a colour or a language.
var literals = text.Pattern(`"[^"]*"|\[[^\]]*\]|[\\_*].`)

// elapsed is the part of a number format that shows all hours, minutes or seconds of a duration.
var elapsed = text.Pattern(`(?i)\[(?:h+|m+|s+)\]`)

type formatKind int

const (
	numberFormat formatKind = iota
	dateFormat
	durationFormat
)

func (w workbook) formatOf(at string) formatKind {
	id, _ := w.GetCellStyle(w.sheet, at) // without one, it has the default
	style, err := w.GetStyle(id)
	if err != nil {
		return numberFormat
	}
	var code string
	f := style.NumFmt // the built-in formats of ECMA-376, 18.8.30
	if style.CustomNumFmt != nil {
		f, code = 0, literals().ReplaceAllString(elapsed().ReplaceAllString(*style.CustomNumFmt, "h"), "")
	}
	switch {
	case strings.ContainsAny(code, "dDyY"), 14 <= f && f <= 17, f == 22, 27 <= f && f <= 31, f == 36, 50 <= f && f <= 58:
		return dateFormat
	case strings.ContainsAny(code, "hHsS"), 18 <= f && f <= 21, 32 <= f && f <= 35, 45 <= f && f <= 47:
		return durationFormat
	}
	return numberFormat
}

func (w workbook) dateOf(serial float64, shown string) string {
	at, err := excelize.ExcelDateToTime(serial, w.from1904)
	switch at = at.Round(time.Second); {
	case err != nil:
		return shown
	case at.Equal(at.Truncate(24 * time.Hour)):
		return at.Format(time.DateOnly)
	}
	return at.Format(time.RFC3339)
}

// markMerged fills the cells that one above covers. They look filled, so they mustn't pass for empty ones.
func (w workbook) markMerged(lines []Line) error {
	merged, err := w.GetMergeCells(w.sheet, true)
	for _, m := range merged {
		column, top, _ := excelize.CellNameToCoordinates(m.GetStartAxis()) // GetMergeCells has parsed both
		_, bottom, _ := excelize.CellNameToCoordinates(m.GetEndAxis())
		i, _ := slices.BinarySearchFunc(lines, top+1, func(l Line, number int) int { return cmp.Compare(l.Number, number) })
		for ; i < len(lines) && lines[i].Number <= bottom && column <= maxColumns; i++ {
			l := &lines[i]
			l.Cells = append(l.Cells, make([]string, max(0, column-len(l.Cells)))...)
			l.Cells[column-1], l.Unclear = "(merged with the cell above)", append(l.Unclear, column-1)
			delete(l.Numbers, column-1)
			delete(l.Exact, column-1)
		}
	}
	return err
}
