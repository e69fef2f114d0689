package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// writeGridLog writes a log of two sites. The first gets two jobs at once while the second is idle.
func writeGridLog(t *testing.T) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "grid.swf")
	require.NoError(t, os.WriteFile(file, []byte(`; MaxProcs: 2
1   0 -1 100 1 -1 -1 -1 100 -1 -1 1 1 -1 -1 north -1 -1
2   0 -1 100 1 -1 -1 -1 100 -1 -1 1 1 -1 -1 north -1 -1
3 500 -1 100 1 -1 -1 -1 100 -1 -1 2 1 -1 -1 south -1 -1
`), 0o600))
	return file
}

func TestGridPrintsATableAndWritesAChart(t *testing.T) {
	chart := filepath.Join(t.TempDir(), "chart.svg")
	table, err := output(t, "grid", "--trace", writeGridLog(t), "--loads", "0", "--chart", chart)
	require.NoError(t, err)
	assert.Contains(t, table, "3 jobs of 2 users at 2 sites")
	assert.Regexp(t, `every site alone +33 s +100 s +1.33 +20.0 %`, table)
	assert.Regexp(t, `Starling, gossip 10 min +0 s +0 s +1.00`, table)
	assert.FileExists(t, chart)
}

func TestGridSaysWhatIsWrong(t *testing.T) {
	for args, want := range map[string]string{
		"--loads NaN":  "load NaN: must be from",
		"--only tea":   `unknown strategy "tea"`,
		"--refresh 0s": "refresh interval 0s: must be from 1s to 15m",
		"--retry 0s":   "retry interval 0s",
		"-o xml":       `unknown output "xml"`,
	} {
		_, err := output(t, append([]string{"grid", "--trace", writeGridLog(t)}, strings.Fields(args)...)...)
		assert.ErrorContains(t, err, want)
	}
}
