package simulation

import (
	"encoding/csv"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/accounting"
	"starling/federation/identity"
	"starling/node/config"
)

var (
	// Pia manages the proposal of Alice and Bob, and is no member of it.
	pia       = user{User: "pia", Groups: []string{"managers/P-1"}}
	secretary = user{User: "sam", Roles: []identity.Role{identity.RoleUser, identity.RoleAccountant}}
)

func withManagers(c *config.Config) {
	c.Auth.Managers = []config.ProposalRule{{Group: "managers/{proposal}"}}
}

// grantsFile is a committee's spreadsheet for the proposals P-1 to P-n, each with as many core-hours as its number.
func (f *federation) grantsFile(n int) string {
	table := "Zuteilung 2026;;;;\r\nProposal;PI;Core-hours;First day;Last day\r\n"
	for i := 1; i <= n; i++ {
		table += fmt.Sprintf("P-%d;Müller;%d,0;01.02.2026;30.06.2026\r\n", i, i)
	}
	return f.file("grants.csv", table)
}

func (s *site) csv(u user, line string) (rows []map[string]string) {
	cells, err := csv.NewReader(strings.NewReader(s.do(u, "%s -o csv", line))).ReadAll()
	require.NoError(s.f.t, err)
	for _, cellsOfRow := range cells[1:] {
		row := map[string]string{}
		for i, name := range cells[0] {
			row[name] = cellsOfRow[i]
		}
		rows = append(rows, row)
	}
	return rows
}

// Promises 4 and 29.
func TestASemesterFromTheCommitteesTableToItsExport(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		books := &accountant{federation: f}
		enter := func(u user, tag string) {
			for _, s := range f.starts(tag) {
				books.enter(&voucher{site: s.site, user: u, cores: s.cores, ran: s.ended.Sub(s.began)})
			}
		}
		file := f.grantsFile(50)
		assert.Contains(t, f.a.try(secretary, "allocate %s --reason TAC --dry-run", file).err, "50 changes would be made")
		assert.Empty(t, f.a.csv(secretary, "budgets"))
		assert.Contains(t, f.a.try(secretary, "allocate %s --reason TAC", file).err, "50 changes made")
		assert.Contains(t, f.b.try(secretary, "allocate %s --reason TAC", file).err, "nothing to change")

		// Bob gets 1,080 core-seconds. A run holds 80, and takes 60.
		assert.Contains(t, f.c.do(pia, "limit bob 30%%"), "bob in P-1: the limit of 0.3 core-hours waits for a first job")
		const runs = "--array 1-40 --cores 2 --for 40s"
		assert.Regexp(t, `40 runs at .: up to 0.889 core-hours.* P-1 has 1 core-hours left, which covers that. bob in P-1 has 0.3 core-hours left, which doesn't .* 13 runs`,
			oneLine(f.b.do(bob, "offers %s", runs)))
		array := f.b.submit(bob, "%s -- sim scan 30s", runs)
		f.eventually("the array to meet the limit", func() bool { return len(f.starts("scan")) == 17 })
		f.b.awaitExplanation(bob, array, "bob in P-1 can't pay")
		time.Sleep(25 * time.Minute) // sites return what they have set aside
		sites := map[string]bool{}
		for _, s := range f.starts("scan") {
			sites[s.site] = true
		}
		assert.Len(t, f.starts("scan"), 17)
		assert.Len(t, sites, 3)
		assert.Regexp(t, `warning: bob in P-1 has used .* \(94 %\)`, f.a.try(bob, "run --detach --for 1h -- true").err)
		f.b.do(bob, "cancel %s", array)
		enter(bob, "scan")

		runaway := f.a.submit(alice, "--site c --cores 2 --for 10m -- sim loop 1h")
		f.a.await(alice, runaway, "RUNNING")
		time.Sleep(time.Minute)
		assert.Regexp(t, `^ID USER PHASE SITE CORES MEMORY USED HELD \S+ alice RUNNING c 2 1 GiB 0 0.333$`, oneLine(f.b.do(pia, "jobs --proposal P-1 --phase running")))
		assert.Regexp(t, `bob CANCELLED 2 1 GiB 17/40 0.283$`, oneLine(f.b.do(pia, "jobs --proposal P-1 --user bob")))
		f.b.do(pia, "cancel %s --reason loops", runaway[:len(runaway)-13])
		assert.Contains(t, f.a.try(alice, "jobs %s", runaway).text(), "pia, a manager of P-1, has cancelled the job: loops")
		f.eventually("the program to stop", func() bool { return f.starts("loop")[0].end != "" })
		f.settle()
		enter(alice, "loop")
		assert.Regexp(t, `(?s)"action": "cancel".*"rule": "manager of the proposal".*"reason": "loops"`, f.a.do(operator, "audit --user pia -o json"))

		exported := f.c.csv(secretary, "budgets --period 2026A --sort use")
		require.Len(t, exported, 50)
		assert.Equal(t, "proposal:P-1", exported[0]["owner"])
		for _, row := range exported {
			granted, used := books.read(row["granted"], row["unit"]), books.charged(account{row["owner"], coreSeconds})
			assert.Equal(t, "proposal:P-"+row["granted"], row["owner"])
			assert.InDelta(t, used, books.read(row["used"], row["unit"]), tolerance, row)
			assert.InDelta(t, granted-used, books.read(row["left"], row["unit"]), tolerance, row)
			assert.InDelta(t, 100*used/granted, books.read(row["percent"], ""), 0.02, row)
			assert.Equal(t, []string{"0", "2026-02-01", "2026-06-30"}, []string{row["held"], row["firstDay"], row["lastDay"]})
		}
		var chart struct {
			Budgets []struct {
				Days []accounting.DayTotal `json:"days"`
			} `json:"budgets"`
		}
		require.NoError(t, f.b.get(pia, "/budgets?owner=proposal:P-1&limited=true&daily=true", &chart))
		require.Len(t, chart.Budgets, 1)
		require.Len(t, chart.Budgets[0].Days, 1)
		assert.InDelta(t, books.charged(account{"proposal:P-1", coreSeconds}), books.read(string(chart.Budgets[0].Days[0].Charged), "s"), tolerance)
		byUser := map[string]float64{}
		for _, row := range f.a.csv(pia, "charges --proposal P-1 --by user") {
			if row["resource"] == "core-hours" {
				byUser[row["user"]] = books.read(row["charged"], row["unit"])
			}
		}
		assert.InDeltaMapValues(t, map[string]float64{
			"alice": books.charged(account{"member:P-1/alice", coreSeconds}), "bob": books.charged(account{"member:P-1/bob", coreSeconds}),
		}, byUser, tolerance)
		assert.Contains(t, f.a.try(secretary, "allocate %s --reason TAC", f.file("export.csv", f.a.do(secretary, "budgets -o csv"))).err, "nothing to change")
	}, withManagers)
}

