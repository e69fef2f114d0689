package simulation

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/node/broker/request"
	"starling/node/config"
)

// withShared gives a site a shared directory, which is lost with its other disks.
func withShared(c *config.Config) { c.Shared.Directory = filepath.Join(filepath.Dir(c.Data), "shared") }

var writesLarge = fmt.Sprint("writes=", request.MinShared>>10)

func TestPromise22LargeResultsAreReadInPlaceAtTheirSite(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.b.do(operator, "drain --executor %s", builtIn)
		one := f.a.submit(alice, "--name one --site b -- sim first 1s %s", writesLarge)
		f.a.submit(alice, "--name two --site b --array 1-2 -- sim first 1s %s", writesLarge)
		small := f.a.submit(alice, "--site b -- sim first 1s")
		for options, want := range map[string][]string{
			"--site b --data session:one":              {"input/one/output"},
			"--site b --data session:one/output/image": {"input/one/output/image"},
			"--site b --data session:two":              {"input/two/1/output", "input/two/2/output"},
			"--data session:two/2/output":              {"input/two/2/output"},
			"--site b --data session:one:rw":           nil,
			"--site c --data session:one":              nil,
			"--site b --data session:" + small:         nil,
		} {
			id := f.a.submit(alice, "%s -- sim second 1s", options)
			f.a.await(alice, id, "COMPLETED")
			started := f.startsWhere(func(s start) bool { return s.id == id })[0]
			assert.Equal(t, want, started.inPlace, options)
		}
		f.b.kill()
		f.b.start()
		assert.Len(t, f.c.do(alice, "cp session:%s/output/image -", one), request.MinShared-1)
	}, withShared)
}

func TestPromise22AHomeIsReadInPlaceUnlessALinkWouldLeadNowhere(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.b.do(alice, "cp %s home:set/", f.file("vis", strings.Repeat("x", request.MinShared)))
		f.a.do(alice, "run --data home@b:set/ -- sim plain 1s")
		assert.Equal(t, []string{"input/set"}, f.starts("plain")[0].inPlace)

		f.a.do(alice, "run --data starling://b/home/set/vis#name=other -- sim renamed 1s")
		assert.Equal(t, []string{"input/other"}, f.starts("renamed")[0].inPlace)

		f.b.do(alice, "cp %s home:", f.file("model", "1 2 3"))
		homes, err := filepath.Glob(filepath.Join(f.b.config.Shared.Directory, "home/*/set"))
		require.NoError(t, err)
		require.NoError(t, os.Symlink("../model", filepath.Join(homes[0], "model")))
		f.a.do(alice, "run --data home@b:set/ -- sim linked 1s")
		assert.Empty(t, f.starts("linked")[0].inPlace)
		assert.Equal(t, "1 2 3", f.starts("linked")[0].inputs["set/model"])
	}, withShared)
}

func TestPromise8ARuntimeThatTakesPathsGetsACopyOrANoForADirectoryInAHome(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.b.do(alice, "cp %s home:set/", f.file("vis", strings.Repeat("x", request.MinShared)))
		for tag, test := range map[string]struct {
			options string
			inPlace []string
		}{
			"directory": {"--image sim --data home@b:set/", nil},
			"file":      {"--image sim --data home@b:set/vis", []string{"input/vis"}},
			"process":   {"--data home@b:set/", []string{"input/set"}},
		} {
			f.a.do(alice, "run --site b %s -- sim %s 1s", test.options, tag)
			assert.Equal(t, test.inPlace, f.starts(tag)[0].inPlace, tag)
		}
		assert.Len(t, f.starts("directory")[0].inputs["set/vis"], request.MinShared)

		refused := f.a.try(alice, "run --image sim --workdir home@b:set -- sim refused 1s")
		assert.Contains(t, strings.Join(strings.Fields(refused.out+refused.err), " "), "only a whole home or store")
		assert.Empty(t, f.starts("refused"))
		for tag, options := range map[string]string{"whole": "--image sim --workdir home@b:", "bare": "--workdir home@b:set"} {
			f.a.do(alice, "run %s -- sim %s 1s", options, tag)
			assert.True(t, f.starts(tag)[0].live, tag)
		}
	}, withShared, func(c *config.Config) { c.Executor.Slurm.Containers = "podman" })
}

func TestAWorkflowRunsAtASeparateExecutor(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.b.do(operator, "drain --executor %s", builtIn)
		id := strings.TrimSpace(f.a.do(alice, "run --detach --site b -f %s", f.file("request.json", workflowRequest("flow", []string{"sim", "flow", "20s"}))))
		f.awaitStart("flow/step")
		f.a.await(alice, id, "COMPLETED")
	}, withShared, withEngine)
}

