package dispatch

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"starling/accounting"
	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/api/wire"
	"starling/federation/backoff"
	"starling/federation/identity"
	"starling/federation/text"
	"starling/node/billing"
	"starling/node/broker/booking"
	"starling/node/engine"
	"starling/node/store"
	"starling/node/verdict"
	"starling/scheduling"
)

// This file has all rules on whether an attempt is followed by another, when, and whether it counts against
// sessions.attempts (Session.Tries). Other files only find out what has happened, such as that an executor is sick.
//
//	the attempt                                      it counts   bounded by
//	failed, or was lost with its executor            yes         sessions.attempts
//	failed or was lost unstarted at a sick executor  no          maxExcused; further ones count
//	reached no executor                              no          maxUnheard; further ones count
//	lacked an input that can come later              no          nothing
//	lacked a token that may yet come                 no          maxUnheard
//	was preempted                                    no          nothing
//	is requeued without a new checkpoint             yes         sessions.attempts, maxRequeues and the job's cost limits
//	is requeued with one                             no          maxRequeues and the job's cost limits
//	ran out of memory or time, with RetryWithMore    no          that option
//	had its program fail, with Retries               no          that option and the job's cost limits
//
// No attempt follows one whose token is refused for good, or whose executor never confirmed that it has stopped.

// retry is how a session goes on after a completion. The zero value is that it doesn't.
type retry struct {
	awaitsInput   bool
	inputObstacle verdict.Verdict
	requeued      string          // the reason, if its user has asked for another attempt of the same size
	pause         scheduling.Span // before that attempt
	failed        bool
	excused       bool
	more          wire.Change
}

func (r retry) again() bool { return r.awaitsInput || r.requeued != "" || r.failed || !r.more.IsZero() }

// decideRetry decides that for an attempt with some charges that count towards the cost limit.
func (a *Attempt) decideRetry(tx *engine.Tx, s *store.Session, c despatch.Completion, charges []accounting.Quantity) (*store.Session, retry) {
	r := retry{awaitsInput: a.awaitsInput(s, c), inputObstacle: a.inputObstacle}
	s, r.excused = a.judge(tx, s, c.Failure, achieved(c) || c.ExitCode != nil)
	s = a.steer(tx, s, c)
	s, r.requeued = a.requeue(tx, s, c, charges)
	if r.failed = a.mayTryAgain(s, c); !r.again() {
		s, r.more = a.more(tx, s, c)
	}
	if !r.again() {
		s, r.requeued = a.retryProgram(tx, s, c, charges)
		r.pause = programPause(s)
	}
	return s, r
}

// bookRetry books the next attempt, once the last has freed its slot.
func (svc *Service) bookRetry(tx *engine.Tx, s *store.Session, r retry, c despatch.Completion) {
	switch {
	case r.awaitsInput:
		svc.awaitInput(tx, s, r.inputObstacle, reasonOf(c))
	case r.requeued != "":
		svc.tryAgain(tx, s, r.requeued, booking.Delayed, r.pause)
	case !r.more.IsZero():
		svc.tryWithMore(tx, s, r.more)
	case r.excused:
		svc.tryAgain(tx, s, reasonOf(c)+"; this is the site's fault and isn't counted against the job's attempts", setbackOf(s, c), svc.excusedPause(tx, s))
	default:
		svc.tryAgain(tx, s, reasonOf(c), setbackOf(s, c), veto(s, c))
	}
}

// setbackOf is that of an attempt which its executor has given up.
func setbackOf(s *store.Session, c despatch.Completion) booking.Setback {
	switch {
	case c.Failure != nil && c.Failure.Code == despatch.CodeLost:
		return booking.Interrupted
	case s.Failures.Attempt == s.Attempt.Number:
		return booking.FailedBySite
	}
	return booking.Delayed
}

// countAttempt counts an attempt as it begins. An excuse takes that back.
func countAttempt(s *store.Session) {
	s.Tries++
	s.Avoid = identity.UUID{}
}