func TestATableWithABadRowChangesNothing(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.a.do(secretary, "allocate %s --reason TAC", f.grantsFile(2))
		f.a.submit(alice, "--start now+1h --for 30m -- sim fit 1s")
		f.settle()
		before := f.a.do(secretary, "budgets -o csv")
		for row, why := range map[string]string{
			"P-1,0.1,2026A,":         "line 3: proposal:P-1, core-seconds of 2026A: not enough funds",
			"P-3,7,,":                "line 3: proposal:P-3, core-seconds of 2026A: invalid: an earlier row has it too",
			"p-2,5,,":                "line 3: proposal:p-2, core-seconds of 2026A: invalid: the record spells this proposal P-2",
			"P-4,5,year,":            "line 3: period year: invalid: it is no semester",
			"P-4,5,2026A,2025-01-01": "line 3: proposal:P-4, core-seconds of 2026A: invalid: its last day is before its first",
		} {
			f.b.refusesWith(secretary, why, "allocate %s --reason TAC", f.file("bad.csv", "proposal,core-hours,period,end\nP-3,5,,\n"+row))
		}
		f.b.refusesWith(pia, "only accountants and operators", "allocate %s --reason TAC", f.file("mine.csv", "proposal,core-hours\nP-1,99"))
		assert.Equal(t, before, f.a.do(secretary, "budgets -o csv"))

		longer := f.file("longer.csv", "proposal,core-hours,start,end\nP-2,3,2026-02-01,2027-06-30")
		assert.Regexp(t, "P-2 2026A 2 3 core-hours 2026-02-01 2027-06-30 it was from 2026-02-01 to 2026-06-30", oneLine(f.b.do(secretary, "allocate %s --reason TAC", longer)))
		assert.Len(t, f.a.csv(secretary, "budgets --period 2027A"), 1, "it is listed for every semester in which it counts")
		assert.Contains(t, f.a.try(secretary, "statement --proposal P-2 --period 2026B").err, "2027-06-30")
		for _, released := range []string{"budgets -o json", "statement --proposal P-2 -o json", "statement --proposal P-2 -o csv"} {
			assert.NotContains(t, f.a.do(secretary, "%s --period 2027A", released), "10800", released)
		}
	}, withManagers)
}

