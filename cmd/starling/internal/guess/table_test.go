package guess_test

import (
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/cmd/starling/commands"
	"starling/cmd/starling/internal/guess"
)

func TestTheTableLeadsToCommandsAndFlagsThatExist(t *testing.T) {
	root := commands.Tree()
	for word, lines := range guess.CommandWords() {
		_, _, err := root.Find([]string{word})
		assert.Error(t, err, "%s is a command itself", word)
		for _, line := range lines {
			cmd, flags, err := root.Find(strings.Fields(line))
			require.NoError(t, err, line)
			assert.NoError(t, cmd.ParseFlags(flags), line)
		}
	}
	for _, name := range guess.FlagNames() {
		assert.True(t, slices.ContainsFunc(root.Commands(), func(cmd *cobra.Command) bool { return cmd.Flag(name) != nil }), "no command has --%s", name)
	}
}

// Each flag is tried with the values that users give any of them. What is valid under our own name must be so when it is corrected.
func TestPromise30EveryCorrectedLineIsTaken(t *testing.T) {
	t.Chdir(t.TempDir())
	values := map[string][]string{
		"for": {"30", "30:00", "1:30:00", "1-12", "2-00:00:00", "2h"}, "memory": {"4", "4000", "4G"}, "storage": {"50", "5000", "5G"},
		"gpus": {"2"}, "cores": {"4"}, "machines": {"2"}, "name": {"fit"}, "array": {"1-4%2"}, "retries": {"2"}, "values": {"a,b"},
	}
	tried := 0
	for _, name := range guess.JobFlags() {
		run, _, _ := commands.Tree().Find([]string{"run"})
		for _, value := range values[guess.Flag("run", run.Flags(), name)] {
			typed := []string{"run", "--print-request", "--" + name, value, "--", "true"}
			line, fits := guess.Flags(commands.Tree(), typed)
			if !fits {
				continue
			}
			var said strings.Builder
			status := commands.Process{Env: map[string]string{"STARLING_NODE": "http://127.0.0.1:1"}, Stdout: io.Discard, Stderr: &said}.Run(t.Context(), line.Args()...)
			assert.Zero(t, status, "%s for %v: %s", line, typed, &said)
			tried++
		}
	}
	assert.Greater(t, tried, 60)
}

func TestACorrectionNeverCrossesANegation(t *testing.T) {
	for _, cmd := range commands.Tree().Commands() {
		cmd.Flags().VisitAll(func(f *pflag.Flag) {
			opposites := []string{"no-" + f.Name, "no" + f.Name, "un" + f.Name}
			if plain, isNegated := strings.CutPrefix(f.Name, "no-"); isNegated {
				opposites = []string{plain}
			}
			for _, typed := range opposites {
				assert.NotEqual(t, f.Name, guess.Flag(cmd.Name(), cmd.Flags(), typed), "%s --%s", cmd.Name(), typed)
			}
		})
	}
}

func TestACorrectedLineHasAllRequiredFlags(t *testing.T) {
	var check func(cmd *cobra.Command)
	check = func(cmd *cobra.Command) {
		cmd.Flags().VisitAll(func(f *pflag.Flag) {
			if f.Annotations[cobra.BashCompOneRequiredFlag] != nil {
				line, _ := guess.Flags(commands.Tree(), append(strings.Fields(cmd.CommandPath())[1:], "--json"))
				assert.Contains(t, line.Args(), "--"+f.Name)
			}
		})
		for _, below := range cmd.Commands() {
			check(below)
		}
	}
	check(commands.Tree())
}