func TestPromise13DirectoriesOfOneNameAreMergedAlsoIfTheyAreLarge(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		for _, name := range []string{"x", "y"} {
			f.a.do(alice, "cp %s home:%s/raw/", f.file(name, strings.Repeat("x", request.MinShared)), name)
		}
		f.a.do(alice, "run --data home:x/raw/ --data home:y/raw/ -- sim merged 1s")
		assert.Len(t, f.starts("merged")[0].inputs, 2)
	}, withShared)
}

func TestPromise20ACrateIsNotRunOnAnInputThatHasChangedInPlace(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		for tag, input := range map[string]string{"file": "home@b:set/vis", "directory": "home@b:set/"} {
			f.b.do(alice, "cp %s home:set/", f.file("vis", strings.Repeat("x", request.MinShared)))
			id := f.a.completes(alice, "--site b --data %s --output /output -- sim %s 1s", input, tag)
			require.NotEmpty(t, f.starts(tag)[0].inPlace)
			f.a.do(alice, "files %s --all --crate -d %s", id, f.path(tag))
			f.c.try(alice, "rerun %s --site b", f.path(tag))
			assert.Len(t, f.starts(tag), 2)

			f.b.do(alice, "cp %s home:set/", f.file("vis", strings.Repeat("y", request.MinShared+1)))
			changed := f.c.try(alice, "rerun %s --site b", f.path(tag))
			assert.Equal(t, 1, changed.status)
			assert.Contains(t, oneLine(changed.err), "it has changed")
			assert.Len(t, f.starts(tag), 2)
		}
	}, withShared)
}

func TestAHomeAtItsQuotaTakesFilesAgainAfterRm(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.do(alice, "cp %s home:w/small", f.file("small", "x"))
		homes, err := filepath.Glob(filepath.Join(f.a.config.Shared.Directory, "home/*/w"))
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(filepath.Join(homes[0], "big"), []byte(strings.Repeat("x", 2<<20)), 0o644))
		f.eventually("the count", func() bool { return f.a.quietly(alice, "cp "+f.file("next", time.Now().String())+" home:").status != 0 })
		f.a.do(alice, "rm home:w/big")
		f.a.do(alice, "cp %s home:", f.file("last", "x"))
	}, withShared, func(c *config.Config) { c.Shared.Quota = 1 << 20 })
}

func TestPromise22TwoPartsOfOneJobsResultsAreReadInPlace(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.useOnly(worker)
		f.a.await(alice, f.a.submit(alice, "--name two --array 1-2 -- sim first 1s %s", writesLarge), "COMPLETED")
		f.a.completes(alice, "--data session:two/1/output -- sim one 1s")
		require.Equal(t, []string{"input/two/1/output"}, f.starts("one")[0].inPlace)
		f.a.completes(alice, "--data session:two/1/output --data session:two/2/output -- sim both 1s")
		assert.ElementsMatch(t, []string{"input/two/1/output", "input/two/2/output"}, f.starts("both")[0].inPlace)
	}, withShared)
}

func TestPromise22AnArrayOfTwoSitesIsReadInPlaceWhereItLies(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		array := f.a.submit(alice, "--site a,b --array 1-4 --cores 2 -- sim first 1m %s", writesLarge)
		f.a.await(alice, array, "COMPLETED")
		f.settle()
		for _, name := range []string{"a", "b"} {
			require.NotEmpty(t, f.startsWhere(func(s start) bool { return s.tag == "first" && s.site == name }), "runs at %s", name)
		}
		f.a.completes(alice, "--site a --data session:%s -- sim merge 1s", array)
		assert.NotEmpty(t, f.starts("merge")[0].inPlace, "the runs of its own site")
	}, withShared)
}

func TestPromise22ResultsAndAFileAmongThemAreBothInputs(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.useOnly(worker)
		f.a.await(alice, f.a.submit(alice, "--name two --array 1-2 -- sim first 1s %s", writesLarge), "COMPLETED")
		// Each run reads its predecessor's results, and a reference file of run 1.
		array := f.a.submit(alice, "--array 1-2 --data session:two/{index} --data session:two/1/output/result -- sim second 1s")
		within(4*time.Minute, func() bool { return ended(f.a.phase(alice, array)) })
		assert.Equal(t, "COMPLETED", f.a.phase(alice, array+"_2"))
		assert.Equal(t, "COMPLETED", f.a.phase(alice, array+"_1"), f.a.try(alice, "jobs %s_1", array).text())

		job := f.a.submit(alice, "--data session:two --data session:two/1/output/image -- sim third 1s")
		within(4*time.Minute, func() bool { return ended(f.a.phase(alice, job)) })
		assert.Equal(t, "COMPLETED", f.a.phase(alice, job), f.a.try(alice, "jobs %s", job).text())
	}, withShared)
}
