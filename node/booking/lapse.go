package booking

import (
	"maps"
	"slices"

	"starling/federation/identity"
	"starling/node/engine"
	"starling/node/store"
	"starling/scheduling"
)

// Sessions wait for an executor that may never come back. Now and then the
// broker looks after them: what another executor can run moves there, and one that
// has been due for sessions.lapse, in which none that could run it was heard of,
// fails and says why. What is booked for later stays: its executor may be off
// until then.

// forgetAfter is how long a lapsed executor stays in the list.
const forgetAfter = scheduling.Day

// Patrol looks after what waits in vain, and comes again.
func (svc *Lapses) Patrol(tx *engine.Tx) {
	now := tx.Now()
	for _, id := range slices.SortedFunc(maps.Keys(svc.state(tx).pools), store.CompareUUIDs) {
		p := svc.state(tx).pools[id]
		p.endLate(tx)
		svc.Vacate(tx, p, "its executor isn't heard of any more")
		p.endForsaken(tx)
		if p.lapsed(now, svc.lapse(), (*Executor).anything) {
			p.withdrawAll(tx, "the executor that would run this at {site} isn't heard of any more")
		}
	}
	svc.Stranded.Reconsider(tx)
	svc.forgetExecutors(tx)
	tx.OnDurable(func() {}) // a sign of life, where there is no other
	tx.At(now.Add(svc.PatrolEvery()), svc.Patrol)
}

func (svc *Lapses) lapse() scheduling.Span { return scheduling.SpanOf(svc.Sessions.Lapse) }

// PatrolEvery is how often patrol comes: a few times in a lapse, and often
// enough that nobody waits long for what is decided anyhow.
func (svc *Lapses) PatrolEvery() scheduling.Span { return min(svc.lapse()/4, scheduling.Minute) }

// lapsed reports whether no executor of a pool that is fit for something has
// been heard of for a time. One that has work is heard of by that.
func (p *Pool) lapsed(now scheduling.Instant, silence scheduling.Span, fit func(*Executor) bool) bool {
	for _, e := range p.Executors {
		if fit(e) && (e.Running > 0 || now.Sub(e.Seen) < silence) {
			return false
		}
	}
	return true
}

func (e *Executor) anything() bool { return true }

// waiting lists the sessions of a line that are due.
func waiting(tx *engine.Tx, q *queue, l *Line) []*store.Session {
	var list []*store.Session
	for _, at := range l.first {
		if m := q.Members[at.ID]; m != nil && m.Came == at.came {
			list = append(list, tx.Session(at.ID))
		}
	}
	return list
}

// endLate ends sessions that are due but can't begin any more as their users
// want.
func (p *Pool) endLate(tx *engine.Tx) {
	for _, key := range slices.Sorted(maps.Keys(p.Queue.Lines)) {
		for _, s := range waiting(tx, &p.Queue, p.Queue.Lines[key]) {
			if p.svc.TooLate(s, tx.Now()) {
				p.svc.Unstartable(tx, s)
			}
		}
	}
}

// endForsaken ends sessions that are due, and for which nobody comes: others that could run
// them would have taken them over.
func (p *Pool) endForsaken(tx *engine.Tx) {
	for _, key := range slices.Sorted(maps.Keys(p.Queue.Lines)) {
		l := p.Queue.Lines[key]
		able := func(e *Executor) bool { return e.Unable(l) == "" }
		if l.Due == 0 || !p.lapsed(tx.Now(), p.svc.Lapses.lapse(), able) {
			continue
		}
		for _, s := range waiting(tx, &p.Queue, l) {
			if tx.Now().Sub(s.Plan.Start) >= p.svc.Lapses.lapse() { // an executor may come when there is something to do
				p.svc.Stranded.Despair(tx, s)
			}
		}
	}
}

// withdrawAll ends all offers of a pool whose executors are gone.
func (p *Pool) withdrawAll(tx *engine.Tx, why string) {
	for _, id := range slices.SortedFunc(maps.Keys(p.svc.state(tx).sets), store.CompareUUIDs) {
		p.svc.Holds.Withdraw(tx, p.svc.state(tx).sets[id], p, why)
	}
}

// Gone moves what waits in a pool of which an executor takes no more work. Where no other
// does there, its offers end.
func (svc *Lapses) Gone(tx *engine.Tx, p *Pool, why string) {
	svc.Vacate(tx, p, why)
	for _, e := range p.Executors {
		if e.There(tx.Now()) {
			return
		}
	}
	p.withdrawAll(tx, "the executor that would run this at {site} takes no more work")
}

// forgetExecutors deletes executors that lapsed long ago and have nothing left
// to do. One that comes back all the same registers anew.
func (svc *Lapses) forgetExecutors(tx *engine.Tx) {
	now := tx.Now()
	needed := map[identity.UUID]bool{}
	for _, s := range tx.Sessions() {
		needed[s.Plan.Pool] = true
		needed[s.Attempt.Executor] = true
	}
	var gone []identity.UUID
	for _, id := range slices.SortedFunc(maps.Keys(svc.state(tx).executors), store.CompareUUIDs) {
		e := svc.state(tx).executors[id]
		if now.Sub(e.Seen) < max(forgetAfter, svc.lapse()) || needed[id] {
			continue
		}
		svc.Log.Info("an executor is forgotten", "executor", id.String(), "name", e.Registration.Name, "lastSeen", e.Seen.Time())
		gone = append(gone, id)
		delete(svc.state(tx).executors, id)
		delete(e.Pool.Executors, id)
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
