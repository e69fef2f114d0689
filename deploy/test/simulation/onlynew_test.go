package simulation

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const nightly = "run --detach --name nightly --output /output/result=home@a:products/{stem}.fits --unless-exists home@a:products/{stem}.fits "

// observe puts files into the directory raw of Alice's home at a site.
func (f *federation) observe(at *site, names ...string) {
	for _, name := range names {
		at.do(alice, "cp %s home:raw/%s.ms", f.file(name+".ms", name), name)
	}
}

// processed counts the starts of some programs by their files or values.
func (f *federation) processed(tags ...string) map[string]int {
	counts := map[string]int{}
	for _, tag := range tags {
		for _, s := range f.starts(tag) {
			counts[s.env["STARLING_VALUE"]+strings.TrimSuffix(path.Base("/"+s.env["STARLING_FILE"]), "/")]++
		}
	}
	return counts
}

func TestFiveNightsProcessEachGoodObservationOnce(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		night := func(at *site, program string) outcome {
			return at.try(alice, "%s --for 3h --each home@*:raw/*.ms -- sim night %s", nightly, program)
		}
		f.observe(f.a, "bad", "n1a")
		f.observe(f.b, "n1b")
		first := night(f.a, "1m fail=1")
		f.a.await(alice, first.out, "FAILED")

		f.observe(f.c, "n2")
		second := night(f.a, "4m fail=1")
		assert.Contains(t, second.err, "left out: 2 whose product exists")
		f.awaitStarts("night", 5)

		f.observe(f.b, "n3")
		overlapping := night(f.b, "1m")
		assert.Contains(t, overlapping.err, "left out: 2 whose product exists, and 2 that an unfinished array has")
		f.a.await(alice, overlapping.out, "COMPLETED")
		f.a.await(alice, second.out, "FAILED")

		f.observe(f.c, "n4")
		f.c.kill()
		assert.Equal(t, 1, night(f.a, "1m").status, "a site is down")
		f.c.start()
		f.settle()

		fifth := night(f.a, "1m fail=1")
		f.a.await(alice, fifth.out, "FAILED")
		assert.Equal(t, map[string]int{"bad.ms": 3, "n1a.ms": 1, "n1b.ms": 1, "n2.ms": 1, "n3.ms": 1, "n4.ms": 1}, f.processed("night"))

		f.a.do(alice, "rm home:raw/bad.ms")
		nothing := night(f.a, "1m")
		assert.Zero(t, nothing.status, nothing.err)
		assert.Empty(t, nothing.out)
		assert.Contains(t, nothing.err, "nothing is new")
	})
}

func TestPromise28ASilentSiteIsNotTakenForAMissingProductOrArray(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		const line = "run --detach --name n --for 3h --site a --values x,y --unless-exists home@%s:done/{value} -- sim v 1h"
		f.b.do(alice, line, "a")
		f.settle()
		f.c.kill()
		assert.Equal(t, 1, f.a.try(alice, line, "c").status, "the products' site is down")
		assert.Contains(t, f.a.try(alice, line, "a").err, "nothing is new", "a site that has neither doesn't matter")
		f.c.start()
		f.settle()
		f.b.kill()
		o := f.a.try(alice, line, "a")
		assert.Empty(t, o.out, "the array's site is down: %s", o.err)
		f.b.start()
	})
}

func TestWhatAFailedRunHasLeftIsNoProduct(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		const line = "run --detach --name n --values x,y --unless-exists home:done/{value}/ -- sim v 1m %s"
		id := f.a.do(alice, line, "fail=1")
		for _, value := range []string{"x", "y"} {
			f.a.do(alice, "cp %s home:done/%s/part", f.file("part", "half"), value)
		}
		f.a.await(alice, id, "FAILED")
		f.a.await(alice, f.a.do(alice, line, ""), "COMPLETED")
		assert.Empty(t, f.a.do(alice, line, ""))
		assert.Equal(t, map[string]int{"x": 2, "y": 1}, f.processed("v"))
	})
}

