package sessions

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/api/ivoa"
	"starling/federation/identity"
)

func TestAPendingRunAtAnOlderNodeIsNotBlamedOnAnOutage(t *testing.T) {
	array, id := &ivoa.Session{Phase: ivoa.SessionRunning, Array: &ivoa.Array{Runs: 20, Running: 2}}, identity.JobID{Run: "17"}
	assert.ErrorContains(t, errNoRun(array, id, ""), "must be upgraded")
	assert.ErrorContains(t, errNoRun(array, id, "; b is unreachable"), "no reachable site")
	array.Array.Pending = "18-20"
	assert.ErrorContains(t, errNoRun(array, id, ""), "no reachable site")
}
