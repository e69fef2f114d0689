package api

import (
	"context"
	"encoding/json"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/accounting"
)

// charged is an attempt that cost something.
func charged(month time.Month, node, proposal, euros string) accounting.HistoryEntry {
	cost, _ := accounting.NewQuantity(accounting.Monetary, euros, "EUR")
	return accounting.HistoryEntry{
		Opened: accounting.At(time.Date(2026, month, 3, 12, 0, 0, 0, time.UTC)), Node: accounting.NodeName(node),
		Owners: accounting.Owners{Proposal: accounting.Party{ID: accounting.OwnerID(proposal)}}, Charges: []accounting.Quantity{cost},
	}
}

// What was charged is summed over all pages of the history.
func TestChargesAreSummedByMonthSiteAndProposal(t *testing.T) {
	w := newWorld(t)
	pages := map[accounting.Cursor][]accounting.HistoryEntry{
		"":  {charged(12, "kth", "P-7", "1.5"), charged(12, "jodrell", "", "2")},
		"b": {charged(12, "kth", "P-7", "0.25"), charged(11, "kth", "P-7", "8"), charged(11, "kth", "P-7", "0")},
	}
	w.broker.attempts = func(_ context.Context, cursor accounting.Cursor, _ int) ([]accounting.HistoryEntry, accounting.Cursor, error) {
		return pages[cursor], map[accounting.Cursor]accounting.Cursor{"": "b"}[cursor], nil
	}
	resp := w.get("/charges?owner=proposal:P-7&since=2026-11-01T00:00:00Z")
	require.Equal(t, http.StatusOK, resp.StatusCode)
	var said struct{ Charges []json.RawMessage }
	require.NoError(t, json.Unmarshal([]byte(plainText(t, resp)), &said))
	require.Len(t, said.Charges, 3)
	assert.JSONEq(t, `{"month": "2026-12", "node": "jodrell", "attempts": 1, "charges": [{"name": "monetary", "amount": "2", "unit": "EUR"}]}`, string(said.Charges[0]))
	assert.JSONEq(t, `{"month": "2026-12", "node": "kth", "proposal": "P-7", "attempts": 2, "charges": [{"name": "monetary", "amount": "1.75", "unit": "EUR"}]}`, string(said.Charges[1]))
	assert.JSONEq(t, `{"month": "2026-11", "node": "kth", "proposal": "P-7", "attempts": 2, "charges": [{"name": "monetary", "amount": "8", "unit": "EUR"}]}`, string(said.Charges[2]))
	assert.Equal(t, accounting.OwnerID("P-7"), w.broker.history.Owner.ID)
	assert.Equal(t, http.StatusBadRequest, w.get("/charges?since=yesterday").StatusCode)
}
