package store

import (
	"cmp"
	"slices"

	"starling/accounting"
	"starling/api/ivoa"
	"starling/api/wire"
	"starling/scheduling"
)

// Terms are what a job's user has agreed to. They go with the job, and every site goes by them.
//
// The record has its request as it came. Whoever asks for the job again applies the terms to that.
type Terms struct {
	// Number counts the amendments: changes, extensions and retries with more.
	Number int `json:"number,omitzero"`
	// Change has all changes, without the sites. News is the message about the last one, which the job repeats at each site.
	Change wire.Change `json:"change,omitzero"`
	News   string      `json:"news,omitzero"`
	// RanOutOf is "memory" or "time" if the last change was the node's, for another attempt. The job then fails if no site takes it.
	RanOutOf string `json:"ranOutOf,omitzero"`
	// Outgrown says that its site can't give it that much, so Price doesn't bind.
	Outgrown bool `json:"outgrown,omitzero"`
	// Duration is the time limit, since sites have different defaults; 0: as the request says. Extended says that a user has raised it.
	Duration scheduling.Span `json:"duration,omitzero"`
	Extended bool            `json:"extended,omitzero"`
	// Size has the cores and the memory, for each machine, of an offer that the user has chosen; 0: her range.
	Size scheduling.Resources `json:"size,omitzero"`
	// Begun says that the latest start no longer binds.
	Begun bool `json:"begun,omitzero"`

	// Price is that of one attempt, as last agreed. A move doesn't change it.
	Price accounting.Quantity `json:"price,omitzero"`
	// MaxCost bounds all attempts together. It has no units until a site has taken the job.
	MaxCost []accounting.Quantity `json:"maxCost,omitempty"`
	// Extra is what extensions have added beyond MaxCost.
	Extra []accounting.Quantity `json:"extra,omitempty"`
}

// Spent sums up a job's attempts. A series counts each execution by itself.
type Spent struct {
	// Costs are the charges that count towards MaxCost, in its units.
	Costs []accounting.Quantity `json:"costs,omitempty"`
	// Requeues and Enlarged count the attempts that were followed by a requeue, and by one with more memory or time.
	Requeues int `json:"requeues,omitzero"`
	Enlarged int `json:"enlarged,omitzero"`
	// Retried counts those whose program failed, and was run again for the option Retries.
	Retried int `json:"retried,omitzero"`
}

// Room returns what is left of each cost limit.
func (t Terms) Room(spent Spent) (room []accounting.Quantity) {
	for _, q := range t.MaxCost {
		q.Amount = max(0, q.Amount+amountOf(t.Extra, q.Name)-amountOf(spent.Costs, q.Name))
		room = append(room, q)
	}
	return room
}

// Excess returns by how much a price passes the room; nothing if it fits.
func (t Terms) Excess(spent Spent, price []accounting.Quantity) (excess []accounting.Quantity) {
	for _, q := range t.Room(spent) {
		q.Amount = amountOf(price, q.Name) - q.Amount
		if q.Amount > 0 {
			excess = append(excess, q)
		}
	}
	return excess
}

// Charge adds the charges of an attempt to the sum, as far as there is room, and returns the excess. reserved is the price
// of a retry that follows, for which it leaves room.
func (t Terms) Charge(spent Spent, charges, reserved []accounting.Quantity) (_ Spent, excess []accounting.Quantity) {
	for _, room := range t.Room(spent) {
		counted, over := room, room
		counted.Amount = min(amountOf(charges, room.Name), max(0, room.Amount-amountOf(reserved, room.Name)))
		over.Amount = amountOf(charges, room.Name) - counted.Amount
		spent.Costs, excess = plus(spent.Costs, counted), plus(excess, over)
	}
	return spent, excess
}

// RetryPrice returns what a failed attempt leaves of the room: the price of a start now, and at least the agreed price, so
// that the job can still move.
func (t Terms) RetryPrice(now []accounting.Quantity) []accounting.Quantity {
	more := t.Price
	more.Amount = max(0, more.Amount-amountOf(now, more.Name))
	return plus(now, more)
}

// RaiseLimit returns the terms of a job whose price an extension has raised. What the extension adds may pass the limit.
func (t Terms) RaiseLimit(spent Spent, was, is []accounting.Quantity) Terms {
	for _, q := range t.Excess(spent, is) {
		q.Amount = min(q.Amount, max(0, amountOf(is, q.Name)-amountOf(was, q.Name)))
		t.Extra = plus(t.Extra, q)
	}
	return t
}

// setLimit replaces the limit on money, and what extensions have added to it.
func (t *Terms) setLimit(value float64) {
	limit := NewQuantity(accounting.Monetary, value, t.Currency())
	isMoney := func(q accounting.Quantity) bool { return q.Name == accounting.Monetary }
	t.MaxCost = append(slices.DeleteFunc(slices.Clone(t.MaxCost), isMoney), limit)
	t.Extra = slices.DeleteFunc(slices.Clone(t.Extra), isMoney)
}

