package sessions

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"starling/api/ivoa"
	"starling/federation/fanout"
	"starling/federation/identity"
	"starling/node/audit"
	"starling/node/broker/documents"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/store"
	"starling/node/verdict"
	"starling/node/worker"
)

// changesQueue reports whether an update holds a session, releases it, or moves it to the front.
func changesQueue(update ivoa.Update) bool {
	return "/"+strings.TrimPrefix(update.UpdatePath(), "/") == ivoa.PathQueue
}

var queuePermissions = map[ivoa.QueueChange]permission{ivoa.QueueHold: toHold, ivoa.QueueRelease: toRelease, ivoa.QueueFront: toMoveToFront}

// queueChange is such an update, and who makes it.
type queueChange struct {
	ivoa.QueueChange
	user  string
	power lock
}

// lockOn is the lock that the change puts on a session, if it is a hold.
func (c queueChange) lockOn(s *store.Session) lock {
	if c.user == string(s.Owners.User.ID) {
		return noLock
	}
	return c.power
}

// changeQueue applies such an update. The same update again changes nothing, but reaches the runs of an array that the
// first has missed.
func (svc *Service) changeQueue(ctx context.Context, caller identity.Caller, id identity.UUID, update ivoa.Update) (*ivoa.Session, error) {
	u, ok := update.(*ivoa.EnumValueUpdate)
	if !ok {
		return nil, &problem.Problem{Code: problem.CodeInvalid, Field: "/kind", Detail: ivoa.PathQueue + " is changed by a " + ivoa.KindEnumValueUpdate}
	}
	change := queueChange{QueueChange: ivoa.QueueChange(u.Value), user: caller.User}
	p, known := queuePermissions[change.QueueChange]
	if !known {
		return nil, &problem.Problem{Code: problem.CodeInvalid, Field: "/value", Detail: fmt.Sprintf("%.40q can't be requested; use HOLD, RELEASE or FRONT", u.Value)}
	}
	if err := svc.Engine.Writable(); err != nil {
		return nil, err
	}
	if change.QueueChange == ivoa.QueueHold {
		s, err := svc.latest(caller, p, id)
		if err == nil {
			err = svc.dispatch.Withdraw(ctx, s)
		}
		if err != nil {
			return nil, err
		}
	}
	var s *store.Session
	endsQuarantine := false
	err := svc.decided(ctx, caller, p, id, func(tx *engine.Tx, found *store.Session) (err error) {
		did := audit.Event{Caller: caller, Action: p.action, Object: audit.Object("session", found.ID), Rule: audit.RuleOf(caller, string(found.Owners.User.ID), true)}
		if !tx.Session(found.ID).In(store.StageOffered | store.Active) {
			return problem.New(problem.CodeConflict, "the job has ended")
		}
		change.power = powerOver(caller, found)
		endsQuarantine = store.IsQuarantined(found) && change.QueueChange == ivoa.QueueRelease
		if endsQuarantine && change.power < operatorsLock {
			return svc.audit.Refuse(did, problem.New(problem.CodeForbidden, "%s", store.WhyQuarantined(found)))
		}
		if err := svc.mayChangeQueue(did, change, lockOf(found)); err != nil {
			return err
		}
		s, err = svc.applyChange(tx, found, change)
		if err != nil || s == found && caller.Reason == "" {
			return err
		}
		if change.QueueChange == ivoa.QueueHold {
			s = addIntervention(tx, caller, s, "held")
		}
		tx.Record(svc.audit.Allowed(did))
		return nil
	})
	if err == nil && s.Array != nil && !endsQuarantine {
		err = svc.changeQueueOfRuns(ctx, caller, s.ID, change.QueueChange)
	}
	if err != nil {
		return nil, svc.withSession(ctx, caller, id, err)
	}
	request, err := svc.RequestOf(s)
	if err != nil {
		return nil, err
	}
	view := documents.ViewSession(svc.Current(s), request)
	documents.TellUser(view, s, caller)
	return view, nil
}

// changeQueueOfRuns passes an array's hold or release on to the runs that its transaction couldn't reach.
func (svc *Service) changeQueueOfRuns(ctx context.Context, caller identity.Caller, array identity.UUID, change ivoa.QueueChange) error {
	isHold := change == ivoa.QueueHold
	passOn := func(runs []store.Run) error {
		isUndone := false // by a later command
		svc.Engine.Decide(func(tx *engine.Tx) { isUndone = tx.Session(array) == nil || tx.Session(array).Held != isHold })
		if isUndone {
			return nil
		}
		return svc.changeRunsElsewhere(ctx, caller, array, runs, change)
	}
	var err error
	done := "held"
	if isHold {
		err = svc.reachRuns(ctx, array, passOn)
	} else { // only active runs can have been held
		runs, _ := svc.ActiveRuns(array)
		done, err = "released", passOn(runs)
	}
	if isTimeBoundRefusal(err) {
		return problem.New(problem.CodeConflict, "the array is held, but some of its runs will still start, because their site "+
			"allows them only at certain hours").Advise(ivoa.RemedyInspect, "; `starling queue` lists them, and you can cancel them", "what", "queue")
	}
	if err != nil {
		return problem.New(problem.CodeConflict, "the array is %s, but some of its runs at other sites are not; try again (%v)", done, err)
	}
	return nil
}

