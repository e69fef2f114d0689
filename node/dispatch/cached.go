package dispatch

import (
	"context"
	"slices"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/node/cache"
	"starling/node/credentials"
	"starling/node/engine"
	"starling/node/request"
	"starling/node/store"
	"starling/scheduling/transfer"
)

// relay has an executor read from this node what the site's cache has, or takes. It gets no token
// for that.
func (svc *Service) relay(s *store.Session, asked *ivoa.ExecutionRequest, sequence []despatch.Action) {
	if svc.Cache == nil {
		return
	}
	able, model := false, (*transfer.Model)(nil)
	svc.Engine.Decide(func(tx *engine.Tx) {
		e := svc.booking.Executors(tx)[s.Attempt.Executor]
		able, model = e != nil && slices.Contains(e.Registration.Schemes, despatch.SchemeSent), svc.state(tx).transfers
	})
	if !able {
		return
	}
	for _, action := range sequence {
		if request.IsFar(s, asked, action, model.Local) && svc.Cache.Takes(cache.WantOf(*action.Stage)) {
			request.ByNode(action.Stage, s.Attempt.Ref, action.ID)
		}
	}
}

// DataTokens gets the tokens for a session's data, for the node itself; none, if they want none.
func DataTokens(ctx context.Context, svc *Service, s *store.Session) (credentials.Tokens, error) {
	if !store.WantsToken(s) {
		return credentials.Tokens{}, nil
	}
	return svc.freshTokens(ctx, s)
}
