package billing

import (
	"slices"
	"strings"
	"time"

	"starling/accounting"
	"starling/api/ivoa"
	"starling/node/engine"
	"starling/node/site"
	"starling/node/store"
	"starling/scheduling"
)

// UnitOf is the unit of a type of cost or metric; "" where it is not known.
func UnitOf(costs accounting.CostModel, kind string) string {
	switch kind {
	case ivoa.MetricComputePerformance:
		return "GFLOP/s"
	case ivoa.MetricIOThroughput:
		return "MB/s"
	}
	for _, q := range costs.Units() {
		if store.CostType(q.Name) == kind {
			return string(q.Unit)
		}
	}
	return ""
}

// MeasureName is what messages call a type of cost or metric: "cost (EUR)".
func MeasureName(costs accounting.CostModel, kind string) string {
	name := kind[strings.LastIndexByte(kind, ':')+1:]
	switch kind {
	case ivoa.CostMonetary:
		name = "cost"
	case ivoa.MetricComputePerformance:
		name = "compute performance"
	case ivoa.MetricIOThroughput:
		name = "I/O throughput"
	}
	if unit := UnitOf(costs, kind); unit != "" {
		name += " (" + unit + ")"
	}
	return name
}

// Estimate prices work that books its size for a duration from a start.
func Estimate(costs accounting.CostModel, work accounting.Work, start time.Time, d time.Duration) (accounting.Bill, error) {
	usage, err := expectedUsage(work.Size, d)
	if err != nil {
		return accounting.Bill{}, err
	}
	work.Usage, work.Start, work.End = usage, start, start.Add(d)
	return costs.Charge(work)
}

// expectedUsage is the usage of a job that keeps all its cores busy for a duration.
func expectedUsage(size accounting.Footprint, d time.Duration) ([]accounting.Quantity, error) {
	usage, err := size.Usage(d)
	i := slices.IndexFunc(usage, func(q accounting.Quantity) bool { return q.Name == accounting.CoreSeconds })
	if i >= 0 {
		usage = append(usage, accounting.Quantity{Name: accounting.CPUSeconds, Amount: usage[i].Amount, Unit: accounting.Seconds})
	}
	return usage, err
}

// Work is what a session's plan is to be charged for, without usage and time.
func (svc *Service) Work(tx *engine.Tx, s *store.Session) accounting.Work {
	pool := svc.poolName(tx, s.Plan.Pool)
	if s.Rates != nil { // moving costs nobody more
		pool = *s.Rates
	}
	return accounting.Work{
		Kind: s.Kind, Site: accounting.NodeName(svc.Name), Pool: pool, Owners: s.Owners, Priority: string(s.Priority),
		Size: accounting.Footprint{Resources: s.Plan.Resources, BytesStaged: s.Plan.Bytes},
	}
}

// bill is what a session's plan is expected to be charged.
func (svc *Service) bill(tx *engine.Tx, s *store.Session) (accounting.Bill, error) {
	return Estimate(svc.costsOf(s), svc.Work(tx, s), s.Plan.RunStart().Time(), s.Plan.Duration.Duration())
}

// CostsOf is what a session is shown to cost, by the plan and the tariff that it has now. A cost that can't be estimated
// stays as it was.
func (svc *Service) CostsOf(tx *engine.Tx, s *store.Session) []store.Amount {
	costs := slices.Clone(s.Costs)
	bill, err := svc.bill(tx, s)
	charges := bill.Net()
	if err != nil {
		svc.Log.ErrorContext(site.ThreadOf(s), "a job can't be estimated", "session", s.ID.String(), "error", err)
	} else { // a bill leaves out what is free
		charges = slices.Concat(svc.costsOf(s).Units(), charges)
		for i := range costs {
			costs[i].Value = 0
		}
	}
	for _, q := range charges {
		if !svc.costsOf(s).States(q.Name, accounting.Footprint{Resources: s.Plan.Resources}) {
			continue
		}
		cost := store.Amount{Type: store.CostType(q.Name), Value: q.Value(), Unit: string(q.Unit)}
		i := slices.IndexFunc(costs, func(c store.Amount) bool { return c.Type == cost.Type })
		if i < 0 {
			costs = append(costs, cost)
		} else {
			costs[i] = cost
		}
	}
	return costs
}

// CostsAt is CostsOf for a program that starts at an instant.
func (svc *Service) CostsAt(tx *engine.Tx, s *store.Session, start scheduling.Instant) []store.Amount {
	planned := *s
	planned.Plan = s.Plan.StartingAt(start.Add(-s.Plan.Preparing))
	return svc.CostsOf(tx, &planned)
}

// ValueOf is the amount of one charge, as a number for people to compare, and
// whether it is there.
func ValueOf(charges []accounting.Quantity, name accounting.Resource) (float64, bool) {
	for _, c := range charges {
		if c.Name == name {
			return c.Value(), true
		}
	}
	return 0, false
}
