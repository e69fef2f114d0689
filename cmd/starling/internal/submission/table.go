package submission

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/spf13/cobra"

	"starling/api/ivoa"
	"starling/cmd/starling/internal/spreadsheet"
	"starling/federation/text"
)

// takeTable reads the file of --table, if there is one.
func (q *Request) takeTable(cmd *cobra.Command, home string) error {
	w := &q.Wish
	switch {
	case q.table == "" && cmd.Flags().Changed("table"):
		return errors.New("it is empty; is a variable unset?")
	case q.table == "":
		return nil
	case len(w.Values)+len(w.Each) > 0:
		return errors.New("an array has a run for each row, value or file, so leave out --values and --each")
	}
	file, err := os.Open(expandHome(q.table, home))
	if err != nil {
		return err
	}
	defer file.Close()
	t, err := readTable(file, spreadsheet.IsWorkbook(q.table))
	if err != nil {
		return fmt.Errorf("%s: %w", q.table, err)
	}
	for _, note := range t.notes {
		w.Warn(q.table + ": " + note)
	}
	typed := strings.Join(slices.Concat(w.Line.Args(), w.Command), " ")
	for i, heading := range t.headings {
		if heading != t.columns[i] && heading != "" && strings.Contains(typed, "{"+heading+"}") {
			return fmt.Errorf("{%s} isn't replaced, since a placeholder has only letters, digits and _; write {%s}", heading, t.columns[i])
		}
	}
	w.Columns, w.Values = t.columns, t.rows
	all := strings.Join(slices.Concat(w.Command, w.Data, w.Env), " ")
	if len(ivoa.Placeholders(all)) == 0 && !strings.Contains(all, ivoa.ValueVariable) {
		w.Warn("the command names no column of " + q.table + ", so all runs get the same arguments; write {" + t.columns[0] + "} for a run's cell")
	}
	return nil
}

// A table has its rows as the values of an array.
type table struct{ headings, columns, rows, notes []string }

func readTable(in io.Reader, isWorkbook bool) (t table, err error) {
	var lines []spreadsheet.Line
	var hidden []int
	if isWorkbook {
		lines, hidden, err = spreadsheet.ReadWorkbook(in, "")
	} else {
		lines, err = readSeparated(in)
	}
	switch {
	case errors.Is(err, spreadsheet.ErrSeveralSheets):
		return t, errors.New("it has several filled sheets; save the one that you want as CSV")
	case err != nil:
		return t, err
	case len(lines) < 2:
		return t, errors.New("it needs a line that names the columns, and a line for each run")
	case len(lines) > ivoa.MaxItems+1:
		return t, errManyValues
	}
	header := lines[0]
	lines = slices.DeleteFunc(lines[1:], func(l spreadsheet.Line) bool { return slices.Equal(l.Cells, header.Cells) }) // tables that were joined
	kept := t.takeColumns(header, lines)
	if len(kept) == 0 || len(lines) == 0 {
		return t, errors.New(strings.Join(append(t.notes, "it has no cell for a run"), "; "))
	}
	for _, l := range lines {
		if err := t.takeRow(l, kept, len(header.Cells), isWorkbook); err != nil {
			return t, fmt.Errorf("line %d: %w", l.Number, err)
		}
	}
	if len(hidden) > 0 {
		t.notes = append(t.notes, fmt.Sprintf("hidden lines, such as line %d, get runs too", hidden[0]))
	}
	t.noteOddLines(lines)
	return t, ivoa.CheckColumns(t.columns)
}

var sumWord = text.Pattern(`(?i)^(?:(?:sub|grand )?totals?|sum):?$`)

