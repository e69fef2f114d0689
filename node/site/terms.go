package site

import (
	"cmp"

	"starling/accounting"
	"starling/node/config"
	"starling/node/policy"
	"starling/scheduling"
)

// Terms are what a node works by that can change while it runs.
type Terms struct {
	Policy     *policy.Policy
	Costs      accounting.CostModel
	Capacity   scheduling.Resources // of the pool that the built-in executors share
	Scheduling config.Scheduling
}

// SetTerms puts others in the place of those that hold. A decision that has begun may see both.
func (n *Node) SetTerms(t Terms) { n.terms.Store(&t) }

// Policy is what the site runs, and for whom.
func (n *Node) Policy() *policy.Policy { return n.terms.Load().Policy }

// Costs are what using the site costs.
func (n *Node) Costs() accounting.CostModel { return n.terms.Load().Costs }

// Capacity is that of the pool that the built-in executors share, as configured.
func (n *Node) Capacity() scheduling.Resources { return n.terms.Load().Capacity }

// Scheduling is how the site is shared, as configured.
func (n *Node) Scheduling() config.Scheduling { return n.terms.Load().Scheduling }

// SchedulingPolicy is the same for the scheduler.
func (n *Node) SchedulingPolicy() scheduling.Policy {
	c := n.Scheduling()
	p := scheduling.Policy{
		HalfLife: cmp.Or(scheduling.SpanOf(c.HalfLife), scheduling.DefaultHalfLife), Weights: map[string]float64{},
		PreemptNormal: c.Urgent.PreemptNormal, Grace: scheduling.SpanOf(n.Sessions.Grace),
		ShortCores: c.Short.Cores, ShortWithin: scheduling.SpanOf(c.Short.Within),
	}
	for _, share := range c.Shares {
		p.Weights[share.Owner] = share.Weight
	}
	return p
}