// maxExcused is about an hour of such attempts, if the session can run nowhere else.
const maxExcused = 100

// excuseSickExecutor takes back an attempt that failed unstarted at a sick executor, and reports whether it may.
func excuseSickExecutor(s *store.Session, f *despatch.Failure) bool {
	if s.NoRestart && !leftUntouched(s, f) || store.Repeats(s) || s.Failures.Excused >= maxExcused {
		return false
	}
	s.Tries--
	s.Failures.Excused++
	return true
}

// maxUnheard bounds the despatches of one session that don't count as tries
// since nobody heard of them: whoever hangs up for ever must not go on for ever.
const maxUnheard = 100

// mayExcuseUnheard reports whether a despatch that no executor has received can be repeated without counting.
func (a *Attempt) mayExcuseUnheard(s *store.Session) bool {
	return !store.Terminal(s.Phase) && a.Stop == nil && s.Unheard < maxUnheard
}

func excuseUnheard(s *store.Session) {
	s.Tries--
	s.Unheard++
}

// Pauses before a session is tried again whose issuer is away.
const (
	tokenPause    = scheduling.Minute
	maxTokenPause = 15 * tokenPause
)

// retryForToken decides about an attempt that had no tokens. Where they may be had later that was no try, and the
// session waits; longer each time, and not for ever.
func (a *Attempt) retryForToken(tx *engine.Tx, passing bool) (again bool, pause scheduling.Span) {
	s := tx.Session(a.Session)
	if !passing || !a.mayExcuseUnheard(s) {
		return false, 0
	}
	pause = backoff.Delay(tokenPause, maxTokenPause, s.Unheard)
	if s.Plan.NotAfter > 0 { // so that there are several tries before its latest start
		pause = min(pause, max(scheduling.Second, s.Plan.NotAfter.Sub(tx.Now())/2))
	}
	tx.Change(s, excuseUnheard)
	return true, pause
}

// triesLeft reports whether a session may be despatched once more.
func (svc *Service) triesLeft(s *store.Session) bool {
	return !store.Terminal(s.Phase) && !s.NoRestart && (s.Tries < svc.Sessions.Attempts || wasPreempted(s))
}

// mayTryAgain decides whether a session that its executor gave up is to be
// despatched again.
func (a *Attempt) mayTryAgain(s *store.Session, c despatch.Completion) bool {
	if wasPreempted(s) {
		return !achieved(c) && !s.NoRestart
	}
	return c.Failure != nil && (c.Failure.Retry || a.wasCutOff(s)) && (c.Outcome == despatch.Failed || c.Outcome == despatch.Abandoned) &&
		(a.stoppedFor(s, c) == "" || a.stoppedFor(s, c) == despatch.StopMachineFailed) &&
		(a.svc.triesLeft(s) || c.ExitCode == nil && leftUntouched(s, c.Failure) && s.Tries < a.svc.Sessions.Attempts)
}

// leftUntouched reports whether an attempt has certainly failed before its program could change the directory that it
// mounts live. Such a job may be tried again despite NoRestart, which it has by default. The node can't be certain of an
// attempt that is lost, that a batch system has had, or that has other machines, unless its only executor says so.
func leftUntouched(s *store.Session, f *despatch.Failure) bool {
	mountsLive := slices.ContainsFunc(s.Staging, func(data store.Staging) bool { return data.Live && !data.Location.IsZero() })
	unstarted := s.Attempt.Running == 0 && s.Attempt.Queued == 0 && s.Plan.Machines <= 1 && f.Code != despatch.CodeLost
	return mountsLive && !store.Terminal(s.Phase) && (unstarted || f.Unstarted && len(s.Attempt.Members) == 0)
}

// awaitsInput reports whether an attempt has failed before its program started, for want of a file that
// can come later. It is then neither counted nor charged: the session waits for that file, without its cores.
func (a *Attempt) awaitsInput(s *store.Session, c despatch.Completion) bool {
	return a.lacksInput() && s.Attempt.Running == 0 && !achieved(c) && c.Failure != nil && c.Failure.Retry &&
		(a.Stop == nil || a.Stop.Reason == despatch.StopMachineFailed) && !store.Terminal(s.Phase) && !wasPreempted(s)
}

