package simulation

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func (s *site) labelsOf(proposal string) string {
	row := s.csv(secretary, "budgets --proposal "+proposal)[0]
	return row["name"] + "|" + row["investigator"]
}

func TestAProposalKeepsItsInvestigatorUntilThatIsCleared(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.a.do(secretary, "enrol proposal:P-1 --name Deep --in programme:surveys")
		f.a.do(secretary, "allocate proposal:P-1 10 core-hours --reason TAC")
		assert.Equal(t, "proposal:P-1 Deep, part of programme:surveys, investigator Müller", f.b.do(secretary, "enrol proposal:P-1 --investigator Müller"))
		f.c.await(alice, f.c.submit(alice, "-- sim fit 1s"), "COMPLETED")
		f.b.do(secretary, "enrol proposal:P-1 --name Wide")
		f.b.do(secretary, "enrol proposal:P-1")
		f.settle()
		assert.Equal(t, "Wide|Müller", f.c.labelsOf("P-1"))
		assert.Contains(t, f.c.do(alice, "budgets"), "Müller")
		assert.NotContains(t, f.a.do(operator, "audit -o json")+f.a.do(operator, "history -o json"), "Müller")
		f.a.refusesWith(secretary, "only a proposal has an investigator", "enrol user:bob --investigator Müller")

		f.b.do(secretary, "enrol proposal:P-1 --investigator=")
		assert.Equal(t, "Wide|", f.b.labelsOf("P-1"))
	})
}

func TestATableGivesLabelsOnlyIfItIsAskedTo(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		const rows = "Proposal,Title,PI,Core-hours,GPU-hours\nP-1,\"Deep\nfield\",Ann Lee,5,1\nP-2,,=Rao,5,\n"
		table := f.file("grants.csv", rows)
		f.a.do(secretary, "enrol proposal:P-2 --name Kept --in programme:surveys")
		assert.Contains(t, oneLine(f.a.try(secretary, "allocate %s --reason TAC", table).err), "ignored: Title, PI; --labels records titles and investigators")
		assert.Contains(t, f.b.try(secretary, "allocate %s --reason TAC --labels --dry-run", table).err, "2 proposals would be labelled")
		assert.Equal(t, "|", f.b.labelsOf("P-1"))

		assert.Contains(t, f.b.try(secretary, "allocate %s --reason TAC --labels", table).err, "2 proposals labelled")
		assert.Equal(t, "Deep field|Ann Lee", f.c.labelsOf("P-1"))
		assert.Equal(t, "Kept|'=Rao", f.c.labelsOf("P-2"))
		assert.Contains(t, f.a.do(secretary, "enrol proposal:P-2 --name Kept"), "part of programme:surveys")
		assert.Contains(t, f.b.try(secretary, "allocate %s --reason TAC --labels", table).err, "nothing to change")

		f.b.refusesWith(secretary, "line 5: ", "allocate %s --reason TAC --labels", f.file("long.csv", rows+"P-3,"+strings.Repeat("x", 300)+",,1,"))
		f.b.refusesWith(secretary, "line 5: proposal:P-2: invalid: an earlier row gives it another label", "allocate %s --reason TAC --labels", f.file("two.csv", rows+"P-2,,Lee,,1"))
		f.b.refusesWith(secretary, "no column", "allocate %s --reason TAC --labels", f.file("bare.csv", "proposal,core-hours\nP-3,1"))
		assert.Len(t, f.a.csv(secretary, "budgets"), 3)
	})
}

func TestAnErasureClearsTheUsersNameAsAnInvestigator(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.a.do(operator, "enrol user:carol --name Müller")
		f.a.do(secretary, "allocate %s --reason TAC --labels", f.file("grants.csv", "proposal,PI,core-hours\nA,müller,1\nB,carol,1\nC,Lee,1"))
		f.a.erase(carol)
		f.settle()
		assert.Equal(t, []string{"|", "|", "|Lee"}, []string{f.b.labelsOf("A"), f.b.labelsOf("B"), f.b.labelsOf("C")})
	})
}

func TestPromise13InvestigatorsWaitForTheUpgrade(t *testing.T) {
	simulateWithLog(t, releasedLog, 3, func(t *testing.T, f *federation) {
		f.a.refusesWith(secretary, "new in this version", "enrol proposal:P-1 --investigator Lee")
		f.a.refusesWith(secretary, "new in this version", "allocate %s --reason TAC --labels", f.grantsFile(1))
		assert.Empty(t, f.a.csv(secretary, "budgets"))
	})
}

func TestATableDoesNotRenameAUser(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.do(operator, "enrol user:carol --name Müller")
		f.a.do(secretary, "allocate %s --reason TAC --labels", f.file("grants.csv", "owner,title,core-hours\nuser:carol,Pulsars,1"))
		assert.Equal(t, "Müller", f.a.csv(secretary, "budgets")[0]["name"])
	})
}
