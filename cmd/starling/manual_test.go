package main

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/cmd/starling/commands"
)

func TestEveryCommandHasAManualPage(t *testing.T) {
	dir := t.TempDir()
	got := starling(t, "http://127.0.0.1:1", "manual", dir)
	require.Equal(t, 0, got.status, got.err)
	run, err := os.ReadFile(filepath.Join(dir, "starling-run.1"))
	require.NoError(t, err)
	assert.Contains(t, string(run), ".SH NAME\nstarling\\-run \\- ")
	assert.Contains(t, string(run), `\-\-data`)
	assert.FileExists(t, filepath.Join(dir, "starling-keygen-node.1"))
}

func TestTheReferencePagesAreCurrent(t *testing.T) {
	dir := t.TempDir()
	got := starling(t, "", "manual", "--markdown", dir)
	require.Equal(t, 0, got.status, got.err)
	for _, page := range []string{"commands.md", "configuration.md"} {
		want, err := os.ReadFile(filepath.Join(dir, page))
		require.NoError(t, err)
		committed, err := os.ReadFile(filepath.Join("../../docs/reference", page))
		require.NoError(t, err)
		assert.Equal(t, string(want), string(committed), "run make docs")
	}
}

// What stands in backquotes is shown in the place of the value's type: "--client starling login".
func TestNoFlagsHelpHasBackquotes(t *testing.T) {
	a, _, _ := testApp(t, "http://127.0.0.1:1")
	seen := 0
	var check func(cmd *cobra.Command)
	check = func(cmd *cobra.Command) {
		cmd.Flags().AddFlagSet(cmd.PersistentFlags())
		cmd.Flags().VisitAll(func(f *pflag.Flag) {
			seen++
			assert.NotContains(t, f.Usage, "`", "%s --%s", cmd.CommandPath(), f.Name)
		})
		for _, c := range cmd.Commands() {
			check(c)
		}
	}
	check(commands.Whole(a))
	assert.Greater(t, seen, 100)
}
