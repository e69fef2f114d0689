package export

import (
	"cmp"
	"encoding/csv"
	"io"
	"strconv"
	"strings"
	"unicode"

	"starling/accounting"
)

// csvColumns are those of a statement as CSV. A row is an allocation, a total
// or a session's line, as the first column says; what doesn't apply is empty.
var csvColumns = []string{
	"row", "owner", "period", "session", "user", "phase", "ended", "resource", "unit",
	"estimated", "held", "used", "priced", "corrected", "discounted", "refunded", "charged", "unbilled",
	"limit", "allocated", "left", "name", "state",
}

// WriteStatementCSV writes a statement as CSV (RFC 4180). The first of its pages, whole,
// begins with the names of the columns, the allocations and the totals; those
// that follow have sessions only, so that pages one after the other are the
// whole.
func WriteStatementCSV(s *accounting.Statement, to io.Writer, first bool) error {
	w := csv.NewWriter(to)
	w.UseCRLF = true
	var rows [][]string
	if first {
		rows = append(rows, csvColumns)
		for _, b := range s.Budgets {
			left, err := b.Left()
			if err != nil {
				return err
			}
			row := statementCells(s, "allocation")
			row[7], row[8], row[10], row[16] = csvText(string(b.Resource)), csvText(string(b.Unit)), string(b.Held.Format(b.Unit)), string(b.Charged.Format(b.Unit))
			row[18], row[19], row[20] = string(b.Limit), string(b.Allocated.Format(b.Unit)), string(left.Format(b.Unit))
			if b.State == accounting.Withdrawn { // its amount is only what was in use then
				row[19], row[20] = "0", "0"
			}
			row[22] = string(cmp.Or(b.State, accounting.Open))
			rows = append(rows, row)
		}
		for _, l := range s.Totals {
			rows = append(rows, lineCells(l, statementCells(s, "total")))
		}
	}
	for _, one := range s.Sessions {
		for _, l := range one.Lines {
			row := statementCells(s, "session")
			row[3], row[4], row[5] = string(one.Session), csvText(string(one.User)), string(one.Phase)
			row[21] = csvText(one.Name)
			if one.Ended != 0 {
				row[6] = one.Ended.String()
			}
			rows = append(rows, lineCells(l, row))
		}
	}
	return w.WriteAll(rows)
}

func statementCells(s *accounting.Statement, kind string) []string {
	row := make([]string, len(csvColumns))
	row[0], row[1], row[2] = kind, csvText(s.Owner.String()), string(s.Period)
	return row
}

// lineCells fills a line's columns in.
func lineCells(l accounting.StatementLine, row []string) []string {
	row[7], row[8] = csvText(string(l.Resource)), csvText(string(l.Unit))
	for i, amount := range []accounting.Decimal{l.Estimated, l.Held, l.Used, l.Priced, l.Corrected, l.Discounted, l.Refunded, l.Charged, l.Unbilled} {
		row[9+i] = string(amount)
	}
	return row
}

// csvText makes a text that anybody may have chosen safe to open and to print. It is quoted where
// a spreadsheet would take it for a formula, and what a terminal would obey is spelled out.
func csvText(value string) string {
	value = escapeControls(value)
	if value != "" && strings.ContainsRune("=+-@\t\n", rune(value[0])) {
		return "'" + value
	}
	return value
}

// escapeControls writes control characters and those that reorder text as \x1b or \u202e, so that
// nothing is lost. Tabs and line feeds stay: CSV has its own way to hold them.
func escapeControls(value string) string {
	var b strings.Builder
	for _, r := range value { // an invalid byte becomes U+FFFD
		if r == '\t' || r == '\n' || !unicode.IsControl(r) && !unicode.Is(unicode.Bidi_Control, r) {
			b.WriteRune(r)
			continue
		}
		b.WriteString(strings.Trim(strconv.QuoteRuneToASCII(r), "'"))
	}
	return b.String()
}
