package dispatch

import (
	"starling/api/despatch"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/store"
)

// MayLengthen says why an attempt can't be given more time; nil: it can. A nil attempt has ended.
func (a *Attempt) MayLengthen(tx *engine.Tx, s *store.Session) error {
	switch {
	case a == nil || store.ProgramEnded(s) || a.saving > 0:
		return problem.New(problem.CodeConflict, "the job's program has ended, and can't be given more time")
	case a.Stop != nil:
		return problem.New(problem.CodeConflict, "the job is being stopped, and can't be given more time")
	case !lengthens(s):
		name := "its executor"
		if e := a.svc.booking.Executors(tx)[a.Executor]; e != nil {
			name = "executor " + e.Registration.Name
			if e.Registration.Elsewhere {
				return problem.New(problem.CodeConflict, "the job was handed to a batch system, and %s can't give it more time there: extend jobs before they reach the batch system", name)
			}
		}
		return problem.New(problem.CodeConflict, "the job has started, and %s is too old to extend a running job (protocol version %d, needs %d): extend jobs there before they start",
			name, max(s.Attempt.Protocol, 1), despatch.ProtocolLonger)
	}
	return nil
}

// lengthens reports whether the executor of a session lets it run longer when it is told.
func lengthens(s *store.Session) bool { return s.Attempt.Protocol >= despatch.ProtocolLonger }

// Lengthen has the attempt's executor told that it may take longer.
func (a *Attempt) Lengthen() {
	a.warned = false
	a.wake()
}

// wake answers the reports that are held back.
func (a *Attempt) wake() {
	close(a.longer)
	a.longer = make(chan struct{})
}

// walltimeOf is how many seconds the program of a session may run.
func walltimeOf(s *store.Session) float64 { return s.Plan.Duration.Duration().Seconds() }

// changedWalltime is that of a session whose user has asked for more; 0: she has not.
func changedWalltime(s *store.Session) float64 {
	if s == nil || len(s.Added) == 0 {
		return 0
	}
	return walltimeOf(s)
}
