package arrays

import (
	"cmp"
	"context"
	"slices"
	"time"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/store"
	"starling/scheduling"
)

// deferredOf returns a live array, or a live job that hasn't been placed; nil if there is none.
func deferredOf(tx *engine.Tx, id identity.UUID) *store.Session {
	if s := tx.Session(id); s != nil && store.DeferredOf(s) != nil {
		return s
	}
	return nil
}

// observePredecessors notes which predecessors of a job or an array have ended, and returns deferredOf.
func (svc *Service) observePredecessors(ctx context.Context, id identity.UUID) (s *store.Session) {
	svc.Engine.Decide(func(tx *engine.Tx) { s = deferredOf(tx, id) })
	if s == nil || len(store.DeferredOf(s).After) == 0 {
		return s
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
	return s
}

// nameOfPredecessor returns "" if the job has no name, or its site is slow to answer: a message can do with the id.
func (svc *Service) nameOfPredecessor(ctx context.Context, s *store.Session, id identity.JobID) string {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	before, err := svc.sessions.Job(ctx, svc.absent(s), id)
	if err != nil {
		return ""
	}
	return before.Name()
}

// endsOfJobs returns the phase in which each predecessor has ended, or "".
func (svc *Service) endsOfJobs(ctx context.Context, s *store.Session, jobs []identity.JobID) (phases []ivoa.SessionPhase) {
	var sessions []store.Run
	for _, job := range jobs {
		sessions = append(sessions, store.Run{ID: job.Session}) // made long ago: its node is asked if the record is silent
	}
	ends, _ := svc.ends(ctx, s, sessions)
	svc.confirmCompleted(ctx, s, ends)
	lookUp := svc.Network == nil
	svc.Engine.Decide(func(tx *engine.Tx) {
		if t := svc.stateOf(tx, s); t.lookup <= tx.Now() {
			t.lookup, lookUp = tx.Now().Add(lossEvery), true
		}
	})
	for _, job := range jobs {
		phase := ends[job.Session]
		if job.Run != "" {
			phase = svc.endOfRun(ctx, s, job, phase, lookUp)
		}
		if phase != "" && phase != ivoa.SessionCompleted && slices.Contains(store.DeferredOf(s).AfterAny, job) && !svc.predecessorHasStopped(ctx, s, job) {
			phase = ""
		}
		phases = append(phases, phase)
	}
	return phases
}

// endOfRun reads a run's end from the record. With lookUp it also asks the nodes, which alone know of a run that was
// given up, or has ended during a partition. A run that nobody has ends with its array.
func (svc *Service) endOfRun(ctx context.Context, s *store.Session, id identity.JobID, endOfArray ivoa.SessionPhase, lookUp bool) ivoa.SessionPhase {
	if session, phase := svc.RecordedRun(ctx, id); phase != "" || !lookUp || !session.IsZero() && svc.InSync() {
		return phase
	}
	switch run, err := svc.sessions.Job(ctx, svc.absent(s), id); {
	case problem.Is(err, problem.CodeNotFound):
		return endOfArray
	case err == nil && store.Terminal(run.Phase):
		return run.Phase
	}
	return ""
}

// confirmCompleted asks the nodes of predecessors that have no outcome on record, as before an upgrade is finalised.
// The record then has only their attempts, and one may complete although its job is cancelled.
func (svc *Service) confirmCompleted(ctx context.Context, s *store.Session, ends map[identity.UUID]ivoa.SessionPhase) {
	for id, phase := range ends {
		if outcome, _ := svc.Ended(ctx, id); outcome != nil || phase != ivoa.SessionCompleted {
			continue
		}
		if there := svc.ask(ctx, s, id); there != nil && store.Terminal(there.Phase) {
			ends[id] = there.Phase
		}
	}
}

// failLostPredecessors counts those as FAILED that never reached the record, and that their site will never report.
func (svc *Service) failLostPredecessors(ctx context.Context, s *store.Session) {
	var pending []identity.JobID
	svc.Engine.Decide(func(tx *engine.Tx) {
		if t := svc.stateOf(tx, s); t.lossCheck <= tx.Now() {
			t.lossCheck, pending = tx.Now().Add(lossEvery), store.DeferredOf(s).After
		}
	})
	for _, before := range pending {
		lost := svc.lossOf(ctx, s, before.Session)
		if lost == nil || !lost.final {
			continue
		}
		svc.Engine.Decide(func(tx *engine.Tx) {
			if s := deferredOf(tx, s.ID); s != nil {
				tx.Change(s, func(s *store.Session) {
					store.Tell(s, tx.Now(), ivoa.LevelWarn, "job {session} is lost: {reason}", "session", before.String(), "reason", lost.reason)
				})
				preceded(tx, s.ID, store.Predecessor{ID: before, Phase: ivoa.SessionFailed, Ended: tx.Now()}, "")
			}
		})
	}
}

// preceded notes that a predecessor has ended. Unless it has completed, the session fails or was to start anyhow.
func preceded(tx *engine.Tx, id identity.UUID, p store.Predecessor, name string) {
	s := deferredOf(tx, id)
	if !s.In(store.Unplaced) || !slices.Contains(store.DeferredOf(s).After, p.ID) {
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
			failUnstarted(s, p.Ended, template, "name", cmp.Or(name, "job "+p.ID.String()), "session", p.ID.String(), "phase", string(p.Phase))
		}
	})
}

// failUnstarted ends a job that hasn't been placed, or an array that has no runs yet.
func failUnstarted(s *store.Session, now scheduling.Instant, template string, pairs ...string) {
	store.Tell(s, now, ivoa.LevelError, template, pairs...)
	if a := s.Array; a != nil {
		a.GiveUp(a.Pending())
	}
	store.Fire(s, store.EventFail, now)
}