func TestATableOfAThousandRowsIsOneCommand(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.b.refusesWith(secretary, "split the table", "allocate %s --reason TAC", f.grantsFile(3000))
		f.b.do(secretary, "allocate %s --reason TAC", f.grantsFile(1200))
		assert.Len(t, f.c.csv(secretary, "budgets"), 1200)
		assert.Contains(t, f.c.do(secretary, "budgets -o json"), "the most used of 1200 allocations")
	})
}

func TestAMembersLimitEndsWithItsAllocation(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.a.do(secretary, "allocate proposal:P-1 10 core-hours --period first --start 2026-03-01 --last-day 2026-03-02 --reason TAC")
		f.a.do(secretary, "allocate proposal:P-1 10 core-hours --period second --start 2026-03-03 --last-day 2026-06-30 --reason TAC")
		f.b.do(pia, "limit bob 0")
		f.c.refusesWith(bob, "bob in P-1 can't pay", "run --detach -- true")
		f.c.submit(alice, "-- sim fit 1s")
		f.c.submit(bob, "--start 2026-03-04 -- sim fit 1s")
		f.b.do(pia, "limit BOB none")
		f.c.submit(bob, "-- sim fit 1s")
	}, withManagers)
}

// The ledger counts by the period's name, so a job that the node lets through would run unbilled.
func TestAMembersLimitBindsOutsideTheDatesOfASoftAllocation(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.do(secretary, "allocate proposal:P-1 10 core-hours --soft --last-day 2026-03-02 --reason TAC")
		f.a.do(pia, "limit bob 0")
		f.a.refusesWith(bob, "bob in P-1 can't pay", "run --detach --start 2026-03-04 -- true")
		f.a.submit(alice, "--start 2026-03-04 -- sim fit 1s")
	}, withManagers)
}

func TestAJobFromBeforeTheUpgradeCountsAgainstTheLimitThatItIsJudgedBy(t *testing.T) {
	simulateWithLog(t, 8, 3, func(t *testing.T, f *federation) {
		f.a.do(secretary, "allocate proposal:P-1 10 core-hours --reason TAC")
		job := f.a.submit(bob, "--site a --requeue --for 20s -- sim fit 1h saves")
		f.a.do(operator, "nodes finalise")
		f.settle()
		f.a.do(pia, "limit bob 0.02")
		f.a.awaitExplanation(bob, job, "can't pay")
		assert.Regexp(t, `bob in P-1 has used 0.01\d* of 0.02`, f.a.do(bob, "budgets -o json"))
	}, withManagers)
}

func TestPromise13LimitsAndTablesWaitForTheUpgrade(t *testing.T) {
	simulateWithLog(t, 8, 3, func(t *testing.T, f *federation) {
		f.a.do(secretary, "allocate proposal:P-1 10 core-hours --reason TAC")
		earlier := f.b.submit(bob, "--site b -- sim fit 5m")
		f.b.refusesWith(pia, "new in this version", "limit bob 1")
		f.b.refusesWith(secretary, "new in this version", "allocate %s --reason TAC", f.grantsFile(1))
		f.a.do(pia, "cancel %s", f.b.submit(bob, "--site c -- sim loop 1h"))

		f.a.do(operator, "nodes finalise")
		f.settle()
		f.b.do(pia, "limit bob 0")
		f.b.await(bob, earlier, "COMPLETED")
		f.b.refusesWith(bob, "can't pay", "run --detach -- true")
		f.settle()
		assert.Regexp(t, `member:P-1/bob 2026A core-hours hard 0 0 0 0$`, oneLine(f.a.do(pia, "budgets")))
	}, withManagers)
}

