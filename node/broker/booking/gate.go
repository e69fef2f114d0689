package booking

import (
	"starling/node/billing"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/store"
	"starling/node/verdict"
	"starling/scheduling"
)

// The gate is Judge, and then Pay. Nothing else applies rules, quotas or the cost limit to a job that exists, or places
// its holds (promises 4, 26 and 29).

// Occasion is when a job passes the gate.
type Occasion int

// The occasions.
const (
	// Acceptance: it takes an offer, also as a deferred job or after a move.
	Acceptance Occasion = iota
	// PromisedStart: it first starts, at the time that its offer has reserved.
	PromisedStart
	// FirstStart: it first starts, at a time that nobody knew.
	FirstStart
	// FurtherStart: a retry, a requeue, a release, or the next execution of a series.
	FurtherStart
	// Change: it gets another size or time limit, in its place.
	Change
	// Extension: it gets more time.
	Extension
)

// binding is what binds a job at an occasion.
type binding struct {
	rules bool
	// only is the one cause for which a rule can stop the job; "": any.
	only              verdict.Cause
	quotas, costLimit bool
}

// binding takes byTime from the job's tariff.
func (o Occasion) binding(s *store.Session, byTime bool) binding {
	switch o {
	case Acceptance: // the offer has met the rest
		return binding{rules: true, only: verdict.Quota, quotas: true}
	case PromisedStart: // an expression can make it dearer by the second
		return binding{costLimit: byTime}
	case FirstStart:
		if s.TimeBound {
			return binding{rules: true, costLimit: true}
		}
		return binding{rules: true, only: verdict.Hours, costLimit: true} // TimeBound can miss a ban of less than an hour
	case Extension: // it raises the limit
		return binding{rules: true, quotas: true}
	}
	// An earlier release has kept no roles, without which the rules might deny what they have allowed.
	return binding{rules: s.Admission != nil, quotas: true, costLimit: true}
}

// checks judge one start. They read the store and count denials, so only those that bind are called.
type checks struct {
	rules             func(only verdict.Cause) *Denial
	quotas, costLimit func() verdict.Verdict
}

func (b binding) apply(c checks) (v verdict.Verdict, no *Denial) {
	if b.rules {
		no = c.rules(b.only)
	}
	if no != nil && b.only != "" && no.Verdict.Cause != b.only {
		no = nil
	}
	if no != nil {
		v = no.Verdict
	}
	if b.costLimit {
		v = v.And(c.costLimit())
	}
	if b.quotas {
		v = v.And(c.quotas())
	}
	return v, no
}

// Judge applies the site's rules and quotas, and the cost limit, to a copy of a job with the plan that it is to have. The
// denial is nil unless a rule is among what stops it. Judge reads no record, so it leaves the funds to Pay.
func (svc *Service) Judge(tx *engine.Tx, planned *store.Session, o Occasion) (verdict.Verdict, *Denial) {
	return o.binding(planned, svc.billing.TariffOf(planned).ByTime()).apply(checks{
		rules:     func(only verdict.Cause) *Denial { return svc.withinRules(tx, planned, only) },
		quotas:    func() verdict.Verdict { return svc.withinQuotas(tx, planned) },
		costLimit: func() verdict.Verdict { return svc.withinLimit(tx, planned) },
	})
}

// judgeStart is Judge for a job that is to start at an instant, or now if that has passed.
func (svc *Service) judgeStart(tx *engine.Tx, s *store.Session, start scheduling.Instant, o Occasion) verdict.Verdict {
	v, _ := svc.Judge(tx, new(svc.plannedAt(tx, s, max(start, tx.Now()))), o)
	return v
}

// Admit passes an offer through the gate, with the plan at which it is taken.
func (svc *Service) Admit(tx *engine.Tx, offer *store.Session, plan store.Plan, f billing.Funds) (Payment, error) {
	planned := *offer
	planned.Plan = plan
	if v, _ := svc.Judge(tx, &planned, Acceptance); !v.IsPlaced() {
		return Payment{}, problem.Obstructed(problem.CodeQuota, v)
	}
	return svc.Pay(tx, offer, &planned, f, Acceptance)
}
