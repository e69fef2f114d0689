package simulation

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/node/config"
)

// expireResults does what the site's executors and its sweeper do after the retention, and waits for the node to notice.
func (s *site) expireResults() {
	for _, area := range []string{"work", "files"} {
		dirs, err := filepath.Glob(filepath.Join(s.config.Data, area, "????????-*"))
		require.NoError(s.f.t, err)
		for _, dir := range dirs {
			require.NoError(s.f.t, os.RemoveAll(dir))
		}
	}
	time.Sleep(2 * s.config.Uploads.Retention)
}

func (f *federation) indicesOf(tag string) (indices []string) {
	for _, s := range f.starts(tag) {
		indices = append(indices, s.index)
	}
	return indices
}

func TestRerunRepeatsOnlyTheRunsWhoseResultsWereDeleted(t *testing.T) {
	simulate(t, 2, func(t *testing.T, f *federation) {
		array := f.b.submit(alice, "--site a --array 1-4%%1 -- sim six 1s")
		for _, index := range []string{"2", "3", "2"} {
			f.b.do(alice, "wait %s", array)
			var runs struct{ Sessions []document }
			require.NoError(t, f.b.get(alice, fmt.Sprintf("/sessions?partOf=%s&part=%s", array, index), &runs))
			require.Len(t, runs.Sessions, 1)
			f.b.do(alice, "rm -r --even-if-needed session:%s", runs.Sessions[0].Meta.UUID)
			array = f.b.do(alice, "rerun --detach --failed %s", array)
		}
		f.b.do(alice, "wait %s", array)
		assert.Equal(t, []string{"1", "2", "3", "4", "2", "3", "2"}, f.indicesOf("six"))

		f.b.do(alice, "files %s --download %s", array, f.path("all"))
		assert.Len(t, resultsIn(readTree(f.path("all")), ""), 4)
		f.b.do(alice, "run --data session:%s:/input/six -- sim merge 1s", array)
		assert.Len(t, resultsIn(f.starts("merge")[0].inputs, ""), 4)
	})
}

func TestPromise14ExpiredResultsAreGoneForEveryCommand(t *testing.T) {
	forBothExecutors(t, 2, func(t *testing.T, f *federation, _ string) {
		job := f.b.submit(alice, "--site a -- sim fit 1s")
		array := f.b.submit(alice, "--site a --array 1-3%%1 -- sim run 1s fail=3")
		sent := f.b.do(alice, "run --detach --site a --output /output=home@a:out{index}/ --array 1-2%%1 -- sim sent 1s fail=2")
		delivered := f.b.do(alice, "run --detach --site a --output /output=home@a:single/ -- sim delivered 1s")
		f.b.try(alice, "wait %s %s %s %s", job, array, sent, delivered)
		f.a.expireResults()

		listed := oneLine(f.b.do(alice, "files -o json %s", job))
		assert.Contains(t, listed, "have expired")
		assert.NotContains(t, listed, "output/result")
		assert.Contains(t, f.b.try(alice, "files -o json %s", array).out, "have expired", "one run ends no listing")
		f.b.refusesWith(alice, "have expired", "files %s --download %s", job, f.path("got"))
		f.b.refusesWith(alice, "nothing of it has failed", "rerun --failed %s", delivered)
		f.b.refusesWith(alice, "`starling rerun "+delivered+"`", "run --data session:%s -- sim plot 1s", delivered)
		f.b.refusesWith(alice, "starling rerun "+job, "run --data session:%s -- sim plot 1s", job)
		assert.Empty(t, f.starts("plot"))
		f.b.do(alice, "rerun --failed %s", job)

		f.b.try(alice, "rerun --failed %s", array)
		assert.Equal(t, []string{"1", "2", "3", "1", "2", "3"}, f.indicesOf("run"))
		f.b.try(alice, "rerun --failed %s", sent)
		assert.Equal(t, []string{"1", "2", "2"}, f.indicesOf("sent"), "its results are safe in the home")
	}, keepResultsShortly)
}

// Nodes of release 0.6 can repeat only all runs of a site.
func TestPromise13AnExpiryRepeatsNoRunUntilAnUpgradeIsFinalised(t *testing.T) {
	simulateWithLog(t, 8, 2, func(t *testing.T, f *federation) {
		array := f.a.submit(alice, "--site a --array 1-3%%1 -- sim run 1s fail=3")
		f.a.try(alice, "wait %s", array)
		f.a.expireResults()
		f.a.try(alice, "rerun --failed %s", array)
		assert.Equal(t, []string{"1", "2", "3", "3"}, f.indicesOf("run"))
	}, keepResultsShortly)
}

