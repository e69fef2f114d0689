package space

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"starling/federation/identity"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/site"
	"starling/node/store"
)

// Results expire by the time of their directories, at whichever executor has them. So those that are needed are
// renewed.

func (svc *Service) renewEvery() time.Duration { return min(scanEvery, svc.shortestRetention()/4) }

// keepNeeded keeps the results from expiring that active jobs at any site need, or that are still being sent.
func (svc *Service) keepNeeded(ctx context.Context) error {
	unread := svc.rescanIfDue(ctx)
	jobs, _ := svc.neededJobs()
	unread = errors.Join(unread, svc.addKeptRuns(ctx, jobs))
	svc.Engine.Decide(func(tx *engine.Tx) {
		for id, s := range tx.Resident() {
			if s.Delivery != nil {
				jobs[id] = append(jobs[id], store.DependentOf(s))
			}
		}
	})
	return errors.Join(unread, svc.renew(jobs))
}

// addKeptRuns adds the arrays whose runs the reruns among some jobs keep. It looks each job up only once.
func (svc *Service) addKeptRuns(ctx context.Context, jobs map[identity.UUID][]store.Dependent) (err error) {
	maps.DeleteFunc(svc.earlierOf, func(id identity.UUID, _ []identity.UUID) bool { return len(jobs[id]) == 0 })
	for _, id := range slices.Collect(maps.Keys(jobs)) {
		if _, known := svc.earlierOf[id]; !known {
			switch s, _, unread := svc.describe(ctx, id); {
			case s == nil:
				err = errors.Join(err, unread)
			case isRerun(s):
				svc.earlierOf[id] = s.Array.Earlier
			default:
				svc.earlierOf[id] = nil
			}
		}
		for _, array := range svc.earlierOf[id] {
			jobs[array] = append(jobs[array], jobs[id]...)
		}
	}
	return err
}

// Touch lets the retention of a job's results, and of those of its runs or steps, begin anew.
func (svc *Service) Touch(s *store.Session) error {
	return svc.renew(map[identity.UUID][]store.Dependent{s.ID: {store.DependentOf(s)}})
}

// renew does that for each job, if one of its readers may read the results.
func (svc *Service) renew(jobs map[identity.UUID][]store.Dependent) (err error) {
	now := time.Now() // files bear the system's time
	var due []Kept
	svc.Engine.Decide(func(tx *engine.Tx) {
		for job, readers := range jobs {
			for _, k := range svc.state(tx).byJob[job] {
				mayRead := func(r store.Dependent) bool { return r.MayRead(k.user, k.proposal) }
				if now.Sub(k.touched) >= svc.renewEvery() && slices.ContainsFunc(readers, mayRead) {
					k.touched, due = now, append(due, *k)
				}
			}
		}
	})
	for _, k := range due {
		if k.disk == site.Sent {
			err = errors.Join(err, svc.Uploads.Renew(k.key.id, now))
		} else if k.dir != "" {
			err = errors.Join(err, svc.RenewResults(k.dir, now))
		}
	}
	if problem.Is(err, problem.CodeUnavailable) { // they are due as soon as they can be reached
		svc.Engine.Decide(func(tx *engine.Tx) {
			for _, k := range due {
				if k := svc.state(tx).kept[k.key]; k != nil {
					k.touched = time.Time{}
				}
			}
		})
	}
	return err
}
