package explain

import (
	"cmp"
	"slices"

	"starling/accounting"
	"starling/api/wire"
	"starling/federation/identity"
	"starling/node/broker/sessions"
	"starling/node/engine"
	"starling/node/store"
)

// maxAhead is how many of the jobs in the way are named.
const maxAhead = 5

// ahead lists the jobs and offers that have the machines of a waiting job before it, and that the caller may see. Those that
// end first come first. Queued jobs have no slot, and so no end.
func (svc *Service) ahead(caller identity.Caller, waiting *store.Session) (list []wire.JobAhead) {
	plan := waiting.Plan
	if !waiting.In(store.Waiting) || waiting.Held || plan.Earliest >= plan.Start {
		return nil
	}
	var others []*store.Session
	svc.Engine.Decide(func(tx *engine.Tx) {
		for _, s := range tx.Resident() {
			hasSlot := s.In(store.Executing) || s.In(store.Waiting|store.StageOffered) && !s.Plan.Queued
			isInTheWay := s.ID != waiting.ID && s.Plan.Pool == plan.Pool && s.Plan.Start < plan.Start && s.Plan.End > plan.Earliest
			if hasSlot && isInTheWay && sessions.MayHearOf(caller, s) {
				others = append(others, s)
			}
		}
	})
	slices.SortFunc(others, func(a, b *store.Session) int {
		return cmp.Or(cmp.Compare(a.Plan.End, b.Plan.End), cmp.Compare(a.Created, b.Created))
	})
	for _, s := range others[:min(len(others), maxAhead)] {
		list = append(list, wire.JobAhead{
			Session: s.ID.String(), Name: s.Name, User: s.Owners.User.Label(), Phase: string(s.Phase), Cores: s.Plan.Cores, Until: accounting.Instant(s.Plan.End),
		})
	}
	return list
}
