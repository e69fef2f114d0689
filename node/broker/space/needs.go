package space

import (
	"context"
	"errors"
	"slices"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/engine"
	"starling/node/store"
	"starling/node/workflow"
	"starling/scheduling"
)

// Whoever deletes results, files or sessions asks here whether a job needs them (promise 25).

// Changed keeps the references of this node's jobs up to date.
func (svc *Service) Changed(tx *engine.Tx, s *store.Session) {
	svc.known.noteRerun(s)
	if !s.In(store.Active | store.StageAborting) {
		svc.state(tx).local.remove(s.ID)
		return
	}
	d := store.DependentOf(s)
	if s.Kind == ivoa.KindWorkflow { // its request can't name a directory that has its id in the name
		own := store.Place{Location: workflow.SharedAt(svc.Name, s.ID).Location().Unredacted(), Mounted: true}
		d.Places = append(slices.Clip(d.Places), own)
	}
	svc.state(tx).local.put(d)
}

// LocalReaders returns the active jobs of this node that need the results of some others.
func (svc *Service) LocalReaders(tx *engine.Tx, jobs []identity.UUID) []store.Dependent {
	return slices.Collect(svc.state(tx).local.to(resultsOf(jobs)))
}

// RemoteReaders does the same for the jobs that the record has at other sites.
func (svc *Service) RemoteReaders(ctx context.Context, jobs []identity.UUID, wanted func(store.Dependent) bool) ([]store.Dependent, error) {
	return svc.remoteDependents(ctx, resultsOf(jobs), wanted)
}

func resultsOf(jobs []identity.UUID) (targets []target) {
	for _, job := range jobs {
		targets = append(targets, target{results: job})
	}
	return targets
}

// UsersOfStore returns those active jobs at all sites that need something in a store of this node, and are wanted.
func (svc *Service) UsersOfStore(
	ctx context.Context, name string, wanted func(store.Dependent) bool,
) ([]store.Dependent, error) {
	targets := []target{{store: name}}
	jobs, err := svc.remoteDependents(ctx, targets, wanted)
	svc.Engine.Decide(func(tx *engine.Tx) {
		for d := range svc.state(tx).local.to(targets) {
			if wanted(d) {
				jobs = append(jobs, d)
			}
		}
	})
	return jobs, err
}

// NeededSessions returns the sessions that must not expire: those that active jobs at any site read or wait for, and
// the arrays whose runs are kept by a rerun that has ended since a time. An array stands for its runs too.
func (svc *Service) NeededSessions(ctx context.Context, since scheduling.Instant) (map[identity.UUID]bool, error) {
	if err := svc.AwaitCount(ctx); err != nil {
		return nil, err
	}
	if err := errors.Join(svc.readActive(ctx), svc.readEnded(ctx, identity.UUID{})); err != nil {
		return nil, err
	}
	read, needed := svc.neededJobs()
	for _, id := range svc.known.allReruns() {
		r, err := svc.rerun(ctx, id)
		if err != nil {
			return nil, err
		}
		if r != nil && (len(read[id]) > 0 || r.ended >= since) {
			for _, array := range r.earlier {
				needed[array] = true
			}
		}
	}
	for id := range read {
		needed[id] = true
	}
	return needed, nil
}

// neededJobs returns the active jobs by the jobs whose results they read, and the jobs that they wait for. It may include
// a job that has ended since the last full scan.
func (svc *Service) neededJobs() (readers map[identity.UUID][]store.Dependent, awaited map[identity.UUID]bool) {
	readers, awaited = map[identity.UUID][]store.Dependent{}, map[identity.UUID]bool{}
	add := func(r references) {
		for t := range r.byTarget {
			if !t.results.IsZero() {
				readers[t.results] = slices.AppendSeq(readers[t.results], r.to([]target{t}))
			} else if !t.session.IsZero() {
				awaited[t.session] = true
			}
		}
	}
	svc.Engine.Decide(func(tx *engine.Tx) { add(svc.state(tx).local) })
	svc.known.mu.Lock()
	defer svc.known.mu.Unlock()
	add(svc.known.recorded)
	return readers, awaited
}
