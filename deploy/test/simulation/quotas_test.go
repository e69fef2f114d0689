package simulation

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/ivoa"
	"starling/node/config"
)

// submitSeries submits a series of Carol's at a.
func (f *federation) submitSeries(job, interval string, runs int) string {
	return f.submitEdited(carol, job, func(request map[string]any) {
		request["schedule"].(map[string]any)["timing"] = map[string]any{"kind": "urn:starling:timing:minimum-interval-1.0", "interval": interval, "maximum": runs}
	})
}

// coreHoursUsed is what a quota of one core hour has counted of Carol's.
func (f *federation) coreHoursUsed() string {
	used := regexp.MustCompile(`has booked [\d.]+`).FindString(oneLine(f.a.try(carol, "run --detach --for 59m -- sim other 1s").err))
	require.NotEmpty(f.t, used)
	return used
}

func withOneCoreHour(c *config.Config) {
	withQuota(config.Quota{CoreHours: new(1.0), Period: 24 * time.Hour})(c)
}

func TestPromise26ASeriesCountsTheTimeThatItsRunsHaveHad(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		id := f.submitSeries("--for 20m -- sim brief 2s", "PT1S", 5)
		within(5*time.Minute, func() bool { return ended(f.a.phase(carol, id)) })
		assert.Len(t, f.starts("brief"), 5, "ten seconds of a core hour: %s", f.a.try(carol, "explain %s", id).out)
	}, withOneCoreHour)
}

func TestPromise26ARestartCountsTheLastRunOfASeriesOnce(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.await(carol, f.submitSeries("--for 5m -- sim twice 2m", "PT1S", 2), "COMPLETED")
		before := f.coreHoursUsed()
		f.a.reconfigure(func(*config.Config) {})
		assert.Equal(t, before, f.coreHoursUsed())
	}, withOneCoreHour)
}

func TestPromise26ARestartDoesNotCountTheWaitOfACancelledRetry(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		id := f.a.submit(carol, "--requeue --for 10m -- sim solve 2m flaky")
		f.awaitStart("solve")
		time.Sleep(110 * time.Second)
		f.a.awaitExplanation(carol, id, "next try at")
		f.a.do(carol, "hold %s", id)
		time.Sleep(6 * time.Minute)
		f.a.do(carol, "cancel %s", id)
		before := f.coreHoursUsed()
		f.a.reconfigure(func(*config.Config) {})
		assert.Equal(t, before, f.coreHoursUsed())
	}, withOneCoreHour)
}

func TestPromise26AChangeOfCoresLeavesEarlierAttemptsAsTheyWere(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		id := f.a.submit(carol, "--requeue --cores 2 --for 5m -- sim solve 4m flaky")
		f.awaitStart("solve")
		time.Sleep(230 * time.Second)
		f.a.awaitExplanation(carol, id, "next try at")
		f.a.do(carol, "hold %s", id)
		f.a.do(carol, "change %s --cores 1", id)
		f.a.do(carol, "cancel %s", id)
		f.a.await(carol, id, "CANCELLED")
		assert.Regexp(t, `has booked 0\.13`, f.coreHoursUsed(), "two cores for four minutes")
	}, withOneCoreHour)
}

func TestPromise26AQuotaOfCoreHoursCountsEveryAttempt(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		id := f.a.submit(carol, "--requeue --for 1m -- sim solve 1h saves")
		f.a.awaitExplanation(carol, id, "it waits (quota)")
		assert.Len(t, f.starts("solve"), 2)
		assert.Contains(t, f.a.try(carol, "run --detach --for 1m -- sim other 1s").err, "core hours")
	}, withQuota(config.Quota{CoreHours: new(0.045), Period: 24 * time.Hour}))
}

func TestPromise26AQuotaDoesNotCountAJobAgainstItself(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		fillers := f.a.occupy(time.Minute)
		id := f.a.submit(carol, "--cores 2 -- sim first 1s")
		f.a.do(carol, "change %s --cores 1", id)
		f.a.await(carol, f.a.submit(carol, "--cores 2 --after %s -- sim second 1s", id), "COMPLETED")
		assert.Equal(t, "COMPLETED", f.a.phase(operator, fillers[0]))
	}, func(c *config.Config) {
		c.Policy.Quotas = []config.Quota{{For: "user", Name: carol.User, Cores: new(int64(2))}}
	})
}

func TestPromise26ARetryWithMoreCountsItsEarlierAttempts(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		id := f.a.submit(carol, "--retry-with-more 1 --for 1m -- sim solve 1h")
		f.a.awaitExplanation(carol, id, "it waits (quota)")
		assert.Len(t, f.starts("solve"), 1)
	}, withQuota(config.Quota{CoreHours: new(0.045), Period: 24 * time.Hour}))
}

func TestPromise26ARestartForgetsNoAttemptOfARetryWithMore(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.await(carol, f.a.submit(carol, "--retry-with-more 1 --for 5m -- sim solve 4m needs=2"), "COMPLETED")
		before := f.coreHoursUsed()
		assert.Regexp(t, `has booked 0\.13`, before, "two attempts of four minutes")
		f.a.reconfigure(func(*config.Config) {})
		assert.Equal(t, before, f.coreHoursUsed())
	}, withOneCoreHour)
}

