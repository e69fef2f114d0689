package simulation

import (
	"testing"

	"github.com/stretchr/testify/assert"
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
