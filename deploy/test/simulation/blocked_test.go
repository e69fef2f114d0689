package simulation

import (
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/node/config"
)

func withShortLapse(c *config.Config) { c.Sessions.Lapse = shortLapse }

func TestPromise13NoCommandWaitsForEverForAnObstacle(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.reregister(func(r *despatch.Registration) { r.Capacity.Cores, r.Capacity.Memory = 16, 64 })
		flow := f.a.do(carol, "run --detach -f %s", f.file("flow.json", workflowRequest("flow", []string{"sim", "flow", "9m"})))
		engine := f.awaitStart("flow")
		series := f.submitSeries("--for 1m -- sim series 20s", "PT1S", 2)
		array := f.a.submit(carol, "--for 1m --array 1-3%%1 -- sim run 20s")
		first := f.a.submit(carol, "--for 1m -- sim first 20s")
		second := f.a.submit(carol, "--for 1m --after %s -- sim second 1s", first)
		third := f.a.submit(carol, "--for 1m --after %s -- sim third 1s", second)

		ends := map[string]*outcome{}
		var typing sync.WaitGroup
		for name, line := range map[string]string{
			"array": "wait " + array, "pending run": "wait " + array + "_3", "series": "watch " + series, "workflow": "wait " + flow,
			"successor": "wait " + second, "its successor": "wait " + third, "several": "wait " + second + " " + first,
			"run":  "run --for 1m --array 1-2%1 --output /output --download " + f.path("results") + " -- sim typed 20s",
			"json": "run -o json --for 1m --after " + first + " -- sim json 1s",
		} {
			end := new(outcome)
			ends[name] = end
			typing.Go(func() { *end = f.a.try(carol, "%s", line) })
		}
		f.awaitStart("typed")
		f.a.do(operator, "allocate user:carol 0.001 core-hours --reason test")
		require.NoError(t, f.sendTask(engine, "step", "sim", ""))
		typing.Wait()

		for name, end := range ends {
			assert.NotZero(t, end.status, name)
			assert.Regexp(t, `able to start since .* can't pay`, oneLine(end.err), name)
			assert.Greater(t, end.took, shortLapse, name)
			assert.Less(t, end.took, 2*shortLapse, name)
		}
		assert.Equal(t, 1, ends["run"].status)
		assert.Contains(t, ends["run"].err, "starling cancel")
		assert.FileExists(t, f.path("results/1/output/result"), "of the run that has completed")
		assert.Contains(t, ends["several"].out, "COMPLETED")
		assert.Contains(t, ends["json"].out, `"phase": "WAITING"`)

		f.a.do(operator, "allocate user:carol 10 core-hours --reason test")
		f.a.do(carol, "wait %s %s %s", array, series, third)
	}, withEngine, withShortLapse)
}

func TestPromise26CommandsWaitForAQuotaWhileTheWorkGoesOn(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		array := f.a.submit(carol, "--for 5m --array 1-2 -- sim run 4m")
		ids := []string{f.a.submit(bob, "--for 5m -- sim first 1s")}
		for range 5 {
			ids = append(ids, f.a.submit(bob, "--for 5m --after %s -- sim next 70s", ids[0]))
		}
		var typing sync.WaitGroup
		typing.Go(func() { assert.Zero(t, f.a.try(carol, "wait %s", array).status) })
		assert.Zero(t, f.a.try(bob, "wait %s", ids[5]).status)
		typing.Wait()
	}, withShortLapse, withQuota(config.Quota{Sessions: new(int64(1))}))
}

func TestPromise13AnArrayThatAQuotaKeepsBackEndsItsCommand(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		o := f.a.try(carol, "run --for 1m --array 1-8 -- sim run 50s")
		assert.Equal(t, 1, o.status)
		assert.Regexp(t, `no run has been able to start since .* core hours`, oneLine(o.err))
		assert.Less(t, o.took, 6*time.Minute, "two runs, the lapse, the next try and the next look")
	}, withShortLapse, withQuota(config.Quota{CoreHours: new(0.04), Period: 24 * time.Hour}))
}

// The quota is free when that job ends, however long it takes.
func TestPromise13CommandsWaitForAQuotaThatALongJobHolds(t *testing.T) {
	simulate(t, 2, func(t *testing.T, f *federation) {
		var typing sync.WaitGroup
		for _, c := range []struct {
			user
			at *site
		}{{carol, f.a}, {bob, f.b}} {
			first := c.at.submit(c.user, "--site a --for 1m -- sim first 10s")
			for range 2 { // either may be the one that waits
				id := c.at.submit(c.user, "--site a --for 10m --after %s -- sim long 4m30s", first)
				typing.Go(func() {
					o := c.at.try(c.user, "wait %s", id)
					assert.Zero(t, o.status, o.err)
				})
			}
		}
		typing.Wait()
	}, withShortLapse, withQuota(config.Quota{Sessions: new(int64(1))}))
}

func TestPromise13NoCommandWaitsForEverForAJobThatHasLostItsSite(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		id := f.c.submit(carol, "--for 1m -- sim fit 30s")
		at := f.site(f.awaitStart("fit").site)
		other := f.others(at)[0]
		other.do(operator, "allocate user:carol 0.001 core-hours --reason test")
		f.settle()
		at.loseDisk()
		time.Sleep(2 * takeover)
		at.start()
		end := other.try(carol, "wait %s", id)
		assert.Regexp(t, `able to start since .* can't pay`, oneLine(end.err))
		assert.NotContains(t, oneLine(other.do(carol, "explain %s", id)), "when the site works again")
		other.do(operator, "allocate user:carol 1 core-hours --reason test")
		other.do(carol, "wait %s", id)
	}, withShortLapse)
}

// Before an upgrade is finalised, only the node at which a site was removed knows that it won't return.
func TestPromise13AJobOfARemovedSiteStaysBlockedWhicheverSiteTriesToPlaceIt(t *testing.T) {
	simulateWithLog(t, 5, 3, func(t *testing.T, f *federation) {
		id := f.c.submit(carol, "--for 1m -- sim fit 30s")
		at := f.site(f.awaitStart("fit").site)
		other := f.others(at)[0]
		other.do(operator, "allocate user:carol 0.001 core-hours --reason test")
		f.settle()
		at.loseDisk()
		time.Sleep(30 * time.Second)
		other.do(operator, "nodes remove %s", at.name)
		other.do(operator, "nodes finalise")
		assert.Regexp(t, `able to start since .* can't pay`, oneLine(other.try(carol, "wait %s", id).err))
	}, withLongLapse)
}

func TestPromise13CommandsWaitForALongDrain(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		array := f.a.submit(carol, "--for 1m --array 1-3%%1 -- sim run 20s")
		next := f.a.submit(carol, "--for 1m --after-any %s -- sim next 1s", f.a.submit(carol, "--for 1m -- sim first 20s"))
		f.awaitStart("run")
		f.awaitStart("first")
		f.a.do(operator, "drain")

		var typing sync.WaitGroup
		for _, id := range []string{array, next} {
			typing.Go(func() {
				o := f.a.try(carol, "wait %s", id)
				assert.Zero(t, o.status, o.err)
				assert.Greater(t, o.took, 2*shortLapse)
			})
		}
		time.Sleep(3 * shortLapse)
		f.a.do(operator, "resume")
		typing.Wait()
	}, withShortLapse)
}
