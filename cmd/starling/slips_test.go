package main

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestASlipInAnAllocationGetsTheCorrectedCommand(t *testing.T) {
	const hours = `{"owner": "proposal:P-7", "period": "2026B", "resource": "core-seconds", "unit": "s", "limit": "hard",
		"allocated": "3600", "charged": "0", "held": "0", "entrusted": "0", "left": "3600"}`
	const meant = "starling allocate proposal:P-7 100 core-hours --reason TAC"
	for _, c := range []struct {
		typed     string
		isStopped bool
	}{{"P-7 100 core-hours", true}, {"proposal:P-7 100", true}, {"P-7 100", true}, {"proposal:P-7 100 EUR", false}} {
		n := newLedgerNode(t, map[string]string{
			"GET /budgets?limit=1000&limited=true&owner=proposal%3AP-7": `{"budgets": [` + hours + `]}`,
			"GET /budgets?limit=1000&limited=true&owner=user%3AP-7":     `{"budgets": []}`,
			"POST /allocations":                              `{"owner": "proposal:P-7", "budget": ` + hours + `}`,
		})
		atTerminal := func(line string) (int, string) {
			a, _, errs := testApp(t, n.URL)
			a.ErrWidth = 80
			status := execute(t.Context(), a, strings.Fields(line)[1:])
			return status, errs.String()
		}
		line := "starling allocate " + c.typed + " --reason TAC"
		status, said := atTerminal(line)
		assert.Contains(t, said, meant+"\n", line)
		assert.Equal(t, c.isStopped, status != 0, line)
		assert.Equal(t, c.isStopped, len(n.orders()) == 0, line)

		inScript := starling(t, n.URL, strings.Fields(line)[1:]...)
		assert.Zero(t, inScript.status, line)
		assert.Contains(t, inScript.err, meant+"\n", line)

		status, said = atTerminal(meant)
		require.Zero(t, status, said)
		assert.NotContains(t, said, "Did you mean")
	}
}