func TestOnlyNewFilesAreRunWhereverTheyComeFrom(t *testing.T) {
	for name, runs := range map[string]string{
		"a store": "--each home:raw/*.ms", "local files": "--each LAPTOP/*.ms --data LAPTOP/{stem}.ms:/more", "groups": "--each home:raw/*.ms --files-per-run 2",
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 1, func(t *testing.T, f *federation) {
				f.observe(f.a, "p", "q", "r")
				f.a.do(alice, "cp %s home:products/q.fits", f.path("q.ms"))
				line := "run --detach --name n --unless-exists home:products/{stem}.fits --array %1 " + strings.ReplaceAll(runs, "LAPTOP", f.path("")) + " -- sim new 1m"
				id := f.a.do(alice, "%s", line)
				assert.Empty(t, f.a.do(alice, "%s", line), "they are in an unfinished array")
				f.a.await(alice, id, "COMPLETED")
				var inputs []string
				for _, s := range f.starts("new") {
					inputs = slices.AppendSeq(inputs, maps.Keys(s.inputs))
				}
				assert.ElementsMatch(t, []string{"p.ms", "r.ms"}, inputs)

				f.a.do(alice, "cp %s home:products/p.fits", f.path("p.ms"))
				before := len(f.starts("new"))
				f.a.await(alice, f.a.do(alice, "rerun --detach %s", id), "COMPLETED")
				assert.Len(t, f.starts("new"), 2*before, "a rerun repeats what the array had")
			})
		})
	}
}

func TestAnArrayWarnsIfItsResultsMissItsProducts(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		for output, misses := range map[string]bool{"/output=home:p/": true, "/output=home:p/{value}/": false, "/output/result=home:p/{value}/result": false} {
			o := f.a.try(alice, "run --detach --name n%d --values x,y --output %s --unless-exists home:p/{value}/result -- sim v 1h", len(output), output)
			assert.Equal(t, misses, strings.Contains(o.err, "doesn't send its product"), "%s: %s", output, o.err)
			assert.Equal(t, misses, strings.Contains(o.err, "--output FILE=PRODUCT"), "a directory that is sent there would make the product a directory")
		}
	})
}

func TestAnArrayWarnsIfALaterOneWouldReplaceItsResults(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		for place, replaces := range map[string]bool{"logs/": true, "log-{index}/": true, "logs/{value}/": false} {
			o := f.a.try(alice, "run --detach --values %q --output /output=home:%s --unless-exists home:logs/{value} -- sim v 1h", strings.Trim(place, "{}/"), place)
			require.Zero(t, o.status, o.err)
			assert.Equal(t, replaces, strings.Contains(o.err, "numbers its runs from 1"), "%s: %s", place, o.err)
		}
	})
}

func TestAProductBelongsToOneFileOrRow(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.observe(f.a, "obs")
		f.a.do(alice, "cp %s home:raw/obs.gz", f.path("obs.ms"))
		f.a.do(alice, "cp %s home:done/obs", f.path("obs.ms"))
		for flags, want := range map[string]string{
			"--each home:raw/* --unless-exists home:done/{stem}":                             "same product, done/obs",
			"--unless-exists home:done/{id} --table " + f.file("rows.csv", "id,ra\nq,1\n,2"): "is empty",
		} {
			o := f.a.try(alice, "run --detach --name n %s -- sim refused 1s", flags)
			assert.NotZero(t, o.status, flags)
			assert.Contains(t, o.err, want, flags)
		}
	})
}

func TestAnEarlierRunCountsForItsOwnProduct(t *testing.T) {
	const out, log = " --unless-exists home:{value}.out", " --unless-exists home:{value}.log"
	for name, earlier := range map[string][]string{
		"another product": {"--name n" + out, "--name n" + log}, "no product": {"--name n"}, "no name": {out},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 1, func(t *testing.T, f *federation) {
				failed := f.a.submit(alice, "--values x %s -- sim v 1m fail=1", earlier[0])
				f.a.await(alice, failed, "FAILED")
				f.a.do(alice, "cp %s home:x.out", f.file("part", "half"))
				for _, flags := range earlier[1:] {
					f.a.await(alice, f.a.submit(alice, "--values x %s -- sim v 1m", flags), "COMPLETED")
				}
				again := strings.TrimSuffix(earlier[0], out) + out
				assert.NotEmpty(t, f.a.do(alice, "run --detach --values x %s -- sim v 1h", again), "the product may be incomplete")
				assert.Empty(t, f.a.do(alice, "run --detach --values x %s -- sim v 1h", again), "it is in an unfinished array")
				assert.NotEmpty(t, f.a.do(alice, "run --detach --values x %s.2 -- sim v 1h", again), "that array makes another product")
			})
		})
	}
}

