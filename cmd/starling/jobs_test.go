package main

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"starling/api/ivoa"
)

// The node would refuse, and enter the colleague in its audit trail.
func TestJobsRequestsNoExplanationOfAColleaguesJob(t *testing.T) {
	for _, own := range []bool{true, false} {
		node := newFakeNode(t)
		job := offer(firstID, "", 0, time.Hour, 1, 1, 1)
		job.Phase, job.SharedWith = ivoa.SessionFailed, "pulsars"
		if !own {
			job.AddMessages(ivoa.NewMessage(noon, ivoa.LevelInfo, ivoa.MessageUser, "{user}", "user", "alice"))
		}
		node.sessions[firstID] = job
		app, _, errs := testApp(t, node.URL)
		app.OutWidth = 80
		assert.Zero(t, execute(t.Context(), app, []string{"jobs", firstID}), errs.String())
		assert.Equal(t, own, slices.Contains(node.calls(), "GET /sessions/"+firstID+"/explanation"), node.calls())
	}
}
