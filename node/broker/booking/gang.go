package booking

import (
	"starling/federation/identity"
	"starling/node/broker/request"
	"starling/node/engine"
	"starling/node/store"
	"starling/scheduling"
)

// PoolsOf returns all pools in which a session is booked, its own first.
func (svc *Service) PoolsOf(tx *engine.Tx, s *store.Session) (pools []*Pool) {
	for _, id := range append([]identity.UUID{s.Plan.Pool}, s.OtherPools...) {
		if p := svc.state(tx).pools[id]; p != nil {
			pools = append(pools, p)
		}
	}
	return pools
}

// WithoutSlotOf calls a function while a waiting job, which may be nil, takes nothing of its pools.
func (svc *Service) WithoutSlotOf(tx *engine.Tx, s *store.Session, do func()) {
	if s.In(store.Waiting) {
		for _, p := range svc.PoolsOf(tx, s) {
			inner := do
			do = func() { p.Timeline.Without(store.EntryID(s.ID), inner) }
		}
	}
	do()
}

// MemberExecutors returns the executors for the other machines of a session that the scheduler has just started.
func (svc *Service) MemberExecutors(tx *engine.Tx, s *store.Session) (members []*Executor) {
	for _, p := range svc.PoolsOf(tx, s)[1:] {
		for _, e := range p.Executors {
			if e.Available(tx.Now()) && e.Unable(s) == "" {
				members = append(members, e)
				break
			}
		}
	}
	return members
}

// updateFabric tells the scheduler how the pool's executors take part in sessions on several machines.
func (p *Pool) updateFabric() {
	p.Fabric = scheduling.Fabric{}
	for _, e := range p.Executors {
		if f := e.Registration.Fabric; f != nil {
			p.Fabric = scheduling.Fabric{Machines: map[scheduling.Resources]int{}, Network: f.Network}
			for _, group := range f.Machines {
				p.Fabric.Machines[scheduling.Resources(group.Size)] += min(group.Count, request.MaxMachines)
			}
		}
	}
}

// convertIDs converts between the node's and the scheduler's names of pools.
func convertIDs[To, From ~[16]byte](ids []From) (converted []To) {
	for _, id := range ids {
		converted = append(converted, To(id))
	}
	return converted
}
