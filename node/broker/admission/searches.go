package admission

import (
	"cmp"
	"context"
	"path"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"starling/api/ivoa"
	"starling/node/worker"
)

// Searches of stores may each cost a round trip, so they are made many at a time, or as one.

// search is a pattern for the paths below a directory.
type search struct {
	dir     ivoa.Stored
	pattern string
}

// searchFor returns the search that finds a file, and those beside it.
func searchFor(at ivoa.Stored) search {
	s := search{at, "*"}
	if s.dir.Path, _ = path.Split(strings.TrimSuffix(at.Path, "/")); strings.HasPrefix(at.Name(), ".") {
		s.pattern = ".*"
	}
	return s
}

type searchOutcome struct {
	found []ivoa.Stored
	err   error
}

// matchAll begins searches in their order, and no more after an error that is fatal.
func (l *listing) matchAll(ctx context.Context, searches []search, fatal func(error) bool) map[search]searchOutcome {
	var mu sync.Mutex
	var failed atomic.Bool
	var group worker.Group
	group.SetLimit(maxListings)
	outcomes := map[search]searchOutcome{}
	for _, s := range searches {
		if failed.Load() {
			break
		}
		group.Go(func() {
			found, err := l.match(ctx, s.dir, s.pattern)
			failed.CompareAndSwap(false, fatal(err))
			mu.Lock()
			defer mu.Unlock()
			outcomes[s] = searchOutcome{found, err}
		})
	}
	group.Wait()
	return outcomes
}

// inRunsBySite is inRun for many runs, with one search of each site for all that it has. It leaves the runs of a site
// unknown if that fails, as it does at an older node. Their own searches then meet any error that matters.
func (l *listing) inRunsBySite(ctx context.Context, runs []*ivoa.Session, pattern string) (found [][]ivoa.Stored, known []bool) {
	type group struct{ node, array string }
	groups := map[group][]int{}
	for i, run := range runs {
		if node, err := l.svc.holderOf(ctx, run); err == nil {
			groups[group{node, run.PartOf}] = append(groups[group{node, run.PartOf}], i)
		}
	}
	found, known = make([][]ivoa.Stored, len(runs)), make([]bool, len(runs))
	var searches worker.Group
	for g, members := range groups {
		searches.Go(func() {
			all := ivoa.Selection{Session: g.array, Runs: len(members)}.At(g.node)
			paths, err := l.matchByRun(ctx, all, pattern)
			var respelled map[string][]string
			if err == nil && slices.ContainsFunc(members, func(i int) bool { return len(paths[runs[i].Part]) == 0 }) {
				respelled, err = l.matchByRun(ctx, all, ivoa.OtherSpelling(pattern, ivoa.AnyStart))
			}
			if err != nil {
				return
			}
			for _, i := range members {
				own := paths[runs[i].Part]
				if known[i] = true; len(own) == 0 {
					own = respelled[runs[i].Part]
				}
				for _, name := range own {
					found[i] = append(found[i], ivoa.Stored{Node: g.node, Store: ivoa.StoreSessions, Path: runs[i].UUID() + "/" + name})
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
	for _, name := range paths {
		if index, below, _ := strings.Cut(name, "/"); below != "" {
			byRun[index] = append(byRun[index], below)
		}
	}
	return byRun, err
}
