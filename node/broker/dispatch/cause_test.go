package dispatch

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/api/despatch"
	"starling/node/store"
)

func TestWhyAProgramHasEnded(t *testing.T) {
	killed := &despatch.Failure{Code: despatch.CodeKilled, Message: "killed"}
	for name, c := range map[string]struct {
		stop     string
		isSaving bool
		stated   despatch.Cause
		failure  *despatch.Failure
		want     despatch.Cause
	}{
		"nobody has stopped it":          {failure: killed, want: despatch.CauseExit},
		"memory, in any words":           {stated: despatch.CauseMemory, failure: killed, want: despatch.CauseMemory},
		"memory, by an older executor":   {failure: &despatch.Failure{Code: despatch.CodeKilled, Message: "1 " + despatch.OutOfMemory}, want: despatch.CauseMemory},
		"time, by an older executor":     {failure: &despatch.Failure{Code: despatch.CodeWalltime}, want: despatch.CauseTime},
		"stopped at its time limit":      {stop: despatch.StopWalltime, failure: killed, want: despatch.CauseTime},
		"the executor knows only a stop": {stop: despatch.StopWalltime, stated: despatch.CauseStop, failure: killed, want: despatch.CauseTime},
		"it was saving at that limit":    {stop: despatch.StopWalltime, isSaving: true, failure: killed, want: despatch.CauseExit},
		"the stop came too late":         {stop: despatch.StopWalltime, stated: despatch.CauseExit, failure: killed, want: despatch.CauseExit},
		"cancelled":                      {stop: despatch.StopCancelled, failure: killed, want: despatch.CauseStop},
		"a cause of a later release":     {stop: despatch.StopWalltime, stated: "weather", failure: killed, want: despatch.CauseTime},
	} {
		a, s := new(Attempt), new(store.Session)
		s.Attempt.EndedUnstopped = c.isSaving
		if c.stop != "" {
			a.Stop = &despatch.Stop{Reason: c.stop}
		}
		assert.Equal(t, c.want, a.causeOf(s, despatch.Completion{Outcome: despatch.Failed, Cause: c.stated, Failure: c.failure}), name)
	}
}
