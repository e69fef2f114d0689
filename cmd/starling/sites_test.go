package main

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestAnOrderThatWaitsForASecondSiteFails(t *testing.T) {
	node := newLedgerNode(t, map[string]string{
		"POST /federation/approvals":   `{"inEffect": false, "messages": ["uksrc has approved this"]}`,
		"POST /federation/revocations": `{"revocations": [], "pending": true, "messages": ["uksrc has approved this"]}`,
		"GET /federation/revocations":  `{"revocations": [{"node": "jpsrc"}]}`,
	})
	for line, body := range map[string]string{
		"rates set eur 160.0 jpy":  `{"rate":{"base":"EUR","quote":"JPY","price":"160"}}`,
		"rates remove EUR JPY":     `{"rate":{"base":"EUR","quote":"JPY"}}`,
		"grantors set UKSRC,jpsrc": `{"grantors":{"sites":["uksrc","jpsrc"]}}`,
		"nodes reinstate jpsrc":    `{"reinstate":"jpsrc"}`,
		"nodes revoke jpsrc":       `{"node":"jpsrc"}`,
	} {
		got := starling(t, node.URL, strings.Fields(line)...)
		assert.Equal(t, 1, got.status, line)
		assert.Contains(t, got.err, "two sites must approve the change\nuksrc has approved this", line)
		assert.Contains(t, strings.Join(node.orders(), "\n"), body, line)
	}
	sent := len(node.orders())
	for line, status := range map[string]int{"rates set EUR 0 JPY": 2, "rates set EUR JPY 160": 2, "grantors set": 2, "grantors set ,": 2, "nodes reinstate typo": 1} {
		assert.Equal(t, status, starling(t, node.URL, strings.Fields(line)...).status, line)
	}
	assert.Len(t, node.orders(), sent)
}

func TestRulesChargesAndDisputesAreShown(t *testing.T) {
	const said = `{"reason": "it hung", "by": "alice", "time": "2026-12-01T12:00:00.000Z"}`
	const dispute = `{"historyRef": "` + firstID + `", "node": "jpsrc", "payer": "proposal:P-7", "user": "alice", "opened": ` + said + `}`
	node := newLedgerNode(t, map[string]string{
		"GET /federation/rules": `{"rates": [{"base": "EUR", "quote": "JPY", "price": "160", "sites": ["a", "b"]}], "grantors": ["a"],
			"pending": [{"motion": {"grantors": {"sites": ["a", "b"]}}, "node": "b", "by": "olga"}]}`,
		"GET /charges?owner=proposal%3AP-7": `{"charges": [{"month": "2026-12", "node": "jpsrc", "attempts": 2,
			"charges": [{"name": "monetary", "amount": "4", "unit": "EUR"}, {"name": "core-seconds", "amount": "5400", "unit": "s"}]}]}`,
		"GET /budgets?limited=true&resource=core-seconds": `{"budgets": [{"owner": "user:7f", "ownerName": "Alice Liddell", "period": "2026B",
			"resource": "core-seconds", "unit": "s", "limit": "hard", "allocated": "36000", "charged": "5400", "held": "0", "entrusted": "0", "left": "30600"}]}`,
		"GET /disputes?limit=1000":                     `{"disputes": [` + dispute + `]}`,
		"POST /history/" + firstID + "/dispute":        dispute,
		"POST /history/" + firstID + "/dispute/answer": strings.Replace(dispute, `"opened"`, `"answer": {"reason": "it didn't", "by": "olga"}, "opened"`, 1),
	})
	for line, want := range map[string]string{
		"rates":                              "1 EUR = 160 JPY",
		"grantors":                           "a may allocate",
		"approvals":                          "starling grantors set a b",
		"charges --owner proposal:P-7":       "2026-12 jpsrc 2 1.5 core-hours, 4 EUR",
		"budgets --resource core-hours":      "user:7f 2026B 10 core-hours 1.5 15 0 8.5 Alice Liddell",
		"disputes":                           "by alice: it hung answer none yet",
		"dispute " + firstID + " --reason x": "answer none yet",
		"dispute " + firstID + " --answer x": "by olga: it didn't",
	} {
		got := starling(t, node.URL, strings.Fields(line)...)
		assert.Zero(t, got.status, "%s: %s", line, got.err)
		assert.Contains(t, strings.Join(strings.Fields(got.out), " "), want, line)
	}
	assert.Equal(t, 2, starling(t, node.URL, "dispute", firstID).status)
}
