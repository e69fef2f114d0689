package dependencies

import (
	"cmp"
	"context"
	"slices"
	"time"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/controller/outcomes"
	"starling/node/engine"
	"starling/node/store"
)

// deferredOf returns a job that hasn't been placed, or an array that hasn't ended; nil if there is none.
func deferredOf(tx *engine.Tx, id identity.UUID) *store.Session {
	if s := tx.Session(id); s.In(store.Unplaced) {
		return s
	}
	return nil
}

// observePredecessors notes which predecessors of a job or an array have ended.
func (svc *Service) observePredecessors(ctx context.Context, id identity.UUID) {
	var s *store.Session
	svc.Engine.Decide(func(tx *engine.Tx) { s = deferredOf(tx, id) })
	if s == nil || len(store.DeferredOf(s).After) == 0 {
		return
	}
	after := store.DeferredOf(s).After
	ends := svc.endsOfJobs(ctx, s, after)
	names := make([]string, len(after))
	for i, before := range after {
		if ends[i] != "" && ends[i] != ivoa.SessionCompleted && !slices.Contains(store.DeferredOf(s).AfterAny, before) {
			names[i] = svc.nameOfPredecessor(ctx, s, before)
			break // the first failure ends the job
		}
	}
	svc.Engine.Decide(func(tx *engine.Tx) {
		for i, before := range after {
			if ends[i] != "" {
				preceded(tx, id, store.Predecessor{ID: before, Phase: ends[i], Ended: tx.Now()}, names[i])
			}
		}
		s = deferredOf(tx, id)
	})
	if s != nil {
		svc.failLostPredecessors(ctx, s)
	}
}

// nameOfPredecessor returns "" if the job has no name, or its site is slow to answer: a message can do with the id.
func (svc *Service) nameOfPredecessor(ctx context.Context, s *store.Session, id identity.JobID) string {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	before, err := svc.sessions.Job(ctx, svc.AbsentOwner(s), id)
	if err != nil {
		return ""
	}
	return before.Name()
}

// endsOfJobs returns the phase in which each predecessor has ended, or "".
func (svc *Service) endsOfJobs(ctx context.Context, s *store.Session, jobs []identity.JobID) (phases []ivoa.SessionPhase) {
	ends := svc.outcomes.OfPredecessors(ctx, s, jobs)
	lookUp := svc.Network == nil
	svc.Engine.Decide(func(tx *engine.Tx) {
		if t := svc.stateOf(tx, s); t.lookup <= tx.Now() {
			t.lookup, lookUp = tx.Now().Add(outcomes.PollEvery), true
		}
	})
	for _, job := range jobs {
		phase := ends[job.Session]
		if job.Run != "" {
			phase = svc.outcomes.OfRun(ctx, s, job, phase, lookUp)
		}
		if phase != "" && phase != ivoa.SessionCompleted && !svc.outcomes.PredecessorHasStopped(ctx, s, job) {
			phase = ""
		}
		phases = append(phases, phase)
	}
	return phases
}

// failLostPredecessors counts those as FAILED that never reached the record, and that their site will never report.
func (svc *Service) failLostPredecessors(ctx context.Context, s *store.Session) {
	var pending []identity.JobID
	svc.Engine.Decide(func(tx *engine.Tx) {
		if t := svc.stateOf(tx, s); t.lossCheck <= tx.Now() {
			t.lossCheck, pending = tx.Now().Add(outcomes.PollEvery), store.DeferredOf(s).After
		}
	})
	for _, before := range pending {
		lost := svc.outcomes.LossOf(ctx, s, before.Session, true)
		if lost == nil || !lost.Final {
			continue
		}
		svc.Engine.Decide(func(tx *engine.Tx) {
			if s := deferredOf(tx, s.ID); s != nil {
				tx.Change(s, func(s *store.Session) {
					store.Tell(s, tx.Now(), ivoa.LevelWarn, "job {session} is lost: {reason}", "session", before.String(), "reason", lost.Reason)
				})
				preceded(tx, s.ID, store.Predecessor{ID: before, Phase: ivoa.SessionFailed, Ended: tx.Now()}, "")
			}
		})
	}
}

// preceded notes that a predecessor has ended. Unless it has completed, the session fails or was to start anyhow.
func preceded(tx *engine.Tx, id identity.UUID, p store.Predecessor, name string) {
	s := deferredOf(tx, id)
	if s == nil || !slices.Contains(store.DeferredOf(s).After, p.ID) {
		return
	}
	tx.Change(s, func(s *store.Session) {
		d := store.EditDeferred(s)
		d.After = slices.DeleteFunc(slices.Clone(d.After), func(one identity.JobID) bool { return one == p.ID })
		if i := slices.Index(s.Predecessors, store.Predecessor{ID: p.ID}); i >= 0 {
			s.Predecessors = slices.Replace(slices.Clone(s.Predecessors), i, i+1, p)
		}
		s.Waits(p.Wait(s))
		switch {
		case p.Phase == ivoa.SessionCompleted:
		case slices.Contains(d.AfterAny, p.ID):
			warning := p.Warning()
			s.Messages = store.AppendMessage(s.Messages, warning)
			store.Note(s, store.Step{At: p.Ended, Message: warning.Text})
		default:
			template := "not run: {name} failed"
			if p.Phase == ivoa.SessionCancelled {
				template = "not run: {name} was cancelled"
			}
			store.FailUnstarted(s, p.Ended, template, "name", cmp.Or(name, "job "+p.ID.String()), "session", p.ID.String(), "phase", string(p.Phase))
		}
	})
}
