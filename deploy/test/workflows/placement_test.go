package workflows

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/deploy/test/launch"
)

// smallFiles has a site refuse files as large as the tests' intermediate ones, so that none can pass through a home.
const smallFiles = "userFiles: {largest: 16MiB}\n"

// startSites starts three sites for one test.
func startSites(t *testing.T, configuration func(name, store string) string, flags ...string) (s *sites, stores map[string]string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	dir, s, stores := t.TempDir(), &sites{}, map[string]string{}
	t.Cleanup(func() { assert.NoError(t, s.stop()) })
	for _, name := range []string{"a", "b", "c"} {
		stores[name] = t.TempDir()
		save(t, dir, name+".yaml", configuration(name, stores[name]))
		m, err := s.AddNamed(name, program, dir, append(flags, "--config", filepath.Join(dir, name+".yaml"))...)
		require.NoError(t, err)
		require.NoError(t, m.Start())
		require.NoError(t, m.Ready(ctx))
	}
	require.NoError(t, s.Acquainted(ctx))
	return s, stores
}

// busybox imports an image for a test, and returns its name.
func busybox(t *testing.T) string {
	t.Helper()
	if exec.Command("docker", "version").Run() != nil {
		t.Skip("no Docker engine")
	}
	layer, err := launch.Busybox()
	require.NoError(t, err)
	name := fmt.Sprintf("starling-workflows:%d", os.Getpid())
	load := exec.Command("docker", "import", "-", name)
	load.Stdin = bytes.NewReader(layer)
	said, err := load.CombinedOutput()
	require.NoError(t, err, "%s", said)
	t.Cleanup(func() { assert.NoError(t, exec.Command("docker", "rmi", "--force", name).Run()) })
	return name
}

// sitesOf returns where the steps ran whose names match a pattern, in the order of their names.
func sitesOf(said, step string) (sites []string) {
	byName := map[string]string{}
	for _, found := range regexp.MustCompile(`(`+step+`) at (\w+): COMPLETED`).FindAllStringSubmatch(said, -1) {
		byName[found[1]] = found[2]
	}
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		sites = append(sites, byName[name])
	}
	return sites
}

const observe = `import numpy, sys
from casacore.tables import *
ms = default_ms(sys.argv[1], maketabdesc(makearrcoldesc("DATA", 0j, shape=[1024, 4])))
ms.addrows(600)
ms.putcol("DATA", numpy.random.random((600, 1024, 4)) + 0j)
`

func TestACWLScatterRunsInContainersBesideItsMeasurementSets(t *testing.T) {
	t.Parallel()
	installed(t, "cwltool", "bwrap")
	image := busybox(t)
	s, stores := startSites(t, func(_, store string) string {
		return smallFiles + "capacity: {cores: 8, memory: 16, storage: 100, gpus: 0}\nplacement: {deadline: 1m}\n" +
			"executor: {docker: {pull: false, network: none}, process: {" + enginesOf(t).processKeys() + "}}\n" +
			"stores: [{name: archive, directory: " + store + ", mount: true}]\n"
	}, "--executors", "process,docker")
	dir := t.TempDir()
	save(t, dir, "pipeline.cwl", strings.Replace(read(t, "testdata/sets/pipeline.cwl"), "IMAGE", image, 1))
	save(t, dir, "observe.py", observe)
	sets := []any{stores["b"] + "/L1.ms", stores["c"] + "/L2.ms"}
	for _, set := range sets {
		well(t, types(t, dir, fmt.Sprint("/usr/bin/python3 observe.py ", set)))
	}
	const parameters = "sets: [{class: Directory, location: '%s'}, {class: Directory, location: '%s'}]"
	save(t, dir, "in.yaml", fmt.Sprintf(parameters, sets...))
	save(t, dir, "sites.yaml", fmt.Sprintf(parameters, "starling://b/archive/L1.ms", "starling://c/archive/L2.ms"))

	run := types(t, dir, "starling cwl-runner --outdir made pipeline.cwl sites.yaml >told", "STARLING_NODE="+s.Nodes[0].URL)
	well(t, run)
	assert.Equal(t, []string{"b", "c"}, sitesOf(run.Said(), `calibrate\w*`), run.Said())
	assert.Equal(t, []string{"b", "c"}, sitesOf(run.Said(), `image\w*`), run.Said())

	well(t, types(t, dir, "sed -i /DockerRequirement/d pipeline.cwl"))
	made := sums(t, read(t, dir, "told"))
	assert.Len(t, made, 2)
	assert.Equal(t, wanted(t, dir, "pipeline.cwl"), made)
	assert.Greater(t, len(read(t, dir, "made/L1.ms.image")), 16<<20)
}

// The run fails once, so that it also shows that a resumed run finds the files.
func TestSnakemakesLargeIntermediateFilesStayWhereTheyWereMade(t *testing.T) {
	t.Parallel()
	installed(t, "snakemake", "python", "bwrap")
	require.Equal(t, seen, filepath.Dir(modules), "only root can put Python's modules where the engine sees them")
	s, _ := startSites(t, func(name, store string) string {
		return smallFiles + fmt.Sprintf(configuration, store, enginesOf(t).processKeys()) + only[name]
	})
	dir, node := t.TempDir(), "STARLING_NODE="+s.Nodes[0].URL
	require.NoError(t, os.CopyFS(dir, os.DirFS("testdata/large")))

	failed := types(t, dir, "starling run -f Snakefile -- --config fail=1", node)
	require.Equal(t, 1, ends(t, failed), failed.Said())
	observed := sitesOf(failed.Said(), `observe\.\d+\.sh`)
	require.Len(t, observed, 1, failed.Said())

	run := types(t, dir, "starling run --resume "+acceptedID(t, failed.Said())+" --download made -- --config fail=0", node)
	well(t, run)
	assert.Empty(t, sitesOf(run.Said(), `observe\.\d+\.sh`), "it had finished")
	assert.Equal(t, observed, sitesOf(run.Said(), `compare\.\d+\.sh`))

	made := filepath.Join(dir, "made/workflow")
	sum := fmt.Sprintf("%x", sha256.Sum256([]byte(read(t, made, "cutout.raw"))))
	assert.Equal(t, "20000000 "+sum+" -\n", read(t, made, "sum.txt"))
	assert.Equal(t, sum+"  -\n", read(t, made, "checked.txt"), "a local rule reads its input whole")
	var left map[string]struct{ URL string }
	require.NoError(t, json.Unmarshal([]byte(read(t, made, "left-at-sites.json")), &left))
	assert.ElementsMatch(t, []string{"cube.raw", "obs.ms"}, slices.Collect(maps.Keys(left)))
	assert.NoFileExists(t, filepath.Join(made, "cube.raw"))
	assert.NoDirExists(t, filepath.Join(made, "obs.ms"), "a part of it would look whole")

	counted := types(t, dir, "starling exec --data "+left["obs.ms"].URL+" -- sh -c 'wc -c </input/obs.ms/table.f0'", node)
	well(t, counted)
	assert.Contains(t, counted.Said(), "20000000")
}
