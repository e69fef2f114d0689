package main

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestBudgetsBeginWithTheAnswerAndCutNoOwner(t *testing.T) {
	n := newLedgerNode(t, map[string]string{"GET /budgets?limited=true": `{"answer": "Enough is left.", "budgets": [
		{"owner": "proposal:deep-field", "period": "2026B", "resource": "monetary", "unit": "EUR", "limit": "hard",
		 "allocated": "50", "charged": "0.007312", "held": "2.510001", "entrusted": "6.295", "left": "41.187687"}]}`})
	assert.Equal(t, strings.Join([]string{
		"Enough is left.", "",
		"proposal:deep-field, 2026B",
		"BUDGET          LIMIT  ALLOCATED   CHARGED      HELD  SET ASIDE       LEFT",
		"monetary (EUR)  hard          50  0.007312  2.510001      6.295  41.187687", "",
	}, "\n"), starling(t, n.URL, "budgets").out)
}
