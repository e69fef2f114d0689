package dispatch

import (
	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/node/broker/booking"
	"starling/node/engine"
	"starling/node/store"
	"starling/scheduling"
)

// steer tells a run's pool how the attempt has ended, so that its array avoids a machine that fails all runs.
func (a *Attempt) steer(tx *engine.Tx, s *store.Session, c despatch.Completion) *store.Session {
	array, p, now := booking.ArrayKey(s.Owners, s.Part), a.svc.booking.Pools(tx)[s.Plan.Pool], tx.Now()
	switch f := c.Failure; {
	case array == 0 || p == nil || s.Attempt.Stop != "" || a.lacksInput():
	case achieved(c) || keepsRunning(s, now):
		p.RunWorks(tx, array, s.Attempt.Started)
	case f != nil && (f.VetoSeconds > 0 || f.Probe == despatch.ProbeFailed || a.ranOutOfMemory(s, c) || f.Code == despatch.ExitRequeue):
		// These have their own remedies.
	case p.RunFailed(tx, array, s.Attempt.Started):
		svc := a.svc
		tx.At(now.Add(scheduling.FailsAtOnce), func(tx *engine.Tx) { svc.lookForWorkingRun(tx, p, array) })
		return tx.Change(s, func(s *store.Session) {
			store.Tell(s, now, ivoa.LevelWarn, "several runs in a row have failed immediately on this machine of {site}; the array now prefers other machines", "site", string(svc.Name))
		})
	}
	return s
}

func keepsRunning(s *store.Session, now scheduling.Instant) bool {
	return s.Attempt.Running != 0 && now.Sub(s.Attempt.Running) >= scheduling.FailsAtOnce
}

// lookForWorkingRun gives a pool back to an array if a run that has started there lately keeps running. Of runs that
// start together, the bad ones end first.
func (svc *Service) lookForWorkingRun(tx *engine.Tx, p *booking.Pool, array scheduling.ArrayKey) {
	for _, a := range svc.state(tx).attempts {
		if p.Executors[a.Executor] == nil {
			continue
		}
		if s := tx.Session(a.Session); keepsRunning(s, tx.Now()) && booking.ArrayKey(s.Owners, s.Part) == array {
			p.RunWorks(tx, array, s.Attempt.Started)
		}
	}
}
