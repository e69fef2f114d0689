package billing

import (
	"slices"
	"sync"
	"time"

	"starling/accounting"
	"starling/federation/digest"
	"starling/federation/identity"
	"starling/node/store"
	"starling/scheduling"
)

// Rates is what this site's tariff asks for an hour at present, for others to compare
// it with theirs before they ask. It is worked out once a minute at most.
type Rates struct {
	Costs func() accounting.CostModel
	Site  identity.NodeName

	mu     sync.Mutex
	minute time.Time
	known  []digest.Rate
}

// At is what holds at a time. A tariff whose answer depends on who asks, or on the
// kind of work, is asked for nobody's work of no kind.
func (r *Rates) At(now time.Time) []digest.Rate {
	minute := now.Truncate(time.Minute)
	r.mu.Lock()
	defer r.mu.Unlock()
	if !minute.Equal(r.minute) {
		r.minute, r.known = minute, r.ask(minute)
	}
	return slices.Clone(r.known)
}

func (r *Rates) ask(start time.Time) []digest.Rate {
	costs := r.Costs()
	// An hour at one price: up to a change, where one is near.
	if changes := costs.Changes(start.Add(time.Millisecond), start.Add(time.Hour)); len(changes) > 0 {
		start = changes[0].Add(-time.Hour)
	}
	isWhole := true
	hour := func(size scheduling.Resources) []accounting.Quantity {
		bill, err := Estimate(costs, accounting.Work{Site: accounting.NodeName(r.Site), Size: accounting.Footprint{Resources: size}}, start, time.Hour)
		isWhole = isWhole && err == nil // what can't be priced is left out
		return bill.Net()
	}
	bare, core, memory := hour(scheduling.Resources{}), hour(scheduling.Resources{Cores: 1}), hour(scheduling.Resources{Memory: 1})
	storage, gpu := hour(scheduling.Resources{Storage: 1}), hour(scheduling.Resources{GPUs: 1})
	var list []digest.Rate
	for _, q := range costs.Units() {
		base, priced := ValueOf(bare, q.Name)
		more := func(net []accounting.Quantity) float64 {
			value, charged := ValueOf(net, q.Name)
			priced = priced || charged
			return max(0, value-base)
		}
		rate := digest.Rate{
			Type: store.CostType(q.Name), Unit: string(q.Unit), Hour: base,
			CoreHour: more(core), MemoryHour: more(memory), StorageHour: more(storage), GPUHour: more(gpu),
		}
		isStatedZero := isWhole && (q.Name == accounting.Energy || q.Name == accounting.Carbon) // without a rate, these are unknown
		if (priced || isStatedZero) && costs.States(q.Name, accounting.Footprint{}) {
			list = append(list, rate)
		}
	}
	return list
}