// applyChange returns the session itself if there is nothing to change.
func (svc *Service) applyChange(tx *engine.Tx, s *store.Session, c queueChange) (*store.Session, error) {
	s, err := svc.applyByKind(tx, s, c)
	if err == nil && c.QueueChange == ivoa.QueueHold && store.IsQuarantined(s) && s.In(store.Waiting|store.Unplaced) {
		s = holdBeyondQuarantine(tx, s, c)
	}
	return s, err
}

func (svc *Service) applyByKind(tx *engine.Tx, s *store.Session, c queueChange) (*store.Session, error) {
	switch {
	case c.QueueChange == ivoa.QueueRelease && (s.Quarantine != nil || s.Custody.Fixed == store.FixedByQuarantine):
		return svc.endQuarantine(tx, s, c), nil
	case s.Remote != nil:
		return nil, problem.New(problem.CodeConflict, "the job is at the broker %s, whose queue can't be changed from here", s.Remote.Broker)
	case s.Array != nil:
		return svc.changeArray(tx, s, c)
	case s.Deferred != nil && c.QueueChange == ivoa.QueueFront:
		return svc.frontDeferred(tx, s, c.user), nil
	case s.Deferred != nil:
		return holdDeferred(tx, s, c, "it doesn't start"), nil
	case c.QueueChange == ivoa.QueueHold:
		return svc.hold(tx, s, c)
	case c.QueueChange == ivoa.QueueFront:
		return svc.booking.MoveToFront(tx, s, c.user)
	case !s.In(store.Waiting):
		return nil, problem.New(problem.CodeConflict, "the job is not held: it is %s", s.Phase)
	}
	return markHolder(tx, svc.booking.Unhold(tx, s, c.user), c), nil
}

// timeBoundRefusal must keep its words while release 0.6 is served: its arrays have nothing else to go by.
const timeBoundRefusal = "the site's rules allow this job only at certain hours, so it can't wait in the queue; cancel it instead"

func isTimeBoundRefusal(err error) bool { return problem.VerdictOf(err).Cause == verdict.Hours }

func (svc *Service) hold(tx *engine.Tx, s *store.Session, c queueChange) (*store.Session, error) {
	if s.TimeBound && s.In(store.Waiting) {
		return nil, problem.Obstructed(problem.CodeConflict, verdict.Because(verdict.Hours, timeBoundRefusal))
	}
	s, err := svc.booking.Hold(tx, s, c.user)
	if err != nil {
		return nil, err
	}
	return markHolder(tx, s, c), nil
}

// markHolder stores whether an operator or a manager has held another user's session.
func markHolder(tx *engine.Tx, s *store.Session, c queueChange) *store.Session {
	locked := noLock
	if s.Held {
		locked = max(lockOf(s), c.lockOn(s))
	}
	if locked == lockOf(s) {
		return s
	}
	return tx.Change(s, func(s *store.Session) { setLock(s, locked) })
}

// holdDeferred holds or releases a session that books nothing.
func holdDeferred(tx *engine.Tx, s *store.Session, c queueChange, effect string) *store.Session {
	if held := c.QueueChange == ivoa.QueueHold; held != s.Held {
		s = tx.Change(s, func(s *store.Session) {
			template := "released by {user}"
			if held {
				template = "held by {user}: " + effect + " until it is released"
			}
			s.Held = held
			store.ClearObstacle(s)
			store.Tell(s, tx.Now(), ivoa.LevelInfo, template, "user", c.user)
		})
	}
	return markHolder(tx, s, c)
}

// changeArray holds or releases an array and its waiting runs at this site. A held array makes no new runs.
func (svc *Service) changeArray(tx *engine.Tx, s *store.Session, c queueChange) (*store.Session, error) {
	if c.QueueChange == ivoa.QueueFront {
		return nil, problem.New(problem.CodeConflict, "an array has no place in the queue; move its runs to the front")
	}
	s = holdDeferred(tx, s, c, "no run starts")
	if c.QueueChange == ivoa.QueueRelease && len(s.Array.Held) > 0 {
		locked := s.Array.HeldByOperator
		if c.power == operatorsLock {
			locked = nil
		}
		s = setHeldRuns(tx, s, locked, locked)
	}
	runs, _ := svc.Submitter.ActiveRuns(tx, s.ID)
	for _, run := range runs {
		svc.changeRun(tx, run, c)
	}
	return s, nil
}

