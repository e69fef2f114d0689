package simulation

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/node/config"
)

// storeSets puts directories into Alice's home, each with a file that has its path.
func (s *site) storeSets(paths ...string) {
	for _, path := range paths {
		s.f.file(s.name+"/raw/"+path+"/table", path)
	}
	s.do(alice, "cp -r %s home:", s.f.path(s.name+"/raw"))
}

// runsSeen describes the runs of a program by their index, $STEM and inputs.
func (f *federation) runsSeen(tag string) (runs []string) {
	for _, s := range f.starts(tag) {
		runs = append(runs, fmt.Sprint(s.index, " ", s.env["STEM"], " ", slices.Sorted(maps.Keys(s.inputs))))
	}
	slices.Sort(runs)
	return runs
}

func TestPromise14EachTakesEveryFileThatItIsGiven(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.a.storeSets("y.ms", "deep/er/z.ms")
		f.b.storeSets("x.ms")
		local := f.file("w.fits", "w")
		list := f.file("list", "\ufeff# sets\r\nhome@b:raw/x.ms\r\n\r\n starling://a/home/raw/y.ms/ \r\n"+local)
		for i, c := range [][2]string{
			{"home@a:raw/*.ms --each home@b:raw --each home@*:raw/y*", "1 y [y.ms/table], 2 x [x.ms/table]"},
			{"home@a:raw/*.ms --each home@b:raw --array 2 --data " + local, "2 x [w.fits x.ms/table]"},
			{"home@*:raw/**/*.ms", "1 z [z.ms/table], 2 x [x.ms/table], 3 y [y.ms/table]"},
			{"@" + list, "1 w [w.fits], 2 x [x.ms/table], 3 y [y.ms/table]"},
		} {
			tag := fmt.Sprint("scan", i)
			f.c.await(alice, f.c.submit(alice, "--name scan --each %s --env STEM={stem} -- sim %s 1s", c[0], tag), "COMPLETED")
			assert.Equal(t, c[1], strings.Join(f.runsSeen(tag), ", "), c[0])
		}
		f.file("w.fits", "mended")
		f.c.do(alice, "rerun scan")
		assert.Len(t, f.startsWhere(func(s start) bool { return s.inputs["w.fits"] == "mended" }), 1)

		f.c.storeSets("x.ms")
		assert.Contains(t, f.c.try(alice, "run --detach --each home@*:raw/x* -- sim twice 1s").text(), "several sites have raw/x.ms")
		f.lose(f.b)
		for each, want := range map[string]string{
			"home@*:raw/*.ms":                        "to continue without b",
			"home@a:raw/*.ms --each home@a:raw/*.no": `matches "*.no"`,
			"@" + f.file("list", "home@a:raw/no.ms"): "no.ms is in the list of files, but doesn't exist",
		} {
			o := f.c.try(alice, "run --each %s -- sim never 1s", each)
			assert.Equal(t, 1, o.status, each)
			assert.Contains(t, o.text(), want)
		}
	})
}

func TestOneBadFieldHoldsUpNoOther(t *testing.T) {
	for name, fault := range map[string]func(*federation){
		"all is well": func(*federation) {},
		"takeover":    func(f *federation) { f.lose(f.a); time.Sleep(pastTakeover(f.b)) },
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 3, func(t *testing.T, f *federation) {
				f.b.storeSets("w.ms", "x.ms", "y.ms", "z.ms")
				const common = "--site b,c --env STEM={stem}"
				f.b.submit(alice, "%s --name flag --each home:raw --array %%1 -- sim flag 20s", common)
				f.b.do(alice, "hold flag_2")
				f.a.submit(alice, "%s --name image --each session:flag/output/result -- sim image 1s", common)
				find := f.c.submit(alice, "%s --name find --after-each image --data session:image --data session:flag/{index} -- sim find 1s", common)
				last := f.c.submit(alice, "--site c --after find_3 -- sim last 1s")
				f.b.do(alice, "cancel flag_3")
				fault(f)
				f.c.await(alice, find+"_4", "COMPLETED")
				f.c.await(alice, last, "FAILED")
				assert.Equal(t, []string{"1 w [result]", "4 z [result]"}, f.runsSeen("image"))
				assert.Equal(t, "4 z [flag/4/output/result image/output/result]", f.runsSeen("find")[1])
				assert.Contains(t, f.c.try(alice, "sessions image").text(), "run 3 (y.ms) can't start")
				assert.Contains(t, f.c.try(alice, "explain find").text(), "each run waits for the same run of image")

				f.b.do(alice, "release flag_2")
				f.c.await(alice, find, "FAILED")
				for _, step := range []string{"flag", "image", "find"} {
					f.c.do(alice, "rerun --detach --failed %s", step)
				}
				f.c.do(alice, "rerun %s", last)
				f.c.do(alice, "wait find")
				assert.Equal(t, []string{"1 w [result]", "2 x [result]", "3 y [result]", "4 z [result]"}, f.runsSeen("image"))
				for _, s := range f.starts("image") {
					assert.Contains(t, s.inputs["result"], "flag["+s.index+"]")
				}
			})
		})
	}
}

func TestARunInheritsTheDirectoryOfTheRunThatItFollows(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		project := f.inProject()
		f.a.submit(alice, "%s --name flag --array 1-2 -- sim flag 20s fail=1", project)
		f.b.submit(alice, "--name check --after-each flag -- sim check 1s")
		f.c.await(alice, f.c.submit(alice, "%s --after-each check -- sim image 1s", project), "FAILED")
		require.Len(t, f.starts("image"), 1)
		assert.Equal(t, map[string]string{"vis": "raw", "vis2": "flag"}, f.starts("image")[0].workdir)
	})
}

