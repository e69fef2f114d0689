// Package grants reads a committee's table of allocations, as a spreadsheet saves it. What could mean two things is refused.
package grants

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"
	"unicode"

	"starling/accounting"
	"starling/cmd/starling/internal/spreadsheet"
)

// Table is what a file says.
type Table struct {
	Rows []Row
	// Notes name what was left out.
	Notes []string
	// TitlePeriod is the semester that a line above the columns names, if one does.
	TitlePeriod accounting.Period
}

// Row is one amount for one owner. A line may have several.
type Row struct {
	Line                   int
	Owner                  accounting.Owner
	Amount, Resource, Unit string
	Period                 string
	Start, End             time.Time // End is the first moment after it; zero if the line has none
	Limit                  accounting.Limit
	Title, Investigator    string
}

// maxFaults is how many bad lines are named at once.
const maxFaults = 5

// Options are what a table is read with.
type Options struct {
	// Resource is for amounts whose unit the table doesn't tell; it may be "".
	Resource string
	// Today tells which reading of a short year is likely.
	Today time.Time
	// Labels says that titles and investigators are wanted.
	Labels bool
}

// Read reads a table from CSV.
func Read(in io.Reader, o Options) (Table, error) {
	text, err := spreadsheet.ReadText(in)
	if err != nil {
		return Table{}, err
	}
	s, err := findSheet(text)
	if err != nil {
		return Table{}, err
	}
	return s.table(o)
}

// ReadWorkbook reads a table from a sheet of an .xlsx file. Without a name, only one sheet may be filled.
func ReadWorkbook(in io.Reader, name string, o Options) (Table, error) {
	lines, hidden, err := spreadsheet.ReadWorkbook(in, name)
	if err != nil {
		return Table{}, err
	}
	s, err := sheetOf(lines)
	if err != nil {
		return Table{}, err
	}
	t, err := s.table(o)
	for _, l := range s.lines {
		if _, isHidden := slices.BinarySearch(hidden, l.Number); isHidden {
			t.Notes = append(t.Notes, fmt.Sprintf("line %d is hidden, and is read too", l.Number))
		}
	}
	return t, err
}

func (s sheet) table(o Options) (Table, error) {
	t := Table{TitlePeriod: s.titlePeriod()}
	if o.Labels && !s.labelColumns().exist() {
		return Table{}, errNoLabels
	}
	if note := s.noteOnIgnored(o.Labels); note != "" {
		t.Notes = append(t.Notes, note)
	}
	for _, number := range s.removeSums() {
		t.Notes = append(t.Notes, fmt.Sprintf("line %d is a sum, and is ignored", number))
	}
	t.Notes = slices.Concat(t.Notes, s.notesOnQuotes(), s.notesOnEmptyAmounts())
	r := reader{sheet: s, resource: o.Resource, labels: s.labelColumns(), numbers: s.numberStyle(), dates: s.dateOrder(o.Today)}
	var faults []error
	for _, l := range s.lines {
		rows, err := r.rowsOf(l)
		if err != nil {
			faults = append(faults, fmt.Errorf("line %d: %w", l.Number, err))
		}
		t.Rows = append(t.Rows, rows...)
	}
	if len(faults) > maxFaults {
		faults = append(faults[:maxFaults], fmt.Errorf("%d lines in all can't be read", len(faults)))
	}
	if len(faults) > 0 {
		return Table{}, errors.Join(faults...)
	}
	if len(t.Rows) == 0 {
		return Table{}, errors.New("it has no rows below the names of its columns")
	}
	return t, nil
}

// notesOnQuotes names the cells that may begin and end with ditto marks, which CSV takes for quotes.
func (s sheet) notesOnQuotes() (notes []string) {
	holdsRows := func(cell string) bool {
		_, below, _ := strings.Cut(cell, "\n")
		return s.separator != 0 && strings.ContainsRune(below, s.separator)
	}
	for _, l := range s.lines {
		if len(notes) < maxFaults && slices.ContainsFunc(l.Cells, holdsRows) {
			notes = append(notes, fmt.Sprintf("line %d has a cell in quotes that may have taken in the rows below it", l.Number))
		}
	}
	return notes
}

// notesOnEmptyAmounts warns that an empty cell isn't 0, which is what a committee may mean by it.
func (s sheet) notesOnEmptyAmounts() (notes []string) {
	for _, column := range s.amounts {
		empty := slices.DeleteFunc(slices.Clone(s.lines), func(l spreadsheet.Line) bool { return l.Numbers[column.index] != "" || !isBlank(l.At(column.index)) })
		if len(empty) == 0 {
			continue
		}
		where := fmt.Sprint("line ", empty[0].Number)
		if len(empty) > 1 {
			where += fmt.Sprintf(" and %d more", len(empty)-1)
		}
		notes = append(notes, fmt.Sprintf("%.40q is empty in %s, which sets no limit; write 0 to allow none", s.names[column.index], where))
	}
	return notes
}

func isBlank(amount string) bool { return amount == "" || amount == "-" }

// removeSums takes out the sums, and what is said to remain just below one. It returns the numbers of those lines.
func (s *sheet) removeSums() (numbers []int) {
	var grants []spreadsheet.Line
	isSum := false
	for _, l := range s.lines {
		owner := s.cell(l, ownerColumn)
		isSum = isSumWord(owner) || isSum && isOneOf(owner, "remaining", "remainder", "balance", "available", "unallocated", "left")
		if isSum {
			numbers = append(numbers, l.Number)
		} else {
			grants = append(grants, l)
		}
	}
	s.lines = grants
	return numbers
}

