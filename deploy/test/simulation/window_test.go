package simulation

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/node/config"
)

// Runs that wait for something of their own hold up no others.

func TestPromise26ARunWithANumberedFileHoldsUpNoOther(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		for i, content := range []string{"x", "more than five bytes", "x"} {
			f.a.do(carol, "cp %s home:raw/f%d", f.file("raw", content), i+1)
		}
		array := f.a.submit(carol, "--array 1-3 --data home:raw/f{index} -- sim scan 1s")
		assert.True(t, within(time.Minute, func() bool { return len(f.starts("scan")) == 2 }), "run 3 passes run 2")
		f.a.await(carol, array, "FAILED")
		assert.Equal(t, "COMPLETED", f.a.phase(carol, array+"_3"))
	}, withRules(config.PolicyRule{Name: "bytes", When: "data.exists(d, d.bytes > 5.0)", Then: "deny"}),
		func(c *config.Config) { c.Sessions.Lapse = shortLapse })
}

func TestPromise26RunsAtADrainedSiteHoldUpNoOtherWhereTokensAreExchanged(t *testing.T) {
	simulateExchange(t, func(t *testing.T, f *federation) {
		f.c.do(operator, "drain")
		f.a.submit(alice, "--site b,c --array 1-30 -- sim scan 40s")
		f.awaitStart("scan")
		time.Sleep(15 * time.Second)
		f.b.do(operator, "drain")
		f.c.do(operator, "resume")
		assert.True(t, within(4*time.Minute, func() bool {
			return len(f.startsWhere(func(s start) bool { return s.tag == "scan" && s.site == "c" })) > 0
		}), "c is idle, and 18 runs are pending")
	})
}

func TestPromise26RunsAtABusySiteHoldUpNoOtherWhereTokensAreExchanged(t *testing.T) {
	for _, busy := range []string{"a", "b"} {
		t.Run(busy, func(t *testing.T) {
			simulateExchange(t, func(t *testing.T, f *federation) {
				f.c.do(operator, "drain")
				f.a.submit(alice, "--site %s,c --array 1-40 --for 10m -- sim scan 8m", busy)
				time.Sleep(time.Minute)
				width := len(f.starts("scan"))
				f.c.do(operator, "resume")
				assert.True(t, within(30*time.Second, func() bool { return len(f.starts("scan")) == 2*width }), "c is as large, and idle")
			})
		})
	}
}

func TestPromise26AnArrayWithAFullWindowForgetsADrainThatIsOver(t *testing.T) {
	simulateExchange(t, func(t *testing.T, f *federation) {
		f.c.do(operator, "drain")
		id := f.a.submit(alice, "--site b,c --array 1-40 --for 10m -- sim scan 8m")
		time.Sleep(time.Minute)
		f.b.do(operator, "drain")
		time.Sleep(time.Minute)
		f.a.awaitExplanation(alice, id, "(drained)")
		f.b.do(operator, "resume")
		time.Sleep(90 * time.Second)
		assert.NotContains(t, f.a.do(alice, "queue"), "drained")
	})
}

func TestTheListOfJobsNamesADrainAsTheQueueDoes(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		for range 8 {
			f.a.submit(alice, "--cores 2 --for 10m -- sim scan 8m")
		}
		time.Sleep(time.Minute)
		f.a.do(operator, "drain")
		time.Sleep(15 * time.Minute)
		drained := strings.Count(f.a.do(alice, "queue"), "drained")
		require.NotZero(t, drained)
		jobs := f.a.do(operator, "jobs --all-users")
		assert.Equal(t, drained, strings.Count(jobs, "drained"), jobs)
	})
}

func TestPromise26RunsAtTheirOwnDrainedSiteHoldUpNoOtherWhereTokensAreExchanged(t *testing.T) {
	simulateExchange(t, func(t *testing.T, f *federation) {
		f.c.do(operator, "drain")
		f.a.submit(alice, "--site a,c --array 1-30 -- sim scan 40s")
		time.Sleep(15 * time.Second)
		f.a.do(operator, "drain")
		f.c.do(operator, "resume")
		assert.True(t, within(4*time.Minute, func() bool { return slices.Contains(f.sitesOf("scan"), "c") }))
	})
}

func TestPromise26AFollowerInTheMiddleHasItsOwnLapse(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		first := f.a.submit(carol, "--array 1-2 -- sim first 1m")
		gate := f.a.submit(carol, "--name gate --array 1-3 --after %s -- sim gate 1s", first)
		f.a.do(carol, "hold %s_2", gate)
		f.a.do(carol, "hold %s_3", gate)
		second := f.a.submit(carol, "--memory 2 --after-each gate -- sim second 1s")
		f.a.addRule("mistake", "memory.min > 1.0")
		f.a.await(carol, gate+"_1", "COMPLETED")
		time.Sleep(90 * time.Second)
		f.a.do(carol, "release %s_2", gate)
		time.Sleep(75 * time.Second)
		assert.NotEqual(t, "FAILED", f.a.phase(carol, second+"_2"), "it has been due for 75 s of a lapse of 120 s")
	}, func(c *config.Config) { c.Sessions.Lapse = shortLapse })
}

