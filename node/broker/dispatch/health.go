package dispatch

import (
	"slices"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/text"
	"starling/node/broker/booking"
	"starling/node/engine"
	"starling/node/store"
	"starling/scheduling"
)

const (
	// provenAfter is how long a trial's program must run. Waiting for its end could idle an executor for days.
	provenAfter = 5 * scheduling.Second
	// maxFaultDetail bounds an executor's message in lists, in bytes.
	maxFaultDetail = 300
)

// causeOf describes a failure that may be the site's; "" for any other. An executor that names a pause, as a telescope
// does under clouds, works as it should.
func causeOf(f *despatch.Failure) string {
	if f == nil || !f.Retry || f.VetoSeconds > 0 {
		return ""
	}
	switch f.Code {
	case despatch.CodeStaging:
		return "data or images can't be fetched"
	case despatch.CodeSpace:
		return "a disk is full"
	case despatch.CodeLost:
		return "running jobs are lost"
	}
	return "jobs can't be started"
}

// hasOwnCode reports whether only the executor knows what a failure means.
func hasOwnCode(f *despatch.Failure) bool {
	return f.Probe == "" && !slices.Contains([]int{despatch.CodeStaging, despatch.CodeSpace, despatch.CodeLost, despatch.CodeInternal}, f.Code)
}

// neverRan reports whether an attempt without an exit status failed before its program started. Most back ends report the start
// first and then set the program up, so a failure right after that report counts, too.
func neverRan(s *store.Session, f *despatch.Failure, now scheduling.Instant) bool {
	if s.Attempt.FailedMember() != nil {
		return now.Sub(s.Attempt.Started) < provenAfter
	}
	return s.Attempt.Running == 0 || f.Code != despatch.CodeLost && now.Sub(s.Attempt.Running) < provenAfter
}

// evidenceOf says what else than the executor may have caused a failure.
func evidenceOf(s *store.Session, f *despatch.Failure) scheduling.Evidence {
	var servers []string
	if f.Code != despatch.CodeInternal && f.Code != despatch.CodeSpace && f.Code != despatch.CodeLost {
		for _, data := range s.Staging {
			if data.Source != "" {
				servers = append(servers, "server "+data.Source)
			}
		}
	}
	if f.Code == despatch.CodeStaging && (len(servers) == 0 || s.Kind != ivoa.KindProcess) {
		servers = append(servers, "an unknown server, such as a registry")
	}
	return scheduling.Evidence{Proven: f.Probe == despatch.ProbeFailed, Repeated: s.Failures.Any(), Suspects: append(servers, "user "+string(s.Owners.User.ID))}
}

// judge tells the breakers how an attempt has ended, and notes in its session a failure that may be the site's. It reports
// whether the attempt is excused: it then doesn't count against sessions.attempts.
func (a *Attempt) judge(tx *engine.Tx, s *store.Session, f *despatch.Failure, ran bool) (_ *store.Session, excused bool) {
	svc, now, cause := a.svc, tx.Now(), causeOf(f)
	e := svc.booking.Executors(tx)[a.Executor]
	if m := s.Attempt.FailedMember(); m != nil {
		e = svc.booking.Executors(tx)[m.Executor]
	} else if s.Attempt.Stop != "" {
		return s, false
	}
	if cause == "" && ran {
		a.succeeded(tx, s)
	}
	if cause == "" || e == nil || a.lacksInput() || store.Terminal(s.Phase) {
		return s, false
	}
	switch unstarted := !ran && neverRan(s, f, now); {
	case f.Probe == despatch.ProbePassed:
		svc.noteSuccess(tx, e, s)
	case f.Probe == despatch.ProbeFailed || unstarted:
		svc.noteFailure(tx, e, s, f)
		isAlone := hasOwnCode(f) && svc.booking.AlternativesFor(tx, s).Untried == 0 // the job would only wait for this executor
		excused = unstarted && e.Health.Sick(now) && !isAlone
	}
	s = tx.Change(s, func(s *store.Session) {
		if excused = excused && excuseSickExecutor(s, f); !excused && f.Code != despatch.CodeLost {
			s.Failures.Resume = now.Add(veto(s, despatch.Completion{Failure: f}))
		}
		if s.Failures.Site != svc.Name {
			s.Failures.Before, s.Failures.Site, s.Failures.AtSite = s.Failures.Site, svc.Name, 0
		}
		s.Failures.AtSite++
		s.Failures.Attempt, s.Failures.Tries = s.Attempt.Number, s.Tries
		// A probe fetches nothing, and needs little room.
		s.Failures.Own = f.Probe == despatch.ProbePassed && f.Code != despatch.CodeStaging && f.Code != despatch.CodeSpace
	})
	return s, excused
}

