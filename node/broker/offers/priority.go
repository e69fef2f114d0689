package offers

import (
	"slices"
	"strings"
	"time"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/booking"
	"starling/node/config"
	"starling/node/policy"
	"starling/node/store"
	"starling/node/verdict"
	"starling/scheduling"
)

// PriorityObjection says why a site doesn't take a priority from a caller, or returns nil if it does.
func PriorityObjection(site identity.NodeName, urgent config.Urgent, caller identity.Caller, priority scheduling.Priority, now time.Time) *ivoa.Message {
	if priority != scheduling.Urgent || mayBeUrgent(caller, urgent.Groups) {
		return nil
	}
	who := "operators"
	if len(urgent.Groups) > 0 {
		who += " and members of " + strings.Join(urgent.Groups, ", ")
	}
	return new(ivoa.NewMessage(now, ivoa.LevelError, booking.MessagePolicy,
		"{site} takes urgent jobs only from {who}: use the normal priority, or ask its operators", "site", string(site), "who", who))
}

// checkPriority objects to a priority that the user, or such a job, can't have. Once a site has allowed a job to be
// urgent, that holds for all its starts.
func (q *Inquiry) checkPriority(caller identity.Caller) {
	now := q.svc.Now().Time()
	if q.Priority == scheduling.Urgent && !q.Admitted.Urgent {
		if why := PriorityObjection(q.svc.Name, q.svc.Scheduling().Urgent, caller, q.Priority, now); why != nil {
			q.object(verdict.Unfit, *why)
		} else {
			q.Admitted = new(*q.Admitted)
			q.Admitted.Urgent = true
		}
	}
	if q.Demand.Machines > 1 && q.Priority != scheduling.Normal {
		q.Hopeless = true
		q.object(verdict.Invalid, ivoa.NewMessage(now, ivoa.LevelError, ivoa.MessageNotSupported,
			"a job on several machines can't preempt other jobs or be preempted: leave out the priority {priority}", "priority", q.Priority.String()))
	}
}

// interactive reports whether a user will connect to the session, as to a notebook.
func (q *Inquiry) interactive() bool {
	return q.Kind == ivoa.KindJupyterNotebook ||
		slices.ContainsFunc(q.DataKinds, func(need string) bool { return strings.HasPrefix(need, despatch.KindPorts) })
}

// timeBound reports whether the site's rules forbid a proposal at some hour of the week. Its start is reserved then, since
// its turn in the queue may come at any time.
func (q *Inquiry) timeBound(p scheduling.Proposal) bool {
	if q.decision == nil || !q.svc.Policy().JudgesTimes() {
		return false
	}
	offer := policy.Offer{Size: p.Resources, Price: booking.PricesOf(q.costs(), p.Quote)}
	for hour := range time.Duration(7 * 24) {
		offer.Start = p.Start.Earliest.Time().Add(hour * time.Hour)
		offer.End = offer.Start.Add(p.Available.Length().Duration())
		if !q.decision.Offer(offer).Allowed {
			return true
		}
	}
	return false
}

// mayMoveEarlier reports whether an offer has to wait, and the rules decide the same for its earlier starts.
func (q *Inquiry) mayMoveEarlier(s *store.Session, quote scheduling.Quote) bool {
	const step = 15 * scheduling.Minute // a shorter ban is noticed when the job is due
	from, length := max(s.Created, s.Plan.Earliest), s.Plan.Duration.Duration()
	if s.TimeBound || q.decision == nil || from >= s.Plan.Start {
		return false
	}
	for start := from; start < s.Plan.Start; start = start.Add(step) {
		v := q.decision.Offer(q.svc.booking.OfferAt(start.Add(s.Plan.Preparing), length, s.Plan.Resources, quote))
		if !v.Allowed || v.Queue != s.Queue {
			return false
		}
	}
	return true
}
