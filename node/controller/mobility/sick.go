package mobility

import (
	"starling/node/engine"
	"starling/node/store"
	"starling/scheduling"
)

// retryPenalty is how much later a start counts at the executor that has just failed a job. One failure may be chance,
// and isn't worth a day in another site's queue.
const retryPenalty = 20 * scheduling.Minute

// weighFailures makes a session leave if all its executors here are sick, or have failed it.
func (svc *Service) weighFailures(tx *engine.Tx, s *store.Session, c *candidate) {
	executors, name := svc.booking.AlternativesFor(tx, s), string(svc.Name)
	switch {
	case executors.Sick > 0 && executors.Healthy < max(1, s.Plan.Machines):
		c.here, c.failing = scheduling.Forever, name+" is sick"
	case s.Failures.Site != svc.Name || s.Failures.Attempt != s.Attempt.Number:
	case s.Failures.AtSite > 1:
		c.here, c.failing = scheduling.Forever, "its attempts at "+name+" have failed"
	case executors.Untried == 0:
		c.here, c.failing = max(c.here, tx.Now().Add(retryPenalty)), "its attempt at "+name+" has failed"
	}
}
