package scheduling

import (
	"fmt"
	"slices"
)

// Amount is a cost or a metric: a kind of quantity, by its URN, and how much of it. Unit is what it is counted in; ""
// where nobody has said.
type Amount struct {
	Type  string
	Value float64
	Unit  string
}

// Quote is what a plan costs and how well it would do. The first cost counts when offers are ranked.
type Quote struct {
	Costs, Metrics []Amount
}

// Terms is how much of a pool a site gives, and what it asks for that: its tariff, and what it says of its performance.
type Terms interface {
	// Most is as much as one plan can have, if the pool has it.
	Most() Resources
	// Quote prices a plan.
	Quote(Phases) Quote
	// Changes returns, in order, at most limit instants in the window at which the tariff changes.
	Changes(w Window, limit int) []Instant
}

// Constraints are what the user demands of a quote: at most this much of a cost, at least this much of a metric.
type Constraints struct {
	AtMost, AtLeast []Amount
	// Converted has the limits of AtMost that name their unit in other units too.
	Converted []Amount
}

// LimitsOn returns the limits on a quote's costs, in the quote's units where they are known in those.
func (c Constraints) LimitsOn(q Quote) []Amount {
	if len(c.Converted) == 0 {
		return c.AtMost
	}
	limits := slices.Clone(c.AtMost)
	for _, converted := range c.Converted {
		isQuoted := slices.ContainsFunc(q.Costs, func(a Amount) bool { return a.Type == converted.Type && a.Unit == converted.Unit })
		for i, limit := range c.AtMost {
			if isQuoted && limit.Type == converted.Type && limit.Unit != "" {
				limits[i] = converted
			}
		}
	}
	return limits
}

// Broken returns why a quote doesn't meet the constraints, or nil if it does. What the site doesn't quote is not met.
func (c Constraints) Broken(q Quote) *Refusal {
	for _, limit := range c.LimitsOn(q) {
		if r := broken(CodeCost, limit, q.Costs, func(v float64) bool { return v <= limit.Value }); r != nil {
			return r
		}
	}
	for _, limit := range c.AtLeast {
		if r := broken(CodeMetric, limit, q.Metrics, func(v float64) bool { return v >= limit.Value }); r != nil {
			return r
		}
	}
	return nil
}

func broken(code Code, limit Amount, quoted []Amount, holds func(float64) bool) *Refusal {
	value, ok := find(quoted, limit.Type)
	if !ok {
		return &Refusal{Code: code, Reason: Reason{
			Template: "this site quotes no {type}, which the request limits to {limit}",
			Values:   map[string]string{"type": limit.Type, "limit": number(limit.Value)},
		}}
	}
	if holds(value) { // a value that is not a number never does
		return nil
	}
	template := "the {type} would be {quoted}, more than {limit}"
	if code == CodeMetric {
		template = "the {type} would be {quoted}, less than {limit}"
	}
	return &Refusal{Code: code, Reason: Reason{
		Template: template,
		Values:   map[string]string{"type": limit.Type, "quoted": number(value), "limit": number(limit.Value)},
	}}
}

func find(amounts []Amount, kind string) (float64, bool) {
	for _, a := range amounts {
		if a.Type == kind {
			return a.Value, true
		}
	}
	return 0, false
}

func number(v float64) string { return fmt.Sprintf("%.6g", v) }
