package cost

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/accounting"
	"starling/api/ivoa"
)

func job(id, partOf string, phase ivoa.SessionPhase) *ivoa.Session {
	s := &ivoa.Session{Phase: phase}
	s.NeedMeta().UUID, s.PartOf = id, partOf
	return s
}

func paid(id accounting.SessionID, amount accounting.Amount, unit accounting.Unit) accounting.HistoryEntry {
	return accounting.HistoryEntry{Session: id, Ended: 1, Charges: []accounting.Quantity{{Name: accounting.Monetary, Amount: amount * 1_000_000, Unit: unit}}}
}

func TestAnArrayCostsAllAttemptsOfItsRuns(t *testing.T) {
	array := job("array", "", ivoa.SessionFailed)
	array.Array = &ivoa.Array{Runs: 3, Completed: 2}
	a, b := job("a", "array", ivoa.SessionCompleted), job("b", "array", ivoa.SessionCompleted)
	type runs = []*ivoa.Session
	type attempts = []accounting.HistoryEntry
	both := attempts{paid("a", 1, "EUR"), paid("b", 2, "EUR")}
	for name, c := range map[string]struct {
		facts Facts
		says  string
		final bool
	}{
		"a run that never began":     {Facts{Parts: runs{a, b, job("c", "array", ivoa.SessionCancelled)}, Attempts: both}, "cost 3 EUR.", true},
		"further attempts":           {Facts{Parts: runs{a, b}, Attempts: append(attempts{{Session: "b", Stalled: 1}, paid("b", 4, "GBP")}, both...)}, "cost 3 EUR and 4 GBP.", true},
		"a kept run":                 {Facts{Parts: runs{a, job("b", "earlier", ivoa.SessionCompleted)}, Attempts: both}, "cost 3 EUR. That includes 2 EUR", true},
		"a missing charge":           {Facts{Parts: runs{a, b}, Attempts: both[:1]}, "1 EUR so far", false},
		"an open attempt":            {Facts{Parts: runs{a, b}, Attempts: attempts{both[0], {Session: "b"}}}, "1 EUR so far", false},
		"a missing run":              {Facts{Parts: runs{a}, Attempts: both}, "1 EUR so far", false},
		"a silent site without runs": {Facts{Parts: runs{a, b, job("c", "array", ivoa.SessionFailed)}, Attempts: both, LacksSite: true}, "cost 3 EUR.", true},
		"a silent site":              {Facts{Parts: runs{a, b}, Attempts: both, LacksSite: true}, "3 EUR so far", false},
	} {
		c.facts.Job = array
		got := Of(c.facts)
		assert.Contains(t, got.Answer, c.says, name)
		assert.Equal(t, c.final, got.Final, name)
	}
}

func TestTheUsageOfAJobIsThatOfItsCorrection(t *testing.T) {
	attempt := paid("a", 1, "EUR")
	attempt.Resources = []accounting.Quantity{{Name: accounting.CoreSeconds, Amount: 1}}
	attempt.Corrected = &accounting.Adjustment{Resources: []accounting.Quantity{{Name: accounting.CoreSeconds, Amount: 2}}}
	got := Of(Facts{Job: job("a", "", ivoa.SessionCompleted), Attempts: []accounting.HistoryEntry{attempt}})
	assert.Equal(t, attempt.Corrected.Resources, got.Total.Resources)
}

func TestACostIsNotFinalWithoutTheArchivedAttempts(t *testing.T) {
	first, second := paid("a", 1, "EUR"), paid("a", 2, "EUR")
	first.Attempt, second.Attempt = 1, 2
	ended := job("a", "", ivoa.SessionCompleted)
	assert.True(t, Of(Facts{Job: ended, Attempts: []accounting.HistoryEntry{second, first}}).Final)
	partial := Of(Facts{Job: ended, Attempts: []accounting.HistoryEntry{second}})
	assert.False(t, partial.Final)
	assert.Contains(t, partial.Answer, "closed period")
}
