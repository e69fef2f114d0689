package explain

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"starling/accounting"
	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/booking"
	"starling/node/store"
	"starling/node/verdict"
	"starling/scheduling"
)

// answer says what a user asks first: why a job has failed, or why it waits, and what to do. The remarks follow the finding.
func (t *teller) answer(remarks []string) string {
	finding, advice := t.finding()
	remarks = slices.DeleteFunc(remarks, func(remark string) bool { return strings.Contains(finding, remark) })
	for i, remark := range remarks {
		if rest, found := strings.CutPrefix(remark, "it "); found { // the summary keeps its words for scripts
			remarks[i] = "the job " + rest
		}
	}
	if s := t.Session; s != nil && store.Repeats(s) && s.Times.Failed > 0 {
		remarks = append(remarks, count(s.Times.Failed)+" of the series' runs failed")
	}
	if t.Session != nil && t.Session.Absent != nil { // its logs can't be read
		advice = ""
	}
	finding = strings.TrimSuffix(finding, ".")
	if len(remarks) > 0 {
		finding += ". Note: " + strings.Join(remarks, "; ")
	}
	return strings.TrimSpace(finding + ". " + advice)
}

// finding returns a sentence without its full stop, and advice.
func (t *teller) finding() (finding, advice string) {
	s := t.Session
	switch {
	case s == nil:
		return t.lastAttempt()
	case store.IsQuarantined(s) && !s.In(store.Executing):
		site := string(s.Quarantine.Site)
		return "The job is quarantined because of a bug in Starling, not in your program", "An operator of " + site + " can release it. " +
			t.advise(ivoa.RemedyCancel, "`starling cancel {job}` stops it.", "job", t.ID.String())
	case s.Array != nil && s.Phase != ivoa.SessionWaiting && store.Accepted(s):
		return t.ofArray()
	case s.Phase == ivoa.SessionFailed:
		return t.whyFailed()
	case s.Phase == ivoa.SessionCompleted:
		return "The job completed at " + t.site(), ""
	case s.Phase == ivoa.SessionCancelled:
		return "The job was " + cancellation(s), ""
	case !store.Accepted(s):
		return "This is an offer that nobody has accepted", ""
	case s.Absent != nil:
		return "The job's site doesn't answer for it", ""
	case s.Phase == ivoa.SessionWaiting, s.Phase == ivoa.SessionAccepted, s.Attempt.Queued != 0:
		return t.whyWaits(t.ID.String())
	case s.Phase == ivoa.SessionPreparing:
		return "The job's inputs are being copied to " + t.site(), ""
	case slices.ContainsFunc(s.Messages, ivoa.Message.IsInstalling):
		return "The job's packages are being installed at " + t.site(),
			t.advise(ivoa.RemedyInspect, "`starling logs --stderr {job}` shows how far that is.", "what", "logs", "job", t.ID.String())
	case s.Phase == ivoa.SessionReleasing:
		return "The program has ended, and its results are being stored", ""
	}
	return "The job is running at " + t.site(), ""
}

// site is where the job runs. For a job at another broker, that is not the node that keeps the job.
func (t *teller) site() string {
	if remote := t.Session.Remote; remote != nil {
		return string(remote.Broker)
	}
	return string(t.out.Node)
}

// predecessorAdvice is for a job that didn't run because an earlier job failed or was cancelled.
func (t *teller) predecessorAdvice() string {
	for _, m := range t.Session.Messages {
		if m.Level == ivoa.LevelError && m.Values["session"] != "" && m.Values["phase"] != "" {
			return t.advise(ivoa.RemedyInspect, "`starling explain {job}` says why.", "what", "explanation", "job", m.Values["session"]) + " Rerun that job first, and then this job."
		}
	}
	return ""
}

// lastAttempt is the finding for a job that only the history knows.
func (t *teller) lastAttempt() (finding, advice string) {
	if failure := lastFailure(t.Attempts); failure != nil {
		return "The job's last known attempt failed: " + failure.Message, ""
	}
	return "The job's last known attempt is " + t.out.Phase, ""
}

