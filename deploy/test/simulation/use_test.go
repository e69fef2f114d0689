package simulation

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/node/config"
)

// run runs a job of one core to its end.
func (s *site) run(u user, at string, d time.Duration) string {
	id := s.submit(u, "--site %s --for %s -- sim fit %s", at, 2*d, d)
	s.await(u, id, "COMPLETED")
	return id
}

func TestTheFinalReportAddsUpAfterARefundAndAClosing(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		books := &accountant{federation: f}
		f.a.do(secretary, "enrol proposal:P-1 --in programme:surveys --investigator =Ann")
		f.a.do(secretary, "allocate %s --reason TAC", f.file("grants.csv", "owner,core-hours\nproposal:P-1,10\nprogramme:surveys,20\nuser:alice,1"))
		f.a.run(alice, "a", 6*time.Minute)
		f.a.run(bob, "b", 12*time.Minute)
		f.a.run(user{User: "alice"}, "c", 3*time.Minute)
		f.settle()
		f.b.do(operator, "refund %s 180 s --resource core-seconds --reason hung", f.b.csv(bob, "history")[0]["historyRef"])
		assertSeconds := func(asker user, want map[string]map[string]float64) {
			f.settle()
			got := map[string]map[string]float64{}
			for _, row := range f.c.csv(asker, "budgets --by site") {
				got[row["owner"]] = map[string]float64{}
				for _, column := range []string{"used", "a", "b", "c", "archived"} {
					if seconds := books.read(row[column], row["unit"]); seconds != 0 {
						got[row["owner"]][column] = seconds
					}
				}
			}
			require.ElementsMatch(t, slices.Collect(maps.Keys(want)), slices.Collect(maps.Keys(got)))
			for owner := range want {
				assert.InDeltaMapValues(t, want[owner], got[owner], tolerance, owner)
			}
		}
		team := map[string]float64{"used": 900, "a": 360, "b": 540}
		assertSeconds(secretary, map[string]map[string]float64{"proposal:P-1": team, "programme:surveys": team, "user:alice": {"used": 180, "c": 180}})
		assertSeconds(bob, map[string]map[string]float64{"proposal:P-1": team})
		assertSeconds(carol, nil)
		assert.Regexp(t, `^owner,name,investigator,period,resource,unit,granted,used,a,b,archived,firstDay,lastDay,state\s+proposal:P-1,,'=Ann,2026A,core-hours,h,10,`,
			f.a.do(pia, "budgets --by site -o csv"))
		assert.Contains(t, oneLine(f.a.do(pia, "budgets --by site")), "by site: a 0.1")

		for _, s := range f.sites {
			s.do(operator, "close 2026A --early")
		}
		f.eventually("the closing", func() bool { return strings.Contains(f.a.do(operator, "archives -o json"), `"closed"`) })
		f.a.run(bob, "c", time.Minute)
		team = map[string]float64{"used": 960, "c": 60, "archived": 900}
		assertSeconds(secretary, map[string]map[string]float64{"proposal:P-1": team, "programme:surveys": team, "user:alice": {"used": 180, "archived": 180}})

		type amounts []struct{ Name, Amount string }
		seconds := func(of amounts) (sum float64) {
			for _, q := range of {
				if q.Name == coreSeconds {
					sum += books.read(q.Amount, "s")
				}
			}
			return sum
		}
		var charges struct{ Charges, Archived []struct{ Charges amounts } }
		require.NoError(t, f.b.get(pia, "/charges?owner=proposal:P-1&period=2026A&by=user", &charges))
		require.Len(t, charges.Charges, 1)
		require.Len(t, charges.Archived, 1)
		assert.InDelta(t, 900, seconds(charges.Archived[0].Charges), tolerance)
		var statement struct {
			Totals []struct{ Resource, Charged string }
		}
		require.NoError(t, f.b.get(pia, "/statements?owner=proposal:P-1", &statement))
		stated := map[string]string{}
		for _, line := range statement.Totals {
			stated[line.Resource] = line.Charged
		}
		assert.InDelta(t, books.read(stated[coreSeconds], "s"), seconds(charges.Charges[0].Charges)+seconds(charges.Archived[0].Charges), 1e-6)

		assert.Contains(t, oneLine(f.b.try(pia, "charges --proposal P-1 -o csv").err), "warning: these rows lack what is archived of 2026A: 0.25 core-hours")
		for _, line := range []string{"charges", "charges --proposal P-1 --since 2026-01-01"} {
			assert.Contains(t, oneLine(f.b.try(bob, "%s", line).err), "warning: these rows lack the archived jobs of 2026A", line)
		}
		assert.NotContains(t, f.b.try(bob, "charges --since 1m").err, "warning")
		assert.NotContains(t, f.b.do(carol, "charges --owner proposal:P-1 -o json"), "amount")
	}, withManagers)
}