// noteOddLines names the lines that people add to a table for its readers. Any text is a valid cell, so these get runs.
func (t *table) noteOddLines(lines []spreadsheet.Line) {
	note := func(what string, is func(spreadsheet.Line) bool) {
		if at := slices.IndexFunc(lines, is); at >= 0 {
			t.notes = append(t.notes, fmt.Sprintf("line %d looks like %s, but gets a run", lines[at].Number, what))
		}
	}
	note("a comment", func(l spreadsheet.Line) bool { return strings.HasPrefix(l.At(0), "#") })
	note("a sum", func(l spreadsheet.Line) bool { return sumWord().MatchString(l.At(0)) })
	note("units or a second heading", func(l spreadsheet.Line) bool {
		return l.Number == lines[0].Number && len(lines) > 2 && !hasDigits(l) && !slices.ContainsFunc(lines[1:], func(other spreadsheet.Line) bool { return !hasDigits(other) })
	})
}

func hasDigits(l spreadsheet.Line) bool {
	return strings.ContainsFunc(strings.Join(l.Cells, ""), unicode.IsDigit)
}

// readSeparated takes the separator that divides the first line most often.
func readSeparated(in io.Reader) ([]spreadsheet.Line, error) {
	content, err := spreadsheet.ReadText(in)
	if err != nil {
		return nil, err
	}
	const none = '\x1f' // a single column may have any of the others in its cells
	best, unread := spreadsheet.Split(content, none)
	width := 1
	for _, separator := range spreadsheet.Separators {
		lines, err := spreadsheet.Split(content, separator)
		if len(lines) > 0 && len(lines[0].Cells) > width {
			best, unread, width = lines, err, len(lines[0].Cells)
		}
	}
	return best, unread
}

var notInName = text.Pattern(`[^\pL\pN_]+`)

// columnName makes a heading such as "RA (deg)" a word that can stand in braces.
func columnName(heading string, position int) string {
	name := strings.Join(strings.Fields(notInName().ReplaceAllString(heading, " ")), "_")
	name = cmp.Or(name, "column"+strconv.Itoa(position+1))
	if strings.IndexFunc(name, unicode.IsNumber) == 0 {
		return "_" + name
	}
	return name
}

// takeColumns returns the positions of the columns whose cells can all be arguments. A column of remarks needn't refuse the table.
func (t *table) takeColumns(header spreadsheet.Line, lines []spreadsheet.Line) (kept []int) {
	for i, heading := range header.Cells {
		name := columnName(heading, i)
		unfit := slices.IndexFunc(lines, func(l spreadsheet.Line) bool {
			return slices.Contains(l.Unclear, i) || strings.ContainsFunc(l.At(i), unicode.IsControl)
		})
		if unfit >= 0 {
			t.notes = append(t.notes, fmt.Sprintf("the column %s is left out, since line %d has %.60q there; make that one line of plain text", name, lines[unfit].Number, lines[unfit].At(i)))
			continue
		}
		t.headings = append(t.headings, heading)
		t.columns = append(t.columns, name)
		kept = append(kept, i)
	}
	return kept
}

func (t *table) takeRow(l spreadsheet.Line, kept []int, width int, isWorkbook bool) error {
	hasMore := len(l.Cells) > width && strings.Join(l.Cells[width:], "") != ""
	if hasMore || len(l.Cells) < width && !isWorkbook { // a workbook leaves out the empty cells at a line's end
		return fmt.Errorf("it has %d cells, but the first line names %d columns", len(l.Cells), width)
	}
	cells := make([]string, len(kept))
	for n, i := range kept {
		cells[n] = cellOf(l, i)
	}
	row := strings.Join(cells, ivoa.CellSeparator)
	t.rows = append(t.rows, row)
	return ivoa.CheckValue(row)
}

// cellOf returns a workbook's number as it is shown, such as 007, unless that is rounded or has other signs.
func cellOf(l spreadsheet.Line, i int) string {
	exact, isNumber := l.Exact[i]
	shown, err := strconv.ParseFloat(l.At(i), 64)
	if !isNumber || err == nil && strconv.FormatFloat(shown, 'f', -1, 64) == exact {
		return l.At(i)
	}
	return exact
}