// awaitInput sets such a session aside. The pauses grow slowly, so that it starts soon after the file can come.
func (svc *Service) awaitInput(tx *engine.Tx, s *store.Session, obstacle verdict.Verdict, why string) {
	s = tx.Change(s, excuseUnheard)
	s = svc.tryAgain(tx, s, why+", and is neither counted nor charged", booking.Delayed, min(firstPause*scheduling.Span(s.Unheard), mostPause))
	if s.In(store.Waiting) && s.Obstacle == nil {
		obstacle.Until = s.NotBefore
		svc.booking.SetAside(tx, s, obstacle)
	}
}

// wasCutOff reports whether the node was restarted while the engine of a workflow was at work:
// it may have failed for want of it, and goes on where it was when it is started again.
func (a *Attempt) wasCutOff(s *store.Session) bool {
	return s.For != nil && s.Attempt.Started < a.svc.began
}

// Bounds of the pause after a failure for which the executor wants none in particular.
// It grows with each: what was away for a moment mustn't cost a session all
// its attempts.
const (
	firstPause = 5 * scheduling.Second
	mostPause  = 10 * scheduling.Minute
)

// veto is how long after a failed attempt a session isn't tried again.
func veto(s *store.Session, c despatch.Completion) scheduling.Span {
	switch {
	case c.Failure == nil:
		return 0
	case c.Failure.VetoSeconds > 0:
		return scheduling.Span(c.Failure.VetoSeconds) * scheduling.Second
	case !c.Failure.Retry:
		return 0
	}
	return backoff.Delay(firstPause, mostPause, 2*(max(s.Tries, 1)-1))
}

// excusedPause is the veto after an excused attempt: none if another executor is likely to do better. Otherwise it
// leaves time to move the session to another site.
func (svc *Service) excusedPause(tx *engine.Tx, s *store.Session) scheduling.Span {
	if s.Failures.AtSite == 1 && svc.booking.AlternativesFor(tx, s).Untried > 0 {
		return 0
	}
	return min(firstPause*scheduling.Span(s.Failures.AtSite), 30*scheduling.Second)
}

// tryAgain books a session anew, after a veto, and tells those who watch it why,
// and when it is tried next. One that can't begin as late as that has failed.
func (svc *Service) tryAgain(tx *engine.Tx, s *store.Session, why string, setback booking.Setback, veto scheduling.Span) *store.Session {
	now := tx.Now()
	preempted := wasPreempted(s)
	if preempted {
		why, setback, veto = "was "+preemptionOf(s)+", and is neither counted nor charged", booking.Interrupted, 0
	}
	if preempted && s.Attempt.Withdrawn {
		veto = withdrawnPause
	}
	s = tx.Change(s, func(s *store.Session) {
		booking.Pause(s, setback, now.Add(veto), now)
		if preempted && s.Attempt.Running != 0 {
			store.Begin(s)
		}
		if preempted {
			s.Tries--
			store.AddAttempt(s, s.Attempt.Running) // with no time, as it isn't charged
			return
		}
		store.AddAttempt(s, now)
		if m := s.Attempt.FailedMember(); m != nil {
			s.Avoid = m.Executor
		} else {
			s.Avoid = s.Attempt.Executor
		}
	})
	s = svc.booking.Restart(tx, s, now.Add(veto))
	if store.Terminal(s.Phase) {
		return tx.Change(s, func(s *store.Session) {
			s.Messages = store.AppendMessage(s.Messages, store.AttemptMessage(s, ivoa.LevelWarn, why, now))
		})
	}
	next := "next try at {start}"
	if s.Plan.Queued && veto == 0 || preempted && (s.Plan.Start < now || s.Attempt.Withdrawn) { // a start in the past: no executor takes work
		next = "it is back in the queue"
	}
	if s.Obstacle != nil {
		next = "it is waiting to start again"
	}
	return tx.Change(s, func(s *store.Session) {
		store.Tell(s, now, ivoa.LevelWarn, "attempt {attempt} {reason}; "+next, "attempt", strconv.Itoa(s.Attempt.Number), "reason", why,
			"start", ivoa.FormatInstant(s.Plan.Start.Time()))
	})
}

