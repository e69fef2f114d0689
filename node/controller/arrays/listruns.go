package arrays

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"

	"starling/api/ivoa"
)

// inRunsBySite is inRun for many runs, with one search of each site for all that it has. It leaves the runs of a site
// unknown if that fails, as it does at an older node. Their own searches then meet any error that matters.
func (l *listing) inRunsBySite(ctx context.Context, runs []*ivoa.Session, pattern string) (found [][]string, known []bool) {
	type group struct{ node, array string }
	groups := map[group][]int{}
	for i, run := range runs {
		if node, err := l.svc.holderOf(ctx, run); err == nil {
			groups[group{node, run.PartOf}] = append(groups[group{node, run.PartOf}], i)
		}
	}
	found, known = make([][]string, len(runs)), make([]bool, len(runs))
	var searches sync.WaitGroup
	for g, members := range groups {
		searches.Go(func() {
			all := ivoa.Selection{Session: g.array, Runs: len(members)}.At(g.node)
			paths, err := l.matchByRun(ctx, all, pattern)
			var respelled map[string][]string
			if err == nil && slices.ContainsFunc(members, func(i int) bool { return len(paths[runs[i].Part]) == 0 }) {
				respelled, err = l.matchByRun(ctx, all, otherSpelling(pattern))
			}
			if err != nil {
				return
			}
			for _, i := range members {
				own := paths[runs[i].Part]
				if known[i] = true; len(own) == 0 {
					own = respelled[runs[i].Part]
				}
				for _, path := range own {
					found[i] = append(found[i], ivoa.Stored{Node: g.node, Store: ivoa.StoreSessions, Path: runs[i].UUID() + "/" + path}.Location())
				}
			}
		})
	}
	searches.Wait()
	return found, known
}

// matchByRun returns the paths that match among the results of each run of a selection, by its index.
func (l *listing) matchByRun(ctx context.Context, selection ivoa.Stored, pattern string) (map[string][]string, error) {
	paths, _, err := l.svc.offers.Matching(ctx, l.caller, &ivoa.SimpleDataResource{Location: selection.Location()}, "*/"+cmp.Or(pattern, "*"))
	byRun := map[string][]string{}
	for _, path := range paths {
		if index, below, _ := strings.Cut(path, "/"); below != "" {
			byRun[index] = append(byRun[index], below)
		}
	}
	return byRun, err
}
