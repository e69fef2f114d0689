package store

import (
	"cmp"
	"encoding/json/v2"
	"slices"

	"starling/accounting"
	"starling/api/ivoa"
	"starling/api/wire"
)

// Releases up to 0.6 have no terms. They keep parts of them in the members below, and read the cost limit from the request.
// They drop what they don't know when they rewrite a job, so a job is converted again whenever it returns from one.

type releasedRevision struct {
	Number  int         `json:"number,omitzero"`
	Change  wire.Change `json:"change,omitzero"`
	Retries int         `json:"retries,omitzero"`
	News    string      `json:"news,omitzero"`
}

type releasedDeferred struct {
	Deferred
	Extended bool   `json:"extended,omitzero"` // it asks for the duration of its plan
	RanOutOf string `json:"ranOutOf,omitzero"`
}

type releasedRequeued struct {
	Count int      `json:"count"` // with the retries
	Costs []Amount `json:"costs,omitempty"`
}

// writeTerms derives the old members from a job's terms.
func (r *releasedSession) writeTerms(s *Session) {
	r.Terms = &s.Terms
	if s.Terms.News != "" { // else they would call a job that was only extended changed
		r.Revision = releasedRevision{Number: s.Terms.Number, Change: s.Terms.Change, Retries: s.Spent.Enlarged, News: s.Terms.News}
	}
	if s.Deferred != nil {
		r.Deferred = &releasedDeferred{*s.Deferred, s.Terms.Duration != 0, s.Terms.RanOutOf}
	}
	r.Requeued = releasedRequeued{s.Spent.Requeues + s.Spent.Enlarged, Amounts(s.Spent.Costs)}
	if agreed := s.Terms.Price.Value(); agreed > Price(s.Costs).Value {
		r.Custody.Accepted = agreed
	}
}

// readTerms gives a job its terms, or all that the old members say of them. RestoreTerms adds the rest.
func (r *releasedSession) readTerms(s *Session) {
	if r.Deferred != nil {
		s.Deferred = &r.Deferred.Deferred
	}
	if r.Terms != nil {
		s.Terms = *r.Terms
		return
	}
	s.lacksTerms = true
	s.Spent = Spent{Costs: Quantities(r.Requeued.Costs), Requeues: max(0, r.Requeued.Count-r.Revision.Retries), Enlarged: r.Revision.Retries}
	s.Terms = Terms{
		Number: r.Revision.Number, Change: r.Revision.Change, News: r.Revision.News,
		Extended: len(s.Added) > 0 && s.OpenEnd == nil,
	}
	if r.Requeued.Count > 0 {
		Begin(s)
	}
	if r.Deferred != nil {
		s.Terms.RanOutOf = r.Deferred.RanOutOf
	}
	Agree(s)
	KeepSize(s)
	if s.Array != nil || r.Deferred != nil && !r.Deferred.Extended {
		s.Terms.Duration = 0
	}
	if price := &s.Terms.Price; r.Custody.Accepted > price.Value() {
		*price = NewQuantity(price.Name, r.Custody.Accepted, price.Unit)
	}
}

// RestoreTerms completes the terms of a job that an earlier release has written, from the request that was submitted. Any
// other job stays as it is.
func RestoreTerms(s *Session, submitted []byte) {
	if !s.lacksTerms {
		return
	}
	var request struct {
		Costs    []*ivoa.FloatCost `json:"costs"`
		Schedule struct {
			Requested struct {
				Duration string `json:"duration"`
			} `json:"requested"`
		} `json:"schedule"`
	}
	_ = json.Unmarshal(submitted, &request) // a job whose request is damaged fails when it needs that
	if s.Kind == ivoa.KindWorkflow && request.Schedule.Requested.Duration == "" && s.Terms.Change.Duration == "" && s.Deferred == nil {
		s.Terms.Duration = 0 // the record doesn't say that its end is open
	}
	var limits []ivoa.CostItem
	for _, cost := range slices.DeleteFunc(request.Costs, func(c *ivoa.FloatCost) bool { return c == nil }) {
		limits = append(limits, cost)
	}
	var price []accounting.Quantity
	if DeferredOf(s) == nil {
		price = Quantities(s.Costs)
	}
	charged := s.Spent.Costs
	for _, limit := range CostLimits(limits) {
		unit := cmp.Or(find(price, limit.Name).Unit, find(charged, limit.Name).Unit)
		s.Terms.MaxCost = append(s.Terms.MaxCost, NewQuantity(limit.Name, limit.Value(), unit))
	}
	s.Spent.Costs = nil
	s.Spent, _ = s.Terms.Charge(s.Spent, charged, nil)
	s.Terms.Extra = s.Terms.Excess(s.Spent, price) // only an extension has let a price pass the limit
	s.lacksTerms = false
}

// restoreTerms is RestoreTerms for a job of this store. One that has ended needs no limit.
func (tx sessionRows) restoreTerms(s *Session) {
	if !s.lacksTerms || Terminal(s.Phase) {
		return
	}
	set, _ := tx.OfferSet(s.OfferSet) // as for a damaged request
	switch {
	case set == nil:
	case len(set.Submitted) > 0:
		RestoreTerms(s, set.Submitted)
	default:
		RestoreTerms(s, set.Request)
	}
}