// maxRequeues stops a program that writes a checkpoint each time and never finishes.
const maxRequeues = 100

func mayRequeue(s *store.Session) bool {
	return s.Requeue && !s.NoRestart && !store.Terminal(s.Phase)
}

// requeue decides whether a session with the option Requeue goes on after an attempt with some charges. If so it counts
// the attempt, and returns the reason for its user. If a limit forbids it, the user is told.
func (a *Attempt) requeue(tx *engine.Tx, s *store.Session, c despatch.Completion, charges []accounting.Quantity) (_ *store.Session, why string) {
	switch {
	case achieved(c) || !mayRequeue(s) || wasPreempted(s):
		return s, ""
	case a.timedOut(s, c):
		why = "has reached its time limit"
	case c.ExitCode != nil && *c.ExitCode == despatch.ExitRequeue:
		why = "has asked to be requeued"
	default:
		return s, ""
	}
	next, overLimit := a.priceOfNext(tx, s, charges)
	if obstacle := cmp.Or(a.obstacle(s, c), overLimit); obstacle != "" {
		return tx.Change(s, func(s *store.Session) {
			store.Tell(s, tx.Now(), ivoa.LevelWarn, "it is not requeued: {reason}", "reason", obstacle)
		}), ""
	}
	return tx.Change(s, func(s *store.Session) {
		store.Begin(s)
		s.Costs = next
		s.Spent.Requeues++
		if c.CheckpointChanged {
			s.Tries--
			why += ", and saved a checkpoint"
		}
	}), why
}

// obstacle says why a session can't have another attempt after those so far; "" if it can. One that asks for it
// without a new checkpoint, or whose checkpoint the site couldn't save, has as many attempts as after a failure.
func (a *Attempt) obstacle(s *store.Session, c despatch.Completion) string {
	switch stuck := !c.CheckpointChanged && (a.timedOut(s, c) && c.CheckpointError == "" || !a.svc.triesLeft(s)); {
	case stuck && c.CheckpointError != "":
		return "the checkpoint was not saved: " + text.Line(c.CheckpointError, 1000)
	case stuck && !s.Attempt.Checkpoints:
		return "its executor keeps no checkpoint for it"
	case stuck:
		return "no new state has arrived from $STARLING_CHECKPOINT, so the job would only repeat its work"
	case s.Spent.Requeues >= maxRequeues:
		return fmt.Sprintf("it has already been requeued %d times; ask for more time", maxRequeues)
	}
	return ""
}

// priceOfNext returns the price of an attempt that follows one with some charges, and why it would pass the cost limit, if so.
func (a *Attempt) priceOfNext(tx *engine.Tx, s *store.Session, charges []accounting.Quantity) (price []store.Amount, overLimit string) {
	spent, _ := s.Terms.Charge(s.Spent, charges, nil)
	price = a.svc.billing.CostsAt(tx, s, tx.Now())
	return price, tooDear(s.Terms, spent, store.Quantities(price))
}

