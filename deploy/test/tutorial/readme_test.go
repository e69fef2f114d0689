package tutorial

import (
	"bufio"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/deploy/test/launch"
)

// buildDemo puts the programs starling and demo into a directory.
func buildDemo(t *testing.T, dir string) {
	require.NoError(t, launch.Build(t.Context(), filepath.Join(dir, "starling")))
	built, err := exec.CommandContext(t.Context(), "go", "build", "-buildvcs=false", "-o", dir, root+"/deploy/demo").CombinedOutput()
	require.NoError(t, err, "%s", built)
}

func TestTheReadmeCanBeRepeatedAtTheSitesOfTheDemo(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	home, scratch := t.TempDir(), t.TempDir()
	program := filepath.Join(home, "starling")
	buildDemo(t, home)

	demo := exec.CommandContext(ctx, filepath.Join(home, "demo"), "-sites", program, root+"/deploy/examples")
	demo.Env, demo.Stderr = []string{"HOME=" + home, "TMPDIR=" + scratch, "PATH=/usr/bin:/bin"}, t.Output()
	output, err := demo.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, demo.Start())
	defer func() {
		assert.NoError(t, demo.Process.Signal(os.Interrupt))
		assert.NoError(t, demo.Wait())
		left, _ := filepath.Glob(filepath.Join(scratch, "starling-demo-*"))
		assert.Empty(t, left)
	}()
	lines := bufio.NewScanner(output)
	for !strings.Contains(lines.Text(), "export STARLING_NODE=") {
		require.True(t, lines.Scan(), "the demo doesn't say how to reach its sites")
	}

	script := lines.Text()
	for _, e := range example.FindAllStringSubmatch(read(t, root, "README.md"), -1) {
		script += "\n" + e[1]
	}
	shell := exec.CommandContext(ctx, "sh", "-ec", script)
	shell.Dir, shell.Env = t.TempDir(), demo.Env
	printed, err := shell.CombinedOutput()
	require.NoError(t, err, "%s", printed)
	assert.Regexp(t, `(?s)1 +spsrc .*0\.32 EUR.*COMPLETED at spsrc`, string(printed))
}
