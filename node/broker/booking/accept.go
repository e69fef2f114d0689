package booking

import (
	"starling/node/engine"
	"starling/node/store"
	"starling/scheduling"
)

// Accept turns an offer's hold into a booking with the given plan, and frees its siblings. An offer of a place in the
// queue holds nothing. The caller changes the session next, and then calls Accepted.
func (p *Pool) Accept(tx *engine.Tx, s *store.Session, plan store.Plan) error {
	if plan.Queued {
		return nil
	}
	err := p.Timeline.Accept(scheduling.Booking{ID: store.EntryID(s.ID), Slot: store.SlotOf(plan), NotBefore: store.NotBefore(s), Movable: true})
	if err == nil {
		p.Free(tx)
	}
	return err
}

// Accepted lets a session that was just accepted wait, in an earlier slot if there is one, and returns it.
func (svc *Service) Accepted(tx *engine.Tx, s *store.Session) *store.Session {
	if !s.Plan.Queued {
		state := scheduling.State{Accepted: []scheduling.EntryID{store.EntryID(s.ID)}}
		svc.schedule(tx, state, func(_ scheduling.Decision, _, is *store.Session) { s = is })
	}
	svc.state(tx).pools[s.Plan.Pool].Await(tx, s.ID)
	return s
}

// Applicant describes an owner who asks for offers to the scheduler.
func (svc *Service) Applicant(tx *engine.Tx, path []string, user string) scheduling.Applicant {
	who := scheduling.Applicant{Account: svc.state(tx).site.Account(path...)}
	for _, set := range svc.state(tx).open[user] {
		var largest scheduling.Resources // only one offer of a set can be accepted
		for _, id := range set.Offers {
			if s := tx.Session(id); s.In(store.StageOffered) && !s.Plan.Unreserved {
				largest = largest.Max(s.Plan.Resources)
			}
		}
		who.Offered = who.Offered.Add(largest)
	}
	return who
}
