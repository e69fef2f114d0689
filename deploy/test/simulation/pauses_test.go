package simulation

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/wire"
)

func TestPromise10APauseKeepsNoCoreFromOthers(t *testing.T) {
	for name, c := range map[string]struct {
		job       string
		after     time.Duration // when a pause is under way
		keepsSlot bool
	}{
		"the retry of a program":           {job: "--retries 9 -- sim pausing 1s fail", after: 45 * time.Second},
		"a retry after a reserved start":   {job: "--start now+10s --retries 9 -- sim pausing 1s fail", after: 55 * time.Second},
		"a retry of several machines":      {job: "--machines 2 --retries 9 -- sim pausing 1s fail", after: 50 * time.Second},
		"a retry after a failure to start": {job: "-- sim pausing 1s bad-setup", after: 10 * time.Second},
		"an executor's veto":               {job: "-- sim pausing 1s veto=", after: 55 * time.Minute},
		"a veto of a job with a latest start": {
			job: "--start now/PT2H -- sim pausing 1s veto=", after: 55 * time.Minute, keepsSlot: true,
		},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 1, func(t *testing.T, f *federation) {
				id := f.a.submit(alice, "--cores 2 --for 10m %s", c.job)
				time.Sleep(c.after)
				require.Equal(t, "WAITING", f.a.phase(alice, id))
				asked := time.Now()
				f.a.submit(bob, "--machines 2 --cores 2 --for 10m -- sim other 1s")
				waited := f.awaitStart("other").began.Sub(asked)
				assert.Equal(t, c.keepsSlot, waited > 2*time.Second, "it has waited %s", waited)
			})
		})
	}
}

func TestRunsThatPauseLeaveAnArraysWindow(t *testing.T) {
	var firstEight string
	for index := 1; index <= 8; index++ {
		firstEight += fmt.Sprintf(" fail=%d", index)
	}
	for name, c := range map[string]struct {
		job         string
		least, most int // of its runs have started after 20 s
	}{
		"the first runs fail":       {"--array 1-40 -- sim scan 1s" + firstEight, 40, 40},
		"all runs fail":             {"--array 1-1000 -- sim scan 0s fail", 64, 64 + 8 + 4},
		"all fail, and few may":     {"--array 1-1000 --max-failures 5 -- sim scan 0s fail", 8, 5 + 8 + 4},
		"all fail at another site":  {"--site b --array 1-1000 -- sim scan 0s fail", 64, 64 + 8 + 64}, // until there is news of them
		"the first fail at another": {"--site b --array 1-40 -- sim scan 1s" + firstEight, 40, 40},
		"few may be active at once": {"--array 1-40%8 -- sim scan 1s" + firstEight, 8, 8},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 1+2*strings.Count(c.job, "--site"), func(t *testing.T, f *federation) {
				f.a.submit(alice, "--retries 5 %s", c.job)
				time.Sleep(20 * time.Second)
				started := map[string]bool{}
				for _, s := range f.starts("scan") {
					started[s.index] = true
				}
				assert.GreaterOrEqual(t, len(started), c.least)
				assert.LessOrEqual(t, len(started), c.most)
			})
		})
	}
}

func TestAStalledArraySaysSoFirst(t *testing.T) {
	for name, c := range map[string]struct{ job, runs string }{
		"its pending runs lack funds": {"--array 1-5 -- sim scan 50s", "runs: 0 running, 3 waiting"},
		"its retries lack funds":      {"--array 1-2 --retries 3 -- sim scan 50s fail", "runs: 0 running, 2 waiting (funds: 2)"},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 1, func(t *testing.T, f *federation) {
				f.a.do(operator, "allocate user:carol 125 EUR --reason test")
				id := f.a.submit(carol, "--for 1m %s", c.job)
				time.Sleep(10 * time.Second)
				assert.NotContains(t, f.a.do(carol, "jobs %s", id)+f.a.do(carol, "explain %s", id), "stalled")
				time.Sleep(5 * time.Minute)
				var told wire.Explanation
				require.NoError(t, f.a.get(carol, "/sessions/"+id+"/explanation", &told))
				assert.Regexp(t, `^The array is stalled: .*can't pay`, told.Answer)
				assert.Regexp(t, `^it is stalled \(funds\): .*can't pay`, told.Summary)
				assert.Contains(t, told.Summary, c.runs)
				assert.Contains(t, f.a.do(carol, "jobs %s", id), "stalled (funds)")

				f.a.do(operator, "allocate user:carol 1000 EUR --reason test")
				f.eventually("it goes on", func() bool { return !strings.Contains(f.a.quietly(carol, "jobs "+id).out, "stalled") })
			}, perSecond(nil))
		})
	}
}

func TestAnArrayCountsItsRunsThatPause(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		id := f.a.submit(alice, "--array 1-3 --retries 9 -- sim scan 1s fail")
		time.Sleep(50 * time.Second)
		f.a.do(alice, "hold %s_3", id)
		assert.Contains(t, oneLine(f.a.do(alice, "explain %s", id)), "3 waiting (held: 1, pausing: 2)")
	})
}

func TestRunsThatPauseAtAnotherSiteAreNotRunning(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		id := f.a.submit(alice, "--site b --array 1-3 --retries 9 -- sim scan 10s fail")
		f.a.awaitExplanation(alice, id, "3 running, 0 waiting")
		f.a.awaitExplanation(alice, id, "0 running, 3 waiting")
		f.a.awaitExplanation(alice, id, "3 running, 0 waiting")
	})
}

func TestAnArraySaysThatItIsHeldOrDrained(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		id := f.a.submit(alice, "--array 1-40 -- sim scan 1m")
		time.Sleep(10 * time.Second)
		f.a.do(alice, "hold %s", id)
		answer := func() string {
			var told wire.Explanation
			require.NoError(t, f.a.get(alice, "/sessions/"+id+"/explanation", &told))
			return told.Answer
		}
		assert.Contains(t, answer(), "The array is held")
		f.a.do(alice, "release %s", id)
		f.a.do(operator, "drain")
		assert.NotContains(t, f.a.do(alice, "jobs %s", id), "stalled")
		time.Sleep(2 * time.Minute)
		assert.Contains(t, f.a.do(alice, "jobs %s", id), "stalled (drained)")
		assert.Contains(t, answer(), "The array is stalled: a takes no new work")
	})
}

func TestRunsThatAreHeldBetweenAttemptsAtAnotherSiteLeaveTheWindow(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		const bad = 12
		program := "sim scan 5s"
		for index := 1; index <= bad; index++ {
			program += fmt.Sprintf(" fail=%d", index)
		}
		id := f.a.submit(alice, "--site b --retries 9 --max-failures 1 --array 1-60 -- %s", program)
		time.Sleep(100 * time.Second)
		for index := 1; index <= bad; index++ {
			f.eventually("its pause", func() bool { return f.a.try(alice, "hold %s_%d", id, index).status == 0 })
		}
		f.a.await(alice, id+"_60", "COMPLETED")
	})
}

func TestAnArrayWithRetriesNeedsNoMajority(t *testing.T) {
	simulate(t, 4, func(t *testing.T, f *federation) {
		f.sites[2].kill()
		f.sites[3].kill()
		time.Sleep(time.Minute)
		id := f.a.submit(alice, "--site b --retries 1 --array 1-3 -- sim scan 5m")
		time.Sleep(10 * time.Second)
		assert.Contains(t, oneLine(f.a.do(alice, "explain %s", id)), "3 running")
	})
}
