package site

import (
	"starling/api/despatch"
	"starling/scheduling"
)

// MachinesOf are those that an executor has registered.
func MachinesOf(r despatch.Registration) (all scheduling.Machines) {
	for _, m := range r.Machines {
		all = append(all, scheduling.Resources(m))
	}
	return all
}
