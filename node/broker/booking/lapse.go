package booking

import (
	"maps"
	"slices"

	"starling/federation/identity"
	"starling/node/engine"
	"starling/node/store"
	"starling/scheduling"
)

// forgetAfter is how long a lapsed executor stays in the list.
const forgetAfter = scheduling.Day

// Patrol has the scheduler check its timeouts, withdraws the offers of silent executors, and
// sets a timer to run again.
func (svc *Service) Patrol(tx *engine.Tx) {
	now, pools := tx.Now(), svc.PoolsInOrder(tx)
	state := scheduling.State{CheckTimeouts: true, InMaintenance: svc.inMaintenance(tx)}
	for _, p := range pools {
		if p.silent(now, svc.executorTimeout()) {
			p.withdrawAll(tx, "the executor that would run this job at {site} no longer responds")
		}
		state.Deserted = append(state.Deserted, p.Pool)
	}
	svc.vacate(tx, state, "its executor no longer responds")
	svc.forgetExecutors(tx)
	svc.LogWaits(tx)
	tx.OnDurable(func() {}) // a sign of life, where there is no other
	tx.At(now.Add(svc.PatrolEvery()), svc.Patrol)
}

// silent reports whether all executors of a pool have been silent for the timeout.
func (p *Pool) silent(now scheduling.Instant, timeout scheduling.Span) bool {
	for _, e := range p.Executors {
		if e.Silence(now) < timeout {
			return false
		}
	}
	return true
}

func (svc *Service) executorTimeout() scheduling.Span { return scheduling.SpanOf(svc.Sessions.Lapse) }

// PatrolEvery is how often patrol comes: a few times in a lapse, and often
// enough that nobody waits long for what is decided anyhow.
func (svc *Service) PatrolEvery() scheduling.Span {
	return min(svc.executorTimeout()/4, scheduling.Minute)
}

// withdrawAll ends all offers of a pool whose executors are gone.
func (p *Pool) withdrawAll(tx *engine.Tx, why string) {
	for _, id := range slices.SortedFunc(maps.Keys(p.svc.state(tx).sets), store.CompareUUIDs) {
		p.svc.Withdraw(tx, p.svc.state(tx).sets[id], p, why)
	}
}

// ExecutorGone moves what waits in a pool of which an executor takes no more work. Where no other
// does there, its offers end.
func (svc *Service) ExecutorGone(tx *engine.Tx, p *Pool, why string) {
	svc.Vacate(tx, p, why)
	for _, e := range p.Executors {
		if e.Available(tx.Now()) {
			return
		}
	}
	p.withdrawAll(tx, "the executor that would run this job at {site} no longer accepts work")
}

// forgetExecutors deletes executors that lapsed long ago and have nothing left
// to do. One that comes back all the same registers anew.
func (svc *Service) forgetExecutors(tx *engine.Tx) {
	now := tx.Now()
	lapsed := func(e *Executor) bool { return now.Sub(e.Seen) >= max(forgetAfter, svc.executorTimeout()) }
	if !slices.ContainsFunc(slices.Collect(maps.Values(svc.state(tx).executors)), lapsed) {
		return // without looking at every session
	}
	needed := map[identity.UUID]bool{}
	for _, s := range tx.Resident() {
		needed[s.Plan.Pool] = true
		needed[s.Attempt.Executor] = true
		for _, id := range s.OtherPools {
			needed[id] = true
		}
	}
	for j := range svc.state(tx).site.WithoutSlot {
		needed[identity.UUID(j.Pool)] = true
	}
	for _, c := range svc.Closures(tx) { // or it would return under a new id, which isn't drained
		needed[c.Executor] = true
	}
	var gone []identity.UUID
	for _, id := range slices.SortedFunc(maps.Keys(svc.state(tx).executors), store.CompareUUIDs) {
		e := svc.state(tx).executors[id]
		if !lapsed(e) || needed[id] {
			continue
		}
		svc.Log.Info("an executor is forgotten", "executor", id.String(), "name", e.Registration.Name, "lastSeen", e.Seen.Time())
		gone = append(gone, id)
		delete(svc.state(tx).executors, id)
		delete(e.Pool.Executors, id)
		e.Pool.RemoveExecutor(e.Key())
		if e.OnItsOwn() {
			svc.closePool(tx, id)
		}
	}
	if len(gone) == 0 {
		return
	}
	tx.Store(func(disk *store.Tx) error {
		for _, id := range gone {
			if err := disk.DeleteExecutor(id); err != nil {
				return err
			}
		}
		return disk.PutHighWater(svc.Mint.HighWater())
	})
}
