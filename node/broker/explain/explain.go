package explain

import (
	"context"
	"time"

	"starling/accounting"
	"starling/api/ivoa"
	"starling/api/submit"
	"starling/api/wire"
	"starling/federation/identity"
	"starling/node/audit"
	"starling/node/broker/admission"
	"starling/node/broker/booking"
	"starling/node/broker/offers"
	"starling/node/broker/request"
	"starling/node/config"
	"starling/node/engine"
	"starling/node/policy"
	"starling/scheduling"
)

// Explainer says what a site's policy makes of requests. It needs no broker, so
// that a policy can be tried out before a node has it.
type Explainer struct {
	Name   identity.NodeName
	Policy *policy.Policy
	Costs  accounting.CostModel
	Offers config.Offers
	Urgent config.Urgent
}

// Explain decides on a request without looking for room: for a caller, as if an
// offer began at a time. Nothing is used of any quota. The error is a *problem.Problem for
// a request that makes no sense.
func (e Explainer) Explain(as identity.Caller, req *ivoa.ExecutionRequest, notices []ivoa.Notice, priority scheduling.Priority, at time.Time) (*wire.PolicyCheck, error) {
	if err := admission.FirstRun(req); err != nil {
		return nil, err
	}
	parsed, err := request.Parse(req, notices, at, e.Offers)
	if err != nil {
		return nil, err
	}
	check := e.explain(as, audit.Owners(as), &offers.Inquiry{Parsed: *parsed, Asking: offers.Asking{Options: submit.Options{Priority: priority}}}, at, policy.NewTally(e.Policy))
	check.Offline = true
	return check, nil
}

// CheckPolicy says what the site's policy makes of a request without asking for
// offers: for the caller or, where operators and auditors ask, for another; as if an
// offer began at a time, zero being now.
func (svc *Service) CheckPolicy(ctx context.Context, caller identity.Caller, whom wire.PolicySubject, req *ivoa.ExecutionRequest, notices []ivoa.Notice, priority scheduling.Priority, at time.Time) (*wire.PolicyCheck, error) {
	as, err := offers.AsWhom(caller, whom)
	if err != nil {
		return nil, err
	}
	if at.IsZero() {
		at = svc.Now().Time()
	}
	if err := admission.FirstRun(req); err != nil {
		return nil, err
	}
	notices = append(notices, svc.offers.Install(ctx, caller, req)...)
	parsed, err := request.Parse(req, notices, svc.Now().Time(), svc.Offers, svc.offers.Known(ctx, as, req))
	if err != nil {
		return nil, err
	}
	e := Explainer{svc.Name, svc.Policy(), svc.Costs(), svc.Offers, svc.Scheduling().Urgent}
	owners := audit.Lineage(ctx, svc.Node, audit.Owners(as))
	var check *wire.PolicyCheck
	svc.Engine.Decide(func(tx *engine.Tx) {
		check = e.explain(as, owners, &offers.Inquiry{Parsed: *parsed, Asking: offers.Asking{Options: submit.Options{Priority: priority}}}, at, svc.booking.Tally(tx))
	})
	return check, nil
}

