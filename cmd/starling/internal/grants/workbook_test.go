//go:build !client

package grants

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/xuri/excelize/v2"

	"starling/cmd/starling/internal/spreadsheet"
)

const firstSheet = "Sheet1"

type testWorkbook struct {
	*excelize.File
	t *testing.T
}

func newWorkbook(t *testing.T, rows ...[]any) testWorkbook {
	w := testWorkbook{excelize.NewFile(), t}
	for i, row := range rows {
		cell, _ := excelize.CoordinatesToCellName(1, i+1)
		require.NoError(t, w.SetSheetRow(firstSheet, cell, &row))
	}
	return w
}

func (w testWorkbook) format(cell, code string) {
	style, err := w.NewStyle(&excelize.Style{CustomNumFmt: &code})
	require.NoError(w.t, err)
	require.NoError(w.t, w.SetCellStyle(firstSheet, cell, cell, style))
}

func (w testWorkbook) read(sheet string) (Table, error) {
	saved, err := w.WriteToBuffer()
	require.NoError(w.t, err)
	return ReadWorkbook(saved, sheet, today)
}

func date(month time.Month, day int) time.Time {
	return time.Date(2027, month, day, 0, 0, 0, 0, time.UTC)
}

func TestAWorkbooksNumbersAndDatesAreNotGuessedFromText(t *testing.T) {
	for _, from1904 := range []bool{false, true} {
		w := newWorkbook(t, []any{"Time allocation 2027A"}, nil, []any{"Proposal", "Core-hours", "Start", "End"})
		require.NoError(t, w.SetWorkbookProps(&excelize.WorkbookPropsOptions{Date1904: &from1904}))
		require.NoError(t, w.SetSheetRow(firstSheet, "A4", &[]any{7, 1.234, date(2, 1), date(6, 5)}))
		require.NoError(t, w.SetSheetRow(firstSheet, "A5", &[]any{"P-8", 1500.1000000000001, "2027-02-01", date(6, 5)}))
		require.NoError(t, w.SetSheetRow(firstSheet, "A6", &[]any{"P-9", "2,000.5"}))
		require.NoError(t, w.SetRowVisible(firstSheet, 6, false))
		w.format("A4", "0000")
		w.format("B5", `#,##0 "core-hours"`)
		w.format("C4", "dd/mm/yy")
		w.format("D4", "[$-409]mmm\\-yy")
		table, err := w.read("")
		require.NoError(t, err)
		assert.Equal(t, []string{
			"proposal:0007 1.234 core-hours 2027-02-01 2027-06-06", "proposal:P-8 1500.1 core-hours 2027-02-01 2027-06-06", "proposal:P-9 2000.5 core-hours",
		}, describe(table))
		assert.Equal(t, []string{"line 6 is hidden, and is read too"}, table.Notes)
		assert.EqualValues(t, "2027A", table.TitlePeriod)
	}
}

func TestPromise14ACellOfAWorkbookThatSaysTooLittleIsRefused(t *testing.T) {
	for want, edit := range map[string]func(w testWorkbook) error{
		`line 3: "(merged with the cell above)" is not a date`: func(w testWorkbook) error { return w.MergeCell(firstSheet, "D2", "D3") },
		`line 3: "46568" is not a date`:                        func(w testWorkbook) error { return w.SetCellValue(firstSheet, "D3", 46568) },
		`line 3: "2027-06-05" is not an amount`:                func(w testWorkbook) error { return w.SetCellValue(firstSheet, "B3", date(6, 5)) },
		`line 3: "-5" is negative`:                             func(w testWorkbook) error { return w.SetCellValue(firstSheet, "B3", -5) },
		"line 3: 200%: the table gives it both":                func(w testWorkbook) error { w.format("B3", "0%"); return nil },
		"48:00":                                                func(w testWorkbook) error { w.format("B3", "[h]:mm"); return nil },
		"2 USD: the table gives it both":                       func(w testWorkbook) error { w.format("B3", `0 "USD"`); return nil },
		"line 3: it has more cells than there are columns":     func(w testWorkbook) error { return w.SetCellValue(firstSheet, "F3", 5) },
		"line 3 has more than 1,000 columns":                   func(w testWorkbook) error { return w.SetCellValue(firstSheet, "XFD3", 5) },
	} {
		w := newWorkbook(t, []any{"Proposal", "Core-hours", "GPU-hours", "End"}, []any{"A", 1, 1, date(6, 5)}, []any{"B", 2, 1})
		require.NoError(t, edit(w))
		_, err := w.read("")
		assert.ErrorContains(t, err, want, want)
	}
}

