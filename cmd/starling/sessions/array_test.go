package sessions

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/accounting"
	"starling/api/ivoa"
)

func TestTheCostOfAnArrayIsWholeOnceAllRunsAreOnRecord(t *testing.T) {
	run := func(id string, phase ivoa.SessionPhase) *ivoa.Session {
		return &ivoa.Session{Component: ivoa.Component{Meta: &ivoa.Metadata{UUID: id}}, Phase: phase}
	}
	runs := []*ivoa.Session{run("a", ivoa.SessionCompleted), run("b", ivoa.SessionCompleted), run("never began", ivoa.SessionCancelled)}
	assert.False(t, allOnRecord(runs, []accounting.HistoryEntry{{Session: "a", Ended: 1}}))
	assert.False(t, allOnRecord(runs, []accounting.HistoryEntry{{Session: "a", Ended: 1}, {Session: "b"}}))
	assert.True(t, allOnRecord(runs, []accounting.HistoryEntry{{Session: "a", Ended: 1}, {Session: "b", Stalled: 1}, {Session: "b", Ended: 2}}))
}
