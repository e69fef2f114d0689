package offers

import (
	"starling/accounting"
	"starling/api/ivoa"
	"starling/node/billing"
	"starling/node/broker/booking"
	"starling/node/store"
	"starling/scheduling"
)

// Terms is what this site asks for running a question's session, and how well
// it would do.
type Terms struct {
	Costs accounting.CostModel
	site  siteMetrics
	Work  accounting.Work // without its size and its time
	Bytes int64           // to be staged
}

type siteMetrics struct{ computePerformance, ioThroughput float64 }

func (q *Inquiry) costs() accounting.CostModel { return q.svc.billing.StoredTariff(q.Tariff) }

func (q *Inquiry) terms() *siteTerms {
	terms := Terms{
		Costs: q.costs(), Bytes: q.Bytes,
		Work: accounting.Work{Kind: q.Kind, Site: accounting.NodeName(q.svc.Name), Owners: q.Owners, Priority: string(q.Priority)},
		site: siteMetrics{q.svc.Site.ComputePerformance, q.svc.Site.IOThroughput},
	}
	return &siteTerms{terms, max(1, q.Demand.Machines), terms.Costs.ByPool(), map[pricedPlan]scheduling.Quote{}}
}

// Quote prices a plan as if it used all that it books for all of its time.
// What costs nothing is quoted as 0, so that a limit on it can be met; what
// can't be priced, or isn't stated, is not quoted, so that none can.
func (t Terms) Quote(p scheduling.Phases) scheduling.Quote {
	work := t.Work
	work.Size = accounting.Footprint{Resources: p.Resources, BytesStaged: t.Bytes}
	bill, err := billing.Estimate(t.Costs, work, p.Available.Start.Time(), p.Available.Length().Duration())
	net := bill.Net()
	var quote scheduling.Quote
	for _, q := range t.Costs.Units() {
		value, charged := billing.ValueOf(net, q.Name)
		if (charged || err == nil) && t.Costs.States(q.Name, work.Size) {
			quote.Costs = append(quote.Costs, scheduling.Amount{Type: store.CostType(q.Name), Value: value, Unit: string(q.Unit)})
		}
	}
	if t.site.computePerformance > 0 {
		quote.Metrics = append(quote.Metrics, scheduling.Amount{
			Type: ivoa.MetricComputePerformance, Value: t.site.computePerformance * float64(p.Resources.Cores),
		})
	}
	if t.site.ioThroughput > 0 {
		quote.Metrics = append(quote.Metrics, scheduling.Amount{Type: ivoa.MetricIOThroughput, Value: t.site.ioThroughput})
	}
	return quote
}

// Changes returns when prices change within a window.
func (t Terms) Changes(w scheduling.Window, limit int) []scheduling.Instant {
	var at []scheduling.Instant
	for _, change := range t.Costs.Changes(w.Start.Time(), w.End.Time()) {
		if len(at) == limit {
			break
		}
		at = append(at, scheduling.InstantOf(change))
	}
	return at
}

// siteTerms are the terms for one request. Hundreds of executors may offer the same plan, which is priced once.
type siteTerms struct {
	Terms
	machines int
	byPool   bool
	quotes   map[pricedPlan]scheduling.Quote
}

type pricedPlan struct {
	scheduling.Phases
	pool string
}

// executorTerms are the site's terms at one of its executors.
type executorTerms struct {
	*siteTerms
	executor *booking.Executor
}

// Quote prices a plan at the rates of the executor's pool.
func (t executorTerms) Quote(p scheduling.Phases) scheduling.Quote {
	plan := pricedPlan{Phases: p}
	if t.byPool && !t.executor.Pool.ID.IsZero() {
		plan.pool = t.executor.Registration.Name
	}
	quote, known := t.quotes[plan]
	if !known {
		terms := t.Terms
		terms.Work.Pool = plan.pool
		quote = terms.Quote(p)
		t.quotes[plan] = quote
	}
	return quote
}

// Most is what the executor has: those that share the node's own pool may each give less
// than all of it.
func (t executorTerms) Most() scheduling.Resources {
	return scheduling.Resources(t.executor.Registration.Capacity).Times(t.machines)
}
