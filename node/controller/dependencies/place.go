package dependencies

import (
	"context"
	"slices"

	"starling/accounting"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/store"
	"starling/node/verdict"
	"starling/scheduling"
)

// Placer gives a deferred job to the site with the best offer. It calls here if that is this site, or if the job can't move.
type Placer func(ctx context.Context, s *store.Session, here func() error) error

// failIfLate keeps the latest start of a job that a change has taken out of the queue, with the same grace as there.
func (svc *Service) failIfLate(tx *engine.Tx, s *store.Session) {
	if !s.In(store.StageDeferred) || s.Plan.NotAfter == 0 {
		return
	}
	if left := s.Plan.NotAfter.Sub(tx.Now()).Duration() + svc.Sessions.Lease; left > 0 {
		svc.worker.AddAfter(s.ID, left)
		return
	}
	tx.Change(s, func(s *store.Session) {
		store.FailUnstarted(s, tx.Now(), "the job missed the latest start in its request, {latest}",
			"latest", ivoa.FormatInstant(s.Plan.NotAfter.Add(s.Plan.Preparing).Time()))
	})
}

// placeIfDue places a deferred job that has nothing more to wait for.
func (svc *Service) placeIfDue(ctx context.Context, id identity.UUID) {
	var s *store.Session
	svc.Engine.Decide(func(tx *engine.Tx) {
		if live := tx.Session(id); store.Placeable(live) && svc.stateOf(tx, live).pausedUntil <= tx.Now() {
			s = live
		}
	})
	if s == nil {
		return
	}
	err := svc.Placer(ctx, s, func() error { return svc.admission.PlaceHere(ctx, s) })
	if ctx.Err() != nil {
		return
	}
	svc.Engine.Decide(func(tx *engine.Tx) {
		if s := tx.Session(id); store.Placeable(s) {
			svc.notPlaced(tx, s, problem.VerdictOf(err))
		}
	})
}

// notPlaced fails a job that can never start. Any other waits, and is tried again.
func (svc *Service) notPlaced(tx *engine.Tx, s *store.Session, v verdict.Verdict) {
	now, t := tx.Now(), svc.stateOf(tx, s)
	if v.IsPlaced() || v.Cause == verdict.Pending { // it has changed meanwhile, or a look-up goes on
		t.pausedUntil = now.Add(verdict.MinPause)
		return
	}
	lapse := scheduling.SpanOf(svc.Sessions.Lapse)
	o := verdict.Meet(s.Obstacle, v, now, lapse)
	t.pausedUntil = o.NextTry(now)
	if v.Cause == verdict.Quota || v.Cause == verdict.Funds {
		l := svc.line(tx, s)
		l.join(s.ID)
		o.Blocked = o.Blocked && now.Sub(l.moved) >= lapse
	}
	tx.Change(s, func(s *store.Session) {
		store.EditDeferred(s).Bid = identity.UUID{}
		switch {
		case v.Outcome == verdict.Never:
			store.FailUnstarted(s, now, "the job can't start: {reason}", "reason", v.Reason)
		case s.Terms.RanOutOf != "" && !v.Passes() && !store.AwaitsItsPrice(s):
			store.FailUnstarted(s, now, "the job ran out of {resource}, and no site will accept it with more {resource}: {reason}", "resource", s.Terms.RanOutOf, "reason", v.Reason)
		case o.Outcome == verdict.Never:
			store.FailUnstarted(s, now, "the job couldn't start for {time}, and is given up: {reason}", "time", svc.Sessions.Lapse.String(), "reason", v.Reason)
		default:
			store.Obstruct(s, o, "", now)
		}
	})
}

// line has a user's jobs that wait for a quota or for funds.
type line struct {
	jobs []identity.UUID // the oldest first
	// moved is when such a job last found room. While the line moves, none in it is blocked.
	moved scheduling.Instant
}

func (svc *Service) line(tx *engine.Tx, s *store.Session) *line {
	lines, user := *svc.lines.In(tx), s.Owners.User.ID
	if lines[user] == nil {
		lines[user] = new(line)
	}
	return lines[user]
}

func (l *line) join(id identity.UUID) {
	if i, found := slices.BinarySearchFunc(l.jobs, id, store.CompareUUIDs); !found {
		l.jobs = slices.Insert(l.jobs, i, id)
	}
}

// noteMove is called for a job that is no longer deferred, since this site or another has taken it, or it has ended.
func (svc *Service) noteMove(tx *engine.Tx, was *store.Session) {
	l, o := (*svc.lines.In(tx))[was.Owners.User.ID], was.Obstacle
	if l != nil && o != nil && (o.Cause == verdict.Quota || o.Cause == verdict.Funds) {
		l.moved = tx.Now()
	}
}

// wakeNext ends the pause of the first job in a user's line. It is called when another of hers has ended, or has found room.
func (svc *Service) wakeNext(tx *engine.Tx, user accounting.OwnerID) {
	lines := *svc.lines.In(tx)
	for l := lines[user]; l != nil && len(l.jobs) > 0; {
		s := tx.Session(l.jobs[0])
		l.jobs = l.jobs[1:]
		if store.Placeable(s) {
			svc.stateOf(tx, s).pausedUntil = 0
			svc.worker.Add(s.ID)
			return
		}
	}
	delete(lines, user)
}
