package offers

import (
	"slices"

	"starling/accounting"
	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/audit"
	"starling/node/billing"
	"starling/node/engine"
	"starling/node/policy"
	"starling/scheduling"
)

// MessagePolicy is the kind of what the site's policy has to say.
const MessagePolicy = "urn:starling:message:policy"

// policyMessage is a message of the policy as the API shows it.
func policyMessage(site identity.NodeName, m policy.Message, now scheduling.Instant, level ivoa.Level) ivoa.Message {
	return ivoa.NewMessage(now.Time(), level, MessagePolicy, "{site}: "+m.Template, slices.Concat([]string{"site", string(site)}, m.Pairs)...)
}

// Judged is a question as the policy sees it.
func (q *Inquiry) Judged(caller identity.Caller, sessions int) policy.Request {
	r := policy.Request{
		Caller: caller, Min: q.Demand.Min, Max: q.Demand.Max.Max(q.Demand.Min), Duration: q.Demand.Duration.Duration(),
		Repeats: q.Times.Repeats(), Sessions: sessions, Priority: q.Priority,
	}
	r.Executable, r.Data = policy.Describe(q.Request)
	return r
}

// judge has the site's policy decide on a question: it objects, or cuts down what
// is asked. What makes no sense isn't judged.
func (q *Inquiry) judge(caller identity.Caller) {
	if len(q.Objections) > 0 {
		return
	}
	sessions := 0
	q.svc.Engine.Decide(func(tx *engine.Tx) { sessions = q.svc.booking.Tally(tx).Sessions(caller.User) })
	now := q.svc.Now()
	q.decision = q.svc.Policy().Decide(q.Judged(caller, sessions))
	q.svc.noteFailed(q.decision.Failed)
	if !q.decision.Allowed {
		q.svc.Counts.Denied(q.decision.Rule)
		no := policyMessage(q.svc.Name, *q.decision.Message, now, ivoa.LevelError)
		q.Objections = append(q.Objections, no)
		q.svc.audit.Note(against(caller, q.decision.Rule, no), accounting.Denied)
		return
	}
	q.Groups = q.svc.Policy().Counted(caller.Groups)
	for _, remark := range q.decision.Remarks {
		q.Remarks = append(q.Remarks, policyMessage(q.svc.Name, remark, now, ivoa.LevelWarn))
	}
	q.limit()
}

// limit keeps a question to the caps of its decision.
func (q *Inquiry) limit() {
	q.Demand.Max = q.decision.Max
	if most, limited := q.decision.MaxPrice(); limited {
		q.Constraints.AtMost = append(slices.Clip(q.Constraints.AtMost), scheduling.Amount{Type: ivoa.CostMonetary, Value: most})
	}
}

// against is that a rule of the site's policy was against what a caller asked.
func against(caller identity.Caller, rule string, no ivoa.Message) audit.Event {
	return audit.Event{Caller: caller, Action: audit.ActionAsk, Object: "request:new", Rule: "policy " + rule, Reason: no.Text}
}

// verdict says why the policy forbids an offer, at the first or the last instant at which its work
// may begin, or else where a batch system is to have that; nil: it doesn't forbid it.
func (q *Inquiry) verdict(caller identity.Caller, p scheduling.Proposal) (queue despatch.Queue, no *policy.Verdict) {
	if q.decision == nil || !q.decision.Judged() {
		return queue, nil
	}
	length := p.Available.Length()
	for _, start := range slices.Compact([]scheduling.Instant{p.Start.Earliest, p.Start.Latest}) {
		v := q.decision.Offer(policy.Offer{
			Start: start.Time(), End: start.Add(length).Time(), Size: p.Resources, Price: PricesOf(q.svc.Costs(), p.Quote),
		})
		q.svc.noteFailed(v.Failed)
		if !v.Allowed {
			q.svc.Counts.Denied(v.Rule)
			q.svc.audit.Note(against(caller, v.Rule, policyMessage(q.svc.Name, *v.Message, q.svc.Now(), ivoa.LevelError)), accounting.Denied)
			return queue, &v
		}
		queue = queue.Or(v.Queue)
	}
	return queue, nil
}

// PricesOf is a quote by the names of what is charged for.
func PricesOf(costs accounting.CostModel, quote scheduling.Quote) map[string]float64 {
	prices := make(map[string]float64, len(quote.Costs))
	for _, q := range costs.Units() {
		for _, cost := range quote.Costs {
			if cost.Type == billing.CostType(q.Name) {
				prices[string(q.Name)] = cost.Value
			}
		}
	}
	return prices
}

// noteFailed tells the operator of rules that can't be evaluated: what they were to
// judge was denied.
func (svc *Service) noteFailed(rules []string) {
	for _, rule := range rules {
		svc.Counts.FailedRules.WithLabelValues(rule).Inc()
		if _, known := svc.Failed.names.LoadOrStore(rule, true); !known {
			svc.Log.Error("a rule of the site's policy can't be evaluated, which denies what it was to judge; `starling policy check` says more", "rule", rule)
		}
	}
}
