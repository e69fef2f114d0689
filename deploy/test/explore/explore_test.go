// Package explore holds the script of `make explore`, and its tests.
package explore

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// explore runs the script in a repository with one property test, which is a shell command.
func explore(t *testing.T, duration, property string) (output, dir string, err error) {
	script, err := filepath.Abs("explore.sh")
	require.NoError(t, err)
	dir = t.TempDir()
	for name, text := range map[string]string{
		"go":                             `mkdir -p "$(dirname "$6")" && cp "$7/program" "$6"`,
		"deploy/test/simulation/program": `sleep 1; echo "    a_test.go:1: simulated: 86400 seconds, 10 jobs, 100 faults"`,
		"laws/program":                   "sleep 1; " + property,
		"laws/laws_test.go":              "func TestPlain(t) {}\nfunc TestLaw(t) {\n\trapid." + "Check(t)\n}", // in two, or the script would find this file
	} {
		path := filepath.Join(dir, name)
		require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o700))
		require.NoError(t, os.WriteFile(path, []byte("#!/bin/sh\n"+text+"\n"), 0o700))
	}
	command := exec.CommandContext(t.Context(), "bash", script, duration, "kept")
	command.Dir, command.Env = dir, append(os.Environ(), "GO=./go")
	out, err := command.CombinedOutput()
	return string(out), dir, err
}

func TestTheSummaryAddsUpAllRuns(t *testing.T) {
	out, _, err := explore(t, "4s", "true")
	require.NoError(t, err, out)
	_, summary, _ := strings.Cut(out, "simulation: ")
	runs, _, _ := strings.Cut(summary, " ")
	assert.Contains(t, out, strings.ReplaceAll("N runs, N.00 virtual days, N0 jobs, N00 faults", "N", runs))
	assert.Contains(t, out, "failures: 0")
}

func TestAFailureIsKeptWithItsSeed(t *testing.T) {
	out, dir, err := explore(t, "6s", `echo "broken by $RAPID_SEED"; exit 1`)
	require.Error(t, err, out)
	assert.Regexp(t, `failures: \d\nkept/`, out)
	files, _ := filepath.Glob(filepath.Join(dir, "kept/*/TestLaw-*.log"))
	require.NotEmpty(t, files, out)
	text, err := os.ReadFile(files[0])
	require.NoError(t, err)
	assert.Regexp(t, `^RAPID_SEED=\d+ .*go test ./laws -run .*TestLaw.*\nbroken by \d+\n$`, string(text))
}

func TestTheEvidenceOfAFailureIsKeptBesideItsLog(t *testing.T) {
	out, dir, err := explore(t, "6s", `mkdir -p "${SIMULATION_EVIDENCE:?}/seed"; echo "EVIDENCE of TestLaw: $SIMULATION_EVIDENCE/seed"; exit 1`)
	require.Error(t, err, out)
	logs, _ := filepath.Glob(filepath.Join(dir, "kept/*/TestLaw-*.log"))
	require.NotEmpty(t, logs, out)
	evidence := filepath.Join(filepath.Dir(logs[0]), "seed")
	assert.DirExists(t, evidence)
	assert.Contains(t, out, "EVIDENCE of TestLaw: "+evidence)
}

func TestADurationNeedsAUnit(t *testing.T) {
	out, _, err := explore(t, "10", "true")
	require.Error(t, err)
	assert.Contains(t, out, "want a duration")
}