func TestAnArrayOverTheResultsOfAnArray(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.a.submit(alice, "--name split --array 8-10 -- sim split 20s fail=9")
		f.b.submit(alice, "--name fit --after-any split --each session:split/**/res* -- sim fit 1s")
		f.c.do(alice, "run --each session:fit --env STEM={stem}:{file} -- sim plot 1s")
		assert.Equal(t, []string{"1 result:/input/fit [fit/output/result]", "2 result:/input/fit [fit/output/result]"}, f.runsSeen("plot"))
		for _, s := range f.starts("fit") {
			assert.Contains(t, s.inputs["result"], map[string]string{"1": "split[8]", "2": "split[10]"}[s.index])
		}
		f.a.submit(alice, "--name single -- sim single 1s")
		for flags, want := range map[string]string{
			"--after-each single":            "is not an array",
			"--after-each split --array 7-8": "has no run 7",
			"--each session:fit/{name}.no":   `has no result "result.no"`,
		} {
			o := f.c.try(alice, "run %s -- sim never 1s", flags)
			assert.Equal(t, 1, o.status, flags)
			assert.Contains(t, o.text(), want)
		}
	})
}

func TestPromise16AJobFollowsARunThatIsMadeAgain(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.c.do(operator, "drain")
		f.b.holdOutbox(true)
		f.a.submit(alice, "--name scan --site b,c --array 1 -- sim scan 1m")
		require.Equal(t, "b", f.awaitStart("scan").site)
		f.c.do(operator, "resume")
		after := f.a.submit(alice, "--after scan_1 -- sim after 1s")
		reader := f.a.submit(alice, "--data session:scan_1 -- sim reader 1s")
		f.b.powerOff()
		f.eventually("b to be removed", func() bool { return f.a.try(operator, "nodes remove b").status == 0 })
		f.a.await(alice, after, "COMPLETED")
		f.a.await(alice, reader, "COMPLETED")
		again := f.starts("scan")[1]
		assert.NotEqual(t, f.starts("scan")[0].id, again.id)
		assert.Equal(t, map[string]string{"scan_1/output/result": again.result()}, f.starts("reader")[0].inputs)
	})
}

func TestFailuresShowTheirLastLinesOrThatNothingRan(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		assert.Regexp(t, `last lines of standard output .*_2.* \| scan\[2\]`, f.a.try(alice, "run --array 1-2 -- sim scan 1s fail=2").text())
		first := f.a.submit(alice, "-- sim first 20s fail")
		single, array := f.a.submit(alice, "--after %s -- sim never 1s", first), f.a.submit(alice, "--after %s --array 1-2 -- sim never 1s", first)
		for _, id := range []string{single, array, array + "_1"} {
			f.b.await(alice, id, "FAILED")
			o := f.b.try(alice, "files %s --all -d %s", id, f.path("results"))
			assert.Equal(t, 1, o.status)
			assert.Contains(t, o.text(), "never ran")
		}
	})
}

// storeOversized puts numbered files into Alice's home, of which those from first to last fit no site.
func (s *site) storeOversized(files, first, last int) {
	for i := range files {
		s.f.file(fmt.Sprintf("raw/%02d", i+1), "small")
	}
	s.do(alice, "cp -r %s home:", s.f.path("raw"))
	for path := range readTree(s.config.Data) {
		if n, err := strconv.Atoi(filepath.Base(path)); err == nil && strings.Contains(path, "/raw/") && n >= first && n <= last {
			require.NoError(s.f.t, os.Truncate(filepath.Join(s.config.Data, path), 1<<40))
		}
	}
}

func TestAWideArrayRestsWhileOnlyOversizedRunsAreLeft(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.a.storeOversized(22, 19, 22)
		f.a.submit(alice, "--each home:raw/* -- sim scan 10m")
		f.awaitStarts("scan", 18)
		f.settle()
		before := f.a.workerCalls(t)["arrays"]
		assert.False(t, within(2*time.Minute, func() bool { return f.a.workerCalls(t)["arrays"]-before > 50 }))
	}, func(c *config.Config) { c.Capacity.Cores = 4 })
}

func TestPromise10AFileThatFitsNoSiteHoldsUpNoOther(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		const files, tooLarge = 24, 20
		f.a.storeOversized(files, 2, 1+tooLarge)
		id := f.a.submit(alice, "--each home:raw/* -- sim scan 1s")
		require.True(t, within(20*time.Second, func() bool { return len(f.starts("scan")) == files-tooLarge }))
		assert.Regexp(t, `run \d+ \(\d+\) can't start at present`, f.a.try(alice, "explain %s", id).text())
		f.a.await(alice, id, "FAILED")
		assert.Contains(t, f.a.try(alice, "explain %s", id).text(), "run 2 (02) can't start: it was abandoned after 5m0s")
		assert.Contains(t, f.a.try(alice, "jobs %s", id).text(), fmt.Sprint(files-tooLarge, " of ", files, " runs completed, ", tooLarge, " failed"))
	}, func(c *config.Config) { c.Sessions.Lapse = 5 * time.Minute })
}

func TestPromise14ADirectoryOfResultsInAListIsOneRun(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.a.submit(alice, "--name average -- sim average 1s writes=1")
		f.a.submit(alice, "--name split --array 1-2 -- sim split 1s writes=1")
		list := f.file("sets", "session:average/output\nsession:split/2/output/\nsession:split/1/output/result")
		f.a.do(alice, "run --each @%s -- sim fit 1s", list)
		files := map[string]string{}
		for _, s := range f.starts("fit") {
			files[s.index] = s.env["STARLING_FILE"]
		}
		assert.Equal(t, map[string]string{"1": "/input/output", "2": "/input/output", "3": "/input/result"}, files)
	})
}
