package batch

import (
	"cmp"
	"slices"

	"starling/api/despatch"
)

// mostMachines bounds the sizes that are registered. Machines are bought by the hundred: there are
// few.
const mostMachines = 100

// sizes are those of machines that matter, the largest first, within what sessions have together:
// none that has no more than another, and none at all where one holds all of it.
func sizes(machines []despatch.Capacity, all despatch.Capacity) []despatch.Capacity {
	machines = slices.Clone(machines)
	for i := range machines {
		machines[i] = lesser(machines[i], all)
	}
	if slices.Contains(machines, all) {
		return nil
	}
	return largest(machines)
}

// largest sorts machines, and returns those that have more of something than any before.
func largest(machines []despatch.Capacity) (few []despatch.Capacity) {
	slices.SortFunc(machines, func(a, b despatch.Capacity) int {
		return cmp.Or(cmp.Compare(b.Cores, a.Cores), cmp.Compare(b.Memory, a.Memory), cmp.Compare(b.Storage, a.Storage), cmp.Compare(b.GPUs, a.GPUs))
	})
	for _, m := range machines {
		if !slices.ContainsFunc(few, func(larger despatch.Capacity) bool { return lesser(m, larger) == m }) {
			few = append(few, m)
		}
	}
	return few[:min(len(few), mostMachines)]
}

// lesser is the lesser amount of each resource.
func lesser(a, b despatch.Capacity) despatch.Capacity {
	return despatch.Capacity{Cores: min(a.Cores, b.Cores), Memory: min(a.Memory, b.Memory), Storage: min(a.Storage, b.Storage), GPUs: min(a.GPUs, b.GPUs)}
}
