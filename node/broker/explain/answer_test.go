package explain

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"starling/accounting"
	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/store"
	"starling/scheduling"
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
				Session: &store.Session{Phase: ivoa.SessionFailed, For: engineFor}, Attempts: []accounting.HistoryEntry{{Phase: accounting.Failed, Failure: &failure}},
			}).Answer
			assert.Contains(t, answer, want)
			assert.Contains(t, answer, again)
		}
	}
}

func TestTheAnswerFitsTheStateOfTheJob(t *testing.T) {
	said := func(level ivoa.Level, kind, template string, pairs ...string) []ivoa.Message {
		return []ivoa.Message{ivoa.NewMessage(time.Time{}, level, kind, template, pairs...)}
	}
	abroad, earlier := &store.Remote{Broker: "abroad"}, make([]identity.JobID, 1)
	for want, s := range map[string]store.Session{
		`^The job is running at home\.$`:   {Phase: ivoa.SessionRunning},
		`^The job is running at abroad\.$`: {Phase: ivoa.SessionRunning, Remote: abroad},
		`^The job completed at abroad\.$`:  {Phase: ivoa.SessionCompleted, Remote: abroad},
		`being copied to abroad\.$`:        {Phase: ivoa.SessionPreparing, Remote: abroad},
		`^The job completed at home\. Note: the job moved from b`: {
			Phase: ivoa.SessionCompleted, Messages: said(ivoa.LevelInfo, store.MessageMoved, "moved from b to home"),
		},
		"not run: flag failed. `starling explain 17` says why. Rerun that job": {
			Phase:    ivoa.SessionFailed,
			Messages: said(ivoa.LevelError, store.MessageAttempt, "not run: {name} failed", "name", "flag", "session", "17", "phase", "FAILED"),
		},
		"^No run started; not run: flag failed. `starling explain 17`": {
			Phase: ivoa.SessionFailed, Array: &store.Array{Unlisted: true},
			Messages: said(ivoa.LevelError, store.MessageAttempt, "not run: {name} failed", "name", "flag", "session", "17", "phase", "FAILED"),
		},
		`has completed\.$`: {Phase: ivoa.SessionWaiting, Deferred: &store.Deferred{After: earlier}},
		`has ended\.$`:     {Phase: ivoa.SessionWaiting, Deferred: &store.Deferred{After: earlier, AfterAny: earlier}},
		`^The job waits in the batch system of home: Priority\.$`: {Phase: ivoa.SessionWaiting, Attempt: store.Attempt{Queued: 1, Why: "Priority"}},
	} {
		assert.Regexp(t, want, Tell(Material{Node: "home", Session: &s}).Answer)
	}
}

func TestAStoppedArrayIsAdvisedOnce(t *testing.T) {
	s := &store.Session{Phase: ivoa.SessionFailed, Array: &store.Array{Total: 6, Failed: 1}}
	store.Tell(s, 1, ivoa.LevelWarn, "run {run} has {phase}", "run", "3", "phase", "FAILED")
	store.Tell(s, 2, ivoa.LevelError, "stopped by --max-failures 1; `starling rerun fit --failed` goes on")
	answer := Tell(Material{Session: s, RunFailure: &Failure{Failure: accounting.Failure{Code: 1, Message: "no WCS"}}}).Answer
	assert.Contains(t, answer, "Run 3 failed: no WCS; stopped by --max-failures 1. `starling logs")
}

func TestAFailedStepLeadsToItsWorkflow(t *testing.T) {
	workflow := store.FirstID(1000)
	step := &store.Session{Phase: ivoa.SessionFailed, Carried: store.Carried{Part: store.Part{Of: workflow, During: workflow}}}
	answer := Tell(Material{Session: step, Attempts: []accounting.HistoryEntry{{Failure: &accounting.Failure{Code: 3, Message: "boom"}}}}).Answer
	assert.Contains(t, answer, "`starling explain "+workflow.String())
	assert.NotContains(t, answer, "rerun")
}

func TestTheAnswerNamesAMoveThatIsAlsoTheReasonForTheWait(t *testing.T) {
	const move = "moved from b to home"
	start := scheduling.InstantOf(time.Date(2027, 1, 10, 12, 0, 0, 0, time.UTC))
	at := func(seconds scheduling.Span) scheduling.Instant { return start.Add(seconds * scheduling.Second) }
	e := Tell(Material{Node: "home", Now: at(9), Session: &store.Session{
		Phase:    ivoa.SessionCompleted,
		Messages: []ivoa.Message{ivoa.NewMessage(at(2).Time(), ivoa.LevelInfo, store.MessageMoved, move)},
		Trail: []store.Step{
			{At: at(0), Phase: ivoa.SessionAccepted}, {At: at(2), Message: move},
			{At: at(3), Phase: ivoa.SessionRunning}, {At: at(4), Phase: ivoa.SessionCompleted},
		},
	}})
	assert.Equal(t, "it waited 3s: "+move, e.Summary)
	assert.Equal(t, "The job completed at home. Note: the job "+move+".", e.Answer)
}
