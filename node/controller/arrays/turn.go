package arrays

import (
	"context"
	"strconv"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/request"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/site"
	"starling/node/store"
	"starling/node/verdict"
	"starling/scheduling"
)

// The runs of an array that follows others start in the order in which their predecessors end. Nothing is stored of
// that: the documents of those arrays say it again after a restart or a takeover.

// turns is what an array last saw of those that it follows.
type turns struct {
	due     store.Ranges // the pending runs whose predecessors are neither pending nor active
	ends    map[identity.UUID]ivoa.SessionPhase
	expires scheduling.Instant
}

// nextLook returns when an array reads those that it follows again, or 0. Waiting adds about a tenth to its idle time.
func nextLook(s *store.Session, now scheduling.Instant) scheduling.Instant {
	if s.Array == nil || len(s.Array.AfterEach) == 0 || len(s.Array.Pending()) == 0 {
		return 0
	}
	return now.Add(min(max(now.Sub(s.Modified)/10, verdict.MinPause), maxLookPause))
}

const awaitsFollowed = "the runs that it follows"

const maxLookPause = 20 * scheduling.Second

// dueRuns returns the runs whose predecessors have ended, and that are still pending and not held.
func (svc *Service) dueRuns(ctx context.Context, s *store.Session) store.Ranges {
	var t state
	svc.Engine.Decide(func(tx *engine.Tx) { t = *svc.stateOf(tx, s) })
	if t.timing == nil && t.turns.expires == 0 {
		_, _ = svc.requestWithItems(ctx, s) // only for the names of files in messages
	}
	if t.turns.expires <= svc.Now() {
		t.turns.due, t.turns.ends = svc.observeFollowed(ctx, s, t.indices)
		t.turns.expires = svc.Now().Add(verdict.MinPause)
	}
	svc.Engine.Decide(func(tx *engine.Tx) { svc.stateOf(tx, s).turns = t.turns })
	return t.turns.due.And(s.Array.Ready())
}

// submitFollower submits or fails a run that is due, and reports whether another step can follow at once.
func (svc *Service) submitFollower(ctx context.Context, s *store.Session, position int) bool {
	var t state
	svc.Engine.Decide(func(tx *engine.Tx) { t = *svc.stateOf(tx, s) })
	name := strconv.Itoa(t.indices.At(position))
	for _, array := range s.Array.AfterEach {
		before := identity.JobID{Session: array, Run: name}
		switch phase := svc.outcomes.OfRun(ctx, s, before, t.turns.ends[array], true); phase {
		case ivoa.SessionCompleted:
		case "":
			svc.NotNow(site.Arrays, s.ID, awaitsFollowed)
			svc.Engine.Decide(func(tx *engine.Tx) {
				later := &svc.stateOf(tx, s).putOff
				later.runs = later.runs.Set(position, position+1, true)
			})
			return false
		default:
			svc.Engine.Decide(func(tx *engine.Tx) {
				if s := arrayOf(tx, s.ID); s.In(store.StageParent) {
					svc.skip(tx, s, position, name, "it depends on job "+before.String()+", which is "+string(phase))
				}
			})
			return true
		}
	}
	return svc.submitRun(ctx, s, position)
}

// observeFollowed returns the runs that are due, and the phases of the followed arrays that have ended.
func (svc *Service) observeFollowed(ctx context.Context, s *store.Session, indices ivoa.Indices) (due store.Ranges, ends map[identity.UUID]ivoa.SessionPhase) {
	due, ends = s.Array.Pending(), map[identity.UUID]ivoa.SessionPhase{}
	for _, id := range s.Array.AfterEach {
		array, err := svc.sessions.Anywhere(ctx, svc.AbsentOwner(s), id)
		if err != nil || array.Array == nil {
			if ends[id] = svc.endOfMissing(ctx, s, id, err); ends[id] == "" {
				return nil, ends
			}
			continue
		}
		if array.Stopping && request.WorksInPlace(array) { // the end of this array releases jobs that may share the directory
			return nil, ends
		}
		if store.Terminal(array.Phase) {
			ends[id] = array.Phase
			continue
		}
		for _, text := range []string{array.Array.Pending, array.Array.Active} {
			open, _ := ivoa.ParseOwnIndices(text) // none if it is empty
			due = due.Without(store.Union(indices.PositionsOf(open)))
		}
	}
	return due, ends
}

// endOfMissing returns how an array has ended whose document can't be read; "" if it may go on.
func (svc *Service) endOfMissing(ctx context.Context, s *store.Session, id identity.UUID, why error) ivoa.SessionPhase {
	if outcome, _ := svc.Ended(ctx, id); outcome != nil {
		return ivoa.SessionPhase(outcome.Phase)
	}
	if !problem.Is(why, problem.CodeNotFound) {
		return ""
	}
	if lost := svc.outcomes.LossOf(ctx, s, id, true); lost != nil && lost.Final || id.Owner() == svc.Name.Tag() && svc.InSync() && !svc.outcomes.IsRecorded(ctx, id) {
		return ivoa.SessionFailed
	}
	return ""
}
