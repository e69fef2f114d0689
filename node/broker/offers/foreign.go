package offers

import (
	"bytes"
	"context"
	"fmt"
	"sync"

	"starling/api/ivoa"
	"starling/federation/fanout"
	"starling/federation/identity"
	"starling/node/site"
	"starling/node/store"
	"starling/node/worker"
	"starling/scheduling"
	"starling/scheduling/placement"
)

// foreignOffer is what is kept of another node's offer.
func (c choice) foreignOffer(set *store.OfferSet, place int, r placement.Ranked) store.Foreign {
	id, _ := identity.ParseUUID(c.foreign.UUID()) // package fanout has read it
	return store.Foreign{
		ID: id, Node: c.node, Set: c.set, Place: place, Expires: scheduling.InstantOf(c.foreign.Expires.Time), Offer: snapshot(c.foreign),
		Messages: []ivoa.Message{placeMessage(c.node, set.Created, place, r)},
	}
}

// snapshot writes what an offer adds to its request.
func snapshot(offer *ivoa.Session) []byte {
	kept := *offer
	kept.Components = ivoa.Components{}
	if compute, ok := offer.Compute.(*ivoa.SimpleComputeResource); ok {
		bare := *compute
		bare.Mounts = ivoa.Mounts{}
		kept.Compute = &bare
	}
	text, _ := ivoa.Encode(ivoa.JSON, &kept) // what was read can be written
	return bytes.Clone(text)
}

// remembered is the offer of which a snapshot was made, with what was asked for.
func remembered(f store.Foreign, request *ivoa.ExecutionRequest) (*ivoa.Session, error) {
	var s ivoa.Session
	if _, err := ivoa.Decode(ivoa.JSON, f.Offer, site.StoredLimits, &s); err != nil {
		return nil, fmt.Errorf("the stored offer %s is damaged: %w", f.ID, err)
	}
	asked := ivoa.Clone(request).Components
	if asked.Compute != nil && s.Compute != nil {
		asked.Compute = s.Compute
	}
	s.Components = asked
	return &s, nil
}

// Standing asks the other nodes of an offer set how their offers stand, on behalf of
// the caller.
func (svc *Service) Standing(ctx context.Context, caller identity.Caller, set *store.OfferSet, request *ivoa.ExecutionRequest) map[identity.UUID]*ivoa.Session {
	if len(set.Elsewhere) == 0 {
		return nil
	}
	type source struct {
		node identity.NodeName
		set  identity.UUID
	}
	ctx, cancel := context.WithTimeout(ctx, fanout.Patience)
	defer cancel()
	var asking worker.Group
	var mu sync.Mutex
	live, failed := map[identity.UUID]*ivoa.Session{}, map[source]error{}
	asked := map[source]bool{}
	for _, f := range set.Elsewhere {
		from := source{f.Node, f.Set}
		if asked[from] {
			continue
		}
		asked[from] = true
		asking.Go(func() {
			found, err := svc.offersOf(ctx, caller, from.node, from.set)
			mu.Lock()
			defer mu.Unlock()
			failed[from] = err
			for id, s := range found {
				live[id] = s
			}
		})
	}
	asking.Wait()
	shown := make(map[identity.UUID]*ivoa.Session, len(set.Elsewhere))
	for _, f := range set.Elsewhere {
		if shown[f.ID] = live[f.ID]; shown[f.ID] == nil {
			shown[f.ID] = svc.lastKnown(set, f, failed[source{f.Node, f.Set}], request)
		}
	}
	return shown
}

func (svc *Service) offersOf(ctx context.Context, caller identity.Caller, node identity.NodeName, set identity.UUID) (map[identity.UUID]*ivoa.Session, error) {
	if svc.Network == nil {
		return nil, &fanout.Fault{Kind: fanout.Unreachable, Detail: "this node isn't part of a federation at the moment"}
	}
	caller.Via = nil // the question is this node's own: by whom the caller's came doesn't matter, were it that node
	return svc.Network.Offers(ctx, caller, node, set)
}

// lastKnown is an offer as its node made it, with a word on why no more is known.
func (svc *Service) lastKnown(set *store.OfferSet, f store.Foreign, why error, request *ivoa.ExecutionRequest) *ivoa.Session {
	s, err := remembered(f, request)
	if err != nil {
		svc.Log.Error("an offer can't be shown", "offerset", set.ID.String(), "error", err)
		return nil
	}
	reason := "it no longer has the offer"
	if why != nil {
		reason = why.Error()
	}
	now := svc.Now()
	if now >= f.Expires {
		s.Phase, s.Expires = ivoa.SessionExpired, ivoa.Time{}
	}
	s.AddMessages(ivoa.NewMessage(now.Time(), ivoa.LevelWarn, messageStale, "{site} can't report the state of this offer: {reason}. It is shown as it was at {time}",
		"site", string(f.Node), "reason", reason, "time", ivoa.FormatInstant(set.Created.Time())))
	return s
}
