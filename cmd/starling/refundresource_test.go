package main

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestARefundOfAllOfOneResourceLeavesTheOthers(t *testing.T) {
	entry := "{" + entryJSON + `, "bill": [{"resource": "monetary", "unit": "EUR", "due": "4", "billed": "4"},
		{"resource": "energy", "unit": "kWh", "due": "2", "billed": "2"}]}`
	path := "/history/" + firstID
	n := newLedgerNode(t, map[string]string{"GET " + path: entry, "POST " + path + "/refunds": entry})
	for resource, status := range map[string]int{"energy": 0, "carbon": 1} {
		got := starling(t, n.URL, "refund", firstID, "--all", "--resource", resource, "--reason", "meter")
		assert.Equal(t, status, got.status, got.err)
	}
	assert.Equal(t, []string{path + `/refunds  {"amounts":[{"name":"energy","amount":"2","unit":"kWh"}],"reason":"meter"}`}, n.orders())
}

func TestADiscountOfAllCoversWhatALimitLeftUnbilled(t *testing.T) {
	entry := "{" + entryJSON + `, "bill": [{"resource": "monetary", "unit": "EUR", "due": "7", "billed": "4", "unbilled": "3"}]}`
	for command, amount := range map[string]string{"discount": "7", "refund": "4"} {
		path := "/history/" + firstID + "/" + command + "s"
		n := newLedgerNode(t, map[string]string{"GET /history/" + firstID: entry, "POST " + path: entry})
		got := starling(t, n.URL, command, firstID, "--all", "--reason", "x")
		assert.Zero(t, got.status, got.err)
		assert.Equal(t, []string{path + `  {"amounts":[{"name":"monetary","amount":"` + amount + `","unit":"EUR"}],"reason":"x"}`}, n.orders())
	}
}
