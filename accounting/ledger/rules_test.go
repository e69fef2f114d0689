package ledger

import (
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/accounting"
)

func TestPromise17EveryCommandHasARule(t *testing.T) {
	assert.Equal(t, accounting.CommandTypes(), slices.Sorted(maps.Keys(rules)))
}

func TestTheManualHasTheRuleOfEveryCommand(t *testing.T) {
	manual, err := os.ReadFile("../../docs/accounting.md")
	require.NoError(t, err)
	_, table, _ := strings.Cut(string(manual), "| commands of the log | who may send them |\n|---|---|\n")
	table, _, _ = strings.Cut(table, "\n\n")

	commands := map[string][]string{}
	for _, name := range slices.Sorted(maps.Keys(rules)) {
		commands[rules[name].senders] = append(commands[rules[name].senders], name)
	}
	var rows []string
	for senders, names := range commands {
		rows = append(rows, "| `"+strings.Join(names, "`, `")+"` | "+senders+" |")
	}
	assert.ElementsMatch(t, rows, strings.Split(table, "\n"))
}
