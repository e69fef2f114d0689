package booking

import (
	"slices"

	"starling/api/ivoa"
	"starling/node/broker/documents"
	"starling/node/engine"
	"starling/node/store"
	"starling/scheduling"
)

// explain tells the user why the scheduler moved a session, where the cause calls for it.
func (svc *Service) explain(tx *engine.Tx, d scheduling.Decision, was, s *store.Session) *store.Session {
	now, variant := tx.Now(), documents.Usual
	if d.Action == scheduling.Enqueue {
		variant = documents.Requeued
	}
	switch {
	case d.Cause == scheduling.Overtaken, d.Cause == scheduling.ExecutorCame:
		return tx.Change(s, func(s *store.Session) {
			store.Tell(s, now, ivoa.LevelInfo, documents.Sentence(d.Cause, variant), "start", startOf(s))
		})
	case d.Cause == scheduling.PoolShrank && (variant == documents.Requeued || s.Plan.Start > max(now, was.Plan.Start)):
		if variant == documents.Usual && svc.state(tx).pools[was.Plan.Pool].Shared() {
			variant = documents.SharedPool
		}
		return tx.Change(s, func(s *store.Session) {
			store.Retell(s, now, ivoa.LevelWarn, documents.Sentence(d.Cause, variant), "start", startOf(s))
		})
	case d.Cause == scheduling.MadeWay && s.Plan.Start > was.Plan.Start:
		return tx.Change(s, func(s *store.Session) {
			// Replace the general reason that setSlot noted.
			s.Waited = slices.DeleteFunc(slices.Clone(s.Waited), func(w store.Wait) bool { return w.At == now })
			s.Waits(store.Wait{At: now, From: was.Plan.Start, Until: s.Plan.RunStart(), Cause: store.Gave})
		})
	}
	return s
}

// noHours is what a job is told whose executors are there, but closed.
const noHours = "no executor of {site} is open for long enough at present: the job waits until an executor registers more hours"

// explainParked tells the user that a session is unschedulable, and how long it will wait.
func (svc *Service) explainParked(tx *engine.Tx, s *store.Session, since scheduling.Instant) *store.Session {
	now, job := tx.Now(), svc.state(tx).site.Job(store.EntryID(s.ID))
	if c, closed := svc.awaitedClosure(tx, job); closed {
		return tx.Change(s, func(s *store.Session) {
			s.Plan.Queued = false
			store.Fire(s, store.EventPark, now)
			m := svc.ClosureMessage(c, svc.PoolName(tx, c.Executor), now, ivoa.LevelWarn)
			if !s.Plan.Unreserved {
				s.Messages = store.RestateMessage(s.Messages, ivoa.NewMessage(now.Time(), ivoa.LevelInfo, store.MessageExpected, "its start is no longer reserved"))
			}
			s.Messages = store.AppendMessage(s.Messages, m)
			store.Note(s, store.Step{At: now, Message: m.Text})
		})
	}
	awaited := ""
	if svc.awaitsMachine(tx, job) {
		awaited = MachineAway + ", and the job is waiting for them to come back"
	} else if svc.state(tx).site.HasExecutor(job, now, svc.executorTimeout()) {
		awaited = noHours
	}
	if s.Plan.NotAfter == 0 && awaited != "" {
		return tx.Change(s, func(s *store.Session) {
			s.Plan.Queued = false
			store.Fire(s, store.EventPark, now)
			store.Tell(s, now, ivoa.LevelWarn, awaited, "site", string(svc.Name))
		})
	}
	until := since.Add(svc.executorTimeout())
	if s.Plan.NotAfter > 0 {
		until = s.Plan.NotAfter
	}
	return tx.Change(s, func(s *store.Session) {
		s.Plan.Queued = false
		store.Fire(s, store.EventPark, now)
		store.Tell(s, now, ivoa.LevelWarn, "no executor of {site} has {resources} for this job at present: the job will wait for such an executor until {until}, and then fail",
			"site", string(svc.Name), "resources", s.Plan.Resources.String(), "until", ivoa.FormatInstant(until.Time()))
	})
}

// lateness is the stored reason why a session did not start on time.
func (p *Pool) lateness(s *store.Session, cause scheduling.Cause, now scheduling.Instant) store.Wait {
	w := store.Wait{At: now, From: s.Plan.Start, Until: now.Add(s.Plan.Preparing), Cause: store.Nobody}
	if cause == scheduling.PoolFull {
		w.Cause = store.Crowded
	} else if p.hasRecoveredSince(s.Plan.Start) {
		w.Cause = store.Stalled
	}
	return w
}

func startOf(s *store.Session) string { return ivoa.FormatInstant(s.Plan.RunStart().Time()) }
