package guess_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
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
