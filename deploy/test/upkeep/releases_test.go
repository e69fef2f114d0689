package upkeep

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/deploy/test/launch"
)

// lastRelease is 0.8. Its programs and nodes work beside today's until all have been upgraded. Of earlier releases
// only the stored data are tested, in cmd/starling/daemon, consensus and node.
const lastRelease = "ed165c90"

const root = "../../.."

// releaseDir holds the source and the program of the last release.
var releaseDir string

func TestMain(m *testing.M) {
	var err error
	if releaseDir, err = os.MkdirTemp("", "starling-release-"); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	defer os.RemoveAll(releaseDir)
	m.Run()
}

// buildRelease builds once for all tests. A release has its own versions of the libraries, so that can take minutes.
var buildRelease = sync.OnceValues(func() (client, error) {
	release := client{program: filepath.Join(releaseDir, "starling-released"), source: filepath.Join(releaseDir, "source")}
	const unpack = `mkdir "$2" && git -C "$0" archive "$1" | tar -x -C "$2"`
	if said, err := exec.Command("bash", "-o", "pipefail", "-c", unpack, root, lastRelease, release.source).CombinedOutput(); err != nil {
		return client{}, fmt.Errorf("unpack %s (a shallow clone needs `git fetch --unshallow`): %w: %s", lastRelease, err, said)
	}
	return release, launch.Build(context.Background(), release.program, "-C", release.source)
})

// releasedProgram is the program of the last release, and its source.
func releasedProgram(t *testing.T) client {
	t.Helper()
	release, err := buildRelease()
	require.NoError(t, err)
	return release
}

// currentProgram is the program as it is, in a directory of the test, and its source.
func currentProgram(t *testing.T, dir string) client {
	t.Helper()
	today := client{program: filepath.Join(dir, "starling"), source: absolute(t, root)}
	require.NoError(t, launch.Build(t.Context(), today.program))
	return today
}

// Others write executors with api/despatch.
func TestPromise13ProgramsThatImportTheLastReleasesDespatchStillCompile(t *testing.T) {
	t.Parallel()
	apidiff, exported := filepath.Join(t.TempDir(), "apidiff"), filepath.Join(t.TempDir(), "despatch.api")
	run(t, "go", "build", "-o", apidiff, "golang.org/x/exp/cmd/apidiff")
	in := func(dir string, arguments ...string) string {
		command := exec.CommandContext(t.Context(), apidiff, append(arguments, "./api/despatch")...)
		command.Dir, command.Stderr = dir, t.Output()
		printed, err := command.Output()
		require.NoError(t, err)
		return string(printed)
	}
	in(releasedProgram(t).source, "-w", exported)
	assert.Empty(t, in(root, "-incompatible", exported))
}