// Currency returns that of the limit on money; "" if there is no such limit, or no site has taken the job yet.
func (t Terms) Currency() accounting.Unit { return money(t.MaxCost).Unit }

// Limit returns the limit on money, without what extensions have added.
func (t Terms) Limit() float64 { return money(t.MaxCost).Value() }

// LimitsMoney reports whether there is a limit on money.
func (t Terms) LimitsMoney() bool { return money(t.MaxCost).Name != "" }

// In returns the terms and the sum in the units of a site's price. Without a rate for its currency the numbers stay as they
// are, and converted is false.
func (t Terms) In(spent Spent, price []accounting.Quantity, rates []accounting.ExchangeRate) (_ Terms, _ Spent, converted bool) {
	from, to := t.Currency(), money(price).Unit
	rate := slices.IndexFunc(rates, func(r accounting.ExchangeRate) bool { return r.Joins(from, to) })
	convert := func(q accounting.Quantity) accounting.Quantity {
		if q.Name == accounting.Monetary && rate >= 0 {
			return Exchange(q, rates[rate])
		}
		return NewQuantity(q.Name, q.Value(), cmp.Or(find(price, q.Name).Unit, q.Unit))
	}
	next := t
	next.MaxCost, next.Extra, next.Price = nil, nil, convert(t.Price)
	room := t.Room(spent)
	spent.Costs = nil
	for i, limit := range t.MaxCost {
		extra := limit
		extra.Amount = amountOf(t.Extra, limit.Name)
		limit, extra = convert(limit), convert(extra)
		used := limit // from the room, which is what the site's offer has met, however the parts are rounded
		used.Amount = max(0, limit.Amount+extra.Amount-convert(room[i]).Amount)
		next.MaxCost, next.Extra, spent.Costs = append(next.MaxCost, limit), plus(next.Extra, extra), plus(spent.Costs, used)
	}
	return next, spent, rate >= 0 || from == "" || to == "" || from == to
}

// Affordable reports whether a job may cost so much at another site. One that hasn't been placed has agreed to no price,
// unless the node has enlarged it and its site can run it so. A limit on money replaces the agreed price.
func Affordable(s *Session, costs []Amount) bool {
	return s.Terms.LimitsMoney() || s.Deferred != nil && !AwaitsMore(s) || HasOutgrown(s) || !s.Terms.IsDearer(costs)
}

// IsDearer reports whether costs may be above the agreed price. Two currencies can't be compared.
func (t Terms) IsDearer(costs []Amount) bool {
	price := Price(costs)
	return price.Value != 0 && (price.Unit != string(t.Price.Unit) || price.Value > t.Price.Value())
}

// AwaitsItsPrice reports whether a job that awaits more has been waiting for a site that can give it that at its price.
func AwaitsItsPrice(s *Session) bool {
	return AwaitsMore(s) && s.Obstacle != nil && !s.Terms.Outgrown && !s.Terms.LimitsMoney()
}

// HasOutgrown reports whether a job awaits more than its site has.
func HasOutgrown(s *Session) bool { return AwaitsMore(s) && s.Terms.Outgrown }

// AwaitsMore reports whether a job waits for a site with more of what it ran out of.
func AwaitsMore(s *Session) bool { return s.Deferred != nil && s.Terms.RanOutOf != "" }

// AgreePrice makes a job's costs its price.
func AgreePrice(s *Session) { s.Terms.Price = money(Quantities(s.Costs)) }

// Agree makes the price and the time limit of a job's plan its terms. A workflow without a limit gets time as it needs it.
func Agree(s *Session) {
	AgreePrice(s)
	s.Terms.Duration = s.Plan.Duration
	if s.Kind == ivoa.KindWorkflow && s.OpenEnd != nil {
		s.Terms.Duration = 0
	}
}

// KeepSize keeps the size of an offer that its user has chosen among others.
func KeepSize(s *Session) {
	if size := s.Plan.PerMachine(); !s.Custody.Auto && s.Wanted != nil {
		s.Terms.Size = scheduling.Resources{Cores: size.Cores, Memory: size.Memory}
	}
}

// Begin frees a job from its latest start, which it has met: it only continues. A timing binds every attempt.
func Begin(s *Session) {
	if s.Times.Timing.Kind == "" {
		s.Terms.Begun, s.Plan.NotAfter = true, 0
	}
}

// KeptTariff returns this site's tariff for a job that was submitted on hold or awaits more, until it is placed or its user
// changes it; otherwise "".
func KeptTariff(s *Session) accounting.TariffHash {
	if s.Deferred == nil || s.Terms.News != "" && !AwaitsMore(s) {
		return ""
	}
	return s.Tariff
}
