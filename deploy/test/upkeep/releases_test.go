package upkeep

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"starling/deploy/test/launch"
)

// releases are built once for all tests. A release has its own versions of the libraries, so that takes minutes, and Go
// doesn't share work between builds that run at the same time.
var releases struct {
	dir    string
	builds sync.Map // of func() (client, error), by commit
}

func TestMain(m *testing.M) {
	dir, err := os.MkdirTemp("", "starling-releases-")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	defer os.RemoveAll(dir)
	releases.dir = dir
	m.Run()
}

// releasedProgram is the program of a release, and its source.
func releasedProgram(t *testing.T, commit string) client {
	t.Helper()
	build, _ := releases.builds.LoadOrStore(commit, sync.OnceValues(func() (client, error) { return buildRelease(commit) }))
	release, err := build.(func() (client, error))()
	require.NoError(t, err)
	return release
}

func buildRelease(commit string) (client, error) {
	dir := filepath.Join(releases.dir, commit)
	release := client{program: filepath.Join(dir, "starling-released"), source: filepath.Join(dir, "source")}
	said, err := exec.Command("sh", "../unpack-release.sh", commit, release.source).CombinedOutput()
	if err != nil {
		return client{}, fmt.Errorf("unpack %s: %w: %s", commit, err, said)
	}
	return release, launch.Build(context.Background(), release.program, "-C", release.source, "-modfile", "today.mod")
}

// currentProgram is the program as it is, in a directory of the test, and its source.
func currentProgram(t *testing.T, dir string) client {
	t.Helper()
	today := client{program: filepath.Join(dir, "starling"), source: absolute(t, "../../..")}
	require.NoError(t, launch.Build(t.Context(), today.program))
	return today
}
