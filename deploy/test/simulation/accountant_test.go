package simulation

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/node/config"
)

// The accountant keeps her own books, from what executors really did and from the orders that she gave. She uses none of
// the ledger's code or types, and reads the nodes as any client does.

const (
	money       = "monetary"
	coreSeconds = "core-seconds"
	darkTime    = "dark-time"
	// tolerance, in euros or seconds, is for the milliseconds that requests take.
	tolerance = 0.2
)

// accountantsTariff depends on everything that a price can: size, time, priority, usage and owner. Site c charges in dollars.
func accountantsTariff(c *config.Config) {
	c.Tariff = config.Tariff{
		Currency: "EUR", Usage: []string{darkTime},
		Models: []config.Model{{
			Name: "all", Cost: `session.cores * hours * (priority == "low" ? 900.0 : 1800.0) + usage["core-seconds"] / 4.0 + usage["dark-time"] / 8.0`,
		}},
		Discounts: []config.Discount{{Name: "commissioning", Owner: "proposal:P-1", Percent: "10"}},
	}
	if c.Name == "c" {
		c.Tariff.Currency = "USD"
	}
}

// A voucher is one attempt in her books.
type voucher struct {
	ref, site  string
	user       user
	programme  string // of its proposal, when it was accepted
	cores      int
	isLow      bool
	isRetry    bool // its wait isn't reported
	isWaived   bool // its site has stopped it
	ran, wait  time.Duration
	perEuro    float64            // of its site's currency, when it was accepted
	used       map[string]float64 // seconds
	eurosTaken float64            // off its charge, by refunds and discounts
}

func (v *voucher) payer() string { return "proposal:" + v.user.Proposal }

// charged is in euros or seconds.
func (v *voucher) charged(resource string) float64 {
	if resource != money {
		return v.used[resource]
	}
	price := float64(v.cores) * v.ran.Seconds() / 2
	if v.isLow {
		price /= 2
	}
	price += v.used[coreSeconds]/4 + v.used[darkTime]/8
	if v.user.Proposal == "P-1" {
		price *= 0.9
	}
	return max(0, price/v.perEuro-v.eurosTaken)
}

type account struct{ owner, resource string }

type accountant struct {
	*federation
	vouchers       []*voucher
	allocated      map[account]float64
	names, parents map[string]string
	dollarsPerEuro float64
}

// total adds up a figure of the vouchers that are wanted.
func (a *accountant) total(isWanted func(*voucher) bool, figure func(*voucher) float64) (sum float64) {
	for _, v := range a.vouchers {
		if isWanted(v) {
			sum += figure(v)
		}
	}
	return sum
}

func (v *voucher) countsFor(owner string) bool {
	return v.payer() == owner || v.programme == owner || "member:"+v.user.Proposal+"/"+v.user.User == owner
}

func (a *accountant) charged(of account) float64 {
	return a.total(func(v *voucher) bool { return v.countsFor(of.owner) }, func(v *voucher) float64 { return v.charged(of.resource) })
}

// read returns an amount in euros or seconds.
func (a *accountant) read(amount, unit string) float64 {
	if amount == "" {
		return 0
	}
	n, err := strconv.ParseFloat(amount, 64)
	require.NoError(a.t, err)
	if unit == "h" {
		return 3600 * n
	}
	return n
}

// audit compares all that a node says with her books.
func (a *accountant) audit(s *site) {
	a.settle()
	a.auditBudgets(s)
	a.auditFinalReport(s)
	a.auditStatements(s)
	a.auditReport(s)
	a.auditAPEL(s)
	if a.t.Failed() {
		a.t.FailNow()
	}
}

func (a *accountant) auditBudgets(s *site) {
	allocated := map[account]float64{}
	type budget struct{ Owner, Resource, Unit, Limit, Allocated, Charged, Held string }
	budgets := list[budget](s, operator, "/budgets", "budgets")
	for owner := range a.names {
		budgets = append(budgets, list[budget](s, operator, "/budgets?owner="+owner, "members")...)
	}
	for _, b := range budgets {
		of := account{b.Owner, b.Resource}
		if b.Limit == "hard" || b.Limit == "soft" {
			allocated[of] = a.read(b.Allocated, b.Unit)
			assert.InDelta(a.t, a.charged(of), a.read(b.Charged, b.Unit), tolerance, "the budget %v", of)
		}
		assert.Zero(a.t, a.read(b.Held, b.Unit), "the holds of %v", of)
	}
	assert.Equal(a.t, a.allocated, allocated)
}

