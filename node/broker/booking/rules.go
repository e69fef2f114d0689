package booking

import (
	"slices"
	"sync"
	"time"

	"starling/accounting"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/billing"
	"starling/node/engine"
	"starling/node/policy"
	"starling/node/store"
	"starling/node/verdict"
	"starling/scheduling"
)

// MessagePolicy is the kind of what the site's policy has to say.
const MessagePolicy = "urn:starling:message:policy"

// PolicyMessage is a message of the policy as the API shows it.
func PolicyMessage(site identity.NodeName, m policy.Message, now scheduling.Instant, level ivoa.Level) ivoa.Message {
	return ivoa.NewMessage(now.Time(), level, MessagePolicy, "{site}: "+m.Template, slices.Concat([]string{"site", string(site)}, m.Pairs)...)
}

// Denial is a rule's no.
type Denial struct {
	Rule    string
	Message ivoa.Message
	Verdict verdict.Verdict
	// Max is the size that the caps allow, if that is less than was judged; otherwise zero.
	Max scheduling.Resources
	// MaxDuration is the same for the length.
	MaxDuration time.Duration
}

// Decide judges a request by the site's rules, apart from its time and price. The denial is nil if they allow it.
func (svc *Service) Decide(r policy.Request) (*policy.Decision, *Denial) {
	d := svc.Policy().Decide(r)
	svc.noteFailed(d.Failed)
	if d.Allowed {
		return d, nil
	}
	no := svc.denial(d.Rule, *d.Message)
	if r.Sessions > 0 { // an earlier rule may allow it once her other jobs have ended
		r.Sessions = 0
		if svc.Policy().Decide(r).Allowed {
			no.Verdict.Cause = verdict.Quota
		}
	}
	return d, no
}

func (svc *Service) denial(rule string, why policy.Message) *Denial {
	svc.Counts.Denied(rule)
	m, cause := PolicyMessage(svc.Name, why, svc.Now(), ivoa.LevelError), verdict.Unfit
	switch {
	case svc.Policy().JudgesTimes(rule):
		cause = verdict.Hours
	case svc.Policy().CountsSessions(rule):
		cause = verdict.Quota
	}
	return &Denial{Rule: rule, Message: m, Verdict: verdict.Because(cause, m.Text)}
}

// Permit judges the time, size and price of a start whose request the rules allow. The denial is nil if they allow that too.
func (svc *Service) Permit(d *policy.Decision, o policy.Offer) (policy.Verdict, *Denial) {
	if !d.Judged() {
		return policy.Verdict{Allowed: true}, nil
	}
	v := d.Offer(o)
	svc.noteFailed(v.Failed)
	if v.Allowed {
		return v, nil
	}
	no := svc.denial(v.Rule, *v.Message)
	if v.Max != o.Size {
		no.Max = v.Max
	}
	if v.MaxDuration < o.End.Sub(o.Start) {
		no.MaxDuration = v.MaxDuration
	}
	if svc.Policy().JudgesTimes() {
		if start, allowed := d.NextAllowed(o, o.Start.Add(svc.Offers.Horizon)); allowed { // an earlier rule may allow it then
			no.Verdict.Cause, no.Verdict.Until = verdict.Hours, scheduling.InstantOf(start)
		}
	}
	return v, no
}