func (svc *Service) noteFailure(tx *engine.Tx, e *booking.Executor, s *store.Session, f *despatch.Failure) {
	wasSick := e.Health.Sick(tx.Now())
	if !e.Health.Failed(evidenceOf(s, f), s.Attempt.Started, tx.Now()) || !e.Health.Sick(tx.Now()) {
		return
	}
	e.Fault = booking.Fault{Cause: causeOf(f), Detail: text.Line(f.Message, maxFaultDetail)}
	svc.booking.HealthChanged(tx, e)
	if !wasSick {
		svc.Log.Warn("an executor is sick, and gets only trial jobs", "name", e.Registration.Name, "cause", e.Fault.Cause, "error", e.Fault.Detail)
	}
}

func (svc *Service) noteSuccess(tx *engine.Tx, e *booking.Executor, s *store.Session) {
	wasSick := e.Health.Sick(tx.Now())
	if e.Health.Succeeded(s.Attempt.Started, tx.Now()); wasSick && !e.Health.Sick(tx.Now()) {
		e.Fault = booking.Fault{}
		svc.Log.Info("an executor is healthy again", "name", e.Registration.Name)
		svc.booking.HealthChanged(tx, e)
	}
}

// executors returns those of all machines of an attempt.
func (a *Attempt) executors(tx *engine.Tx, s *store.Session) (list []*booking.Executor) {
	all := a.svc.booking.Executors(tx)
	list = append(list, all[a.Executor])
	for _, m := range s.Attempt.Members {
		list = append(list, all[m.Executor])
	}
	return slices.DeleteFunc(list, func(e *booking.Executor) bool { return e == nil })
}

func (a *Attempt) succeeded(tx *engine.Tx, s *store.Session) {
	for _, e := range a.executors(tx, s) {
		a.svc.noteSuccess(tx, e, s)
	}
}

// beginTrial makes a new attempt the trial of those of its executors that are sick.
func (a *Attempt) beginTrial(tx *engine.Tx, s *store.Session) {
	for _, e := range a.executors(tx, s) {
		if e.Health.Started(s.Attempt.Started) {
			a.trying = append(a.trying, e)
			a.svc.booking.HealthChanged(tx, e)
		}
	}
	if len(a.trying) > 0 {
		a.watchTrial(tx)
	}
}

func (a *Attempt) watchTrial(tx *engine.Tx) {
	tx.At(tx.Now().Add(scheduling.Second), func(tx *engine.Tx) {
		switch s := tx.Session(a.Session); {
		case a.svc.state(tx).attempts[a.Ref] != a || s.Attempt.Stop != "":
		case s.Attempt.Running != 0 && tx.Now().Sub(s.Attempt.Running) >= provenAfter:
			a.succeeded(tx, s)
		default:
			a.watchTrial(tx)
		}
	})
}

func (a *Attempt) endTrial(tx *engine.Tx, s *store.Session) {
	for _, e := range a.trying {
		e.Health.Ended(s.Attempt.Started)
		a.svc.booking.HealthChanged(tx, e)
	}
}
