//go:build long

package slurm

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// The figures in docs/benchmarks.md are from this test's log.
func TestTenThousandFilesInGroups(t *testing.T) {
	s, dir := start(t), filepath.Join(t.TempDir(), "raw")
	require.NoError(t, os.Mkdir(dir, 0o700))
	for i := range 10_000 {
		require.NoError(t, os.WriteFile(filepath.Join(dir, fmt.Sprintf("%05d", i)), fmt.Appendf(nil, "%0999d\n", i), 0o600))
	}
	do := func(args ...string) string {
		out, err := s.command(args...).CombinedOutput()
		require.NoError(t, err, "%s", out)
		return string(out)
	}
	do("cp", "-r", dir, "home:")
	for _, c := range []struct {
		files int
		flags []string
	}{{100, []string{"--array", "1-100"}}, {10_000, []string{"--files-per-run", "100"}}} {
		began, name := time.Now(), fmt.Sprint("files", c.files)
		do(append(append([]string{"run", "--name", name, "--for", "10m", "--each", "home:raw"}, c.flags...), "--", "sh", "-c", "cut -c 995- /input/*")...)
		took, read := time.Since(began), map[string]bool{}
		for line := range strings.Lines(do("logs", name)) {
			_, number, _ := strings.Cut(line, " ")
			read[number] = true
		}
		require.Len(t, read, c.files)
		t.Logf("%d files in 100 runs: %.0f s", c.files, took.Seconds())
	}
}
