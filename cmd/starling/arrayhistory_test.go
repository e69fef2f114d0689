package main

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/api/ivoa"
)

func TestTheHistoryOfAnArrayPointsToItsRuns(t *testing.T) {
	n := newLedgerNode(t, map[string]string{
		"GET /sessions/" + firstID:                    `{"kind": "` + ivoa.KindSimpleSession + `", "phase": "COMPLETED", "array": {"runs": 2}}`,
		"GET /history?session=" + firstID + " as csv": "historyRef\r\n",
	})
	got := starling(t, n.URL, "history", "--job", firstID, "-o", "csv")
	assert.Equal(t, 0, got.status, got.err)
	assert.Contains(t, got.err, firstID+"_INDEX")
}