func isSumWord(cell string) bool {
	return isOneOf(cell, "total", "totals", "sum", "grand total", "subtotal", "sub-total", "sub total")
}

func isOneOf(cell string, words ...string) bool {
	return slices.Contains(words, strings.TrimSuffix(strings.ToLower(cell), ":"))
}

// reader reads the lines of a sheet in the light of all its cells.
type reader struct {
	sheet
	resource string
	labels   labelColumns
	numbers  numberStyle
	dates    dateOrder
}

func (r reader) rowsOf(l spreadsheet.Line) (rows []Row, err error) {
	row, err := r.termsOf(l)
	if err != nil {
		return nil, err
	}
	for _, column := range r.amounts {
		cell := l.At(column.index)
		number, unit := splitUnit(cell)
		switch typed := l.Numbers[column.index]; {
		case typed != "":
			row.Amount, err = numberStyle{point: true}.read(typed)
			unit = unitOfFormat(cell, cmp.Or(column.unit, r.cell(l, unitColumn)))
		case isBlank(cell):
			continue
		default:
			row.Amount, err = r.numbers.read(number)
		}
		if err != nil {
			return nil, err
		}
		row.Resource, row.Unit, err = resourceOf(cmp.Or(r.cell(l, resourceColumn), r.resource), column.unit, r.cell(l, unitColumn), unit)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", cell, err)
		}
		rows = append(rows, row)
	}
	if len(rows) == 0 {
		return nil, fmt.Errorf("%.60q has no amount; write 0, or remove the line", row.Owner.ID)
	}
	return rows, nil
}

// termsOf reads all of a line but its amounts.
func (r reader) termsOf(l spreadsheet.Line) (row Row, err error) {
	row = Row{Line: l.Number, Period: r.cell(l, periodColumn), Limit: accounting.Limit(strings.ToLower(r.cell(l, limitColumn)))}
	if _, _, isSemester := accounting.Period(strings.ToUpper(row.Period)).Semester(); isSemester {
		row.Period = strings.ToUpper(row.Period)
	}
	owner := r.cell(l, ownerColumn)
	switch hasMore := len(l.Cells) > len(r.names) && slices.ContainsFunc(l.Cells[len(r.names):], isFilled); {
	case hasMore && r.separator == 0:
		return row, errors.New("it has more cells than there are columns; give each column a name")
	case hasMore:
		return row, fmt.Errorf("it has more cells than there are columns; put a cell that contains %q in quotes", r.separator)
	case owner == "":
		return row, errors.New("it names no proposal")
	case row.Limit != "" && row.Limit != accounting.Hard && row.Limit != accounting.Soft:
		return row, fmt.Errorf("the limit %.40q is neither hard nor soft", row.Limit)
	}
	row.Owner, row.Title, row.Investigator = ownerOf(owner), labelIn(l, r.labels.title), labelIn(l, r.labels.investigator)
	if string(row.Owner.ID) == owner && strings.ContainsFunc(owner, unicode.IsSpace) {
		return row, fmt.Errorf(`%.60q has a space, as a title would. Name the column of ids "proposal id", or write proposal: before this id`, owner)
	}
	row.Start, _, err = r.dates.read(r.cell(l, startColumn))
	if err != nil {
		return row, err
	}
	end, isWholeDay, err := r.dates.read(r.cell(l, endColumn))
	if isWholeDay {
		end = end.AddDate(0, 0, 1)
	}
	row.Start, row.End = r.exactly(l, row.Start, end)
	return row, err
}

// exactly returns the times of an export, unless the days beside them were edited.
func (r reader) exactly(l spreadsheet.Line, start, end time.Time) (time.Time, time.Time) {
	const day = 24 * time.Hour
	exact, err := time.Parse(time.RFC3339, r.cell(l, exactStartColumn))
	if err == nil && exact.Truncate(day).Equal(start) {
		start = exact
	}
	exact, err = time.Parse(time.RFC3339, r.cell(l, exactEndColumn))
	if err == nil && exact.Truncate(day).Add(day).Equal(end) && !exact.Equal(exact.Truncate(day)) {
		end = exact
	}
	return start, end
}

// ownerOf reads KIND:ID. Anything else is a proposal's id, which may have colons.
func ownerOf(cell string) (owner accounting.Owner) {
	kind, id, _ := strings.Cut(cell, ":")
	if owner.UnmarshalText([]byte(strings.ToLower(kind)+":"+strings.TrimSpace(id))) != nil {
		return accounting.Proposal(accounting.OwnerID(cell))
	}
	return owner
}

// resourceOf returns what an amount is of, from a resource that may be named and the units that stand near the amount.
func resourceOf(resource string, units ...string) (name, unit string, err error) {
	for _, typed := range units {
		switch next := canonicalUnit(typed); {
		case next == "", next == hours && accounting.ResourceOfHours(unit) != "":
		case unit == "", unit == hours && accounting.ResourceOfHours(next) != "":
			unit = next
		case !strings.EqualFold(next, unit):
			return "", "", fmt.Errorf("the table gives it both in %s and in %s", unit, next)
		}
	}
	switch {
	case accounting.ResourceOfHours(unit) != "":
		return unit, "", nil
	case resource == "" && (unit == "" || unit == hours):
		return "", "", errors.New("what is its unit? Name the column core-hours, GPU-hours or EUR, or add --resource core-hours")
	}
	return cmp.Or(resource, string(accounting.Monetary)), unit, nil
}
