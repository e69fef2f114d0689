// Package provenance says how the results of a job were made, back to the raw data (promise 20).
//
// A job that derives from no other is described from the rows that its end has stored anyway. For any other, a worker
// copies the descriptions of its sources when it starts and ends, since those jobs may expire, and their sites may leave.
package provenance

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"starling/api/crate"
	"starling/api/ivoa"
	"starling/federation/backoff"
	"starling/federation/identity"
	"starling/node/broker/sessions"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/site"
	"starling/node/store"
	"starling/node/worker"
	"starling/scheduling"
)

const (
	// answerTimeout bounds the search for a client that waits, and keepTimeout that of the worker.
	answerTimeout = 20 * time.Second
	keepTimeout   = 5 * time.Minute
	// retryFor is how long after a job's end the worker tries sites that don't answer.
	retryFor = 7 * scheduling.Day
)

// Service describes jobs.
type Service struct {
	*site.Node
	sessions *sessions.Service
	worker   *worker.Worker[identity.UUID]
	early    *worker.Worker[identity.UUID] // for jobs that have started
	lister   *worker.Worker[store.ArchiveKey]
}

// New returns a service. Run does its work.
func New(node *site.Node, sessions *sessions.Service) *Service {
	svc := &Service{Node: node, sessions: sessions}
	svc.worker = site.NewWorker(node, svc.keep, worker.Options[identity.UUID]{
		Name: "provenance", MaxCalls: 4, Retry: backoff.Backoff{Min: 10 * time.Second, Max: time.Hour},
	})
	svc.early = site.NewWorker(node, svc.copySources, worker.Options[identity.UUID]{
		Name: "provenance-sources", MaxCalls: 2, Retry: backoff.Backoff{Min: 10 * time.Second, Max: time.Hour},
	})
	svc.lister = site.NewWorker(node, svc.keepList, worker.Options[store.ArchiveKey]{
		Name: "provenance-uploads", MaxCalls: 4, Retry: backoff.Backoff{Min: 10 * time.Second, Max: time.Hour},
		MaxPerGroup: 2, Group: func(k store.ArchiveKey) string { return k.User },
	})
	return svc
}

// Provenance returns the lineage of a job at any site, as far as the caller may see it.
func (svc *Service) Provenance(ctx context.Context, caller identity.Caller, id identity.UUID) (crate.Lineage, error) {
	ctx, cancel := context.WithTimeout(ctx, answerTimeout)
	defer cancel()
	return (&search{Service: svc, caller: caller, limit: maxJobs}).run(ctx, id)
}

// LocalProvenance returns up to limit jobs of a lineage, and asks no other node.
func (svc *Service) LocalProvenance(ctx context.Context, caller identity.Caller, id identity.UUID, limit int) (crate.Lineage, error) {
	return (&search{Service: svc, caller: caller, limit: min(limit, maxJobs), localOnly: true}).run(ctx, id)
}

// ForDelivery returns the lineage of a job whose results are being sent. Final is false if a later call may find more.
func (svc *Service) ForDelivery(ctx context.Context, s *store.Session) (l crate.Lineage, final bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, keepTimeout)
	defer cancel()
	q := &search{Service: svc, caller: svc.ownerOf(s), limit: maxJobs, delivering: s.ID}
	l, err = q.run(ctx, s.ID)
	return l, !q.interrupted, err
}

// ownerOf is the owner of a job, to read its sources.
func (svc *Service) ownerOf(s *store.Session) identity.Caller {
	owner := svc.Absent(*cmp.Or(s.For, s.StoreAccess.For, new(store.Subject)), cmp.Or(s.Part.Of, s.ID))
	owner.User = string(s.Owners.User.ID)
	return owner
}

// Changed has the provenance of a job stored when it ends, if that depends on more than the job's own rows: on
// other jobs, or on earlier attempts, which leave the history when their period is closed.
func (svc *Service) Changed(tx *engine.Tx, was, is *store.Session) {
	svc.listUploads(tx, was, is)
	if startsOnResults(was, is) {
		tx.OnDurable(func() { svc.early.Add(is.ID) })
	}
	if was == nil || !is.In(store.StageEnded) || was.In(store.StageEnded) || is.Attempt.Ref.IsZero() {
		return
	}
	if is.StoreAccess.ReadsResults || is.Kind == ivoa.KindWorkflow || is.Attempt.Number > 1 {
		tx.Store(func(disk *store.Tx) error { return disk.MarkUntraced(is.ID, true) })
		tx.OnDurable(func() { svc.worker.Add(is.ID) })
	}
}

// Run stores the provenance of jobs that have ended, until ctx ends.
func (svc *Service) Run(ctx context.Context) {
	if err := svc.Store.View(func(tx *store.Tx) error {
		for _, id := range tx.Untraced() {
			svc.worker.Add(id)
		}
		return nil
	}); err != nil {
		svc.Log.Error("the jobs whose provenance is still to be stored can't be read", "error", err)
	}
	var others sync.WaitGroup
	others.Go(func() { svc.lister.Run(ctx) })
	others.Go(func() { svc.early.Run(ctx) })
	svc.worker.Run(ctx)
	others.Wait()
}

var errInterrupted = errors.New("part of the provenance is unavailable at present")

// keep stores the lineage of a job.
func (svc *Service) keep(ctx context.Context, id identity.UUID) error {
	q := &search{Service: svc, limit: maxJobs, skipFinal: true}
	s, err := svc.SessionOf(id)
	if err == nil {
		within, cancel := context.WithTimeout(ctx, keepTimeout)
		defer cancel()
		q.caller = svc.ownerOf(s)
		_, err = q.run(within, id)
	}
	final := !q.interrupted && !mayPass(err) || s == nil || svc.Now() >= s.Modified.Add(retryFor)
	if err := q.save(ctx, id, final); err != nil {
		return err
	}
	// A million runs must not each keep trying the same site. The job that reads their results does.
	if !final && (s.Part.Name == "" || ctx.Err() != nil) {
		return errInterrupted
	}
	svc.Engine.Decide(func(tx *engine.Tx) { // nobody waits for this write
		tx.Store(func(disk *store.Tx) error { return disk.MarkUntraced(id, false) })
	})
	return nil
}

// rowsPerWrite bounds one write of the store, for which clients wait.
const rowsPerWrite = 100

// save stores what was found for a job.
func (q *search) save(ctx context.Context, id identity.UUID, final bool) error {
	if err := q.saveArchives(ctx, id); err != nil {
		return err
	}
	for batch := range slices.Chunk(q.toStore(final), rowsPerWrite) {
		if err := q.write(ctx, func(disk *store.Tx) (err error) {
			if s, _ := disk.Session(id); s == nil { // it was erased meanwhile
				return nil
			}
			for _, f := range batch {
				if kept, _ := disk.Provenance(q.caller.User, f.id); final || !kept.Final { // another search may have been quicker
					err = errors.Join(err, disk.PutProvenance(q.caller.User, f.id, store.Provenance{Job: f.Job, Final: final}))
				}
			}
			return err
		}); err != nil {
			return err
		}
	}
	return nil
}

func (svc *Service) write(ctx context.Context, change func(*store.Tx) error) error {
	return svc.Engine.Do(ctx, func(tx *engine.Tx) error {
		tx.Store(change)
		return nil
	})
}

// mayPass reports whether a job that couldn't be described may be later.
func mayPass(err error) bool {
	return err != nil && !problem.Is(err, problem.CodeNotFound) && !problem.Is(err, problem.CodeGone) && !problem.Is(err, problem.CodeForbidden)
}
