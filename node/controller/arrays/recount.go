package arrays

import (
	"context"
	"slices"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/api/feature"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/engine"
	"starling/node/store"
)

// recount counts all runs that the record has, once after an array was read from the store or taken over.
func (svc *Service) recount(ctx context.Context, id identity.UUID) {
	var indices ivoa.Indices
	var pending store.Ranges
	inSync := svc.InSync()
	svc.Engine.Decide(func(tx *engine.Tx) {
		if s := arrayOf(tx, id); s != nil && s.Custody.Kept && inSync && !svc.stateOf(tx, s).recounted {
			t := svc.stateOf(tx, s)
			indices, pending, t.recounted = t.indices, s.Array.Pending(), true
		}
	})
	if len(pending) == 0 || !svc.Enabled(feature.PendingRuns) { // earlier releases can't read gaps
		return
	}
	var positions []int
	// A run that this misses is found when its turn comes.
	_ = svc.Record.View(ctx, func(view accounting.View) error {
		runs, err := ledger.Runs(view, accounting.SessionID(id.String()))
		for name := range runs {
			if position := store.PositionOf(indices, name); pending.Has(position) {
				positions = append(positions, position)
			}
		}
		return err
	})
	slices.Sort(positions)
	for some := range slices.Chunk(positions, maxCounted) {
		for _, position := range some {
			svc.countRecorded(ctx, id, position)
		}
		if ctx.Err() != nil || svc.Engine.Settle(ctx) != nil { // a million writes must not queue up in memory
			return
		}
	}
}

// countRecorded counts a pending run if the record has it, and reports whether it did. An earlier node of the array
// has submitted such a run, or this one before it was restored.
func (svc *Service) countRecorded(ctx context.Context, id identity.UUID, position int) (counted bool) {
	var s *store.Session
	var name string
	svc.Engine.Decide(func(tx *engine.Tx) {
		if live := arrayOf(tx, id); live != nil && !live.Array.Unlisted && live.Array.Pending().Has(position) {
			s, name = live, svc.nameOf(tx, live, position)
		}
	})
	if s == nil {
		return false
	}
	run, phase, found := svc.madeBefore(ctx, s, name)
	if !found {
		return false
	}
	run.Queued = phase == ivoa.SessionCancelled // no sign that the array has started
	svc.Engine.Decide(func(tx *engine.Tx) {
		if now := arrayOf(tx, id); now != nil {
			if svc.taken(tx, now, run, position); phase != "" {
				svc.ended(tx, id, run.ID, phase, "")
			}
			svc.worker.Add(id)
		}
	})
	return true
}

// madeBefore returns the run of a name that the record has for an array; false if there is none. Without the record a
// run is made again, and the record then closes one of the two.
func (svc *Service) madeBefore(ctx context.Context, s *store.Session, name string) (run store.Run, ended ivoa.SessionPhase, found bool) {
	if !s.Custody.Kept {
		return run, "", false
	}
	id, ended := svc.RecordedRun(ctx, identity.JobID{Session: s.ID, Run: name})
	return store.Run{ID: id, Name: name, Made: svc.Now()}, ended, !id.IsZero()
}

// replaceDuplicate has an array follow the run that the record counts, if that isn't the one that it knows.
// It reports whether it did.
func (svc *Service) replaceDuplicate(tx *engine.Tx, s *store.Session, own store.Run) bool {
	counted, _, found := svc.madeBefore(context.Background(), s, own.Name)
	if !found || counted.ID == own.ID {
		return false
	}
	svc.replace(tx, s.ID, own, counted, "")
	return true
}