func (e Explainer) explain(as identity.Caller, owners accounting.Owners, q *offers.Inquiry, at time.Time, tally *policy.Tally) *wire.PolicyCheck {
	q.Owners = owners
	check := &wire.PolicyCheck{
		Node: e.Name, Result: ivoa.Yes,
		As: wire.PolicySubject{User: as.User, Issuer: as.Subject.Issuer, Groups: as.Groups, Proposal: as.Proposal},
	}
	for _, m := range q.Objections { // the request's own faults
		deny(check, "", m.Text)
	}
	if why := offers.PriorityObjection(e.Name, e.Urgent, as, q.Priority, at); why != nil {
		deny(check, "scheduling.urgent", why.Text)
	}
	d := e.Policy.Decide(q.Judged(as, tally.Sessions(as.User)))
	check.Rules, q.Demand.Duration = steps(d.Trace()), scheduling.SpanOf(d.Duration)
	for _, c := range d.Caps {
		check.Caps = append(check.Caps, wire.PolicyCap{What: c.What, Most: c.Most, Rule: c.Rule})
	}
	for _, remark := range d.Remarks {
		check.Messages = append(check.Messages, remark.String())
	}
	if !d.Allowed {
		deny(check, d.Rule, d.Message.String())
	}
	size := e.quotas(check, as, q, d, tally, at)
	offer := e.offer(q, size, scheduling.InstantOf(at))
	judged := d.Allowed && d.Judged()
	if least := q.Demand.Min; judged && size != least && !d.Offer(offer).Allowed { // then it is offered what is allowed
		size = d.Offer(offer).Max.Max(least)
		if !d.Offer(e.offer(q, size, scheduling.InstantOf(at))).Allowed {
			size = least
		}
		offer = e.offer(q, size, scheduling.InstantOf(at))
	}
	check.Offer = wire.PolicyOffer{Start: offer.Start, End: offer.End, Cores: size.Cores, Memory: size.Memory, Storage: size.Storage, GPUs: size.GPUs, Price: offer.Price}
	if !judged {
		return check
	}
	v := d.Offer(offer)
	check.Rules = steps(v.Trace())
	if !v.Allowed {
		possible := check.Result == ivoa.Yes && e.Policy.JudgesTimes(v.Rule)
		deny(check, v.Rule, v.Message.String())
		if start, allowed := offers.PutOff(d, offer, q.Demand, e.Offers.Horizon); possible && allowed {
			check.Messages = append(check.Messages, "it is allowed from "+ivoa.FormatInstant(start)+", and would be offered for then")
		}
	} else if check.Result == ivoa.Yes {
		check.Rule = v.Rule
	}
	return check
}

func steps(trace []policy.Step) (list []wire.PolicyStep) {
	for _, s := range trace {
		list = append(list, wire.PolicyStep{Rule: s.Rule, Then: string(s.Then), Result: s.Result.String(), Detail: s.Detail})
	}
	return list
}

// deny makes the answer NO; what said so first has decided.
func deny(c *wire.PolicyCheck, rule, why string) {
	if c.Result == ivoa.Yes {
		c.Result, c.Rule = ivoa.No, rule
	}
	c.Messages = append(c.Messages, why)
}

// quotas fills in where the caller stands, and returns the size that is left.
func (e Explainer) quotas(check *wire.PolicyCheck, as identity.Caller, q *offers.Inquiry, d *policy.Decision, tally *policy.Tally, at time.Time) scheduling.Resources {
	q.Demand.Max = d.Max.Max(q.Demand.Min)
	q.Groups = e.Policy.Counted(as.Groups)
	r := offers.RoomIn(tally, q, e.Offers.PerRequest, scheduling.InstantOf(at))
	for _, s := range r.Standings {
		check.Quotas = append(check.Quotas, wire.PolicyQuota{Quota: s.Quota, For: string(s.For), Name: s.Name, What: s.What, Used: s.Used, Asked: s.Asked, Limit: s.Limit})
		if s.Over() {
			deny(check, s.Quota, s.Message().String())
		}
	}
	return r.Max.Max(q.Demand.Min)
}

// offer is the one that would begin at a time, if there were room.
func (e Explainer) offer(q *offers.Inquiry, size scheduling.Resources, at scheduling.Instant) policy.Offer {
	available := at.From(q.Demand.Duration)
	quote := offers.Terms{
		Costs: e.Costs, Bytes: q.Bytes,
		Work: accounting.Work{Kind: q.Kind, Site: accounting.NodeName(e.Name), Owners: q.Owners, Priority: string(q.Priority)},
	}.Quote(scheduling.Phases{Resources: size, Preparing: at.From(0), Available: available, Releasing: available.End.From(q.Demand.Releasing)})
	return policy.Offer{Start: available.Start.Time(), End: available.End.Time(), Size: size, Price: booking.PricesOf(e.Costs, quote)}
}
