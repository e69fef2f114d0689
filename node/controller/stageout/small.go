package stageout

import (
	"context"

	"starling/federation/identity"
	"starling/node/data/tree"
	"starling/node/engine"
	"starling/node/store"
)

// A small delivery spends its time on up to twelve round trips, and needs one of the 128 connections to its target only
// for a moment. So results.smallAtOnce lets many go at a time, beside the large ones.
const smallBytes = 4 << 20

// trySmall sends a session's results if they are small, and otherwise queues them with the large ones.
func (svc *Service) trySmall(ctx context.Context, k key) error {
	var s *store.Session
	svc.Engine.Decide(func(tx *engine.Tx) { s = tx.Session(k.session) })
	if s == nil || s.Delivery == nil || svc.isSmall(s) {
		return svc.try(ctx, k)
	}
	svc.large.Add(k)
	return nil
}

// isSmall reports whether a delivery has few bytes and files, all for stores of other nodes. Other servers may not bear as many calls.
func (svc *Service) isSmall(s *store.Session) bool {
	p, written, err := svc.openPlan(s)
	if err != nil {
		return false
	}
	defer written.Close()
	count, bytes := 0, int64(0)
	for parcel, err := range p.parcels() {
		at, stored := parcel.Location.Stored()
		count, bytes = count+1, bytes+parcel.Size
		if err != nil || !stored || identity.NodeName(at.Node) == svc.Name || count > maxArchived || bytes > smallBytes {
			return false
		}
		if parcel.Kind == tree.Link { // its target may be sent instead
			return false
		}
	}
	return true
}
