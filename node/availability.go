package node

import (
	"starling/api/despatch"
	"starling/api/wire"
	"starling/federation/digest"
)

// AvailabilityOf puts a digest into plain words; slow is nil while it isn't known.
func AvailabilityOf(fast digest.Fast, slow *digest.Slow) wire.Availability {
	a := wire.Availability{
		Capacity: despatch.Capacity(fast.Capacity), Free: despatch.Capacity(fast.Free), Largest: despatch.Capacity(fast.Largest),
		Queue: fast.Queue, Running: fast.Running, Executors: fast.Executors, Closed: fast.Closed, Kinds: []string{},
	}
	for _, p := range fast.Profile {
		a.Profile = append(a.Profile, wire.Level{AfterSeconds: p.After.Duration().Seconds(), Free: despatch.Capacity(p.Free)})
	}
	if slow != nil {
		if len(slow.Machines) > 0 {
			a.Largest = despatch.Capacity(fast.Largest.Min(slow.Sizes().Most()))
		}
		a.Kinds = append(a.Kinds, slow.Kinds...)
		a.Simulated, a.Schemes, a.Elements, a.Links, a.Rates = slow.Simulated, slow.Schemes, slow.Elements, slow.Links, slow.Rates
		a.ComputePerformance, a.MaxDurationSeconds = slow.ComputePerformance, slow.MaxDuration
		a.Maintenance, a.Trouble, a.Sick = slow.Maintenance, slow.Trouble, slow.Sick
	}
	return a
}
