package request

import (
	"slices"
	"time"

	"starling/accounting"
	"starling/api/ivoa"
	"starling/node/store"
)

// Apply turns the request that a job was submitted with into one for its present terms. No other code edits a stored request's
// size, time or cost limit. A start that has passed by now is dropped, so that a late job still runs; with the zero time, none has.
func Apply(req *ivoa.ExecutionRequest, terms store.Terms, spent store.Spent, now time.Time) {
	c := terms.Change
	if terms.Duration != 0 {
		c.Duration = store.Duration(terms.Duration)
	}
	if terms.Size.Cores != 0 {
		c.Cores = ivoa.Exactly(terms.Size.Cores)
	}
	if terms.Size.Memory != 0 {
		c.Memory = ivoa.Exactly(terms.Size.Memory)
	}
	resize(req, c)
	if c.MaxCost > 0 {
		setMaxCost(req, c.MaxCost)
	}
	limitCosts(req, terms.Room(spent))
	if req.Schedule != nil && req.Schedule.Requested != nil && (terms.Begun || hasPassed(req.Schedule.Requested.Start, now)) {
		req.Schedule.Requested.Start = ""
	}
}

// setMaxCost replaces a request's limits on money.
func setMaxCost(req *ivoa.ExecutionRequest, most float64) {
	req.Costs = slices.DeleteFunc(req.Costs, func(cost ivoa.CostItem) bool {
		limit, is := cost.(*ivoa.FloatCost)
		return is && limit.Type == ivoa.CostMonetary
	})
	req.Costs = append(req.Costs, &ivoa.FloatCost{Quantity: ivoa.Quantity{Kind: ivoa.KindFloatCost, Type: ivoa.CostMonetary}, Max: &most})
}

// limitCosts gives a request the room that is left of its cost limits.
func limitCosts(req *ivoa.ExecutionRequest, room []accounting.Quantity) {
	for _, cost := range req.Costs {
		for _, q := range room {
			if limit, is := cost.(*ivoa.FloatCost); is && limit.Max != nil && limit.Type == store.CostType(q.Name) {
				limit.Min, limit.Max = nil, new(q.Value())
			}
		}
	}
}

// hasPassed reports whether the instant or the interval at which to start is over.
func hasPassed(start string, now time.Time) bool {
	last, err := ivoa.ParseInstant(start)
	if window, invalid := ivoa.ParseInterval(start); invalid == nil {
		last, err = window.End, nil
	}
	return err == nil && last.Before(now)
}