// Promise 29. The sites have the settings of `init --proofs off`, and the manager is logged in at one of them.
func TestASemesterWithAmendedGrantsEndsInARightFinalReport(t *testing.T) {
	t.Run("tokens with names", func(t *testing.T) { amendGrants(t, "ben", withKeycloak) })
	t.Run("tokens with ids alone", func(t *testing.T) { amendGrants(t, benNg.User, func(*config.Config) {}) })
}

func amendGrants(t *testing.T, student string, withLogins func(*config.Config)) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.names = map[string]string{benNg.User: "Ben Ng"}
		books := &accountant{federation: f}
		work := func(u user, at *site) {
			tag := fmt.Sprint("fit", len(books.vouchers))
			f.b.await(u, f.b.submit(u, "--site %s --cores 2 --for 5m -- sim %s 2m", at.name, tag), "COMPLETED")
			ran := f.starts(tag)[0]
			books.enter(&voucher{site: ran.site, user: u, cores: ran.cores, ran: ran.ended.Sub(ran.began)})
			f.settle()
		}
		enter := func(rows string) string {
			file := f.file("grants.csv", "Proposal,Title,PI,Core-hours,First day,Last day\n"+rows)
			answer := f.a.try(secretary, "allocate %s --labels --reason TAC", file)
			require.Zero(t, answer.status, answer.err)
			f.settle()
			return oneLine(answer.err)
		}
		f.a.do(operator, "grantors require on")
		f.b.do(operator, "grantors require on")
		eleventh, second := user{User: "9b02", Proposal: "P-11"}, user{User: "e5d7", Proposal: "P-2"}
		assert.Contains(t, enter("P-1,Deep field,Pia,10,2026-02-01,2026-07-31\nP-2,Pulsars,Raj,5,2026-01-01,2026-06-30\nP-011,Maps,Li,5,2026-02-01,2026-07-31"), "P-011")
		f.c.refusesWith(eleventh, "proposal:P-11 has no grant", "run --detach -- true")
		assert.Contains(t, f.c.do(eleventh, "budgets -o json"), "a proposal needs one")

		assert.Contains(t, f.c.do(pia, "limit 7f3a 0.1"), "waits for a first job under this id")
		f.b.refusesWith(benNg, "can't pay", "run --detach --for 1h -- true")
		assert.Contains(t, f.c.do(pia, "limit 7f3a 1"), "waits for a first job under this id")
		work(benNg, f.a)
		work(benNg, f.b)
		work(alice, f.c)
		work(second, f.b)
		assert.Contains(t, f.c.do(pia, "limit %s 0", student), benNg.User)
		f.a.refusesWith(benNg, "the limit is 0", "run --detach -- true")

		// The secretary extends one grant, withdraws a used one, and corrects the id.
		enter("P-1,Deep field,Pia,10,2026-02-01,2026-12-31\nP-2,Pulsars,Raj,0,2026-01-01,2026-06-30\nP-011,,,0,2026-02-01,2026-07-31\nP-11,Maps,Li,5,2026-02-01,2026-07-31")
		f.c.refusesWith(second, "is withdrawn", "run --detach -- true")
		work(eleventh, f.c)
		work(alice, f.a)

		assert.Equal(t, 4, books.auditFinalReport(f.b))
		var grants []string
		for _, row := range f.c.csv(secretary, "budgets --by site") {
			grants = append(grants, strings.Join([]string{row["owner"], row["name"], row["investigator"], row["period"], row["granted"], row["state"], row["lastDay"]}, ","))
		}
		assert.Equal(t, []string{
			"proposal:P-011,Maps,Li,2026A,0,open,2026-07-31", "proposal:P-1,Deep field,Pia,2026A,10,open,2026-12-31",
			"proposal:P-11,Maps,Li,2026A,5,open,2026-07-31", "proposal:P-2,Pulsars,Raj,2026A,0,withdrawn,2026-06-30",
		}, grants)
		assert.Len(t, f.c.csv(pia, "jobs --proposal P-1"), 4)
		assert.Contains(t, oneLine(f.a.try(secretary, "report").err), "the grant of P-2 is from 2026-01-01 to 2026-06-30, and has used 0.0667 of 0 core-hours")
	}, withLogins, withManagers, func(c *config.Config) { c.Auth.Proofs, c.Auth.ManagersThroughPeers = false, true })
}
