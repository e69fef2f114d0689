package main

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestBudgetsBeginWithTheAnswerAndCutNoOwner(t *testing.T) {
	n := newLedgerNode(t, map[string]string{"GET /budgets?limited=true": `{"answer": "Enough is left.", "budgets": [
		{"owner": "proposal:the-deep-field-survey-of-the-southern-sky", "period": "2026B", "resource": "monetary", "unit": "EUR", "limit": "hard",
		 "allocated": "50", "charged": "0.007312", "held": "2.510001", "entrusted": "6.295", "left": "41.187687"}]}`})
	assert.Equal(t, strings.Join([]string{
		"Enough is left.", "",
		"the-deep-field-survey-of-the-southern-sky",
		"PERIOD  GRANTED  UNIT     USED  %  HELD  LEFT",
		"2026B        50  EUR   0.00731  0  2.51  47.5", "",
	}, "\n"), starling(t, n.URL, "budgets").out)
	assert.Equal(t, "OWNER PERIOD BUDGET LIMIT ALLOCATED CHARGED HELD NODES LEFT "+
		"proposal:the-deep-field-survey-of-the-southern-sky 2026B monetary (EUR) hard 50 0.007312 2.510001 6.295 41.187687",
		strings.Join(strings.Fields(inPipe(t, n.URL, "budgets")), " "), "scripts get the released columns, with all digits")
}
