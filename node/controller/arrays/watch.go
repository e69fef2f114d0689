package arrays

import (
	"context"
	"slices"

	"starling/accounting"
	"starling/federation/digest"
	"starling/federation/identity"
	"starling/node/controller/outcomes"
	"starling/node/engine"
	"starling/node/site"
	"starling/node/store"
	"starling/scheduling"
)

// Arrays sleep while their runs are at other sites. One watcher looks at those runs when the record changes, and wakes
// the arrays that have news.

func (svc *Service) watch(ctx context.Context, _ struct{}) error {
	var arrays []identity.UUID
	svc.Engine.Decide(func(tx *engine.Tx) {
		for id, t := range *svc.memory.In(tx) {
			if t.runs != nil && len(t.runs.remote) > 0 {
				arrays = append(arrays, id)
			}
		}
	})
	for _, id := range arrays {
		_ = svc.ForJob(ctx, id, func(ctx context.Context) error { // the next array must not wait for this one's back-off
			svc.sweep(ctx, id)
			return nil
		})
	}
	return nil
}

// sweptPerSecond bounds the look-ups in the record for one array. A wider one gets its news later, and its waiting
// runs keep the sites busy meanwhile.
const sweptPerSecond = 2000

// sweep marks the remote runs of an array that have news.
func (svc *Service) sweep(ctx context.Context, id identity.UUID) {
	var runs []store.Run
	svc.Engine.Decide(func(tx *engine.Tx) { runs = svc.runsToSweep(tx, arrayOf(tx, id)) })
	svc.noteStuckRuns(ctx, id, runs)
	runs = slices.DeleteFunc(runs, func(run store.Run) bool {
		return !svc.outcomes.HasNews(ctx, outcomes.Awaited{ID: run.ID, Seen: run.Progress(svc.Now())})
	})
	svc.Engine.Decide(func(tx *engine.Tx) {
		for _, run := range runs {
			if s, run := svc.findRun(tx, id, run.ID); s != nil {
				svc.active(tx, s).news[run.ID] = run
				svc.worker.Add(id)
			}
		}
	})
}

// noteStuckRuns finds those of an array's waiting runs at other sites that are held, or whose sites have closed.
func (svc *Service) noteStuckRuns(ctx context.Context, array identity.UUID, runs []store.Run) {
	if len(runs) == 0 || svc.Network == nil {
		return
	}
	held, sites := map[identity.UUID]bool{}, map[identity.UUID]identity.NodeName{}
	_ = svc.Record.View(ctx, func(view accounting.View) error { // outcomes.HasNews meets the same error
		for _, run := range runs {
			if run.Waits(svc.Now()) {
				held[run.ID] = site.IsHeld(view, run.ID)
			}
		}
		return nil
	})
	peers := slices.DeleteFunc(slices.Clone(svc.Network.Known()), func(k digest.Known) bool { return k.Self })
	isClosed := func(k digest.Known) bool { return k.Fast.Closed || !k.Alive }
	if slices.ContainsFunc(peers, isClosed) {
		for id := range held {
			sites[id] = svc.Locate(ctx, id).Node
		}
	}
	svc.Engine.Decide(func(tx *engine.Tx) {
		s := arrayOf(tx, array)
		if s == nil {
			return
		}
		t, active := svc.stateOf(tx, s), svc.active(tx, s)
		for _, k := range peers {
			t.noteClosed(k.Node, isClosed(k), tx.Now())
		}
		for id, isHeld := range held {
			run, isActive := active.all[id]
			if isAside := isHeld || t.isStuck(run, sites[id]); isActive && active.aside.has(id) != isAside {
				active.aside.keepIf(isAside, run)
				svc.track(tx, s, run)
				svc.worker.Add(array)
			}
		}
	})
}

// runsToSweep returns the remote runs of an array if their turn has come. It also sees to reserved starts, which come
// without a change to the record.
func (svc *Service) runsToSweep(tx *engine.Tx, s *store.Session) []store.Run {
	if !s.In(store.StageParent) {
		return nil
	}
	t, active, now := svc.stateOf(tx, s), svc.active(tx, s), tx.Now()
	if now < t.nextSweep {
		svc.watcher.AddAfter(struct{}{}, t.nextSweep.Sub(now).Duration())
		return nil
	}
	t.nextSweep = now.Add(scheduling.Second * scheduling.Span(len(active.remote)/sweptPerSecond))
	for id, run := range active.remote {
		switch {
		case run.Queued || !active.waiting.has(id):
		case run.Start > now:
			svc.watcher.AddAfter(struct{}{}, run.Start.Sub(now).Duration())
		default:
			delete(active.waiting, id)
			delete(active.aside, id)
			svc.worker.Add(s.ID)
		}
	}
	return active.remote.list()
}
