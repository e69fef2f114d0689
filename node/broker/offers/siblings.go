package offers

import (
	"context"

	"starling/federation/fanout"
	"starling/federation/identity"
	"starling/node/engine"
	"starling/node/store"
	"starling/scheduling"
)

// When an offer is accepted its siblings are rejected, wherever they are. Its owner
// tells the node that put the offer set together, and that tells the owners of the
// others. Two that are accepted at two owners in the same instant both run.

// Siblings is what other nodes are told of an offer that was accepted, in the write
// that accepts it.
func (svc *Service) Siblings(set *store.OfferSet, accepted identity.UUID) []*store.OfferNotice {
	if !set.For.Set.IsZero() {
		return []*store.OfferNotice{{Node: set.For.Node, Set: set.For.Set, Accepted: accepted, Until: set.Expires.Add(LongestHold)}}
	}
	return svc.notWanted(set, "")
}

// RejectAll rejects the open offers of a set, here and at other nodes.
func (svc *Service) RejectAll(tx *engine.Tx, caller identity.Caller, set *store.OfferSet) {
	svc.booking.CloseOffers(tx, set, identity.UUID{}, store.EventReject)
	svc.Notify(tx, Traced(caller, svc.notWanted(set, ""))...)
}

// Traced has notices bear the thread of the request that they come of.
func Traced(caller identity.Caller, notices []*store.OfferNotice) []*store.OfferNotice {
	for _, t := range notices {
		t.Trace, t.Span = caller.Trace, caller.Span
	}
	return notices
}

// notWanted tells all nodes that have offers in a set, but the one given, that none
// of them is wanted any more.
func (svc *Service) notWanted(set *store.OfferSet, but identity.NodeName) (list []*store.OfferNotice) {
	svc.placing.Lock()
	defer svc.placing.Unlock()
	until := map[identity.NodeName]scheduling.Instant{}
	for _, f := range set.Elsewhere {
		until[f.Node] = max(until[f.Node], f.Expires)
	}
	for _, f := range set.Elsewhere {
		if expires, more := until[f.Node]; more && f.Node != but {
			svc.unconfirmed.Dropped(f.Node, store.EntryID(set.ID))
			list = append(list, &store.OfferNotice{Node: f.Node, Set: set.ID, Until: expires})
			delete(until, f.Node)
		}
	}
	return list
}

// Hear takes what another node tells of offers: which of those that were made for it
// it still wants, or that one which it made for an offer set of this node's was
// accepted. What it says of anything else is nothing to it, and changes nothing.
func (svc *Service) Hear(ctx context.Context, peer identity.NodeName, notices []fanout.OfferNotice) error {
	if err := svc.Engine.Writable(); err != nil {
		return err
	}
	var accepted []*store.OfferSet
	var owners []identity.UUID
	var traces []identity.Trace
	for _, t := range notices {
		if t.Accepted.IsZero() {
			continue
		}
		set, err := svc.acceptedBy(peer, t)
		if err != nil {
			return err
		}
		if set != nil {
			accepted, owners, traces = append(accepted, set), append(owners, t.Accepted), append(traces, t.Trace)
		}
	}
	return svc.Engine.Do(ctx, func(tx *engine.Tx) error {
		for _, t := range notices {
			if set := svc.madeFor(tx, peer, t); set != nil {
				svc.keepOnly(tx, set, t.Keep)
			}
		}
		for i, set := range accepted {
			if open := svc.booking.OpenSets(tx)[set.ID]; open != nil {
				svc.booking.CloseOffers(tx, open, owners[i], store.EventReject)
			}
			svc.Notify(tx, Traced(identity.Caller{Trace: traces[i]}, svc.notWanted(set, peer))...)
		}
		return nil
	})
}

// keepOnly rejects the open offers of a set but some.
func (svc *Service) keepOnly(tx *engine.Tx, set *store.OfferSet, keep []identity.UUID) {
	wanted := make(map[identity.UUID]bool, len(keep))
	for _, id := range keep {
		wanted[id] = true
	}
	for _, id := range set.Offers {
		if s := tx.Session(id); s.In(store.StageOffered) && !wanted[id] {
			svc.booking.DropOffer(tx, s, store.EventReject)
		}
	}
	if !svc.booking.AnyOpen(tx, set) {
		svc.booking.CloseSet(tx, set)
	}
}
