package explain

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/accounting"
	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/node/store"
)

func TestTheAdviceFitsTheFailureAndTheKindOfJob(t *testing.T) {
	for again, engineFor := range map[string]*store.Subject{"`starling rerun ": nil, "`starling run --resume ": {}} {
		for want, failure := range map[string]accounting.Failure{
			"logs --stderr":    {Code: 1, Message: "no WCS"},
			"larger --for":     {Code: despatch.CodeWalltime},
			"larger --memory":  {Code: despatch.CodeKilled, Message: despatch.OutOfMemory},
			"larger --storage": {Code: despatch.CodeSpace, Message: "full"},
		} {
			answer := Tell(Material{
				Session: &store.Session{Phase: ivoa.SessionFailed, For: engineFor}, Attempts: []accounting.HistoryEntry{{Failure: &failure}},
			}).Answer
			assert.Contains(t, answer, want)
			assert.Contains(t, answer, again)
		}
	}
}
