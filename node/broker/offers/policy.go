package offers

import (
	"slices"

	"starling/accounting"
	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/audit"
	"starling/node/broker/booking"
	"starling/node/engine"
	"starling/node/policy"
	"starling/scheduling"
)

// Judged is a question as the policy sees it.
func (q *Inquiry) Judged(caller identity.Caller, sessions int) policy.Request {
	r := policy.Request{
		Caller: caller, Min: q.Demand.Min, Max: q.Demand.Max.Max(q.Demand.Min), Duration: q.Demand.Duration.Duration(),
		DefaultDuration: !q.namesDuration(), Repeats: q.Times.Repeats(), Sessions: sessions, Priority: q.Priority,
	}
	r.Executable, r.Data = policy.Describe(q.Request)
	return r
}

// judge has the site's policy decide on a question: it objects, or cuts down what
// is asked. What makes no sense isn't judged.
func (q *Inquiry) judge() {
	user := q.Admitted.ForRules()
	q.Groups = q.svc.Policy().Counted(user.Groups)
	if len(q.Objections) > 0 {
		return
	}
	sessions := 0
	q.svc.Engine.Decide(func(tx *engine.Tx) { sessions = q.svc.booking.SessionsBeside(tx, user.User, q.replaced()) })
	var no *booking.Denial
	if q.decision, no = q.svc.booking.Decide(q.Judged(user, sessions)); no != nil {
		q.object(no.Verdict.Cause, no.Message)
		q.noteDenial(no)
		return
	}
	for _, remark := range q.decision.Remarks {
		q.Remarks = append(q.Remarks, booking.PolicyMessage(q.svc.Name, remark, q.svc.Now(), ivoa.LevelWarn))
	}
	q.limit()
}

// limit keeps a question to the caps of its decision.
func (q *Inquiry) limit() {
	q.Demand.Max, q.Demand.Duration = q.decision.Max, scheduling.SpanOf(q.decision.Duration)
	if most, limited := q.decision.MaxPrice(); limited {
		q.Constraints.AtMost = append(slices.Clip(q.Constraints.AtMost), scheduling.Amount{Type: ivoa.CostMonetary, Value: most})
	}
}

// noteDenial audits a rule's no to a user. Accepted work would be noted at each of its tries.
func (q *Inquiry) noteDenial(no *booking.Denial) {
	if !q.isAccepted() {
		q.svc.NoteDenial(q.asker, no)
	}
}

// NoteDenial audits that a rule of the site's policy was against what a caller asked.
func (svc *Service) NoteDenial(caller identity.Caller, no *booking.Denial) {
	svc.audit.Note(audit.Event{Caller: caller, Action: audit.ActionAsk, Object: "request:new", Rule: "policy " + no.Rule, Reason: no.Message.Text}, accounting.Denied)
}

// permit judges an offer at the first and the last instant at which its work may begin, and says where a batch system
// is to have it. The denial is nil if the rules allow it.
func (q *Inquiry) permit(p scheduling.Proposal) (queue despatch.Queue, no *booking.Denial) {
	if q.decision == nil || !q.decision.Judged() {
		return queue, nil
	}
	for _, start := range slices.Compact([]scheduling.Instant{p.Start.Earliest, p.Start.Latest}) {
		v, no := q.svc.booking.Permit(q.decision, q.svc.booking.OfferAt(start, p.Available.Length().Duration(), p.Resources, p.Quote))
		if no != nil {
			q.noteDenial(no)
			return queue, no
		}
		queue = queue.Or(v.Queue)
	}
	return queue, nil
}
