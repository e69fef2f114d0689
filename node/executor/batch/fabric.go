package batch

import (
	"slices"

	"starling/api/despatch"
)

// fabricOf counts machines by their sizes. A system that doesn't name its machines may have any number.
func fabricOf(machines []despatch.Capacity, all despatch.Capacity) (groups []despatch.MachineGroup) {
	if len(machines) == 0 {
		return []despatch.MachineGroup{{Size: all, Count: int(max(1, all.Cores))}}
	}
	for _, m := range machines {
		i := slices.IndexFunc(groups, func(g despatch.MachineGroup) bool { return g.Size == m })
		if i < 0 {
			i, groups = len(groups), append(groups, despatch.MachineGroup{Size: m})
		}
		groups[i].Count++
	}
	slices.SortStableFunc(groups, func(a, b despatch.MachineGroup) int { return b.Count - a.Count })
	return groups[:min(len(groups), mostMachines)]
}
