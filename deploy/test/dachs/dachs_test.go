package dachs

import (
	"context"
	"fmt"
	"io/fs"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/deploy/test/launch"
	"starling/node/data/catalogue/linktest"
)

// cube is the identifier of the one product.
const cube = "ivo://sky.example/~?sky/data/cube.fits"

// archive has the URLs of a server's DataLink services, of which jobs cuts only asynchronously, and of the cube.
type archive struct{ links, jobs, product string }

func TestANodeReadsProductsAndCutouts(t *testing.T) {
	// `go test` repeats an old result unless it sees the sources of the program being read.
	for _, source := range []string{"api", "accounting", "cmd", "consensus", "federation", "node", "scheduling"} {
		_ = filepath.WalkDir(filepath.Join("../../..", source), func(string, fs.DirEntry, error) error { return nil })
	}
	program := filepath.Join(t.TempDir(), "starling")
	require.NoError(t, launch.Build(t.Context(), program))

	t.Run("DaCHS", func(t *testing.T) {
		url := startDaCHS(t)
		read(t, program, archive{url + "/sky/q/dl/dlmeta", url + "/sky/q/jobs/dlmeta", url + "/getproduct/sky/data/cube.fits"})
	})
	t.Run("linktest", func(t *testing.T) {
		cubes := map[string]*linktest.Cube{cube: linktest.Sky(), "cube.fits": linktest.Sky()}
		both, jobs := httptest.NewServer(&linktest.Archive{Cubes: cubes}), httptest.NewServer(&linktest.Archive{Cubes: cubes, Async: true})
		t.Cleanup(both.Close)
		t.Cleanup(jobs.Close)
		read(t, program, archive{both.URL + "/links", jobs.URL + "/links", both.URL + "/files/cube.fits"})
	})
}

func read(t *testing.T, program string, from archive) {
	u := startNode(t, program, from.links)
	whole := linktest.Sky().FITS()
	assert.Equal(t, whole, u.reads("--data", cube))
	assert.Contains(t, u.succeeds("data", from.product), "1 file, 262 KiB", "the server never answers HEAD")

	const part = "#pos=CIRCLE 180.25 0.25 0.1&band=0.21 0.22"
	cut := u.reads("--data", cube+part)
	for axis, pixels := range []float64{13, 13, 5} {
		assert.InDelta(t, pixels, card(t, cut, fmt.Sprint("NAXIS", axis+1)), 2)
	}
	for data, says := range map[string]string{
		cube + "#pos=CIRCLE 10 0 0.1": "the cutout lies outside of the data",
		cube + "#band=0.5 0.6":        "nothing of this band",
		cube + "#pol=I":               "by other parameters than pol",
		cube + ".gone":                "NotFoundFault",
	} {
		assert.Contains(t, u.fails("run", "--data", data, "--", "true"), says)
	}

	u = startNode(t, program, from.jobs)
	byJob := u.reads("--data", cube+part)
	assert.Len(t, byJob, len(cut), "a job makes the same")
	assert.Contains(t, u.fails("run", "--data", cube+"#pos=CIRCLE 10 0 0.1", "--", "true"), "does the cutout lie outside of the data?")
}

// card reads a number of a FITS header.
func card(t *testing.T, file []byte, name string) (value float64) {
	_, rest, _ := strings.Cut(string(file), fmt.Sprintf("%-8s=", name))
	_, err := fmt.Sscan(rest, &value)
	require.NoError(t, err, name)
	return value
}

// astronomer types commands at a node.
type astronomer struct {
	t       *testing.T
	program string
	node    *launch.Node
}

func startNode(t *testing.T, program, links string) astronomer {
	dir := t.TempDir()
	config := filepath.Join(dir, "node.yaml")
	require.NoError(t, os.WriteFile(config, fmt.Appendf(nil, "catalogues: [{name: archive, kind: datalink, url: %q}, {name: web, kind: web}]\ntransfers: {start: 0s}\n", links), 0o600))
	node, err := launch.NewNode(program, "a", filepath.Join(dir, "data"), "--config", config)
	require.NoError(t, err)
	require.NoError(t, node.Start())
	t.Cleanup(func() { assert.NoError(t, node.Stop(maxWait)) })
	ctx, cancel := context.WithTimeout(t.Context(), maxWait)
	defer cancel()
	require.NoError(t, node.Ready(ctx), node.Said())
	return astronomer{t, program, node}
}

func (a astronomer) types(dir string, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(a.t.Context(), maxWait)
	defer cancel()
	c := exec.CommandContext(ctx, a.program, append([]string{"--node", a.node.URL, "--timeout", maxWait.String()}, args...)...)
	c.Dir, c.Env = dir, append(os.Environ(), "HOME="+dir, "XDG_CONFIG_HOME="+dir)
	said, err := c.CombinedOutput()
	return string(said), err
}

func (a astronomer) succeeds(args ...string) string {
	said, err := a.types(a.t.TempDir(), args...)
	require.NoError(a.t, err, said)
	return said
}

func (a astronomer) fails(args ...string) string {
	said, err := a.types(a.t.TempDir(), args...)
	require.Error(a.t, err, said)
	return said
}

// reads runs a program that copies the cube to its results, and returns the copy.
func (a astronomer) reads(flags ...string) []byte {
	dir := a.t.TempDir()
	a.succeeds(append(append([]string{"run", "--output", "/output", "--download", dir}, flags...), "--", "cp", "/input/cube.fits", "/output")...)
	found, err := filepath.Glob(filepath.Join(dir, "*", "cube.fits"))
	require.NoError(a.t, err)
	require.Len(a.t, found, 1)
	content, err := os.ReadFile(found[0])
	require.NoError(a.t, err)
	return content
}
