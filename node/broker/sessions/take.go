package sessions

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	"starling/accounting"
	"starling/api/ivoa"
	"starling/federation/fanout"
	"starling/federation/identity"
	"starling/node/broker/offers"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/site"
	"starling/node/store"
	"starling/node/verdict"
)

// A direct request takes the best offer wherever it is. One of another node's is
// accepted there, with a key that makes it harmless to do so again: it is tried until
// the node answers or the offer has expired, and only then is another one taken, so
// that nothing runs twice as long as anybody can still tell.

// ranked is one of the offers of a set.
type ranked struct {
	id        identity.UUID
	elsewhere *store.Foreign // nil: it is this node's own
}

// ranking lists the offers of a set, the best first.
func ranking(set *store.OfferSet) (list []ranked) {
	own := set.Offers
	for i := range set.Elsewhere {
		f := &set.Elsewhere[i]
		for len(list) < f.Place && len(own) > 0 {
			list, own = append(list, ranked{id: own[0]}), own[1:]
		}
		list = append(list, ranked{f.ID, f})
	}
	for _, id := range own {
		list = append(list, ranked{id: id})
	}
	return list
}

// Bounds of taking an offer elsewhere.
const (
	// takePatience is how long one call tries: the client has no more patience.
	takePatience = 25 * time.Second
	takeOnce     = 5 * time.Second // an answer
	takePause    = 200 * time.Millisecond
)

// takeBest accepts the first of the offers that can be had. The key is for the one
// that is being tried.
func (svc *Service) takeBest(ctx context.Context, caller identity.Caller, offers []ranked, key string) (s *ivoa.Session, err error) {
	ctx, cancel := context.WithTimeout(ctx, takePatience)
	defer cancel()
	for i, offer := range offers {
		if i > 0 && key != "" {
			if err := svc.Engine.Do(ctx, func(tx *engine.Tx) error {
				svc.Remember(tx, caller, key, offer.id)
				return nil
			}); err != nil {
				return nil, err
			}
		}
		before := err
		if offer.elsewhere == nil {
			s, err = svc.Update(ctx, caller, offer.id, ivoa.SetPhase(ivoa.SessionAccepted), key)
		} else {
			s, err = svc.takeElsewhere(ctx, caller, offer.elsewhere, key)
		}
		if before != nil && err != nil && ctx.Err() != nil {
			return nil, &problem.Problem{Code: problem.CodeUnavailable, RetryAfter: 5 * time.Second, Detail: problem.Reason(before) +
				"; the next offer wasn't accepted in time either. Try again at this node, with the same Idempotency-Key if you gave one; or check job " + offer.id.String()}
		}
		var refused *problem.Problem
		if err == nil || !errors.As(err, &refused) || refused.Code != problem.CodeConflict {
			return s, err
		}
	}
	return nil, err
}

// takeElsewhere accepts an offer of another node's. The error is a conflict where it
// can't be had any more.
func (svc *Service) takeElsewhere(ctx context.Context, caller identity.Caller, f *store.Foreign, key string) (*ivoa.Session, error) {
	if key == "" {
		key = "direct " + f.ID.String()
	}
	// The first try may have met a dead connection. Later ones outlast the other node's wait for an allowance.
	for timeout := takeOnce; ; timeout = takeOnce + site.RecordPatience {
		once, cancel := context.WithTimeout(ctx, timeout)
		s, refused, err := svc.Network.Accept(once, caller, f.Node, f.ID, key)
		cancel()
		switch {
		case err == nil && !refused:
			return s, nil
		case err == nil:
			return nil, &problem.Problem{Code: problem.CodeConflict, Detail: "the offer from " + string(f.Node) + " can't be accepted: " + lastWord(s), Session: s}
		case fanout.NeedsToken(err) && timeout > takeOnce: // an earlier try may have been accepted
		case fanout.IsFault(err, fanout.Refused):
			refused := problem.New(problem.CodeConflict, "the offer from %s can't be accepted: %v", f.Node, err)
			if fault, _ := errors.AsType[*fanout.Fault](err); fault.Status == http.StatusConflict {
				// Others have just taken the quota or the funds. The next request for offers gets the verdict.
				refused.Verdict = verdict.Because(verdict.Pending, refused.Detail)
			}
			return nil, refused
		case svc.Now() >= f.Expires:
			return nil, problem.New(problem.CodeConflict, "the offer from %s expired before it was accepted: %v", f.Node, err)
		}
		svc.Log.InfoContext(ctx, "an offer of another node is not accepted yet", "node", f.Node, "session", f.ID.String(), "error", err)
		select {
		case <-ctx.Done():
			return nil, &problem.Problem{Code: problem.CodeUnavailable, RetryAfter: 5 * time.Second, Detail: "the best offer is from " + string(f.Node) +
				", which doesn't answer, so it is unknown whether job " + f.ID.String() + " is accepted: " + err.Error() +
				". Try again at this node, with the same Idempotency-Key if you gave one; or check the job"}
		case <-time.After(takePause):
		}
	}
}

// takeAgain is for an idempotency key that has been used before, for an offer of
// another node's. What came of it that node says; nil: nothing, and nothing will.
func (svc *Service) takeAgain(ctx context.Context, caller identity.Caller, id identity.UUID, key string) (*ivoa.Session, error) {
	gone := problem.New(problem.CodeUnavailable, "this Idempotency-Key was used for job %s, but the node that has that job isn't known here at the moment", id)
	if svc.Network == nil {
		return nil, gone
	}
	node := svc.Locate(ctx, id).Node
	made := func(site accounting.NodeName) bool { return identity.NodeName(site).Tag() == id.Owner() }
	if node == "" && svc.InSync() && !slices.ContainsFunc(svc.Record.Sites(), made) { // it will never answer, and may have run the job
		return nil, problem.New(problem.CodeConflict, "this Idempotency-Key was used for job %s, whose site was taken out of the federation "+
			"before it said whether it had accepted the job; submit it again with another key", id)
	}
	if node == "" {
		return nil, gone
	}
	ctx, cancel := context.WithTimeout(ctx, takePatience)
	defer cancel()
	s, err := svc.takeElsewhere(ctx, caller, &store.Foreign{ID: id, Node: node, Expires: store.MadeAt(id).Add(offers.LongestHold)}, key)
	var refused *problem.Problem
	switch {
	case !errors.As(err, &refused) || refused.Code != problem.CodeConflict:
		return s, err
	case refused.Session == nil && forgotten(ctx, svc.Network, caller, node, id):
		return nil, nil
	case refused.Session != nil && (refused.Session.Phase == ivoa.SessionExpired || refused.Session.Phase == ivoa.SessionRejected):
		return nil, nil
	}
	return nil, err
}

// forgotten reports whether a node has a session no more, so that it was never accepted.
// That it refuses to accept it says less: it may only be asked too often.
func forgotten(ctx context.Context, network site.Network, caller identity.Caller, node identity.NodeName, id identity.UUID) bool {
	ctx, cancel := context.WithTimeout(ctx, takeOnce)
	defer cancel()
	_, err := network.Session(ctx, caller, node, id)
	return fanout.HasNone(err)
}

// lastWord is what a session says last.
func lastWord(s *ivoa.Session) string {
	if s.Meta == nil || len(s.Meta.Messages) == 0 {
		return "it is " + string(s.Phase)
	}
	return s.Meta.Messages[len(s.Meta.Messages)-1].Text
}