func TestAFileIsNotNewWhileALaterStageWorksOnIt(t *testing.T) {
	const first = "run --detach --name first --values %s --unless-exists home@a:products/{value} -- sim first 1s"
	const makesProduct = " --for 2h --output /output/result=home@a:products/{value} -- sim last 1h"
	for name, laterStages := range map[string][]string{
		"the second stage":       {"--after-each first" + makesProduct},
		"the third stage":        {"--name second --after-each first -- sim second 1s", "--after-each second" + makesProduct},
		"a job after the second": {"--name second --after-each first -- sim second 1s", "--after second --for 2h -- sim last 1h"},
		"a chain of jobs":        {"--name second --after first -- sim second 1s", "--after second --for 2h -- sim last 1h"},
		"an array":               {"--after first --values x,y" + makesProduct},
		"a single job":           {"--after first --for 2h -- sim last 1h"},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 3, func(t *testing.T, f *federation) {
				f.a.do(alice, first, "x,y")
				var last string
				for _, stage := range laterStages {
					last = f.b.submit(alice, "%s", stage)
				}
				f.awaitStart("last")
				time.Sleep(time.Minute)
				next := f.c.try(alice, first, "x,y,z")
				assert.Contains(t, next.err, "2 that an unfinished array has")
				f.c.await(alice, next.out, "COMPLETED")
				assert.Equal(t, map[string]int{"x": 1, "y": 1, "z": 1}, f.processed("first"))

				f.b.do(alice, "cancel %s", last)
				f.b.await(alice, last, "CANCELLED")
				f.a.await(alice, f.a.do(alice, first, "x,y"), "COMPLETED")
				assert.Equal(t, map[string]int{"x": 2, "y": 2, "z": 1}, f.processed("first"), "nothing makes their products any more")
			})
		})
	}
}

func TestALaterStageCountsHoweverItIsFound(t *testing.T) {
	const first = "run --detach --name first --site a --values %s --output /output --unless-exists home@a:products/{value} -- sim first 1s"
	const last = " --site b --for 2h -- sim last 1h"
	for name, later := range map[string]func(f *federation){
		"by its inputs":         func(f *federation) { f.b.submit(alice, "--data session:first"+last) },
		"by the input of a run": func(f *federation) { f.b.submit(alice, "--data session:first/1"+last) },
		"behind many newer arrays": func(f *federation) {
			f.b.submit(alice, "--after-each first"+last)
			for n := range 31 {
				f.a.await(alice, f.a.do(alice, first, fmt.Sprint("other", n)), "COMPLETED")
			}
		},
		"at a silent site": func(f *federation) {
			f.b.submit(alice, "--after-each first"+last)
			f.awaitStart("last")
			f.b.kill()
		},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 3, func(t *testing.T, f *federation) {
				f.a.await(alice, f.a.do(alice, first, "x"), "COMPLETED")
				later(f)
				f.awaitStart("last")
				again := f.a.try(alice, first, "x")
				assert.Empty(t, again.out, again.err)
				assert.Equal(t, f.b.node == nil, again.status != 0, again.err)
				f.a.await(alice, f.a.do(alice, first, "y"), "COMPLETED")
			})
		})
	}
}

func TestAFileIsNotNewWhileItsRunIsRepeated(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		const line = "run --detach --name n --values x --unless-exists home:products/{value} -- sim v 5m fail"
		id := f.a.do(alice, line)
		f.a.await(alice, id, "FAILED")
		f.a.do(alice, "rerun --detach %s_1", id)
		assert.Empty(t, f.a.do(alice, line))
	})
}

