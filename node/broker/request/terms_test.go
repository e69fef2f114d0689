package request

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"starling/accounting"
	"starling/api/ivoa"
	"starling/api/wire"
	"starling/node/store"
	"starling/scheduling"
)

func TestApplyGivesARequestItsTerms(t *testing.T) {
	const window = "2026-03-02T10:00:00Z/PT1H"
	before, after := time.Date(2026, 3, 2, 10, 30, 0, 0, time.UTC), time.Date(2026, 3, 2, 12, 0, 0, 0, time.UTC)
	eur := func(value float64) []accounting.Quantity {
		return []accounting.Quantity{store.NewQuantity(accounting.Monetary, value, "EUR")}
	}
	for name, c := range map[string]struct {
		terms store.Terms
		spent store.Spent
		now   time.Time
		want  string // cores, duration, limit and start
	}{
		"none":            {now: before, want: "1-4 PT1H 60 " + window},
		"a change":        {terms: store.Terms{Change: wire.Change{Cores: ivoa.Exactly(8), Duration: "PT2H"}}, want: "8-8 PT2H 60 " + window},
		"an extension":    {terms: store.Terms{Change: wire.Change{Duration: "PT2H"}, Duration: 3 * scheduling.Hour}, want: "1-4 PT3H 60 " + window},
		"a chosen size":   {terms: store.Terms{Size: scheduling.Resources{Cores: 2}}, want: "2-2 PT1H 60 " + window},
		"earlier charges": {terms: store.Terms{MaxCost: eur(60), Extra: eur(5)}, spent: store.Spent{Costs: eur(50)}, want: "1-4 PT1H 15 " + window},
		"it is late":      {now: after, want: "1-4 PT1H 60 "},
		"it has begun":    {terms: store.Terms{Begun: true}, now: before, want: "1-4 PT1H 60 "},
	} {
		compute, limit := &ivoa.SimpleComputeResource{Cores: &ivoa.Range{Min: new(int64(1)), Max: new(int64(4))}}, ivoa.NewFloatCost(ivoa.CostMonetary, 60)
		req := &ivoa.ExecutionRequest{Costs: []ivoa.CostItem{limit}, Schedule: &ivoa.RequestSchedule{Requested: &ivoa.RequestedSchedule{Start: window, Duration: "PT1H"}}}
		req.Compute = compute
		for range 2 { // a request may have had its terms applied before
			Apply(req, c.terms, c.spent, c.now)
			when := req.Schedule.Requested
			assert.Equal(t, c.want, fmt.Sprintf("%d-%d %s %g %s", *compute.Cores.Min, *compute.Cores.Max, when.Duration, *limit.Max, when.Start), name)
		}
	}
}