func TestPromise28ResultsHaveNotExpiredWhileTheirFileSystemStalls(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		job := f.a.submit(alice, "-- sim fit 1s")
		f.a.do(alice, "wait %s", job)
		resume := f.a.stallShared()
		f.a.stop()
		f.a.startNode()
		time.Sleep(3 * time.Minute)
		assert.NotContains(t, f.a.do(alice, "jobs -o json %s", job), ivoa.MessageResultsExpired)
		resume()
		time.Sleep(3 * time.Minute)
		f.a.do(alice, "files %s", job)
	}, withShared, keepResultsShortly)
}

func TestAJobAfterAnyEndRunsThoughNoRunHasCompleted(t *testing.T) {
	simulate(t, 2, func(t *testing.T, f *federation) {
		array := f.a.submit(alice, "--array 1-2 -- sim run 20s fail")
		for range 2 { // before the array's end, and after it
			o := f.b.try(alice, "run --after-any %s --data session:%[1]s:/input/runs -- sim report 1s", array)
			require.Zero(t, o.status, o.err)
			assert.Contains(t, oneLine(o.err), "none of its runs has completed")
		}
		assert.Empty(t, f.starts("report")[0].inputs)
		f.b.refusesWith(alice, "is FAILED", "run --data session:%s -- sim plot 1s", array)
	})
}

func TestOneRunsMissingInputRefusesNoRerunOfOthers(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.do(alice, "cp %s %s home:", f.file("in1", "1"), f.file("in3", "3"))
		array := f.a.submit(alice, "--array 1-3%%1 --data home:in{index} -- sim run 1s needs=2")
		f.a.try(alice, "wait %s", array)
		f.a.do(alice, "rm home:in1")

		o := f.a.try(alice, "rerun --failed --memory 2 %s", array)
		assert.Equal(t, []string{"1", "3", "3"}, f.indicesOf("run"))
		assert.Regexp(t, "run 1 .*in1", oneLine(o.err))
		assert.Equal(t, succeeded, f.starts("run")[2].end)
	})
}

func TestTheRerunOfARunWaitsForItsArraysPredecessors(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		first := f.a.submit(alice, "--for 5m -- sim first 1m")
		array := f.a.submit(alice, "--array 1-2 --after %s -- sim run 1s", first)
		f.a.do(alice, "cancel %s_2", array)
		f.a.do(alice, "rerun %s_2", array)
		require.Equal(t, succeeded, f.starts("first")[0].end)
	})
}

func TestAJobThatIsSubmittedOnHoldKeepsItsPrice(t *testing.T) {
	simulate(t, 2, func(t *testing.T, f *federation) {
		price := func(id string) float64 {
			var job struct{ Costs []struct{ Max float64 } }
			require.NoError(t, f.a.get(alice, "/sessions/"+id, &job))
			return job.Costs[0].Max
		}
		timing := fmt.Sprintf(`"requested": {"duration": "PT4M"}, "timing": {"kind": %q}`, ivoa.KindHeldTiming)
		held := f.a.do(alice, "run --detach -f %s", f.file("held.json", timedRequest("held", "held", timing)))
		agreed := price(held)
		for s, factor := range map[*site]config.Decimal{f.a: "100", f.b: "60"} {
			s.kill()
			s.config.Tariff.Daily = []config.Daily{{From: "00:00", To: "12:00", Factor: factor}}
			s.start()
			f.settle()
		}

		f.a.do(alice, "extend %s 1m", held)
		f.a.do(alice, "release %s", held)
		f.a.do(alice, "wait %s", held)
		assert.InEpsilon(t, agreed*5/4, price(held), 0.02)
		assert.Greater(t, price(f.a.submit(alice, "--for 4m -- sim new 1s")), 50*agreed)
	})
}

func TestAProgramWithAnExitStatusHasNotCompleted(t *testing.T) {
	for name, saving := range map[string]time.Duration{"at once": 0, "its time is up while it saves": 10*time.Minute + 10*time.Second} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 1, func(t *testing.T, f *federation) {
				o := f.a.despatchToOutsider(alice, outsiderCores, "")
				o.workAndReport(time.Second)
				o.pass(saving)
				o.states = func(c *despatch.Completion) { c.ExitCode, c.Cause = new(1), despatch.CauseExit }
				o.complete()
				f.a.refusesWith(alice, "FAILED", "wait %s", o.attempt.Session.UUID)
				assert.Equal(t, "FAILED", f.a.attempts()[0].Phase)
			})
		})
	}
}