// retryProgram is requeue for a session with the option Retries. A workflow's steps have the option, so its engine needs none.
func (a *Attempt) retryProgram(tx *engine.Tx, s *store.Session, c despatch.Completion, charges []accounting.Quantity) (_ *store.Session, why string) {
	if s.Retries == 0 || s.NoRestart || store.Terminal(s.Phase) || s.Kind == ivoa.KindWorkflow || achieved(c) {
		return s, ""
	}
	next, obstacle := a.priceOfNext(tx, s, charges)
	cause, status := a.programEnd(s, c)
	switch {
	case cause == despatch.CauseStop, cause == despatch.CauseExit && (status == nil || *status == 0): // the program hasn't failed
		return s, ""
	case cause != despatch.CauseExit && s.RetryWithMore > 0: // more has said why it gets no more
		return s, ""
	case cause != despatch.CauseExit:
		obstacle = "it would run out of memory or time again; --retry-with-more gives it more"
	case len(s.RetryOn) > 0 && !slices.Contains(s.RetryOn, int64(*status)):
		obstacle = fmt.Sprintf("--retry-on doesn't name exit status %d", *status)
	case s.Spent.Retried >= s.Retries:
		obstacle = fmt.Sprintf("--retries %d is used up", s.Retries)
	}
	if obstacle != "" {
		return tx.Change(s, func(s *store.Session) {
			store.Tell(s, tx.Now(), ivoa.LevelWarn, "it is not retried: {reason}", "reason", obstacle)
		}), ""
	}
	s = tx.Change(s, func(s *store.Session) {
		store.Begin(s)
		s.Costs = next
		s.Tries--
		s.Spent.Retried++
	})
	return s, fmt.Sprintf("ended with exit status %d, so retry %d of %d follows", *status, s.Spent.Retried, s.Retries)
}

// programPause doubles with each retry, since a program often fails for a service that is away for a while.
func programPause(s *store.Session) scheduling.Span {
	return backoff.Delay(firstPause, mostPause, max(0, s.Spent.Retried-1))
}

// tooDear says that another attempt at some price could pass the job's cost limit; "" if it can't.
func tooDear(terms store.Terms, spent store.Spent, price []accounting.Quantity) string {
	excess := terms.Excess(spent, price)
	if len(excess) == 0 {
		return ""
	}
	maximum, _ := billing.ValueOf(terms.Room(store.Spent{}), excess[0].Name)
	why := fmt.Sprintf("with another attempt the job could cost %.4g, but its maximum is %.4g", maximum+excess[0].Value(), maximum)
	if excess[0].Name == accounting.Monetary {
		why += " (--max-cost)"
	}
	return why
}

// more returns twice the memory or time that a session with the option RetryWithMore ran out of; zero if it isn't tried
// again with more. Its user is told if something forbids that.
func (a *Attempt) more(tx *engine.Tx, s *store.Session, c despatch.Completion) (_ *store.Session, more wire.Change) {
	switch {
	case s.RetryFor == nil || s.NoRestart || store.Terminal(s.Phase) || achieved(c):
		return s, more
	case a.timedOut(s, c):
		more.Duration = store.Duration(2 * s.Plan.Duration)
	case a.ranOutOfMemory(s, c):
		more.Memory = ivoa.Exactly(2 * max(1, s.Plan.PerMachine().Memory))
	default:
		return s, more
	}
	obstacle := store.WhyUnchangeable(s)
	if s.Spent.Enlarged >= s.RetryWithMore {
		obstacle = fmt.Sprintf("--retry-with-more %d is used up", s.RetryWithMore)
	}
	if obstacle == "" {
		return s, more
	}
	return tx.Change(s, func(s *store.Session) {
		store.Tell(s, tx.Now(), ivoa.LevelWarn, "it won't be retried with more memory or time: {reason}", "reason", obstacle)
	}), wire.Change{}
}

// tryWithMore has a session placed again, since it has no slot or turn to keep, and another site may have the larger machine.
func (svc *Service) tryWithMore(tx *engine.Tx, s *store.Session, more wire.Change) {
	lacked, admitted := "time", store.AdmissionOf(s).Own() // an operator has allowed only the time that she gave
	if more.Memory != nil {
		lacked, admitted = "memory", store.AdmissionOf(s)
	}
	s = tx.Change(s, func(s *store.Session) {
		store.AddAttempt(s, tx.Now())
		store.Begin(s)
		s.Tries--
		s.Spent.Enlarged++
	})
	news := fmt.Sprintf("attempt %d ran out of %s; the next attempt asks for %s", s.Attempt.Number, lacked, more)
	svc.booking.DeferForMore(tx, s, admitted, store.Amendment{Change: more, News: news, RanOutOf: lacked})
}
