package simulation

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/node/config"
)

func TestAJobGoesOnOverItsTimeLimit(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		for flags, runs := range map[string]int{"--site b": 1, "--array 1-2": 2} {
			id := f.a.submit(alice, "--requeue --for 1m %s -- sim solve 1h saves resumes", flags)
			f.a.await(alice, id, "COMPLETED")
			f.settle()
			if runs == 1 {
				assert.Contains(t, f.c.do(alice, "sessions %s", id), "for 2 attempts")
			}
			last := f.c.try(alice, "logs %s", id)
			assert.Equal(t, runs, countLines(last.out))
			assert.Contains(t, last.err, "--all-attempts")
			assert.Equal(t, 2*runs, countLines(f.c.do(alice, "logs --all-attempts %s", id)))
		}
	})
}

func countLines(text string) int { return strings.Count(strings.TrimSpace(text), "\n") + 1 }

func TestARequeuedJobCanGoOnAtAnotherSite(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		id := f.a.submit(alice, "--requeue --for 2m -- sim solve 1h saves resumes")
		f.a.await(alice, id, "RUNNING")
		for _, s := range []*site{f.a, f.b, f.c} {
			if len(f.startsWhere(func(x start) bool { return x.site == s.name })) > 0 {
				s.do(operator, "drain")
			}
		}
		f.a.await(alice, id, "COMPLETED")
		f.settle()
		starts := f.startsWhere(func(s start) bool { return s.id == id })
		require.Len(t, starts, 2)
		require.NotEqual(t, starts[0].site, starts[1].site)
		assert.Equal(t, starts[0].result(), starts[1].checkpoint)
		logs := f.c.try(alice, "logs --all-attempts %s", id)
		assert.Equal(t, 1, logs.status)
		assert.Contains(t, logs.err, "has left that site")
	})
}

func TestRequeuesEnd(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.a.do(operator, "allocate user:carol 0.04 core-hours --reason test")
		f.settle()
		var probe struct{ Costs []struct{ Max float64 } }
		require.NoError(t, f.a.get(alice, "/sessions/"+f.a.submit(alice, "--site a --for 1m -- sim probe 1s"), &probe))
		const limited = "--site a --for 1m "
		poor := f.a.submit(carol, limited+"--requeue -- sim poor 1h saves")
		for id, want := range map[string]struct {
			starts int
			why    string
		}{
			f.a.submit(alice, limited+"-- sim unasked 1h saves"):              {1, "ask for more"},
			f.a.submit(alice, limited+"--requeue -- sim stateless 1h"):        {1, "no new state"},
			f.a.submit(alice, limited+"--requeue -- sim stuck 1h saves-once"): {2, "no new state"},

			f.a.submit(alice, limited+"--requeue --max-cost %g -- sim dear 1h saves", 3.8*probe.Costs[0].Max): {3, "its maximum is"},
		} {
			f.a.await(operator, id, "FAILED")
			assert.Len(t, f.startsWhere(func(s start) bool { return s.id == id }), want.starts, want.why)
			assert.Contains(t, strings.Join(strings.Fields(f.a.try(operator, "sessions %s", id).err), " "), want.why)
		}
		f.a.awaitExplanation(carol, poor, "it waits (funds)")
		assert.Regexp(t, `^job .* WAITING it has waited \S+ it waits \(funds\)`, oneLine(f.a.do(carol, "explain %s", poor)))
		assert.Len(t, f.starts("poor"), 2)
	})
}

func TestTheMaximumCostOfAMovingJobCoversItsEarlierAttempts(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		var probe struct{ Costs []struct{ Max float64 } }
		require.NoError(t, f.a.get(alice, "/sessions/"+f.a.submit(alice, "--site a --for 1m -- sim probe 1s"), &probe))
		f.b.do(operator, "drain")
		f.c.do(operator, "drain")
		id := f.a.submit(alice, "--for 1m --requeue --max-cost %g -- sim solve 1h saves", 3.8*probe.Costs[0].Max)
		f.awaitStart("solve")
		f.a.do(operator, "drain")
		f.b.do(operator, "resume")
		time.Sleep(2 * time.Minute)
		require.Len(t, f.starts("solve"), 1, "the rest doesn't pay for an attempt at b")
		f.c.do(operator, "resume")
		f.a.await(alice, id, "FAILED")
		assert.Len(t, f.starts("solve"), 3, "the first attempt counts only once at c")
	}, func(c *config.Config) {
		if c.Name == "b" {
			c.Tariff.Daily = []config.Daily{{From: "23:00", To: "11:00", Factor: "3.5"}, {From: "11:00", To: "23:00", Factor: "3.5"}}
		}
	})
}
