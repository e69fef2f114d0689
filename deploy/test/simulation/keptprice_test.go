package simulation

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/node/config"
)

// unequalSites makes a the cheapest site and the smallest, and b the dearest.
func unequalSites(c *config.Config) {
	perSecond(map[string]string{"b": "50 EUR", "c": "20 EUR"})(c)
	if c.Name == "a" {
		c.Capacity.Memory = 4
	}
}

func TestPromise29ARetryWithMoreKeepsItsPrice(t *testing.T) {
	const outOfTime, outOfMemory = "--for 40s -- sim fit 50s", "--for 40s --memory 4 -- sim fit 30s needs=5"
	const lapse = 15 * time.Minute
	drain := func(f *federation, _ string) { f.a.do(operator, "drain") }
	resume := func(f *federation, _ string) { f.a.do(operator, "resume") }
	for name, c := range map[string]struct {
		job       string
		before    func(f *federation)
		meanwhile func(f *federation, id string) // during the first attempt
		// waits is why the retry doesn't start until then has happened.
		waits string
		then  func(f *federation, id string)
		site  string // of the retry
		most  float64
		told  string
	}{
		"its site is drained": {job: outOfTime, meanwhile: drain, waits: "but the accepted price is 80.00 EUR", then: resume, site: "a", most: 120},
		"its tariff rises": {job: "--for 40s -- sim fit 30s needs=2", site: "a", most: 80, meanwhile: func(f *federation, _ string) {
			f.a.reconfigure(perSecond(map[string]string{"a": "60 EUR"}))
		}},
		"another site is no dearer": {job: outOfTime, site: "c", most: 120, meanwhile: func(f *federation, id string) {
			drain(f, id)
			f.c.reconfigure(perSecond(nil))
		}},
		"it has a cost limit": {job: "--max-cost 1700 " + outOfTime, meanwhile: drain, site: "c", most: 1700},
		"it is extended": {job: outOfTime, meanwhile: drain, waits: "80.00 EUR", site: "a", most: 120, then: func(f *federation, id string) {
			f.a.do(alice, "extend %s 20s", id)
			f.a.awaitExplanation(alice, id, "but the accepted price is 100.00 EUR")
			resume(f, id)
		}},
		"its user accepts another site's price": {job: outOfTime, meanwhile: drain, waits: "80.00 EUR", site: "b", most: 2600, then: func(f *federation, id string) {
			f.a.do(alice, "change %s --site b", id)
		}},
		"it is taken over": {job: outOfTime, meanwhile: drain, waits: "80.00 EUR", site: "a", most: 120, then: func(f *federation, id string) {
			f.a.kill()
			time.Sleep(takeover + 5*time.Minute)
			require.Len(f.t, f.starts("fit"), 1)
			f.b.awaitExplanation(alice, id, "but the accepted price is 80.00 EUR")
			f.a.start()
			f.settle()
			resume(f, id)
		}},
		"its limit is raised": {job: "--site a --max-cost 200 " + outOfTime, meanwhile: drain, waits: "takes no new work", site: "a", most: 120,
			then: func(f *federation, id string) {
				f.a.reconfigure(perSecond(map[string]string{"a": "5 EUR"}))
				f.a.do(alice, "change %s --max-cost 250", id)
				resume(f, id)
			},
		},
		"its site's larger executor never returns": {
			job: outOfMemory, waits: "but the accepted price is", site: "c", most: 640,
			before:    func(f *federation) { f.a.reregister(func(r *despatch.Registration) { r.Capacity.Memory = 16 }) },
			meanwhile: drain,
			then: func(f *federation, id string) {
				f.a.reregister(func(r *despatch.Registration) { r.Capacity.Memory = 4 })
				resume(f, id)
				time.Sleep(lapse + 2*time.Minute)
			},
		},
		"it has outgrown its drained site": {job: outOfMemory, meanwhile: drain, site: "c", most: 640},
		"it has outgrown its site, and is taken over": {job: outOfMemory, site: "c", most: 640, meanwhile: func(f *federation, _ string) {
			f.only(f.a)
			time.Sleep(2 * time.Minute)
			f.a.kill()
			time.Sleep(takeover + time.Minute)
			f.c.do(operator, "resume")
			f.b.do(operator, "resume")
		}},
		"its site's larger executor is away": {
			job: outOfMemory, waits: "but the accepted price is", site: "a", most: 80,
			before: func(f *federation) { f.a.reregister(func(r *despatch.Registration) { r.Capacity.Memory = 16 }) },
			meanwhile: func(f *federation, id string) {
				drain(f, id)
				time.Sleep(time.Minute)
				f.a.stopWorker()
			},
			then: func(f *federation, id string) {
				f.a.reregister(func(r *despatch.Registration) { r.Capacity.Memory = 16 })
				resume(f, id)
			},
		},
		"it has outgrown its site": {job: outOfMemory, site: "c", most: 640, told: "costs up to 800.00 EUR at c, not 40.00 EUR", meanwhile: func(f *federation, _ string) {
			f.c.occupy(3 * time.Minute)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 3, func(t *testing.T, f *federation) {
				f.only(f.a)
				if c.before != nil {
					c.before(f)
				}
				id := f.a.submit(alice, "--placement fastest --retry-with-more 1 %s", c.job)
				f.awaitStart("fit")
				f.b.do(operator, "resume")
				f.c.do(operator, "resume")
				c.meanwhile(f, id)
				if c.waits != "" {
					time.Sleep(10 * time.Minute)
					require.Len(t, f.starts("fit"), 1)
					f.b.awaitExplanation(alice, id, c.waits)
					c.then(f, id)
				}
				f.b.await(alice, id, "COMPLETED")
				starts := f.starts("fit")
				assert.Equal(t, c.site, starts[len(starts)-1].site)
				assert.LessOrEqual(t, f.b.billed(id)["EUR"], c.most)
				assert.Contains(t, oneLine(f.b.try(alice, "jobs %s", id).text()), c.told)
			}, unequalSites, func(c *config.Config) { c.Sessions.Lapse = lapse })
		})
	}
}

func TestAJobThatNoSiteGivesMoreKeepsTheSiteOfItsAttempt(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.only(f.a)
		f.file("project/fit.py", "")
		id := f.a.submit(alice, "--site a --workdir %s -e APPEND=log --for 1m --max-cost 70 --retry-with-more 1 -- sim fit 30s needs=2", f.path("project"))
		f.b.await(alice, id, "FAILED")
		assert.Regexp(t, `site +a\n`, f.b.do(alice, "jobs %s", id))
		f.b.do(alice, "sync --failed %s", id)
		assert.FileExists(t, f.path("project/log"))
	}, perSecond(nil))
}
