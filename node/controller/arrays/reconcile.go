package arrays

import (
	"context"
	"errors"
	"maps"
	"slices"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/offers"
	"starling/node/broker/sessions"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/site"
	"starling/node/store"
	"starling/scheduling"
)

// reconcile finds out which runs of an array have ended elsewhere, and asks for the next.
func (svc *Service) reconcile(ctx context.Context, id identity.UUID) error {
	if err := svc.gate.WaitFor(ctx, svc.Node, site.Arrays, id); err != nil {
		return err
	}
	if svc.advance(ctx, id) {
		svc.worker.Add(id)
	} else if ctx.Err() == nil {
		svc.Engine.Decide(func(tx *engine.Tx) { svc.scheduleNext(tx, id) })
	}
	return nil
}

// advance takes one step; more says that another can follow at once.
func (svc *Service) advance(ctx context.Context, id identity.UUID) (more bool) {
	svc.recount(ctx, id)
	svc.replaceAllLost(ctx, id)
	s := svc.observe(ctx, id)
	if s == nil {
		return false
	}
	ready := s.Array.Ready()
	if len(ready) > 0 && svc.countRecorded(ctx, id, ready[0]) {
		return true
	}
	if store.Terminal(s.Phase) {
		svc.cancelRest(ctx, s)
		return false
	}
	room, step := 0, svc.submitRun
	svc.Engine.Decide(func(tx *engine.Tx) {
		room, _ = svc.room(tx, arrayOf(tx, id))
		if svc.LogsWaits() && (room == 0 || len(ready) == 0) {
			svc.logWait(tx, arrayOf(tx, id))
		}
	})
	if room == 0 || len(ready) == 0 {
		return false
	}
	if len(s.Array.AfterEach) > 0 && !s.Array.Unlisted {
		ready, step = svc.dueRuns(ctx, s), svc.submitFollower
	}
	if len(ready) == 0 {
		svc.NotNow(site.Arrays, id, awaitsFollowed)
	}
	return svc.submitRound(s, room, ready, func(position int) bool { return svc.countRecorded(ctx, id, position) || step(ctx, s, position) })
}

// submitRun submits a run if it is time to, and reports whether another step can follow at once.
func (svc *Service) submitRun(ctx context.Context, s *store.Session, position int) bool {
	defer svc.claim(s, position)()
	room, isExtra, name := 0, false, ""
	svc.Engine.Decide(func(tx *engine.Tx) {
		s = arrayOf(tx, s.ID)
		room, isExtra = svc.room(tx, s)
		if room > 0 {
			t := svc.stateOf(tx, s)
			name, t.tried = svc.nameOf(tx, s, position), t.tried.Set(position, position+1, true)
		}
	})
	switch {
	case room == 0:
		return false
	case s.Array.Unlisted:
		return svc.listLate(ctx, s)
	case s.Array.Held.Has(position) || !s.Array.Pending().Has(position): // its user came first
		return true
	}
	return svc.askFor(ctx, s, position, name, isExtra)
}

// isHere reports whether a session is live at this node.
func isHere(tx *engine.Tx, run store.Run) bool {
	s := tx.Session(run.ID)
	return s != nil && !s.Custody.Gone
}

// askFor asks for an array's next run, and accepts the best offer; it reports whether that was
// to be had. The key makes it harmless to do it again, after a crash.
func (svc *Service) askFor(ctx context.Context, s *store.Session, position int, name string, isExtra bool) bool {
	var made store.Run
	request, err := svc.requestWithItems(ctx, s)
	if err == nil {
		made, err = svc.accept(ctx, s, request, name, store.RunKey(s, position), isExtra)
	}
	if ctx.Err() != nil {
		return false
	}
	orphan, ended := false, false
	svc.Engine.Decide(func(tx *engine.Tx) {
		switch now := arrayOf(tx, s.ID); {
		case now == nil:
			orphan = err == nil
		case err == nil:
			svc.taken(tx, now, made, position)
			svc.stateOf(tx, now).putOff.streak = 0
			active := svc.active(tx, now)
			active.extra.keepIf(isExtra && active.all.has(made.ID), made)
			if now.Held { // in the same instant
				svc.sessions.HoldRun(tx, now, made)
			}
		case store.Terminal(now.Phase) || now.Held:
		case errors.Is(err, sessions.ErrWouldWait): // the window is full, as the next round logs
			svc.stateOf(tx, now).nextExtra = tx.Now().Add(extraPause)
			if now.Obstacle != nil {
				tx.Change(now, store.ClearObstacle)
			}
		default:
			ended = svc.notPlaced(tx, now, position, problem.VerdictOf(err))
		}
	})
	if orphan && svc.wasCancelled(ctx, s.ID) { // in the same instant, with no other run
		if _, left := svc.cancel(ctx, s, made); left != nil {
			svc.Log.WarnContext(site.ThreadOf(s), "a run of a cancelled array is not cancelled", "session", made.ID.String(), "error", left)
		}
	}
	return err == nil || ended
}

