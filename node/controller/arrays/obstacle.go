package arrays

import (
	"slices"
	"strconv"

	"starling/api/feature"
	"starling/api/ivoa"
	"starling/node/engine"
	"starling/node/site"
	"starling/node/store"
	"starling/node/verdict"
	"starling/scheduling"
)

// An obstacle that all runs share, such as a quota, pauses the array. Where each run has inputs of its own, one may be too
// large for the sites that are up, or its input may lie at one that is down. That run is put off, and the others go on.

// putOff are the pending runs that have met an obstacle which may be their own.
type putOff struct {
	runs store.Ranges
	// next is where the search among them goes on, so that each gets its turn.
	next int
	// streak counts those since the last run that was accepted, or the last pause.
	streak int
	// obstacles has those of up to maxStreak runs, so that each has a lapse of its own. Further ones have the array's.
	obstacles map[int]*verdict.Obstacle
}

// maxStreak refusals in a row may have a common cause, such as maintenance at all sites, so the array pauses after them.
const maxStreak = 32

// fresh returns the ready runs that haven't been tried. An array stores the gaps between its submitted runs, so it goes
// past only so many.
func (p *putOff) fresh(ready store.Ranges) store.Ranges {
	if ready.And(p.runs).Full() {
		return nil
	}
	return ready.Without(p.runs)
}

// take returns the runs to submit next: fresh ones, or else those that were put off, in turn.
func (p *putOff) take(ready store.Ranges, limit int) []int {
	if fresh := p.fresh(ready); len(fresh) > 0 {
		return fresh.First(limit)
	}
	ready = ready.And(p.runs)
	if later := ready.Set(0, p.next, false); len(later) > 0 {
		ready = later
	}
	positions := ready.First(limit)
	if n := len(positions); n > 0 {
		p.next = positions[n-1] + 1
	}
	return positions
}

// add puts a run off, and reports whether another can be tried at once.
func (p *putOff) add(position int, cause verdict.Cause, ready store.Ranges) (goOn bool) {
	again := p.runs.Has(position)
	p.runs = p.runs.Set(position, position+1, true)
	if !again && cause == verdict.InputDown && len(p.fresh(ready)) > 0 { // no site was asked, so the next costs little
		return true
	}
	p.streak++
	goOn = p.streak < min(maxStreak, ready.Count())
	if !goOn {
		p.streak = 0
	}
	return goOn
}

// mayBeOwn reports whether an obstacle may concern only the run that has met it.
func (svc *Service) mayBeOwn(s *store.Session, t *state, cause verdict.Cause) bool {
	shared := []verdict.Cause{verdict.Quota, verdict.Funds, verdict.Hours, verdict.Pending}
	return t.hasOwnData && !s.Array.Unlisted && !slices.Contains(shared, cause) && svc.Enabled(feature.PendingRuns) // earlier releases can't read gaps
}

// notPlaced acts on the verdict on a pending run, and reports whether that has ended the run.
func (svc *Service) notPlaced(tx *engine.Tx, s *store.Session, position int, v verdict.Verdict) (ended bool) {
	t, now, name := svc.stateOf(tx, s), tx.Now(), svc.nameOf(tx, s, position)
	isOwn, o := svc.mayBeOwn(s, t, v.Cause), svc.meet(s, t, s.Obstacle, v, now)
	svc.NotNow(site.Arrays, s.ID, string(v.Cause))
	if s.Obstacle == nil || t.putOff.obstacles == nil { // a run was accepted, or the array was held
		t.putOff.obstacles = map[int]*verdict.Obstacle{}
	}
	isNew := !t.putOff.runs.Has(position) && len(t.putOff.obstacles) < maxStreak
	if last := t.putOff.obstacles[position]; isOwn && (last != nil || isNew) {
		o = svc.meet(s, t, last, v, now)
		t.putOff.obstacles[position] = &o
	}
	switch {
	case v.Outcome == verdict.Never:
		svc.skip(tx, s, position, name, v.Reason)
	case o.Outcome == verdict.Never && isOwn:
		svc.skip(tx, s, position, name, "it was abandoned after "+svc.Sessions.Lapse.String()+": "+v.Reason)
	case !isOwn:
		svc.pause(tx, s, v)
	default:
		if len(t.putOff.runs) == 0 || s.Obstacle == nil || s.Obstacle.Since != o.Since || s.Obstacle.Cause != o.Cause || s.Obstacle.Blocked != o.Blocked {
			svc.obstruct(tx, s, o, t.label(name), len(t.putOff.runs) == 0 || s.Array.Active() == 0)
		}
		if t.putOff.add(position, v.Cause, s.Array.Ready()) {
			svc.worker.Add(s.ID)
		} else {
			t.pausedUntil = o.NextTry(now)
		}
	}
	return v.Outcome == verdict.Never || o.Outcome == verdict.Never && isOwn
}

// pause has a whole array wait for an obstacle. If no site has been fit for too long, its pending runs are given up.
func (svc *Service) pause(tx *engine.Tx, s *store.Session, v verdict.Verdict) {
	t, now := svc.stateOf(tx, s), tx.Now()
	o, isBusy := svc.meet(s, t, s.Obstacle, v, now), s.Array.Active() > 0
	switch {
	case v.Cause == verdict.Pending:
		t.pausedUntil = max(o.NextTry(now), nextLook(s, now))
	case o.Outcome == verdict.Never:
		change(tx, s, func(s *store.Session, a *store.Array) {
			store.Tell(s, now, ivoa.LevelError, "no run could start for {time}, so {left} of the runs were abandoned: {reason}",
				"time", svc.Sessions.Lapse.String(), "left", strconv.Itoa(a.Pending().Count()), "reason", v.Reason)
			a.GiveUp(a.Pending())
			progress(s, now)
		})
	default:
		svc.obstruct(tx, s, o, "", !isBusy) // runs that wait for each other's quota are no news
		t.pausedUntil = o.NextTry(now)
		if isBusy && (v.Cause == verdict.Quota || v.Cause == verdict.Funds) {
			t.pausedUntil = now.Add(verdict.MaxPause) // the end of a run ends the pause
		}
	}
}

// meet returns the obstacle of an array or a run after a try. No run is given up while others are under way, and
// the array is blocked only a lapse after the last of them.
func (svc *Service) meet(s *store.Session, t *state, last *verdict.Obstacle, v verdict.Verdict, now scheduling.Instant) verdict.Obstacle {
	lapse := scheduling.SpanOf(svc.Sessions.Lapse)
	o := verdict.Meet(last, v, now, lapse)
	if o.Outcome != v.Outcome && s.Array.Active() > 0 {
		return verdict.Meet(nil, v, now, lapse)
	}
	o.Blocked = o.Blocked && s.Array.Active() == 0 && now.Sub(t.lastEnd) >= lapse
	return o
}

// obstruct stores an array's obstacle, for `explain` and `queue`. It can tell the user too.
func (svc *Service) obstruct(tx *engine.Tx, s *store.Session, o verdict.Obstacle, run string, tell bool) {
	tx.Change(s, func(s *store.Session) {
		if tell {
			store.Obstruct(s, o, run, tx.Now())
		}
		s.Obstacle = &o
	})
}