func (f *federation) submitEdited(u user, job string, edit func(request map[string]any), options ...string) string {
	var request map[string]any
	require.NoError(f.t, json.Unmarshal([]byte(f.a.do(u, "run --print-request -o json %s", job)), &request))
	edit(request)
	encoded, err := json.Marshal(request)
	require.NoError(f.t, err)
	return f.a.do(u, "run --detach %s -f %s", strings.Join(options, " "), f.file("request.json", string(encoded)))
}

func TestPromise26ASeriesDoesNotCountTheSendingOfItsResultsAsCoreTime(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.b.do(operator, "drain")
		f.c.do(operator, "drain")
		id := f.submitSeries("--for 1m --output /output=home@b:fit/ -- sim fit 10s", "PT1S", 2)
		require.Equal(t, "a", f.awaitStart("fit").site)
		f.b.kill()
		f.a.await(carol, id, "RELEASING")
		time.Sleep(7 * time.Minute)
		f.b.start()
		again := within(10*time.Minute, func() bool { return len(f.starts("fit")) == 2 })
		assert.True(t, again, "it has had ten seconds of six core minutes: %s", f.a.try(carol, "explain %s", id).out)
	}, withQuota(config.Quota{CoreHours: new(0.1), Period: 24 * time.Hour}))
}

func TestPromise26QuotasDoNotCountVacatedCores(t *testing.T) {
	t.Run("cores", func(t *testing.T) {
		simulate(t, 1, func(t *testing.T, f *federation) {
			f.a.useOnly(worker)
			f.a.produce(alice, 850)
			f.a.submit(alice, "--cores 2 --for 30m -- sim scan 20s writes=300")
			f.awaitStall()
			o := f.a.try(bob, "run --detach --output /output -- sim small 1s")
			assert.Zero(t, o.status, "bob has room, and no program of the proposal runs: %s", o.err)
		}, smallUploads, func(c *config.Config) {
			c.Policy.Quotas = []config.Quota{{For: "proposal", Cores: new(int64(2))}}
		})
	})
	t.Run("core hours", func(t *testing.T) {
		simulate(t, 1, func(t *testing.T, f *federation) {
			f.a.useOnly(worker)
			first := f.a.submit(alice, "--for 1m -- sim make 1s writes=850")
			f.a.await(alice, first, "COMPLETED")
			id := f.a.submit(alice, "--cores 2 --for 20m -- sim scan 20s writes=300")
			f.awaitStall()
			time.Sleep(8 * time.Minute)
			f.a.do(alice, "rm -r session:%s", first)
			f.a.await(alice, id, "COMPLETED")
			o := f.a.try(alice, "run --detach --for 50m -- sim other 1s")
			assert.Zero(t, o.status, "she has had two cores for 20 s: %s", o.err)
		}, smallUploads, withOneCoreHour)
	})
}

func TestPromise26ARestartDoesNotCountTheSendingOfResultsAsCoreTime(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		used := func() string {
			refusal := oneLine(f.a.try(carol, "run --detach --site a --for 59m -- sim other 1s").err)
			booked := regexp.MustCompile(`has booked [\d.]+`).FindString(refusal)
			require.NotEmpty(t, booked, refusal)
			return booked
		}
		id := f.a.do(carol, "run --detach --site a --for 30m --output /output=home@b:fit/ -- sim fit 2m")
		f.awaitStart("fit")
		f.b.kill()
		f.a.await(carol, id, "RELEASING")
		time.Sleep(7 * time.Minute)
		before := used()
		f.a.reconfigure(func(*config.Config) {})
		assert.Equal(t, before, used(), "while the results are being sent")
		f.b.start()
		f.a.await(carol, id, "COMPLETED")
		f.a.reconfigure(func(*config.Config) {})
		assert.Equal(t, before, used())
	}, withOneCoreHour)
}

func TestPromise26SendingTheResultsOfASeriesAgainCountsNoCoreHours(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.do(carol, "cp %s home:out/result/inner", f.file("inner", "x")) // a directory is in the way of the file "result"
		id := f.submitSeries("--for 5m --output /output=home@a:out/ -- sim twice 2m", "PT1S", 2)
		f.eventually("the series' end", func() bool { return ended(f.a.phase(carol, id)) })
		require.Equal(t, "FAILED", f.a.phase(carol, id), "the test needs a delivery that is refused")
		before := f.coreHoursUsed()
		f.a.try(carol, "send %s", id)
		time.Sleep(time.Minute)
		assert.Equal(t, before, f.coreHoursUsed())
	}, withOneCoreHour)
}

func TestPromise9AHeldJobThatCannotMoveIsToldWhyItsSiteRefuses(t *testing.T) {
	simulateExchange(t, func(t *testing.T, f *federation) {
		f.a.submit(bob, "--site a -- sim first 10m")
		request := f.file("held.json", timedRequest("fit", "fit", fmt.Sprintf(`"timing": {"kind": %q}`, ivoa.KindHeldTiming)))
		f.a.refusesWith(bob, "may have 1 session", "run --detach -f %s", request)
		f.a.diskLow.Store(true)
		f.a.refusesWith(alice, "disk", "run --detach -f %s", request)
	}, withQuota(config.Quota{Name: bob.User, Sessions: new(int64(1))}))
}
