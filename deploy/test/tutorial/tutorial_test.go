package tutorial

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/deploy/test/launch"
)

const (
	root    = "../../.."
	timeout = 15 * time.Minute
)

var example = regexp.MustCompile(`(?m)^    \$ ((?:.*\\\n)*.*)\n((?:    [^$\n].*\n)*)`)

func TestTheTutorialLeadsFromImagesToACatalogue(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("source-extractor"); err != nil {
		t.Skip("source-extractor is not installed; make verify installs it")
	}
	dir, run := newReader(t, "uksrc", "spsrc", "jpsrc")
	examples := example.FindAllStringSubmatch(read(t, root, "docs/use/astronomer.md"), -1)
	require.Greater(t, len(examples), 8)
	var all string
	for _, e := range examples {
		printed, status := run(e[1])
		want := 0
		if strings.HasPrefix(e[1], "starling run") && strings.Contains(e[2], "FAILED") {
			want = 1
		}
		require.Equal(t, want, status, e[1])
		all += printed
	}
	assert.Contains(t, all, "*Error* while reading")
	assert.Contains(t, all, "1000 sources in 200 images")

	charges, _ := run("starling charges")
	for _, site := range []string{"uksrc", "spsrc", "jpsrc"} {
		assert.Contains(t, charges, site, "each site has run a part")
	}
	merged := read(t, dir, "catalogue.csv")
	_, status := run(`rm catalogue.csv; mkdir local; for f in images/*; do sh extract.sh $f local/$(basename $f .fits).cat; done; python3 merge.py local`)
	require.Zero(t, status)
	assert.Equal(t, read(t, dir, "catalogue.csv"), merged)
}

// newReader starts sites, and returns a copy of the examples and a shell in it.
func newReader(t *testing.T, sites ...string) (string, func(line string) (printed string, status int)) {
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	t.Cleanup(cancel)
	home, dir := t.TempDir(), t.TempDir()
	require.NoError(t, os.CopyFS(dir, os.DirFS(filepath.Join(root, "deploy/examples/catalogue"))))
	env := []string{"HOME=" + home, "TMPDIR=" + home, "PATH=" + home + ":/usr/bin:/bin", "STARLING_NODE=" + startSites(ctx, t, home, sites)}
	return dir, func(line string) (printed string, status int) {
		shell := exec.CommandContext(ctx, "sh", "-c", line)
		shell.Dir, shell.Env, shell.WaitDelay = dir, env, time.Second
		output, _ := shell.CombinedOutput()
		t.Logf("$ %s\n%s", line, output)
		return string(output), shell.ProcessState.ExitCode()
	}
}

// startSites builds the program into home, and returns the URL of the first site.
func startSites(ctx context.Context, t *testing.T, home string, names []string) string {
	program := filepath.Join(home, "starling")
	require.NoError(t, launch.Build(ctx, program))
	var sites launch.Federation
	for _, name := range names {
		m, err := sites.AddNamed(name, program, home, "--executors", "process", "--capacity", "cores=4,memory=16,storage=100,gpus=0")
		require.NoError(t, err)
		require.NoError(t, m.Start())
		t.Cleanup(func() { assert.NoError(t, m.Stop(timeout)) })
		require.NoError(t, m.Ready(ctx))
	}
	require.NoError(t, sites.Acquainted(ctx))
	return sites.Nodes[0].URL
}

func read(t *testing.T, path ...string) string {
	text, err := os.ReadFile(filepath.Join(path...))
	require.NoError(t, err)
	return string(text)
}
