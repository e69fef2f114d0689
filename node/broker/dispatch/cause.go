package dispatch

import (
	"cmp"

	"starling/accounting"
	"starling/api/despatch"
	"starling/node/store"
	"starling/scheduling"
)

// This file alone judges why an attempt's program has ended.

// causeOf returns the cause that an executor states, or else infers it.
func (a *Attempt) causeOf(s *store.Session, c despatch.Completion) despatch.Cause {
	isTimeUp := a.Stop != nil && a.Stop.Reason == despatch.StopWalltime
	switch c.Cause {
	case despatch.CauseExit, despatch.CauseMemory, despatch.CauseTime:
		return c.Cause
	case despatch.CauseStop:
		if isTimeUp {
			return despatch.CauseTime
		}
		return c.Cause
	}
	switch byCode := causeByCode(despatch.Failed, c.Failure); {
	case byCode == accounting.CauseTime, isTimeUp && !a.endedInTime(s, c):
		return despatch.CauseTime
	case byCode == accounting.CauseMemory:
		return despatch.CauseMemory
	case a.Stop != nil && !isTimeUp:
		return despatch.CauseStop
	}
	return despatch.CauseExit
}

// maxExitStatus is below the codes that executors give their own failures.
const maxExitStatus = 255

// programEnd is causeOf with the exit status, on the machine that has failed first.
func (a *Attempt) programEnd(s *store.Session, c despatch.Completion) (_ despatch.Cause, status *int) {
	m := s.Attempt.FailedMember()
	if m != nil && !m.Failure.Retry && m.Failure.Code <= maxExitStatus && cmp.Or(m.Cause, despatch.CauseExit) == despatch.CauseExit {
		return despatch.CauseExit, &m.Failure.Code
	}
	return a.causeOf(s, c), c.ExitCode
}

// causeByCode is what the record reads from a failure.
func causeByCode(outcome despatch.Outcome, f *despatch.Failure) accounting.Cause {
	entry := accounting.HistoryEntry{Phase: accounting.Phase(outcome)}
	if f != nil {
		entry.Failure = &accounting.Failure{Code: f.Code, Message: f.Message}
	}
	return accounting.CauseOf(&entry)
}

// endedInTime reports whether a program had ended before its time was up. Its executor may have begun to save the results
// by then, or say so only afterwards. The reported start and end are by one clock, which may differ from the node's.
func (a *Attempt) endedInTime(s *store.Session, c despatch.Completion) bool {
	if s.Attempt.EndedUnstopped || c.ExitCode == nil || s.Attempt.Running == 0 {
		return s.Attempt.EndedUnstopped
	}
	const margin = scheduling.Second // the start may be reported a moment late
	ended, _ := a.endOf(s, c.Time, a.svc.Now())
	return ended.Add(margin) < min(a.timeUp, s.Attempt.Running.Add(s.Plan.Duration))
}

// timedOut reports whether an attempt has failed for its time limit. The node and the executor both watch that, and
// either may be the first to stop the program.
func (a *Attempt) timedOut(s *store.Session, c despatch.Completion) bool {
	return !achieved(c) && a.causeOf(s, c) == despatch.CauseTime
}

func (a *Attempt) ranOutOfMemory(s *store.Session, c despatch.Completion) bool {
	return !achieved(c) && a.causeOf(s, c) == despatch.CauseMemory
}

// stoppedFor is why the node has stopped an attempt's program; "": it hasn't. A time limit that passes while the results
// are saved has stopped no program.
func (a *Attempt) stoppedFor(s *store.Session, c despatch.Completion) string {
	if a.Stop == nil || a.Stop.Reason == despatch.StopWalltime && a.causeOf(s, c) != despatch.CauseTime {
		return ""
	}
	return a.Stop.Reason
}

// codeStopped is the code of work that was stopped on an order, and so hasn't failed.
const codeStopped = 601

// statedCause returns why an attempt has failed, if its executor's code doesn't tell the record; otherwise "".
func (a *Attempt) statedCause(s *store.Session, c despatch.Completion) accounting.Cause {
	byCode := causeByCode(c.Outcome, c.Failure)
	switch {
	case store.Terminal(s.Phase), wasPreempted(s), byCode == accounting.CauseTime:
		return ""
	case a.timedOut(s, c):
		return accounting.CauseTime
	case a.ranOutOfMemory(s, c):
		return accounting.CauseMemory
	case byCode == "" && c.Outcome == despatch.Abandoned && (c.Failure == nil || c.Failure.Code != codeStopped):
		return accounting.CauseOther
	}
	return ""
}
