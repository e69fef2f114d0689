package arrays

import (
	"context"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/controller/outcomes"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/store"
	"starling/node/verdict"
	"starling/scheduling"
)

// No node takes over a run whose site was lost before it recorded the run. Only the array knows of it, and makes it
// again. If the site returns, the log closes the later of the two.

func keyOfReplacement(run identity.UUID) string { return "run in place of " + run.String() }

// usableKey replaces an idempotency key that is bound to an offer of a lost site, which would be asked for a day. It also
// returns the offer to which the usable key is bound, if any.
func (svc *Service) usableKey(ctx context.Context, s *store.Session, key string) (string, identity.UUID, error) {
	for {
		var offer, next identity.UUID
		if err := svc.Store.View(func(tx *store.Tx) error {
			offer = tx.Key(s.Array.For.User, key)
			next = tx.Key(s.Array.For.User, keyOfReplacement(offer))
			return nil
		}); err != nil || offer.IsZero() {
			return key, offer, err
		}
		if next.IsZero() {
			switch lost := svc.outcomes.LossOf(ctx, s, offer, svc.hasRun(s.ID, offer)); {
			case lost == nil || s.NoRestart && !lost.Final:
				return key, offer, nil
			case s.NoRestart:
				return "", offer, verdict.Because(verdict.Invalid, lost.Reason+", and it must not run twice")
			}
		}
		key = keyOfReplacement(offer)
	}
}

// IsLost implements sessions.Submitter.
func (svc *Service) IsLost(ctx context.Context, array, run identity.UUID) bool {
	var s *store.Session
	svc.Engine.Decide(func(tx *engine.Tx) { s = arrayOf(tx, array) })
	if s == nil {
		return false
	}
	lost := svc.outcomes.LossOf(ctx, s, run, true)
	return lost != nil && lost.Final
}

// replaceLost makes a run again if it is lost. One that can't be made again waits for its site, like any job that
// can't move, and fails if the site will never report it.
func (svc *Service) replaceLost(ctx context.Context, s *store.Session, run store.Run) {
	lost := svc.outcomes.LossOf(ctx, s, run.ID, true)
	if lost == nil {
		return
	}
	end := func(phase ivoa.SessionPhase, why string) {
		if lost.Final {
			svc.Engine.Decide(func(tx *engine.Tx) { svc.ended(tx, s.ID, run.ID, phase, ": "+lost.Reason+why) })
		}
	}
	switch counted, phase, found := svc.madeBefore(ctx, s, run.Name); {
	case found: // another run counts, or a closing has deleted all else of this one
		svc.Engine.Decide(func(tx *engine.Tx) {
			if svc.replace(tx, s.ID, run, counted, ""); phase != "" {
				svc.ended(tx, s.ID, counted.ID, phase, "")
			}
		})
	case store.Terminal(s.Phase):
		end(ivoa.SessionCancelled, "")
	case s.NoRestart:
		end(ivoa.SessionFailed, ", and it must not run twice")
	case !s.Held:
		if why := svc.makeAgain(ctx, s, run, lost.Reason); why != "" {
			end(ivoa.SessionFailed, ", and it can't be submitted again: "+why)
		}
	}
}

// makeAgain returns a reason if the run can never be made, or no site has been fit for sessions.lapse.
func (svc *Service) makeAgain(ctx context.Context, s *store.Session, run store.Run, reason string) (hopeless string) {
	var made store.Run
	request, err := svc.requestWithItems(ctx, s)
	if err == nil {
		made, err = svc.accept(ctx, s, request, run.Name, keyOfReplacement(run.ID), false)
	}
	svc.Engine.Decide(func(tx *engine.Tx) {
		now := arrayOf(tx, s.ID)
		switch {
		case now == nil || ctx.Err() != nil:
		case err == nil:
			svc.replace(tx, s.ID, run, made, reason)
		default:
			v := problem.VerdictOf(err)
			why := v.Reason
			v.Reason = "job " + run.ID.String() + " is lost, since " + reason + ", and can't be submitted again at present: " + why
			if o := verdict.Meet(now.Obstacle, v, tx.Now(), scheduling.SpanOf(svc.Sessions.Lapse)); o.Outcome == verdict.Never {
				hopeless = why
			} else {
				svc.obstruct(tx, now, o, run.Name, true)
			}
		}
	})
	return hopeless
}

// replace has an array follow another run for the same name, and says so if there is a reason.
func (svc *Service) replace(tx *engine.Tx, id identity.UUID, was, is store.Run, reason string) {
	s, _ := svc.findRun(tx, id, was.ID)
	if s == nil || was.ID == is.ID {
		return
	}
	change(tx, s, func(s *store.Session, _ *store.Array) {
		svc.dropRun(tx, s, was.ID)
		svc.putRun(tx, s, is)
		store.ClearObstacle(s)
		if reason != "" {
			store.Tell(s, tx.Now(), ivoa.LevelWarn, "job {lost} was submitted again as {session}: {reason}, and the federation's record doesn't have it",
				"lost", was.ID.String(), "session", is.ID.String(), "reason", reason)
		}
	})
}

// replaceAllLost calls replaceLost for the runs at other sites, if that is due. It also looks for held runs in the
// record, since their turn doesn't come: a site that was cut off may have submitted them.
func (svc *Service) replaceAllLost(ctx context.Context, id identity.UUID) {
	var runs []store.Run
	var held store.Ranges
	svc.Engine.Decide(func(tx *engine.Tx) {
		if s := arrayOf(tx, id); s != nil && svc.stateOf(tx, s).lossCheck <= tx.Now() {
			runs, held = svc.active(tx, s).remote.list(), s.Array.Held
			svc.stateOf(tx, s).lossCheck = tx.Now().Add(outcomes.PollEvery * scheduling.Span(1+len(runs)/sweptPerSecond))
		}
	})
	for from, to := range held.All {
		for position := from; position < to; position++ {
			svc.countRecorded(ctx, id, position)
		}
	}
	for _, run := range runs {
		var s *store.Session
		if svc.Engine.Decide(func(tx *engine.Tx) { s, _ = svc.findRun(tx, id, run.ID) }); s != nil {
			svc.replaceLost(ctx, s, run)
		}
	}
}