func setHeldRuns(tx *engine.Tx, s *store.Session, held, byOperator store.Ranges) *store.Session {
	return tx.Change(s, func(s *store.Session) {
		s.Array = new(*s.Array)
		s.Array.Held, s.Array.HeldByOperator = held, byOperator
	})
}

// changeRun holds or releases a run of this site along with its array. A run with a lock stays held unless the
// caller can undo that, and one that can't be held goes on.
func (svc *Service) changeRun(tx *engine.Tx, run store.Run, c queueChange) {
	s := tx.Session(run.ID)
	mayChange := s.In(store.Waiting|store.StageDeferred) && c.power >= lockOf(s)
	if store.IsQuarantined(s) {
		mayChange = c.QueueChange == ivoa.QueueHold || c.power == operatorsLock
	}
	if store.IsQuarantined(s) && c.QueueChange == ivoa.QueueRelease {
		s = liftHoldBeyondQuarantine(tx, s, c)
	}
	if mayChange {
		_, _ = svc.applyChange(tx, s, c) // a refusal changes nothing
	}
}

// HoldRun holds a run of this site that was accepted just as its array was held.
func (svc *Service) HoldRun(tx *engine.Tx, array *store.Session, run store.Run) {
	if store.IsQuarantined(array) && !array.Quarantine.Held { // its runs go on
		return
	}
	holders := map[lock]string{noLock: array.Array.For.User, managersLock: "a manager", operatorsLock: "an operator"}
	c := queueChange{QueueChange: ivoa.QueueHold, user: holders[lockOf(array)], power: lockOf(array)}
	svc.changeRun(tx, run, c)
}

// runsPerTimeout runs can be changed within updateTimeout, also between continents.
const runsPerTimeout = 256

// changeRunsElsewhere holds or releases the runs of an array that other sites or batch systems have. Each site judges the caller by its own
// rules. Runs that have started are left alone. The error is that of the first run that it has missed.
func (svc *Service) changeRunsElsewhere(ctx context.Context, caller identity.Caller, array identity.UUID, runs []store.Run, change ivoa.QueueChange) error {
	ctx, cancel := context.WithTimeout(ctx, updateTimeout*time.Duration(1+len(runs)/runsPerTimeout))
	defer cancel()
	caller.Via = nil // the request is this node's own, and may go to the node through which the caller came
	failures, places := make([]error, len(runs)), make(chan struct{}, fanout.CallsAtOnce)
	var changing worker.Group
	for i, run := range runs {
		if svc.isChangedHere(run, change) {
			continue
		}
		places <- struct{}{}
		changing.Go(func() {
			defer func() { <-places }()
			err := svc.UpdateAnywhere(ctx, caller, run.ID, ivoa.ChangeQueue(change))
			hasStarted := problem.Is(err, problem.CodeConflict) && !isTimeBoundRefusal(err)
			if !hasStarted && !svc.isLostRun(ctx, array, run.ID, err) {
				failures[i] = err
			}
		})
	}
	changing.Wait()
	return cmp.Or(failures...)
}

// isChangedHere reports whether this node has a run, and changeRun has left nothing to do. A run may have moved here since.
func (svc *Service) isChangedHere(run store.Run, change ivoa.QueueChange) (changed bool) {
	svc.Engine.Decide(func(tx *engine.Tx) {
		s := ownLive(tx, run.ID)
		if store.Withdrawable(s) && change == ivoa.QueueHold {
			return
		}
		changed = s != nil && (!s.In(store.Waiting|store.StageDeferred) || s.HeldByOperator || s.Held == (change == ivoa.QueueHold))
	})
	return changed
}

// RestoreHold holds or releases a session as the record describes it. Submitted runs have descriptions of their own.
func (svc *Service) RestoreHold(tx *engine.Tx, s, described *store.Session) {
	c := queueChange{QueueChange: ivoa.QueueRelease, user: "a request from before the restore"}
	if q := described.Quarantine; store.QuarantinesDiffer(s.Quarantine, q) {
		s = tx.Change(s, func(s *store.Session) {
			if q == nil {
				store.EndQuarantine(s)
			} else if s.Quarantine == nil {
				store.BeginQuarantine(s, q.Site, q.Since)
			}
			s.Quarantine = q
		})
	}
	if store.IsQuarantined(s) { // which has it held
		return
	}
	if described.Held {
		c.QueueChange, c.power = ivoa.QueueHold, lockOf(described)
	}
	if s.Held {
		s = tx.Change(s, func(s *store.Session) { setLock(s, lockOf(described)) })
	}
	if a := described.Array; a != nil && s.Array != nil {
		holdDeferred(tx, setHeldRuns(tx, s, a.Held, a.HeldByOperator), c, "no run starts")
	} else if _, err := svc.applyChange(tx, s, c); err != nil && described.Held {
		tx.Change(s, func(s *store.Session) {
			store.Tell(s, tx.Now(), ivoa.LevelWarn, "it is no longer held: its site was restored from a backup in which the job was running")
		})
	}
}
