package simulation

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"starling/node/config"
)

func TestPromise29ACostLimitIsShownNamedAndRaised(t *testing.T) {
	for name, flags := range map[string]string{"job": "--start now+5m/PT1H", "after another": "--after-any first", "array": "--array 1-12 --start now+5m/PT1H"} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 3, func(t *testing.T, f *federation) {
				f.a.refusesWith(alice, "--max-cost", "run --detach --for 2m --max-cost 100 -- sim never 1s")
				f.a.submit(alice, "--name first -- sim first 3m")
				id := f.a.submit(alice, "--site b %s --for 1m --max-cost 100 -- sim fit 90s", flags)
				assert.Regexp(t, `limit +100\b`, f.c.do(alice, "jobs %s", id))
				f.c.refusesWith(alice, "--max-cost", "change %s --for 2m", id)
				f.c.do(alice, "change %s --for 2m --max-cost 130", id)
				assert.Regexp(t, `limit +130\b`, f.c.do(alice, "jobs %s", id))
				f.c.refusesWith(alice, "--max-cost", "change %s --max-cost 110", id)
				time.Sleep(5 * time.Minute)
				f.c.await(alice, id, "COMPLETED")

				again := f.c.do(alice, "rerun --detach %s", id)
				assert.Regexp(t, `limit +130\b`, f.c.do(alice, "jobs %s", again))
				f.c.refusesWith(alice, "--max-cost", "rerun --detach %s --for 3m", id)
				again = f.c.do(alice, "rerun --detach %s --for 3m --max-cost 200", id)
				assert.Regexp(t, `limit +200\b`, f.c.do(alice, "jobs %s", again))
			}, perSecond(nil))
		})
	}
}

// A request's limit is in the currency of the site that first takes the job, and a change's in that which the job has now.
func TestPromise29AChangedCostLimitKeepsItsWorth(t *testing.T) {
	const later = "--start now+10m/PT1H --for 1m"
	prices := perSecond(map[string]string{"b": "100 JPY"})
	limit := func(f *federation, id string) string {
		return regexp.MustCompile(`limit +(.*) \(--max-cost`).FindStringSubmatch(f.a.do(alice, "jobs %s", id))[1]
	}
	t.Run("in a rerun", func(t *testing.T) {
		simulate(t, 3, func(t *testing.T, f *federation) {
			f.a.do(operator, "rates set EUR 100 JPY")
			f.only(f.a)
			id := f.a.submit(alice, later+" --max-cost 70 -- sim fit 1s")
			f.only(f.b)
			f.a.awaitExplanation(alice, id, "moved from a to b")
			for _, most := range []string{"9000", "6500"} {
				assert.Contains(t, f.a.try(alice, "change %s --max-cost %s", id, most).text(), "cost limit "+most+" JPY")
				assert.Equal(t, most+" JPY", limit(f, id))
			}
			f.a.do(alice, "cancel %s", id)
			f.only(f.a)
			assert.Equal(t, "65 EUR", limit(f, f.a.do(alice, "rerun --detach %s", id)))
		}, prices)
	})
	t.Run("in an array's runs", func(t *testing.T) {
		simulate(t, 3, func(t *testing.T, f *federation) {
			f.a.do(operator, "rates set EUR 100 JPY")
			f.only(f.b)
			id := f.a.submit(alice, later+" --array 1-2 --max-cost 7000 -- sim fit 1s")
			time.Sleep(5 * time.Second)
			f.only(f.a)
			f.a.awaitExplanation(alice, id+"_1", "moved from b to a")
			f.a.do(alice, "change %s --max-cost 6500", id)
			assert.Equal(t, "6500 for each run, in the currency of the site that takes it", limit(f, id))
			assert.Equal(t, "65 EUR", limit(f, id+"_1"))
		}, prices)
	})
	t.Run("before a site has taken the job", func(t *testing.T) {
		simulate(t, 3, func(t *testing.T, f *federation) {
			id := f.a.submit(alice, "--after %s --for 1m --max-cost 6500 -- sim fit 1s", f.a.submit(alice, "-- sim first 3m"))
			assert.Equal(t, "6500, in the currency of the site that takes it", limit(f, id))
		}, prices)
	})
}

