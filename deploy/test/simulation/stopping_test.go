package simulation

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestPromise14AfterAnyWaitsUntilItsPredecessorHasStopped(t *testing.T) {
	for name, c := range map[string]struct{ flags, cancel, after string }{
		"job":            {},
		"array":          {flags: "--array 1"},
		"its only run":   {flags: "--array 1", cancel: "_1"},
		"run":            {flags: "--array 1", cancel: "_1", after: "_1"},
		"run of a whole": {flags: "--array 1", after: "_1"},
	} {
		for _, sites := range []string{"aaa", "abc", "abb"} { // of the first node, the program, and the successor's node
			for _, late := range []bool{false, true} {
				t.Run(fmt.Sprintf("%s, %s, submitted after the cancel: %t", name, sites, late), func(t *testing.T) {
					simulate(t, 3, func(t *testing.T, f *federation) {
						project, next := "", ""
						if late { // an inherited directory would have it wait in any case
							project = f.inProject()
						}
						first := f.a.submit(alice, "%s %s --site %c -- sim flag 5m linger", project, c.flags, sites[1])
						follow := func() {
							next = f.site(sites[2:]).submit(alice, "%s --after-any %s%s -- sim report 1s", project, first, c.after)
						}
						index := f.awaitStart("flag").index
						if !late {
							follow()
						}
						f.a.do(alice, "cancel %s%s", first, c.cancel)
						if late {
							time.Sleep(lingerTime / 2)
							follow()
						}
						f.a.await(alice, next, "COMPLETED")
						flag, report := f.starts("flag")[0], f.starts("report")[0]
						require.Equal(t, stopped, flag.end)
						assert.WithinRange(t, report.began, flag.ended, flag.ended.Add(15*time.Second))
						assert.Equal(t, late, strings.Contains(report.workdir["vis"+index], "flag"))
					})
				})
			}
		}
	}
}

func TestPromise24ARerunAndWaitLetACancelledJobSaveInItsDirectory(t *testing.T) {
	for _, flags := range []string{"", "--array 1"} {
		for _, command := range []string{"rerun --detach --failed", "wait"} {
			t.Run(command+" "+flags, func(t *testing.T) {
				simulate(t, 3, func(t *testing.T, f *federation) {
					first := f.a.submit(alice, "%s %s -- sim solve 5m linger", f.atSite(), flags)
					f.awaitStart("solve")
					f.a.do(alice, "cancel %s", first)
					o := f.c.try(alice, "%s %s", command, first)
					assert.Equal(t, command == "wait", o.status == 1, o.err)
					assert.Equal(t, stopped, f.starts("solve")[0].end)
				})
			})
		}
	}
}

func TestPromise24ARerunWaitsForAnEarlierRerunThatIsSaving(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		first := f.a.submit(alice, "%s -- sim solve 1m linger", f.atSite())
		f.a.await(alice, first, "COMPLETED")
		second := f.a.do(alice, "rerun --detach %s", first)
		f.awaitStarts("solve", 2)
		f.a.do(alice, "cancel %s", second)
		f.c.do(alice, "rerun --detach %s", first)
		assert.Equal(t, stopped, f.starts("solve")[1].end)
	})
}

func TestPromise24AStepThatIsNotRunLetsNoLaterOneStartEarly(t *testing.T) {
	for after, flags := range map[string]string{"--after": "", "--after-each": "--array 1"} {
		t.Run(after, func(t *testing.T) {
			simulate(t, 3, func(t *testing.T, f *federation) {
				obs := f.atSite()
				solve := f.a.submit(alice, "%s %s -- sim solve 5m linger", obs, flags)
				image := f.a.submit(alice, "%s %s -- sim image 1s", after, solve)
				report := f.a.submit(alice, "%s --after-any %s -- sim report 1s", obs, image)
				f.awaitStart("solve")
				f.a.do(alice, "cancel %s", solve)
				f.awaitStart("report")
				assert.Equal(t, stopped, f.starts("solve")[0].end)
				f.a.await(alice, report, "COMPLETED")
			})
		})
	}
}

func TestAStepThatSharesNoDirectoryFailsWhileItsPredecessorSaves(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		solve := f.a.submit(alice, "-- sim solve 5m linger")
		image := f.a.submit(alice, "--after %s -- sim image 1s", solve)
		f.awaitStart("solve")
		f.a.do(alice, "cancel %s", solve)
		f.a.await(alice, image, "FAILED")
		assert.Empty(t, f.starts("solve")[0].end)
	})
}

func TestTheFilesOfACancelledArrayAreListedWhenTheyAreSaved(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		id := f.a.submit(alice, "--array 1-2 -- sim fit 5m linger")
		f.awaitStarts("fit", 2)
		f.a.do(alice, "cancel %s", id)
		assert.Contains(t, f.a.do(alice, "files %s", id), "2/output/result")
	})
}

func TestAfterAnyReadsWhatACancelledJobHasSaved(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		first := f.a.submit(alice, "--site b -- sim fit 5m linger")
		f.awaitStart("fit")
		f.a.do(alice, "cancel %s", first)
		assert.Contains(t, f.b.do(alice, "ls starling://b/sessions/%s/output/", first), "result", "a reader waits")
		first = f.a.submit(alice, "--site b -- sim again 5m linger")
		fit := f.awaitStart("again")
		f.a.do(alice, "cancel %s", first)
		f.c.await(alice, f.c.submit(alice, "--after-any %s --data session:%[1]s -- sim report 1s", first), "COMPLETED")
		assert.Equal(t, []string{fit.result()}, resultsIn(f.starts("report")[0].inputs, ""))
	})
}

func TestAfterAnyGoesOnIfItsPredecessorsSiteIsLostWhileThatStops(t *testing.T) {
	for _, flags := range []string{"", "--array 1-2"} {
		t.Run(flags, func(t *testing.T) {
			simulate(t, 3, func(t *testing.T, f *federation) {
				first := f.a.submit(alice, "%s --site b -- sim fit 5m linger", flags)
				next := f.a.submit(alice, "--after-any %s -- sim report 1s", first)
				f.awaitStart("fit")
				f.a.do(alice, "cancel %s", first)
				time.Sleep(lingerTime / 2)
				f.b.powerOff()
				f.a.await(alice, next, "COMPLETED")
			})
		})
	}
}

func TestACancelledRunCountsForItsArraysLimitUntilItHasStopped(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		id := f.a.submit(alice, "--site b --array 1-2%%1 -- sim scan 1m linger")
		f.awaitStart("scan")
		f.a.do(alice, "cancel %s_1", id)
		f.awaitStarts("scan", 2)
		assert.Equal(t, stopped, f.starts("scan")[0].end)
	})
}
