package mobility

import (
	"starling/node/engine"
	"starling/node/store"
	"starling/scheduling"
)

// retryPenalty is how much later a start counts at the executor that has just failed a job. One failure may be chance,
// and isn't worth a day in another site's queue.
const retryPenalty = 20 * scheduling.Minute

// troubled reports whether sessions may have to leave that haven't failed themselves.
func (svc *Service) troubled(tx *engine.Tx) bool {
	sickness, _ := svc.booking.Sickness(tx)
	return sickness != "" || svc.booking.Steers(tx)
}

// weighFailures makes a session leave if all its executors here are sick, or have failed it or its array.
func (svc *Service) weighFailures(tx *engine.Tx, s *store.Session, c *candidate) {
	executors, name := svc.booking.AlternativesFor(tx, s), string(svc.Name)
	switch {
	case executors.Sick > 0 && executors.Healthy < max(1, s.Plan.Machines):
		c.here, c.failing = scheduling.Forever, name+" is sick"
	case s.Failures.Attempt != s.Attempt.Number && s.NotBefore > tx.Now(): // a move would end its veto
	case executors.Avoided > 0 && executors.Avoided == executors.Healthy:
		c.here, c.failing = scheduling.Forever, "the runs of its array fail at "+name
	case s.Failures.Site != svc.Name || s.Failures.Attempt != s.Attempt.Number:
	case !s.Failures.Own && (s.Failures.AtSite > 1 || executors.Untried == 0 && s.Tries+1 >= svc.Sessions.Attempts):
		c.here, c.failing = scheduling.Forever, "its attempts at "+name+" have failed"
	case s.Failures.AtSite > 1 || executors.Untried == 0:
		c.here, c.failing = max(c.here, tx.Now().Add(retryPenalty)), "its attempt at "+name+" has failed"
	}
}