// cancellation says who has cancelled a job, if its messages do.
func cancellation(s *store.Session) string {
	for _, m := range s.Messages {
		if m.Template == "cancelled by {user}" {
			return m.Text
		}
	}
	return "cancelled"
}

// A Failure is why an attempt has failed.
type Failure struct {
	accounting.Failure
	Cause accounting.Cause
}

func lastFailure(attempts []accounting.HistoryEntry) *Failure {
	if len(attempts) == 0 || attempts[len(attempts)-1].Failure == nil {
		return nil
	}
	last := &attempts[len(attempts)-1]
	return &Failure{*last.Failure, accounting.CauseOf(last)}
}

func (t *teller) lastText(level ivoa.Level) string {
	for _, m := range slices.Backward(t.Session.Messages) {
		if m.Level == level {
			t.noteRemedyOf(m)
			return m.Text
		}
	}
	return ""
}

// whyFailed prefers the job's own last error, since a job can fail before its first attempt or after its last.
func (t *teller) whyFailed() (finding, advice string) {
	reason, failure := t.lastText(ivoa.LevelError), lastFailure(t.Attempts)
	finding = "The job failed: " + cmp.Or(reason, t.lastText(ivoa.LevelWarn), "the cause is not on record")
	again := "rerun {job}"
	if t.Session.For != nil { // a workflow
		again = "run --resume {job}"
	}
	switch {
	case failure == nil:
		advice = t.predecessorAdvice()
	case failure.Cause == accounting.CauseTime:
		advice = t.adviseOn(failure, "{job}", again)
	case failure.Message != "" && (reason == "" || strings.Contains(reason, failure.Message)):
		finding, advice = "The job failed: "+failure.Message, t.adviseOn(failure, "{job}", again)
		status := fmt.Sprint("exit status ", failure.Code)
		if code := t.Session.ExitCode; code != nil && int(*code) == failure.Code && !strings.Contains(failure.Message, status) {
			finding = "The job failed with " + status + ": " + failure.Message
		}
	}
	if part := t.Session.Part; failure != nil && !part.During.IsZero() { // a step can't run again without its workflow
		advice = t.advise(ivoa.RemedyInspect, "`starling logs --stderr {job}` prints this step's errors, and `starling explain {workflow}` covers its workflow.",
			"what", "logs", "job", t.ID.String(), "workflow", part.Of.String())
	}
	return finding, advice
}

// firstFailedRun returns the earliest message that an array still has about a run that didn't complete.
func firstFailedRun(s *store.Session) (ivoa.Message, bool) {
	i := slices.IndexFunc(s.Messages, func(m ivoa.Message) bool {
		return m.Level == ivoa.LevelWarn && m.Values["phase"] == string(ivoa.SessionFailed)
	})
	if i < 0 {
		i = slices.IndexFunc(s.Messages, func(m ivoa.Message) bool { return m.Level == ivoa.LevelWarn && m.Values["run"] != "" })
	}
	if i < 0 || s.Array == nil {
		return ivoa.Message{}, false
	}
	return s.Messages[i], true
}

func (t *teller) ofArray() (finding, advice string) {
	s, a := t.Session, t.Session.Array
	finding = fmt.Sprintf("%d of %d runs completed", a.Completed+a.Kept, a.Total+a.Kept)
	if a.Failed > 0 {
		finding += fmt.Sprintf(", %d failed", a.Failed)
	}
	if a.Unlisted {
		finding = "No run started"
	}
	if s.Phase == ivoa.SessionCancelled {
		return "The array was cancelled. " + finding, ""
	}
	if m, found := firstFailedRun(s); found && t.RunFailure != nil {
		index, _, _ := strings.Cut(m.Values["run"], " ") // the name of its file may follow
		finding += ". Run " + m.Values["run"] + " failed: " + strings.TrimPrefix(t.RunFailure.Message, despatch.StopWalltime+": ")
		advice = t.adviseOn(t.RunFailure, strings.TrimSuffix("{job}_"+index, "_"), "rerun {job} --failed")
		if !store.Terminal(s.Phase) {
			advice += " A rerun is possible when the array has ended."
		}
	} else if found {
		finding += ": " + m.Text
	}
	if reason := t.lastText(ivoa.LevelError); reason != "" {
		if advice != "" {
			reason, _, _ = strings.Cut(reason, "; `starling rerun ")
		}
		finding, advice = finding+"; "+reason, cmp.Or(advice, t.predecessorAdvice())
	}
	switch o := t.RunWaits.Obstacle; {
	case s.Held && !store.Terminal(s.Phase) && !store.IsQuarantined(s):
		finding = "The array is held. " + finding
	case t.isStalled():
		finding = "The array is stalled: " + strings.TrimSuffix(o.Reason, ".") + ". " + finding
	case o != nil:
		finding += ". The next run waits: " + o.Reason
	}
	return finding, advice
}