// RulesOn judges a job that exists, with the plan that it has or is to have. The decision is nil if the site has no
// rules, or an earlier release has accepted the job without keeping its user.
func (svc *Service) RulesOn(tx *engine.Tx, s *store.Session) (*policy.Decision, *Denial) {
	admitted := store.AdmissionOf(s)
	if admitted == nil || !svc.Policy().Restricts() {
		return nil, nil
	}
	asked, err := svc.RequestOf(s)
	if err != nil {
		why := "the job's request can't be read: " + err.Error()
		return nil, svc.denial("", policy.Message{Template: "{reason}", Pairs: []string{"reason", why}})
	}
	length := s.Plan.Duration.Duration()
	r := policy.Request{
		Caller: admitted.ForRules(), Min: s.Plan.Resources, Max: s.Plan.Resources, Duration: length,
		Repeats: store.Repeats(s), Priority: s.Priority, Sessions: svc.SessionsBeside(tx, admitted.Subject.User, s.ID),
	}
	r.Executable, r.Data = policy.Describe(asked)
	wanted := r
	if s.Wanted != nil {
		wanted.Min, wanted.Max = s.Wanted.Min, s.Wanted.Max
	}
	d, no := svc.Decide(wanted)
	if no == nil && !s.Plan.Resources.Fits(d.Max) { // a cap can't lower a size that the job has already
		d, no = svc.Decide(r)
	}
	if no == nil {
		_, no = svc.Permit(d, svc.offerOf(s))
	}
	return d, no
}

// offerOf describes a job's plan to the rules. They may ask for a price that is newer than the job's tariff.
func (svc *Service) offerOf(s *store.Session) policy.Offer {
	o := svc.OfferAt(s.Plan.RunStart(), s.Plan.Duration.Duration(), s.Plan.Resources, scheduling.Quote{Costs: Quoted(s.Costs)})
	for _, q := range svc.Costs().Units() {
		if !billing.Priced(svc.billing.TariffOf(s), q.Name) {
			o.Price[string(q.Name)] = 0
		}
	}
	return o
}

// withinRules returns the denial of a planned start, or nil. It spares the rules if none could deny for the only cause that counts.
func (svc *Service) withinRules(tx *engine.Tx, planned *store.Session, only verdict.Cause) *Denial {
	if only == verdict.Quota && !svc.Policy().CountsSessions() || only == verdict.Hours && !svc.Policy().JudgesTimes() {
		return nil
	}
	d, no := svc.RulesOn(tx, planned)
	if no != nil && no.Verdict.Cause == verdict.Unfit && svc.priceVaries(planned, planned.Plan.Start) && svc.allowedAtLaterPrice(tx, d, planned) {
		no.Verdict.Cause = verdict.Hours
	}
	return no
}

// OfferAt describes a start to the rules.
func (svc *Service) OfferAt(start scheduling.Instant, length time.Duration, size scheduling.Resources, quote scheduling.Quote) policy.Offer {
	return policy.Offer{Start: start.Time(), End: start.Time().Add(length), Size: size, Price: PricesOf(svc.Costs(), quote)}
}

// Quoted converts stored amounts to those of a quote.
func Quoted(amounts []store.Amount) (list []scheduling.Amount) {
	for _, a := range amounts {
		list = append(list, scheduling.Amount(a))
	}
	return list
}

// PricesOf is a quote by the names of what is charged for.
func PricesOf(costs accounting.CostModel, quote scheduling.Quote) map[string]float64 {
	prices := make(map[string]float64, len(quote.Costs))
	for _, q := range costs.Units() {
		for _, cost := range quote.Costs {
			if cost.Type == store.CostType(q.Name) {
				prices[string(q.Name)] = cost.Value
			}
		}
	}
	return prices
}

// noteFailed tells the operator of rules that can't be evaluated: what they were to judge was denied.
func (svc *Service) noteFailed(rules []string) {
	for _, rule := range rules {
		svc.Counts.FailedRules.WithLabelValues(rule).Inc()
		if _, known := svc.Failed.names.LoadOrStore(rule, true); !known {
			svc.Log.Error("a rule of the site's policy can't be evaluated, which denies what it was to judge; `starling policy check` says more", "rule", rule)
		}
	}
}

// FailedRules are the rules of the site's policy that could not be evaluated for some requests.
type FailedRules struct{ names sync.Map }

// List returns their names.
func (f *FailedRules) List() (rules []string) {
	for rule := range f.names.Range {
		rules = append(rules, rule.(string))
	}
	slices.Sort(rules)
	return rules
}

// Forget begins anew, for another policy.
func (f *FailedRules) Forget() { f.names.Clear() }