// auditFinalReport compares each grant's charges at each site, and returns how many grants there are.
func (a *accountant) auditFinalReport(s *site) int {
	rows := s.csv(operator, "budgets --by site")
	for _, row := range rows {
		resource := strings.Replace(row["resource"], "core-hours", coreSeconds, 1)
		for _, there := range a.sites {
			ranThere := func(v *voucher) bool { return v.countsFor(row["owner"]) && v.site == there.name }
			want := a.total(ranThere, func(v *voucher) float64 { return v.charged(resource) })
			assert.InDelta(a.t, want, a.read(row[there.name], row["unit"]), tolerance, "at %s in %v", there.name, row)
		}
		assert.InDelta(a.t, a.charged(account{row["owner"], resource}), a.read(row["used"], row["unit"]), tolerance, row)
	}
	return len(rows)
}

func (a *accountant) auditStatements(s *site) {
	for owner, name := range a.names {
		var statement struct {
			Name   string
			Totals []struct{ Resource, Unit, Used, Charged string }
		}
		s.decode(&statement, "statement --owner %s", owner)
		assert.Equal(a.t, name, statement.Name)
		used, charged := map[string]float64{}, map[string]float64{}
		for _, line := range statement.Totals {
			used[line.Resource] += a.read(line.Used, line.Unit)
			charged[line.Resource] += a.read(line.Charged, line.Unit)
		}
		for _, resource := range []string{money, coreSeconds, darkTime} {
			want := a.charged(account{owner, resource})
			assert.InDelta(a.t, want, charged[resource], tolerance, "%s charged in the statement of %s", resource, owner)
			if resource != money {
				assert.InDelta(a.t, want, used[resource], tolerance, "%s used in the statement of %s", resource, owner)
			}
		}
	}
}

func (a *accountant) auditReport(s *site) {
	var report struct {
		Sites []struct {
			Site      string
			Attempts  int
			Delivered struct{ CoreHours float64 }
			Service   struct{ Waits struct{ MeanSeconds float64 } }
		}
	}
	s.decode(&report, "report --period 2026A")
	attempts := 0
	for _, row := range report.Sites {
		ranThere := func(v *voucher) bool { return v.site == row.Site }
		delivered := a.total(ranThere, func(v *voucher) float64 { return v.used[coreSeconds] })
		waitedThere := func(v *voucher) bool { return ranThere(v) && !v.isRetry }
		jobs := a.total(waitedThere, func(*voucher) float64 { return 1 })
		meanWait := a.total(waitedThere, func(v *voucher) float64 { return v.wait.Seconds() / jobs })
		assert.InDelta(a.t, delivered, 3600*row.Delivered.CoreHours, tolerance, "what %s has delivered", row.Site)
		assert.InDelta(a.t, meanWait, row.Service.Waits.MeanSeconds, tolerance, "the mean wait at %s", row.Site)
		attempts += row.Attempts
	}
	assert.Len(a.t, a.vouchers, attempts)
}

func (a *accountant) auditAPEL(s *site) {
	want, got := map[string]float64{}, map[string]float64{}
	for _, v := range a.vouchers {
		record := fmt.Sprint(v.site, " /", v.user.Proposal, " ", v.cores)
		want[record+" NumberOfJobs"]++
		want[record+" WallDuration"] += v.used[coreSeconds] / float64(v.cores)
	}
	fields := map[string]string{}
	for line := range strings.Lines(s.quietly(operator, "report --period 2026A -o apel").out) {
		name, value, isField := strings.Cut(strings.TrimSpace(line), ": ")
		fields[name] = value
		if isField {
			continue
		}
		for _, figure := range []string{"NumberOfJobs", "WallDuration"} {
			got[strings.Join([]string{fields["Site"], fields["VOGroup"], fields["Processors"], figure}, " ")] = a.read(fields[figure], "")
		}
	}
	assert.InDeltaMapValues(a.t, want, got, 0.5+tolerance, "APEL, in whole seconds, has %v", got)
}