// whyWaits gives the cause of the moment, where the summary gives the cause that took longest. Its advice calls the job by the given id.
func (t *teller) whyWaits(job string) (finding, advice string) {
	const askForLess = "A smaller or shorter job may start sooner: see `starling change --help`."
	s, now := t.Session, new(Chapter)
	switch o := store.ObstacleOf(s); {
	case s.HeldByManager:
		return "The job is held", "Ask a manager of " + string(s.Owners.Proposal.ID) + " to release it."
	case s.Held:
		return "The job is held", t.advise(ivoa.RemedyRelease, "`starling release {job}` lets it start.", "job", job)
	case o != nil:
		t.obstructed(now)
		_, reason, _ := strings.Cut(now.Reasons[0].Text, ": ")
		if o.Cause == verdict.Funds {
			advice = t.advise(ivoa.RemedyInspect, "`starling budgets` shows what is left.", "what", "budgets")
		}
		return "The job waits: " + reason, advice
	case store.DeferredOf(s) != nil && len(store.DeferredOf(s).After) > 0:
		after, end := store.DeferredOf(s).After, "completed"
		if slices.ContainsFunc(store.DeferredOf(s).AfterAny, func(id identity.JobID) bool { return slices.Contains(after, id) }) {
			end = "ended"
		}
		finding = fmt.Sprintf("The job starts when job %s has %s", after[0], end)
		if len(after) > 1 {
			finding = fmt.Sprintf("The job starts when job %s and %d more have %s", after[0], len(after)-1, end)
		}
		if s.Array != nil && s.Array.Unlisted {
			advice = "The runs will be known then."
		}
		return finding, advice
	case s.Attempt.Queued != 0:
		return strings.TrimSuffix("The job waits in the batch system of "+string(t.Node)+": "+s.Attempt.Why, ": "), ""
	case t.FirstRun != nil:
		return t.whyFirstRunWaits()
	case s.Array != nil:
		return "The array's runs have not started", t.advise(ivoa.RemedyInspect, "`starling queue` shows what the runs wait for.", "what", "queue")
	case s.Remote != nil:
		return "The job waits at the broker " + string(s.Remote.Broker) + ", which gives no reason", ""
	case store.Repeats(s) && s.Times.Window.Earliest > t.Now:
		return "The next run of the series is due at " + instant(s.Plan.RunStart()), ""
	case t.Present == nil:
		return "The job is about to start", ""
	}
	t.present(now)
	if w := t.Present.Wait; w.Cause == booking.Parked || w.Reason == string(verdict.Drain) {
		return "The job waits at " + string(t.Node) + ": " + now.Reasons[0].Text, "`starling change " + job + " --site SITE` moves the job to another site."
	}
	if s.Outlook != nil && (s.Outlook.Reason == scheduling.NoCapacity || s.Outlook.Reason == scheduling.BehindOthers || s.Outlook.Reason == scheduling.CoresKept) {
		advice = askForLess
	}
	if n := len(s.Waited); n > 0 && s.Outlook == nil && s.Plan.Start > t.Now && s.Waited[n-1].Until == s.Plan.RunStart() { // the booking still stands
		template, pairs := because(s.Waited[n-1])
		t.add(now, t.Now, kindWait, template, pairs...)
		if s.Waited[n-1].Cause == store.Taken {
			advice = askForLess
		}
	}
	return "The job waits at " + string(t.Node) + ": " + now.Reasons[len(now.Reasons)-1].Text, advice
}
