package booking

import (
	"crypto/sha256"
	"encoding/binary"

	"starling/accounting"
	"starling/node/engine"
	"starling/node/store"
	"starling/scheduling"
)

// ArrayKey identifies the array of a run. Any request can name any array, so the user is part of the key.
func ArrayKey(owners accounting.Owners, part store.Part) scheduling.ArrayKey {
	if part.Name == "" || !part.During.IsZero() { // the steps of a workflow are different programs
		return 0
	}
	sum := sha256.Sum256(append(part.Of[:], owners.User.ID...))
	return scheduling.ArrayKey(binary.BigEndian.Uint64(sum[:]))
}

// RunFailed notes that a run has failed at once, and reports whether its array now begins to avoid the pool.
func (p *Pool) RunFailed(tx *engine.Tx, array scheduling.ArrayKey, started scheduling.Instant) bool {
	if !p.Steering.Failed(array, started, tx.Now()) {
		return false
	}
	state, until := p.svc.state(tx), p.Steering.Avoided(array).End
	p.steered, state.steered, state.steeredUntil = tx.Now(), tx.Now(), max(state.steeredUntil, until)
	tx.At(until, func(tx *engine.Tx) {
		if p.svc.Scheduler(tx).HasLastingRun(array, tx.Now()) {
			p.Steering.WorksElsewhere(array)
		}
		p.svc.serveQueue(tx)
	})
	return true
}

// RunWorks notes that a run has completed in the pool, or keeps running.
func (p *Pool) RunWorks(tx *engine.Tx, array scheduling.ArrayKey, started scheduling.Instant) {
	if p.Steering.Succeeded(array, started, tx.Now()) {
		p.Free(tx)
	}
}

// Steers reports whether any array may be avoiding a pool.
func (svc *Service) Steers(tx *engine.Tx) bool { return tx.Now() < svc.state(tx).steeredUntil }

// SteeredSince reports whether an array has begun to avoid a pool at a time or later.
func (svc *Service) SteeredSince(tx *engine.Tx, at scheduling.Instant) bool {
	return svc.state(tx).steered >= at
}

// leaveWithin is how long the runs that wait for a pool are kept from it, so that they can move to another site.
const leaveWithin = 4 * scheduling.Second

// turnAwayRuns postpones the due runs of arrays that have just begun to avoid the pool, unless it is the only one.
func (p *Pool) turnAwayRuns(tx *engine.Tx) {
	svc, now := p.svc, tx.Now()
	if now >= p.steered.Add(leaveWithin) || len(svc.Pools(tx)) == 1 && (svc.Network == nil || len(svc.Living()) < 2) {
		return
	}
	until := func(j *scheduling.Job) scheduling.Instant { return p.Steering.Avoided(j.Array).Start.Add(leaveWithin) }
	for _, j := range p.Booked.DueJobs(func(j *scheduling.Job) bool { return now < until(j) }) {
		svc.postpone(tx, j, until(j))
	}
}
