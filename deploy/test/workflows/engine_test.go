package workflows

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"starling/deploy/test/launch"
)

// installed skips the test where a program of Debian isn't to be had.
func installed(t *testing.T, names ...string) {
	t.Helper()
	for _, name := range names {
		if _, err := exec.LookPath(filepath.Join("/usr/bin", name)); err != nil {
			require.Equal(t, "debian", enginesOf(t).name, "%s is not installed; make verify installs it", name)
			t.Skipf("%s is not installed; make verify installs it", name)
		}
	}
}

// types has a shell begin a line in a directory. What the engines need beside their packages
// is there, as is starling.
func types(t *testing.T, dir, line string, env ...string) *launch.Process {
	t.Helper()
	// The engines' own Python comes first, whatever else this machine has.
	engines := enginesOf(t)
	usual := []string{"PATH=" + filepath.Dir(program) + ":" + engines.path(), "PYTHONPATH=" + engines.pythonPath, "PYTHONDONTWRITEBYTECODE=1", "HOME=" + home}
	p := &launch.Process{Program: "sh", Arguments: []string{"-c", "exec " + line}, Dir: dir, Env: append(usual, env...), Log: filepath.Join(t.TempDir(), "said")}
	require.NoError(t, p.Start())
	t.Cleanup(p.Kill)
	return p
}

// ends waits for the end of a line, and returns its exit status.
func ends(t *testing.T, p *launch.Process) int {
	t.Helper()
	select {
	case <-p.Ended():
		return p.Status()
	case <-time.After(patience):
		t.Fatalf("%s was still running after %s; it said:\n%s", p.Arguments[1], patience, p.Said())
		return 0
	}
}

// well waits for the end of a line that ends well.
func well(t *testing.T, p *launch.Process) {
	t.Helper()
	require.Zero(t, ends(t, p), "%s said:\n%s", p.Arguments[1], p.Said())
}

// workplace is a new directory with a copy of a workflow, in a site's store.
func workplace(t *testing.T, at *launch.Member, workflow string) string {
	t.Helper()
	dir, err := os.MkdirTemp(shared(at.Name), "run-")
	require.NoError(t, err)
	require.NoError(t, os.CopyFS(dir, os.DirFS(filepath.Join("testdata", workflow))))
	return dir
}

func read(t *testing.T, path ...string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(path...))
	require.NoError(t, err)
	return string(text)
}

// nebulae is Hubble's table without its comments.
func nebulae(t *testing.T) string {
	var rows strings.Builder
	for line := range strings.Lines(read(t, "../../examples/hubble/hubble1929.csv")) {
		if !strings.HasPrefix(line, "#") && !strings.HasPrefix(line, "object") {
			rows.WriteString(line)
		}
	}
	return rows.String()
}

func eventually(t *testing.T, what string, holds func() bool) {
	t.Helper()
	for until := time.Now().Add(patience); !holds(); time.Sleep(50 * time.Millisecond) {
		require.True(t, time.Now().Before(until), "waited in vain for %s", what)
	}
}
