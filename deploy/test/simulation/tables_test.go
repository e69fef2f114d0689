package simulation

import (
	"cmp"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/xuri/excelize/v2"
)

// grantsOf lists a proposal's grants as "PERIOD AMOUNT FIRST-DAY LAST-DAY".
func (s *site) grantsOf(proposal string) (grants []string) {
	for _, row := range s.csv(secretary, "budgets --proposal "+proposal) {
		grants = append(grants, row["period"]+" "+row["granted"]+" "+row["firstDay"]+" "+row["lastDay"])
	}
	return grants
}

func TestATitleThatNamesAnotherSemesterIsPointedOut(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		table := f.file("grants.csv", "Time allocation 2026B\nproposal,core-hours\nP,5")
		assert.Contains(t, oneLine(f.a.try(secretary, "allocate %s --reason TAC --dry-run", table).err), "rows without dates are for 2026A; add --period 2026B")
		assert.NotContains(t, f.a.try(secretary, "allocate %s --reason TAC --period 2026B", table).err, "title")
		assert.Equal(t, []string{"2026B 5 2026-08-01 2027-01-31"}, f.a.grantsOf("P"))
	})
}

func TestAnExportIsReadAgainWithItsTimesOfDay(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.do(secretary, "allocate proposal:P 5 core-hours --start 2026-02-01T06:00Z --end 2026-06-30T12:00Z --reason TAC")
		export := f.file("export.csv", f.a.do(secretary, "budgets -o csv"))
		assert.Contains(t, f.a.try(secretary, "allocate %s --reason TAC", export).err, "nothing to change")
	})
}

func TestARowMeansOneGrant(t *testing.T) {
	const (
		first  = "2026A 10 2026-02-01 2026-07-31"
		second = "2026B 5 2026-08-01 2027-01-31"
		spring = "P,10,2026-02-01,2026-07-31,"
		beside = "warning: proposal:P: this adds a grant for 2026B beside that for 2026A"
	)
	for name, c := range map[string]struct {
		before, rows, says string
		want               []string
	}{
		"its first day":            {spring, "P,10,2026-02-01,2026-11-30,", "", []string{"2026A 10 2026-02-01 2026-11-30"}},
		"its last day":             {spring, "P,10,2026-03-01,2026-07-31,", "", []string{"2026A 10 2026-03-01 2026-07-31"}},
		"its period":               {spring, "P,10,2026-06-01,2026-11-30,2026A", "", []string{"2026A 10 2026-06-01 2026-11-30"}},
		"other dates that overlap": {spring, "P,10,2026-06-01,2026-11-30,", "line 2: .* --period 2026A .* --period 2026B", []string{first}},
		"a renewal":                {spring, "P,5,2026-08-01,2027-01-31,", beside, []string{first, second}},
		"only a last day":          {spring, "P,5,,2026-11-30,", beside, []string{first, "2026B 5 2026-08-01 2026-11-30"}},
		"no dates":                 {"P,5,,,2026B", "P,10,,,", "adds a grant for 2026A beside that for 2026B", []string{first, second}},
		"a named renewal":          {spring, "P,5,,,2026B", "", []string{first, second}},
		"both in one table":        {spring, "P,5,2026-06-01,2026-11-30,\n" + spring, "", []string{first, "2026B 5 2026-06-01 2026-11-30"}},
		"a semester that overlaps": {"P,10,2026-02-01,2026-09-30,", "P,5,2026-08-01,2027-01-31,", beside, []string{"2026A 10 2026-02-01 2026-09-30", second}},
		"both dates before one": {spring + "\nP,5,2026-02-01,2026-12-31,year", "P,7,2026-02-01,2026-12-31,", "",
			[]string{first, "year 7 2026-02-01 2026-12-31"}},
		"two that match equally": {spring + "\nP,5,2026-02-01,2026-12-31,year", "P,7,2026-02-01,2026-10-31,", "line 2: .* 2026A and year",
			[]string{first, "year 5 2026-02-01 2026-12-31"}},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 2, func(t *testing.T, f *federation) {
				const header = "proposal,core-hours,start,end,period\n"
				f.a.do(secretary, "allocate %s --reason TAC", f.file("before.csv", header+c.before))
				said := oneLine(f.b.try(secretary, "allocate %s --reason TAC", f.file("after.csv", header+c.rows)).err)
				assert.Regexp(t, cmp.Or(c.says, "^1 change made"), said)
				assert.Equal(t, c.want, f.a.grantsOf("P"))
			})
		})
	}
}

func TestAWorkbookIsAllocatedByItsSheet(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		book := excelize.NewFile()
		_, err := book.NewSheet("Granted")
		require.NoError(t, err)
		for sheet, hours := range map[string]float64{"Sheet1": 9, "Granted": 1.234} {
			require.NoError(t, book.SetSheetRow(sheet, "A1", &[]any{"Proposal", "Core-hours", "Last day"}))
			require.NoError(t, book.SetSheetRow(sheet, "A2", &[]any{"P", hours, time.Date(2026, 6, 5, 0, 0, 0, 0, time.UTC)}))
		}
		saved, err := book.WriteToBuffer()
		require.NoError(t, err)
		f.file("grants.xlsx", saved.String())
		f.a.refusesWith(secretary, "add --sheet", "allocate %s --reason TAC", f.path("grants.xlsx"))
		f.a.do(secretary, "allocate %s --reason TAC --sheet granted", f.path("grants.xlsx"))
		assert.Equal(t, []string{"2026A 1.234 2026-02-01 2026-06-05"}, f.a.grantsOf("P"))
	})
}