// wasCancelled reports whether an array that is no longer live here was cancelled. If another node has taken it over
// instead, that node needs its runs.
func (svc *Service) wasCancelled(ctx context.Context, id identity.UUID) bool {
	if svc.Engine.Settle(ctx) != nil {
		return false
	}
	s, err := svc.SessionOf(id)
	return err == nil && s.Phase == ivoa.SessionCancelled && !s.Custody.Gone
}

// accept makes a run of an array, as anybody makes a session in one step.
func (svc *Service) accept(ctx context.Context, s *store.Session, request *ivoa.ExecutionRequest, name, key string, onlyAtOnce bool) (run store.Run, err error) {
	if key, _, err = svc.usableKey(ctx, s, key); err != nil {
		return run, err
	}
	caller, err := svc.admission.PrepareRun(ctx, s, request, name)
	if err != nil {
		return run, err
	}
	how := offers.Again(s, offers.ToStart)
	how.Array = s.ID
	how.OnlyAtOnce = onlyAtOnce
	how.ArrayWorks = s.Array.Failed > 0 && (s.Array.Completed > 0 || svc.hasLastingRun(s.ID))
	made, err := svc.sessions.Direct(ctx, caller, request, nil, key, how)
	if err != nil {
		return run, err
	}
	svc.sessions.InheritSharing(ctx, caller, s.ID, made)
	run = store.Run{Name: name, Made: svc.Now(), Start: offers.StartOf(made)}
	run.Queued = run.Start > run.Made.Add(scheduling.Soon) && made.Waiting != nil && made.Waiting.Start == ivoa.StartEstimated
	mayGetNews := svc.Record.Status().Leader != ""
	if mayGetNews && needsConfirming(s, run) || s.Phase == ivoa.SessionWaiting && run.Start > run.Made { // the array starts when a run is seen to begin
		run.Queued = true
	}
	run.ID, err = identity.ParseUUID(made.UUID())
	return run, err
}

// taken counts a run that another node has accepted; one of this node's
// was counted as it was accepted.
func (svc *Service) taken(tx *engine.Tx, s *store.Session, run store.Run, position int) {
	if !s.Array.Pending().Has(position) {
		return
	}
	change(tx, s, func(s *store.Session, _ *store.Array) {
		svc.add(tx, s, position, run)
		if !store.Terminal(s.Phase) && !run.Waits(tx.Now()) {
			start(s, tx.Now())
		}
	})
}

// observe finds out which runs elsewhere have ended. It returns the array as it is then.
func (svc *Service) observe(ctx context.Context, id identity.UUID) (s *store.Session) {
	var runs []store.Run
	svc.Engine.Decide(func(tx *engine.Tx) {
		svc.stopIfFailing(tx, arrayOf(tx, id))
		if s = arrayOf(tx, id); s == nil {
			return
		}
		active := svc.active(tx, s)
		if runs, active.news = active.news.list(), (runSet{}); store.Terminal(s.Phase) { // which isn't watched
			runs = active.remote.list()
		}
	})
	if len(runs) == 0 {
		return s
	}
	ends, progress := svc.outcomes.OfRuns(ctx, s, runs)
	maps.DeleteFunc(ends, func(run identity.UUID, phase ivoa.SessionPhase) bool {
		return phase != ivoa.SessionCompleted && !svc.outcomes.RunHasStopped(ctx, run)
	})
	for some := range slices.Chunk(runs, maxCounted) {
		svc.Engine.Decide(func(tx *engine.Tx) {
			for _, run := range some {
				if progress[run.ID] != 0 {
					svc.begunElsewhere(tx, id, run.ID, progress[run.ID])
				}
				if phase, over := ends[run.ID]; over {
					svc.ended(tx, id, run.ID, phase, "")
				}
			}
			s = arrayOf(tx, id)
		})
	}
	return s
}

// maxCounted bounds the runs that one transaction counts.
const maxCounted = 256

// begunElsewhere notes that a run at another site has begun, whenever it was expected to, or waits for another attempt.
func (svc *Service) begunElsewhere(tx *engine.Tx, array, id identity.UUID, progress store.Progress) {
	s, run := svc.findRun(tx, array, id)
	if !s.In(store.StageParent) {
		return
	}
	change(tx, s, func(s *store.Session, _ *store.Array) {
		run.Start, run.Retries = tx.Now(), progress == store.BetweenAttempts
		run.Queued = run.Retries
		svc.putRun(tx, s, run)
		start(s, tx.Now())
	})
}
