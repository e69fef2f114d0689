package simulation

import (
	"cmp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/accounting"
	"starling/node/config"
)

// delayedPastCheapMinutes submits a job with a cost limit at midnight, and holds the job until 01:00.
func delayedPastCheapMinutes(t *testing.T, f *federation) string {
	f.a.useOnly(worker)
	var minute struct{ Costs []struct{ Max float64 } }
	require.NoError(t, f.a.get(alice, "/sessions/"+f.a.submit(alice, "--for 1m -- sim probe 1s"), &minute))
	blocker := f.a.submit(alice, "--for 5m --cores 2 -- sim blocker 4m")
	f.a.await(alice, blocker, "RUNNING")
	id := f.a.submit(alice, "--for 1m --max-cost %g -- sim scan 20s", 2*minute.Costs[0].Max)
	f.a.do(alice, "hold %s", id)
	time.Sleep(time.Hour)
	f.a.do(alice, "release %s", id)
	return id
}

func TestADelayedJobWaitsForAPriceWithinItsCostLimit(t *testing.T) {
	for name, tariff := range map[string]func(*config.Config){
		"band": func(c *config.Config) { c.Tariff.Daily = []config.Daily{{From: "00:30", To: "04:00", Factor: "10"}} },
		"expression": func(c *config.Config) {
			c.Tariff.Discounts = []config.Discount{{Name: "day", Amount: `timeOfDay < "00:30" || timeOfDay >= "04:00" ? 0.9 * charge : 0.0`}}
		},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 1, func(t *testing.T, f *federation) {
				id := delayedPastCheapMinutes(t, f)
				time.Sleep(150 * time.Minute)
				require.Empty(t, f.starts("scan"))
				assert.Contains(t, oneLine(f.a.do(alice, "explain %s", id)), "Wait for a lower price")
				time.Sleep(30 * time.Minute)
				f.a.await(alice, id, "COMPLETED")
			}, tariff)
		})
	}
}

func TestAJobFailsIfItsPriceWillNotFallToItsCostLimit(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		id := delayedPastCheapMinutes(t, f)
		time.Sleep(125 * time.Minute)
		f.a.await(alice, id, "FAILED")
		assert.Empty(t, f.starts("scan"))
		assert.Contains(t, oneLine(f.a.do(alice, "explain %s", id)), "with a higher limit")
	}, func(c *config.Config) {
		c.Tariff.Discounts = []config.Discount{{Name: "opening", Percent: "90", Until: config.Moment(time.Now().Add(30 * time.Minute).UTC().Format(time.RFC3339))}}
	})
}

// perSecond has each site charge a price for a second, such as "3 USD". Without one it charges 1 EUR.
func perSecond(prices map[string]string) func(*config.Config) {
	return func(c *config.Config) {
		price, currency, _ := strings.Cut(cmp.Or(prices[c.Name], "1 EUR"), " ")
		c.Tariff = config.Tariff{Currency: currency, Models: []config.Model{{Name: "time", Cost: `hours * 3600.0 * double(` + price + `)`}}}
	}
}

// billed returns the money that a job's attempts have cost, by currency.
func (s *site) billed(id string) map[accounting.Unit]float64 {
	s.f.settle()
	sums := map[accounting.Unit]float64{}
	for _, attempt := range list[accounting.HistoryEntry](s, operator, "/history?consistency=strong&session="+id, "history") {
		for _, q := range attempt.Billed() {
			if q.Name == accounting.Monetary {
				sums[q.Unit] += q.Value()
			}
		}
	}
	return sums
}

func TestPromise29ALimitIsALimit(t *testing.T) {
	for name, c := range map[string]struct {
		flags, program string
		extension      string
		phase          string
		starts         int
		billed         float64
	}{
		"a failed attempt":           {flags: "--for 1m --max-cost 60", program: "55s flaky", phase: "COMPLETED", starts: 2, billed: 55},
		"a failure within the limit": {flags: "--for 1m --max-cost 200", program: "55s flaky", phase: "COMPLETED", starts: 2, billed: 110},
		"a failure, with --requeue":  {flags: "--for 1m --max-cost 70 --requeue", program: "55s flaky", phase: "COMPLETED", starts: 2, billed: 65},
		"retries":                    {flags: "--for 1m --max-cost 175 --retries 9", program: "55s fail", phase: "FAILED", starts: 3, billed: 165},
		"the grace":                  {flags: "--for 5s --max-cost 5", program: "1h linger", phase: "FAILED", starts: 1, billed: 5},
		"the grace without a limit":  {flags: "--for 5s", program: "1h linger", phase: "FAILED", starts: 1, billed: 15},
		"an extension":               {flags: "--for 1m --max-cost 70", program: "1h linger", extension: "1m", phase: "FAILED", starts: 1, billed: 120},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 1, func(t *testing.T, f *federation) {
				id := f.a.submit(alice, "%s -- sim fit %s", c.flags, c.program)
				f.awaitStart("fit")
				if c.extension != "" {
					assert.Contains(t, oneLine(f.a.try(alice, "extend %s %s", id, c.extension).text()), "raised the job's cost limit to 120 EUR")
				}
				f.a.await(alice, id, c.phase)
				assert.Len(t, f.starts("fit"), c.starts)
				assert.InDelta(t, c.billed, f.a.billed(id)["EUR"], 0.5)
			}, perSecond(nil))
		})
	}
}