func TestPromise26EachRunHasItsOwnLapse(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		first := f.a.submit(carol, "--array 1-2 -- sim first 1m")
		f.a.do(carol, "hold %s_2", f.a.submit(carol, "--name gate --array 1-2 --after %s -- sim gate 1s", first))
		second := f.a.submit(carol, "--memory 2 --after-each gate -- sim second 1s")
		deny := func(rules ...config.PolicyRule) { f.a.reconfigure(withRules(rules...)) }
		deny(config.PolicyRule{Name: "mistake", When: "memory.min > 1.0", Then: "deny"})
		f.a.await(carol, second+"_1", "FAILED")
		assert.NotContains(t, f.a.do(carol, "queue"), "no site", "the other run waits only for its predecessor")
		f.a.do(carol, "release gate")
		time.Sleep(shortLapse / 2)
		deny()
		f.a.await(carol, second+"_2", "COMPLETED")
	}, func(c *config.Config) { c.Sessions.Lapse = shortLapse })
}

func TestPromise26ASiteThatIsDownHoldsUpOnlyTheRunsThatNeedIt(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		const files = 40
		for i := range files {
			f.a.do(alice, "cp %s home@%s:raw/f%02d", f.file("raw", "x"), f.sites[i%2].name, i)
		}
		array := f.a.submit(alice, "--each home@*:raw/* -- sim scan 10s")
		f.b.kill()
		f.eventually("the runs at a", func() bool {
			return len(f.startsWhere(func(s start) bool { return s.tag == "scan" && s.site != "b" })) >= files/2
		})
		f.b.start()
		f.a.await(alice, array, "COMPLETED")
	})
}

func TestPromise26AnArrayKeepsItsWindowWhileItsRunsWaitInABatchSystem(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.fillBatch(true)
		array := f.a.submit(carol, "--array 1-60 --for 1m --memory 2 -- sim scan 1s")
		time.Sleep(10 * time.Minute)
		assert.LessOrEqual(t, len(f.a.documents(carol, "partOf="+array)), 16, "the others wait in the array")
		f.a.fillBatch(false)
		f.a.await(carol, array, "COMPLETED")
	})
}

func TestPromise26AnArrayKeepsItsWindowDuringADrainThatHasAnEnd(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		array := f.a.submit(carol, "--array 1-60 -- sim scan 40s")
		f.awaitStart("scan")
		time.Sleep(10 * time.Second)
		before := len(f.a.documents(carol, "partOf="+array))
		require.LessOrEqual(t, before, 16, "4 run, and 8 wait")
		f.a.do(operator, "drain --to 2h")
		time.Sleep(2 * time.Minute)
		assert.LessOrEqual(t, len(f.a.documents(carol, "partOf="+array)), before+16, "the others wait in the array")
	})
}

func TestPromise26AnArrayKeepsItsWindowWhileTheSiteOfItsDirectoryIsDrained(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.b.do(alice, "cp %s home:set/", f.file("vis", "x"))
		array := f.a.do(alice, "run --detach --workdir home@b:set --array 1-60 -- sim scan 40s")
		f.awaitStart("scan")
		time.Sleep(10 * time.Second)
		before := len(f.a.documents(alice, "partOf="+array))
		require.LessOrEqual(t, before, 16, "4 run, and 8 wait")
		f.b.do(operator, "drain --to 2h")
		time.Sleep(4 * time.Minute)
		assert.LessOrEqual(t, len(f.a.documents(alice, "partOf="+array)), before+16, "the others wait in the array")
	}, withShared)
}

func TestPromise26AllRunsOfALargeArrayAreGivenUpAfterOneLapse(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		const runs = 50
		for i := range runs {
			f.a.do(carol, "cp %s home:raw/f%d", f.file("raw", "x"), i+1)
		}
		gate := f.a.submit(carol, "-- sim gate 2m")
		array := f.a.submit(carol, "--memory 2 --after %s --array 1-%d --data home:raw/f{index} -- sim scan 1s", gate, runs)
		f.a.addRule("mistake", "memory.min > 1.0")
		f.a.await(carol, gate, "COMPLETED")
		time.Sleep(shortLapse + 70*time.Second)
		assert.Equal(t, "FAILED", f.a.phase(carol, array), "no site has been fit for any run for 190 s of a lapse of 120 s")
	}, func(c *config.Config) { c.Sessions.Lapse = shortLapse })
}

func TestPromise26AnArrayKeepsItsWindowWhileTheInputOfAllItsRunsIsAway(t *testing.T) {
	simulateExchange(t, func(t *testing.T, f *federation) {
		f.b.do(alice, "cp %s home:sky", f.file("sky", "M33"))
		f.a.occupy(time.Minute)
		array := f.a.submit(alice, "--site a --array 1-60 --data home@b:sky -- sim fit 1s")
		time.Sleep(10 * time.Second)
		f.b.fillDisk(true)
		time.Sleep(10 * time.Minute)
		started := len(f.starts("fit"))
		f.b.fillDisk(false)
		submitted := len(f.a.documents(alice, "partOf="+array))
		require.Zero(t, started, "the input can't be read")
		assert.LessOrEqual(t, submitted, 24, "the others wait in the array, and hold no budget")
	})
}