func TestRaisingACostLimitNeedsNoFreeSlot(t *testing.T) {
	for name, flags := range map[string]string{"job": "", "array": "--array 1-4"} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 1, func(t *testing.T, f *federation) {
				id := f.a.submit(alice, "%s --start now+5m --for 1m --max-cost 70 -- sim fit 1s", flags)
				time.Sleep(5 * time.Second)
				f.a.do(alice, "change %s --max-cost 80", id)
				f.a.do(operator, "drain")
				f.a.do(alice, "change %s --max-cost 90", id)
				f.a.do(operator, "resume")
				f.a.await(alice, id, "COMPLETED")
			}, perSecond(nil))
		})
	}
}

func TestOnlyARerunGivesAJobACostLimitThatItLacks(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		id := f.a.submit(alice, "--start now+1m --for 1m -- sim fit 1s")
		assert.NotContains(t, f.a.do(alice, "jobs %s", id), "limit")
		f.a.refusesWith(alice, "has no cost limit", "change %s --max-cost 100", id)
		for _, bad := range []string{"0", "-1", "NaN", "much"} {
			assert.Equal(t, 2, f.a.try(alice, "change %s --max-cost %s", id, bad).status, bad)
		}
		f.a.await(alice, id, "COMPLETED")
		f.a.refusesWith(alice, "--max-cost", "rerun %s --max-cost 50", id)
	}, perSecond(nil))
}

func TestARefusalDoesNotTakeWhatIsLeftForTheLimit(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		id := f.a.submit(alice, "--for 1m --max-cost 70 --retry-with-more 1 -- sim fit 30s needs=2")
		f.a.await(alice, id, "FAILED")
		assert.Contains(t, oneLine(f.a.try(alice, "jobs %s", id).text()), "(what --max-cost leaves)")
	}, perSecond(nil))
}

func TestAJobThatWaitsForAPriceStartsOnceItsLimitIsRaised(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		id := delayedPastCheapMinutes(t, f)
		f.a.awaitExplanation(alice, id, "to `starling change`")
		f.a.do(alice, "change %s --max-cost 100", id)
		f.a.await(alice, id, "COMPLETED")
	}, func(c *config.Config) { c.Tariff.Daily = []config.Daily{{From: "00:30", To: "04:00", Factor: "10"}} })
}

func TestAnArrayWarnsIfTheBudgetWontCoverAllRuns(t *testing.T) {
	for name, c := range map[string]struct{ grant, want string }{
		"money":        {"allocate proposal:P-1 200 EUR --reason test", "proposal:P-1 has 200 EUR left, which covers 3 of the 10 runs at their time limit"},
		"enough":       {"allocate proposal:P-1 600 EUR --reason test", ""},
		"core-hours":   {"allocate proposal:P-1 0.1 core-hours --reason test", "covers 6 of the 10 runs"},
		"a soft limit": {"allocate proposal:P-1 200 EUR --soft --reason test", "covers 3 of the 10 runs"},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 1, func(t *testing.T, f *federation) {
				f.a.do(operator, "%s", c.grant)
				for _, flag := range []string{"--detach --start now+1h/PT1H", "--quiet"} {
					o := f.a.try(alice, "run %s --array 1-10 --for 1m -- sim scan 1s", flag)
					assert.Zero(t, o.status, o.err)
					assert.Contains(t, oneLine(o.err), c.want, flag)
					assert.Equal(t, c.want != "", strings.Contains(o.err, "covers"), o.err)
					f.a.try(alice, "cancel %s", o.out)
					time.Sleep(10 * time.Second)
				}
			}, perSecond(nil))
		})
	}
}

func TestRunSaysThatACostLimitIsThatOfEachRun(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		assert.Contains(t, f.a.try(alice, "run --detach --array 1-3 --max-cost 100 -- sim many 1s").err, "--max-cost: each run may cost 100")
		assert.NotContains(t, f.a.try(alice, "run --detach --max-cost 100 -- sim one 1s").err, "each run")
	})
}
