package main

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestASlipInAnAllocationGetsTheCorrectedCommand(t *testing.T) {
	hours := func(owner, period, end string) string {
		return `{"owner": "` + owner + `", "period": "` + period + `", "start": "2026-08-01T00:00:00Z", "end": "` + end + `T00:00:00Z", "resource": "core-seconds", "unit": "s",
			"limit": "hard", "allocated": "3600", "charged": "0", "held": "0", "entrusted": "0", "left": "3600"}`
	}
	const budgetsOf = "GET /budgets?limit=1000&limited=true&owner="
	n := newLedgerNode(t, map[string]string{
		budgetsOf + "proposal%3AP-7": `{"budgets": [` + hours("proposal:P-7", "2026B", "2027-02-01") + `]}`,
		budgetsOf + "proposal%3AP-8": `{"budgets": [` + hours("proposal:P-8", "2027A", "2027-08-01") + `]}`,
		"POST /allocations":          `{"owner": "proposal:P-7", "budget": ` + budgetJSON + `}`,
	})
	for typed, meant := range map[string]string{
		"P-7 100 core-hours":          "proposal:P-7 100 core-hours",
		"P-7 100":                     "proposal:P-7 100 core-hours",
		"proposal:P-7 100":            "proposal:P-7 100 core-hours",
		"proposal:P-7 100 EUR":        "proposal:P-7 100 core-hours",
		"proposal:P-8 100 core-hours": "proposal:P-8 100 core-hours --period 2027A",
		"proposal:P-9 100 EUR --start 2027-01-01 --last-day 2027-06-30": "proposal:P-9 100 EUR --period 2027A",
	} {
		got := starling(t, n.URL, strings.Fields("allocate "+typed+" --reason TAC")...)
		assert.Zero(t, got.status, "a script is only warned: %s", got.err)
		_, line, _ := strings.Cut(got.err, "Did you mean:\n  starling ")
		line, _, _ = strings.Cut(line, "\n")
		assert.True(t, strings.HasPrefix(line, "allocate "+meant+" --"), "%s: %s", typed, got.err)

		got = starling(t, n.URL, strings.Fields(line)...)
		assert.Zero(t, got.status, got.err)
		assert.NotContains(t, got.err, "Did you mean", line)
	}
	const extension = "allocate proposal:P-7 0 core-hours --start 2026-08-01 --last-day 2027-12-31 --reason TAC"
	assert.NotContains(t, starling(t, n.URL, strings.Fields(extension)...).err, "Did you mean")
}
