package filestore

import (
	"context"
	"slices"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/site"
	"starling/node/store"
)

// CheckUnneeded refuses to remove or move a place that a job at any site needs. The caller has opened its store.
func (svc *Service) CheckUnneeded(ctx context.Context, caller identity.Caller, at ivoa.Stored) error {
	builtIn := svc.configured(at.Store) == nil
	proposal, _ := chosenProposal(caller) // she could open its home, if that is the store
	location := at.Location().Unredacted()
	namesIt := func(job store.Dependent) bool {
		switch {
		case builtIn && at.Store == ivoa.StoreHome && job.User != caller.User:
			return false
		case builtIn && at.Store == ivoa.StoreProposal && job.Proposal != proposal:
			return false
		}
		return slices.ContainsFunc(job.Places, func(p store.Place) bool { return p.IsLostWith(location) })
	}
	return site.AwaitUnneeded(ctx, caller, quoted(at.Path), func() ([]store.Dependent, error) {
		jobs, err := svc.UsersOfStore(ctx, at.Store, namesIt)
		return svc.withoutDoneArrays(ctx, caller, jobs, location), err
	})
}

// withoutDoneArrays drops the arrays whose runs no longer need a location. Each may cost a round trip, and one is enough
// for a refusal, so it keeps only the oldest of the others.
func (svc *Service) withoutDoneArrays(ctx context.Context, caller identity.Caller, jobs []store.Dependent, location string) []store.Dependent {
	slices.SortFunc(jobs, func(a, b store.Dependent) int { return store.CompareUUIDs(a.ID, b.ID) })
	others := slices.DeleteFunc(slices.Clone(jobs), func(job store.Dependent) bool { return job.IsArray })
	for _, job := range jobs {
		if job.IsArray && svc.RunsNeed(ctx, caller, job.ID, location) {
			return append(others, job)
		}
	}
	return others
}

// pathsInUse returns the paths that jobs at any site need, by the names of the homes.
func (svc *Service) pathsInUse(ctx context.Context) (map[string][]string, error) {
	inUse := map[string][]string{}
	for _, name := range []string{ivoa.StoreHome, ivoa.StoreProposal} {
		jobs, err := svc.UsersOfStore(ctx, name, func(store.Dependent) bool { return true })
		if err != nil {
			return nil, err
		}
		for _, job := range jobs {
			home := nameOf(job.User)
			if name == ivoa.StoreProposal {
				home = svc.homes.ofProposal(job.Proposal).Name
			}
			for _, p := range job.Places {
				if at := p.At(); identity.NodeName(at.Node) == svc.node.Name && at.Store == name {
					inUse[home] = append(inUse[home], at.Path)
				}
			}
		}
	}
	for home, paths := range inUse {
		slices.Sort(paths)
		inUse[home] = slices.Compact(paths)
	}
	return inUse, nil
}
