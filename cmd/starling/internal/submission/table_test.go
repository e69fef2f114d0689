package submission

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/xuri/excelize/v2"

	"starling/api/ivoa"
)

func TestATableIsTakenAsPeopleSaveIt(t *testing.T) {
	for _, saved := range []string{
		"name,ra\nM 31,010.60\n", "\ufeffname;ra\r\n\r\nM 31;010.60\r\n", "# targets\nname\tra\nM 31\t010.60", "name | ra\nM 31 | 010.60\n",
		"\"name\",\"ra\"\n\"M 31\",\"010.60\",\n", "#name,ra\nM 31,010.60\n", "name,ra\nname,ra\nM 31,010.60\n",
		"name,note,ra\nM 31,\"two\nlines\",010.60\n",
	} {
		got, err := readTable(strings.NewReader(saved), false)
		require.NoError(t, err, saved)
		assert.Equal(t, []string{"name", "ra"}, got.columns, saved)
		assert.Equal(t, []string{"M 31\t010.60"}, got.rows, saved)
		assert.Equal(t, strings.Contains(saved, "note"), len(got.notes) > 0, saved)
	}
	got, err := readTable(strings.NewReader("position\n10.6,41.2\n"), false)
	require.NoError(t, err)
	assert.Equal(t, []string{"10.6,41.2"}, got.rows)
}

func TestALineForATablesReadersGetsAWarning(t *testing.T) {
	for saved, want := range map[string]string{
		"name,ra\n-,deg\na,1\nb,2\n": "line 2 looks like units", "name,ra\na,1\nTotal,1\n": "line 3 looks like a sum", "name,ra\n#a,1\n": "line 2 looks like a comment",
	} {
		got, err := readTable(strings.NewReader(saved), false)
		require.NoError(t, err, saved)
		assert.Contains(t, strings.Join(got.notes, ""), want)
	}
}

func TestATableThatCouldMeanTwoThingsIsRefused(t *testing.T) {
	for saved, want := range map[string]string{"": "names the columns", "a,b\n": "each run", "a,a\n1,2\n": "two columns", "a,b\n1\n": "line 2", "a,b\n1,2,3\n": "line 2"} {
		_, err := readTable(strings.NewReader(saved), false)
		assert.ErrorContains(t, err, want, saved)
	}
}

func TestAWorkbooksNumbersKeepTheirDigits(t *testing.T) {
	book := excelize.NewFile()
	defer book.Close()
	require.NoError(t, book.SetSheetRow("Sheet1", "A1", &[]any{"id", "ra", "time", "part", "count", "day", "note"}))
	require.NoError(t, book.SetSheetRow("Sheet1", "A2", &[]any{7, 10.684708, 0.0297, 0.12345, 1234567890123456}))
	require.NoError(t, book.SetCellDefault("Sheet1", "F2", "2460000.123456789")) // as Python's libraries write it
	for cell, format := range map[string]string{"A2": "000", "B2": "0.00", "C2": "hh:mm:ss", "D2": "0%"} {
		style, err := book.NewStyle(&excelize.Style{CustomNumFmt: &format})
		require.NoError(t, err)
		require.NoError(t, book.SetCellStyle("Sheet1", cell, cell, style))
	}
	saved, err := book.WriteToBuffer()
	require.NoError(t, err)
	got, err := readTable(saved, true)
	require.NoError(t, err)
	assert.Equal(t, []string{"id", "ra", "part", "count", "day", "note"}, got.columns)
	assert.Equal(t, []string{"007\t10.684708\t0.12345\t1234567890123456\t2460000.123456789\t"}, got.rows)
	assert.Contains(t, strings.Join(got.notes, ""), "the column time is left out")
}

func FuzzReadTable(f *testing.F) {
	f.Add("name,ra\n\"M 31\",010.60\n")
	f.Add("a;;3 b\n1;\"x\ny\";\n")
	f.Fuzz(func(t *testing.T, saved string) {
		got, err := readTable(strings.NewReader(saved), false)
		if err != nil {
			return
		}
		for _, row := range got.rows {
			assert.Len(t, strings.Split(row, ivoa.CellSeparator), len(got.columns))
		}
	})
}