func TestAGrantThatBeginsBeforeItsSemesterIsFoundByEveryReport(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.do(secretary, "allocate proposal:P-1 10 core-hours --period 2026B --start 2026-03-01 --last-day 2026-12-31 --reason TAC")
		f.a.do(secretary, "allocate proposal:P-2 10 core-hours --period 2026B --last-day 2026-12-31 --reason TAC")
		f.a.run(bob, "a", 6*time.Minute)
		f.settle()
		assert.Contains(t, f.a.do(pia, "statement --proposal P-1"), "statement of proposal:P-1 for 2026B")
		assert.Contains(t, f.a.do(secretary, "statement --proposal P-2"), "statement of proposal:P-2 for 2026A")
		for _, format := range []string{"table", "csv", "json"} {
			said := oneLine(f.a.try(secretary, "report --period 2026B -o %s", format).err)
			assert.Contains(t, said, "the grant of P-1 is from 2026-03-01 to 2026-12-31, and has used 0.1 of 10 core-hours", format)
			assert.NotContains(t, said, "P-2", format)
		}
	}, withManagers)
}

func TestAManagersTableOfJobsHasHerTeamsCosts(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.a.run(alice, "b", 6*time.Minute)
		f.a.await(bob, f.a.submit(bob, "--site c -- sim loop 1h"), "RUNNING")
		f.settle()
		own, team := f.a.csv(alice, "jobs")[0], f.a.csv(pia, "jobs --proposal P-1")
		require.Len(t, team, 2)
		require.NotEmpty(t, own["cost"])
		for _, column := range []string{"attempts", "cost", "currency"} {
			assert.Empty(t, team[0][column], "it is still running")
			assert.Equal(t, own[column], team[1][column])
		}
		f.a.submit(bob, "--array 1-2 -- sim fit 1s")
		assert.Contains(t, oneLine(f.a.try(pia, "jobs --proposal P-1 -o csv").err), "an array's row has no cost")
		assert.Contains(t, oneLine(f.a.try(alice, "charges --by user").err), "to see the members of a proposal")
	}, withManagers)
}

func TestEnergyThatATariffDoesNotStateIsUnknownInAReport(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		for _, s := range f.sites {
			f.a.run(alice, s.name, 6*time.Minute)
		}
		f.settle()
		assert.Regexp(t, ` a .* 0.001 0.0002 b .* 0.001 0 c .* unknown unknown$`, oneLine(f.a.do(alice, "report --by site")))
		var cells []string
		for _, row := range f.b.csv(alice, "report --by site") {
			cells = append(cells, row["carbon_kg"][:1]+":"+row["unknown"])
		}
		assert.Equal(t, []string{"0:", "0:", "0:energy_kwh carbon_kg"}, cells)
	}, func(c *config.Config) {
		rates := map[string]config.Rate{"a": {Energy: "0.01", Carbon: "0.002"}, "b": {Energy: "0.01", Carbon: "0"}}
		rate := rates[c.Name]
		rate.Per, rate.Price = "3600", "1"
		c.Tariff = config.Tariff{Currency: "EUR", Rates: map[string]config.Rate{coreSeconds: rate}}
	})
}