func TestPromise29ACorrectionCountsWhatTheLimitGaveBackOnce(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		id := f.a.submit(alice, "--for 5s --max-cost 5 -- sim fit 1h linger")
		f.a.await(alice, id, "FAILED")
		f.settle()
		ref := f.a.attempts()[0].HistoryRef
		for _, c := range []struct{ seconds, dark, billed float64 }{{8, 0, 5}, {3, 0, 3}, {20, 0, 10}, {8, 4, 9}, {0, 0, 0}} {
			f.a.do(operator, "correct %s core-seconds=%g dark-time=%gs --reason test", ref, c.seconds, c.dark)
			assert.InDelta(t, c.billed, f.a.billed(id)["EUR"], 0.01, "%+v", c)
		}
	}, func(c *config.Config) {
		c.Tariff = config.Tariff{Currency: "EUR", Rates: map[string]config.Rate{"core-seconds": {Price: "1"}, "dark-time": {Price: "1", Unit: "s"}}}
	})
}

// only drains all sites but one.
func (f *federation) only(open *site) {
	for _, s := range f.others(open) {
		s.do(operator, "drain")
	}
	open.try(operator, "resume")
}

func TestPromise29ALimitGoesAlongInTheCurrencyOfEachSite(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.a.do(operator, "rates set EUR 100 JPY")
		f.only(f.a)
		id := f.a.submit(alice, "--for 1m --max-cost 190 --requeue -- sim solve 1h saves")
		f.awaitStart("solve")
		f.only(f.b)
		f.a.await(alice, id, "FAILED")
		assert.Equal(t, []string{"a 1/1/1", "b 1/1/1", "b 1/1/1"}, f.bookings("solve"))
		assert.InDeltaMapValues(t, map[accounting.Unit]float64{"EUR": 60, "JPY": 12000}, f.a.billed(id), 10)
	}, perSecond(map[string]string{"b": "100 JPY"}))
}

func TestALimitKeepsItsNumberWithoutAnExchangeRate(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.only(f.a)
		id := f.a.submit(alice, "--for 1m --max-cost 130 --requeue -- sim solve 1h saves")
		f.awaitStart("solve")
		f.only(f.b)
		assert.Contains(t, oneLine(f.a.try(alice, "wait %s", id).text()+f.a.try(alice, "jobs %s", id).text()), "no exchange rate between EUR and USD")
		assert.Equal(t, []string{"a 1/1/1", "b 1/1/1"}, f.bookings("solve"))
	}, perSecond(map[string]string{"b": "1 USD"}))
}

func TestAChangedJobMovesOnlyWithinItsNewPrice(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.only(f.a)
		id := f.a.submit(alice, "--start now+10m/PT1H --for 5m -- sim fit 1s")
		f.only(f.b)
		f.a.awaitExplanation(alice, id, "moved from a to b")
		f.a.do(alice, "change %s --for 1m", id)
		f.settle()
		f.only(f.c)
		time.Sleep(12 * time.Minute)
		assert.Empty(t, f.starts("fit"), "c asks three times as much")
		f.only(f.a)
		f.a.await(alice, id, "COMPLETED")
	}, perSecond(map[string]string{"c": "3 EUR"}))
}

// A node of release 0.6 reads the limit from the request: it would take the job, and then refuse to run it.
func TestPromise13AMoveMeetsTheSubmittedLimitUntilAnUpgradeIsFinalised(t *testing.T) {
	simulateWithLog(t, 8, 3, func(t *testing.T, f *federation) {
		f.a.do(operator, "rates set EUR 100 JPY")
		f.only(f.a)
		extended := f.a.submit(alice, "--start now+10m/PT1H --for 1m --max-cost 70 --site a,c -- sim extended 1s")
		f.a.do(alice, "extend %s 1m", extended)
		converted := f.a.submit(alice, "--start now+10m/PT1H --for 1m --max-cost 70 --site a,b -- sim converted 1s")
		f.a.do(operator, "drain")
		time.Sleep(5 * time.Minute)
		f.b.try(operator, "resume")
		f.c.try(operator, "resume")
		time.Sleep(6 * time.Minute)
		assert.Empty(t, f.starts("extended"))
		assert.Empty(t, f.starts("converted"))
		f.a.do(operator, "nodes finalise")
		f.a.await(alice, extended, "COMPLETED")
		f.a.await(alice, converted, "COMPLETED")
	}, perSecond(map[string]string{"b": "100 JPY"}))
}