func TestRunsAreNotChosenByNumbersThatLeavingOutChanges(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.observe(f.a, "p", "q", "r")
		for _, runs := range []string{"--each home:raw/*.ms --unless-exists home:{stem}", "--values p,q,r --unless-exists home:{value}"} {
			assert.Contains(t, f.a.try(alice, "run --detach --array 1-2 %s -- sim v 1s", runs).err, "only a limit such as %4", runs)
		}
		for runs, indices := range map[string]string{"--each home:raw/*.ms --unless-exists home:{stem}": "2-3", "--values p,q,r --unless-exists home:{value}": "1-2"} {
			var request map[string]any
			require.NoError(t, json.Unmarshal([]byte(f.a.do(alice, "run --print-request -o json %s -- sim v 1s", runs)), &request))
			request["schedule"].(map[string]any)["timing"].(map[string]any)["indices"] = indices
			body, err := json.Marshal(request)
			require.NoError(t, err)
			assert.ErrorContains(t, f.a.call(t.Context(), f.a.token(alice), http.MethodPost, "/direct", string(body), new(any)), "only a limit such as %4", runs)
		}
	})
}

func TestAFileIsNewAgainOnceItsLaterStageHasFailed(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		const first = "run --detach --name first --values x,y --unless-exists home:products/{value} -- sim first 1s"
		f.a.do(alice, first)
		last := f.a.submit(alice, "--after-each first --for 2h -- sim last 1h")
		f.awaitStarts("last", 2)
		f.a.do(alice, "cancel %s_2", last)
		f.a.await(alice, last+"_2", "CANCELLED")
		time.Sleep(time.Minute)
		f.a.await(alice, f.a.do(alice, first), "COMPLETED")
		assert.Equal(t, map[string]int{"x": 1, "y": 2}, f.processed("first"))
	})
}

func TestTwoSubmissionsAtOnceShareNoFile(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.observe(f.b, "p")
		done := make(chan outcome)
		for range 2 {
			go func() { done <- f.a.try(alice, "%s --each home@b:raw/*.ms -- sim twice 1m", nightly) }()
		}
		one, other := <-done, <-done
		require.Zero(t, one.status+other.status, one.err+other.err)
		time.Sleep(5 * time.Minute)
		assert.Len(t, f.starts("twice"), 1)
	})
}

func TestPromise11AProductThatNamesNoRunIsRefused(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		earlier := f.a.submit(alice, "--values a,b -- sim earlier 1h")
		for flags, want := range map[string]string{
			"--values a,b --unless-exists home:done":                          "{value}",
			"--values a,b --unless-exists home:{stem}":                        "{value}",
			"--values a,b --unless-exists home:{value}-{index}":               "{index}",
			"--values a,b --unless-exists home:{value}*":                      "wildcard",
			"--values a,b --unless-exists done/{value}":                       "home:",
			"--values a,b --unless-exists https://example.org/{value}":        "home",
			"--values a,b --unless-exists nostore@a:{value}":                  "nostore",
			"--array 1-2 --unless-exists home:{index}":                        "--values",
			"--unless-exists home:x":                                          "--each",
			fmt.Sprint("--unless-exists home:{value} --after-each ", earlier): "--after-each",
		} {
			o := f.a.try(alice, "run --detach --name n %s -- sim refused 1s", flags)
			assert.NotZero(t, o.status, flags)
			assert.Contains(t, o.err, want, flags)
		}
	})
}

// checkOnlyNew submits overlapping rows at two sites, as a random run has left them.
func (sc *scenario) checkOnlyNew() {
	const line = "run --detach --name rows --table %s --unless-exists home@%s:done/{id} -- sim only-new 1m"
	erin, home := user{User: "erin"}, pick(sc.dice, sc.up()...)
	var arrays []string
	for _, table := range []string{"id,ra\nx,1\ny,2", "id,ra\ny,2\nz,3"} {
		o := pick(sc.dice, sc.up()...).try(erin, line, sc.file("rows.csv", table), home.name)
		if strings.Contains(o.err, "finalise") { // the run has the log of an earlier release
			return
		}
		require.Zero(sc.t, o.status, o.err)
		arrays = append(arrays, o.out)
	}
	for _, id := range arrays {
		home.await(erin, id, "COMPLETED")
	}
	assert.Equal(sc.t, map[string]int{"x\t1": 1, "y\t2": 1, "z\t3": 1}, sc.processed("only-new"))
}