// openpyxl writes a formula without a value, and XlsxWriter with 0. Both ask the spreadsheet to compute it.
func TestAFormulaWithoutAValueIsNoEmptyCell(t *testing.T) {
	read := func(formula string) (Table, error) {
		w := newWorkbook(t)
		require.NoError(t, w.SetCalcProps(&excelize.CalcPropsOptions{FullCalcOnLoad: new(true)}))
		w.Sheet.Clear()
		w.Pkg.Store("xl/worksheets/sheet1.xml", []byte(`<worksheet xmlns="http://schemas.openxmlformats.org/spreadsheetml/2006/main"><sheetData>
			<row r="1"><c r="A1" t="str"><v>ID</v></c><c r="B1" t="str"><v>EUR</v></c><c r="C1" t="str"><v>GPU-hours</v></c></row>
			<row r="2"><c r="A2" t="str"><v>A</v></c><c r="B2"><f>1+1</f><v>2</v></c>`+formula+`</row></sheetData></worksheet>`))
		return w.read("")
	}
	_, err := read(`<c r="C2"><f>B2*2</f><v></v></c>`)
	assert.ErrorContains(t, err, `line 2: "=B2*2" is not an amount`)
	_, err = read(`<c r="C2"><f>B2*2</f><v>0</v></c>`)
	assert.ErrorContains(t, err, `line 2: "=B2*2" is not an amount`)
	table, err := read(`<c r="C2" t="str"><f>IF(B2=2,"",1)</f><v></v></c>`)
	require.NoError(t, err)
	assert.Equal(t, []string{"proposal:A 2 monetary EUR"}, describe(table))
}

func TestAWorkbookWithSeveralFilledSheetsNeedsAName(t *testing.T) {
	w := newWorkbook(t)
	_, err := w.read("")
	assert.ErrorContains(t, err, "no line names its columns")
	fill := func(sheet string, hours int) {
		_, err := w.NewSheet(sheet)
		require.NoError(t, err)
		require.NoError(t, w.SetSheetRow(sheet, "A1", &[]any{"Proposal", "Core-hours"}))
		require.NoError(t, w.SetSheetRow(sheet, "A2", &[]any{"A", hours}))
	}
	fill("Requested", 9)
	table, err := w.read("")
	require.NoError(t, err)
	assert.Equal(t, []string{"proposal:A 9 core-hours"}, describe(table))

	fill("Granted", 5)
	_, err = w.read("")
	assert.ErrorContains(t, err, `it has several filled sheets; add --sheet and one of "Requested", "Granted"`)
	_, err = w.read("Final")
	assert.ErrorContains(t, err, `it has no sheet "Final"; there are "Sheet1", "Requested", "Granted"`)
	table, err = w.read("granted")
	require.NoError(t, err)
	assert.Equal(t, []string{"proposal:A 5 core-hours"}, describe(table))
}

func TestAWorkbookHasLimits(t *testing.T) {
	_, err := ReadWorkbook(bytes.NewReader(make([]byte, spreadsheet.MaxBytes+1)), "", today)
	assert.ErrorContains(t, err, "more than 8 MiB")
	_, err = ReadWorkbook(strings.NewReader("proposal,core-hours\nA,5"), "", today)
	assert.ErrorContains(t, err, "save it as .xlsx without a password, or as CSV")

	w := newWorkbook(t, []any{"Proposal", "Core-hours"}, []any{"A", 1})
	w.Pkg.Store("xl/media/padding", make([]byte, spreadsheet.MaxUnpackedBytes))
	_, err = w.read("")
	assert.ErrorContains(t, err, "more than 32 MiB when it is unpacked")
}
