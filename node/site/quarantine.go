package site

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"

	"starling/federation/identity"
	"starling/node/engine"
	"starling/node/store"
	"starling/node/strikes"
	"starling/node/worker"
)

// ErrPanicked says that the work for a job has panicked. That has been logged and counted, and other jobs' work should go on.
var ErrPanicked = errors.New("the work for the job has panicked")

// ForJob does background work for a job, unless that is quarantined. A panic ends only the work, and is a strike
// against the job.
func (n *Node) ForJob(ctx context.Context, id identity.UUID, work func(context.Context) error) error {
	if n.quarantined.has(id) {
		return nil
	}
	return n.contain(ctx, strikes.Suspect{Job: id}, work)
}

// EvenIfQuarantined is ForJob for work that the record calls for, and that can't wait for a release. The job may be another site's.
func (n *Node) EvenIfQuarantined(ctx context.Context, id identity.UUID, work func(context.Context) error) error {
	job := strikes.Suspect{Job: id}
	err := n.contain(ctx, job, func(ctx context.Context) error {
		if k, _ := n.Kept(ctx, id); k != nil { // the work meets the same error
			job = engine.SuspectOf(k.Described)
		}
		return nil
	})
	if err != nil {
		return err
	}
	return n.contain(ctx, job, work)
}

func (n *Node) contain(ctx context.Context, job strikes.Suspect, work func(context.Context) error) (err error) {
	p := worker.Catch(func() {
		if n.Faults != nil {
			n.Faults.InWork(job.Job)
		}
		err = work(engine.WithJob(ctx, job))
	})
	if p == nil {
		return err
	}
	n.reportPanic(p, "session", job.Job.String())
	n.strike(job)
	return ErrPanicked
}

func (n *Node) strike(suspect strikes.Suspect) {
	id := suspect.Job
	n.Engine.Decide(func(tx *engine.Tx) {
		if s := tx.Session(id); s != nil {
			suspect = engine.SuspectOf(s)
		}
	})
	if err := n.Strikes.Add(suspect, n.Now()); err != nil {
		n.Log.Error("a job's strike can't be stored, and is forgotten at the next start", "session", id.String(), "error", err)
	}
	n.Engine.Decide(func(tx *engine.Tx) {
		for _, id := range []identity.UUID{id, suspect.Family.Parent} {
			switch s := tx.Session(id); {
			case s == nil || !n.IsStruckOut(engine.SuspectOf(s)):
			case s.In(store.Active) && s.Quarantine == nil:
				tx.Change(s, func(s *store.Session) { n.BeginQuarantine(tx, s) })
			case s.In(store.StageEnded) && s.Array != nil:
				n.CancelOrphans(id)
			}
		}
	})
}

// BeginQuarantine is store.BeginQuarantine with a line in the log.
func (n *Node) BeginQuarantine(tx *engine.Tx, s *store.Session) {
	store.BeginQuarantine(s, n.Name, tx.Now())
	n.Log.Error("job quarantined", "session", s.ID.String(), "user", string(s.Owners.User.ID))
}

// IsStruckOut reports whether a job has the strikes for a quarantine. It may be another site's job.
func (n *Node) IsStruckOut(s strikes.Suspect) bool {
	return n.Strikes.Penalty(s, n.Now()) != strikes.None
}

// noteExit is called when a transaction has panicked.
func (n *Node) noteExit(culprit strikes.Suspect) {
	if err := n.Strikes.AddExit(culprit, n.Now()); err != nil {
		n.Log.Error("a job's strike can't be stored, so the next start may fail in the same way", "session", culprit.Job.String(), "error", err)
	}
}

// TrackQuarantine is called for every change of a session.
func (n *Node) TrackQuarantine(was, is *store.Session) {
	switch {
	case store.IsQuarantined(is):
		n.quarantined.add(is.ID)
	case store.IsQuarantined(was):
		if is.Quarantine == nil { // it was released
			n.Log.Info("job released from quarantine", "session", is.ID.String())
			n.clearStrikes(is)
		}
		n.quarantined.remove(is.ID)
	}
}

// clearStrikes writes within a transaction, since the job's work goes on at once, and its next panic must be the first.
func (n *Node) clearStrikes(s *store.Session) {
	if err := n.Strikes.Clear(engine.SuspectOf(s)); err != nil {
		n.Log.Error("a released job's strikes can't be deleted, so the next start quarantines it again", "session", s.ID.String(), "error", err)
	}
}

// Quarantined lists this node's quarantined jobs, the oldest first.
func (n *Node) Quarantined() []identity.UUID {
	n.quarantined.mu.Lock()
	defer n.quarantined.mu.Unlock()
	return slices.SortedFunc(maps.Keys(n.quarantined.jobs), store.CompareUUIDs)
}

// PruneQuarantine is called when the sessions have been read anew, and forgets the quarantines that a failed commit has lost.
func (n *Node) PruneQuarantine(tx *engine.Tx) {
	for _, id := range n.Quarantined() {
		if !store.IsQuarantined(tx.Session(id)) {
			n.quarantined.remove(id)
		}
	}
}

// quarantined has the quarantined jobs, so that workers need no transaction to skip them.
type quarantined struct {
	mu sync.Mutex
	// jobs has for each job the skipped work, by its worker.
	jobs map[identity.UUID]map[any]func()
}

func (q *quarantined) add(id identity.UUID) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.jobs[id] == nil {
		q.jobs[id] = map[any]func(){}
	}
}

func (q *quarantined) has(id identity.UUID) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.jobs[id] != nil
}

// postpone reports whether a job is quarantined, and then has resume called when that ends.
func (q *quarantined) postpone(id identity.UUID, worker any, resume func()) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	skipped := q.jobs[id]
	if skipped != nil {
		skipped[worker] = resume
	}
	return skipped != nil
}

func (q *quarantined) remove(id identity.UUID) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, resume := range q.jobs[id] {
		resume()
	}
	delete(q.jobs, id)
}
