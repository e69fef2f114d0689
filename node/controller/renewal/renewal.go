// Package renewal uses the refresh tokens of jobs before they end. Keycloak ends a refresh token that has been idle for
// half an hour, unless its realm says otherwise, and a job may wait or run for days without needing a token.
package renewal

import (
	"context"
	"errors"
	"time"

	"starling/api/auth/exchange"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/dispatch"
	"starling/node/broker/offers"
	"starling/node/controller/recall"
	"starling/node/credentials"
	"starling/node/engine"
	"starling/node/site"
	"starling/node/store"
	"starling/node/worker"
)

const (
	// maxCalls bounds the concurrent requests to issuers.
	maxCalls = 8
	// pause is the least time between two renewals of a job: near the end of a login, each would come twice as soon.
	pause = 10 * time.Second
)

// Service renews the refresh tokens of this node's jobs.
type Service struct {
	*site.Node
	dispatch *dispatch.Service
	recall   *recall.Service
	worker   *worker.Worker[identity.UUID]
}

// New returns a service. Run does its work.
func New(node *site.Node, d *dispatch.Service, r *recall.Service) *Service {
	svc := &Service{Node: node, dispatch: d, recall: r}
	svc.worker = site.NewJobWorker(node, site.ByID, svc.renew, worker.Options[identity.UUID]{Name: "renewal", MaxCalls: maxCalls, Pause: pause})
	return svc
}

// Run renews tokens until ctx ends.
func (svc *Service) Run(ctx context.Context) { svc.worker.Run(ctx) }

// Changed is called for every change of a session, and when it is read from the store.
func (svc *Service) Changed(tx *engine.Tx, was, is *store.Session) {
	switch {
	case is.RenewTokensBy.IsZero():
	case !is.Live():
		svc.worker.Add(is.ID) // so that the worker forgets it
	case was == nil || !was.RenewTokensBy.Equal(is.RenewTokensBy):
		tx.OnDurable(func() { svc.plan(is.ID, is.RenewTokensBy) })
	}
}

// plan leaves half of the time for outages of the issuer and of the node.
func (svc *Service) plan(id identity.UUID, end time.Time) {
	svc.worker.AddAfter(id, end.Sub(svc.Now().Time())/2)
}

func (svc *Service) renew(ctx context.Context, id identity.UUID) error {
	var s *store.Session
	svc.Engine.Decide(func(tx *engine.Tx) { s = tx.Session(id) })
	if s == nil || !s.Live() || s.RenewTokensBy.IsZero() {
		return nil
	}
	result := svc.refreshAll(ctx, s)
	if result.outage != nil {
		return result.outage
	}
	refusal, isRefusal := errors.AsType[*exchange.Refusal](result.refusal)
	if isRefusal && !refusal.OfUser() && svc.Now().Time().Before(s.RenewTokensBy) { // an operator may still mend the client
		return result.refusal
	}
	if !result.renewBy.IsZero() {
		svc.plan(id, result.renewBy)
	}
	return svc.Engine.Do(ctx, func(tx *engine.Tx) error {
		// `starling send` may have brought new tokens meanwhile.
		if latest := tx.Session(id); latest != nil && latest.RenewTokensBy.Equal(s.RenewTokensBy) {
			tx.Change(latest, func(s *store.Session) { result.apply(s, tx.Now().Time()) })
		}
		return nil
	})
}

// refreshAll uses a job's tokens for its data, for the services that recall them, and for peers.
func (svc *Service) refreshAll(ctx context.Context, s *store.Session) (r result) {
	r.addTokens(svc.dispatch.Tokens(ctx, s))
	r.addTokens(svc.recall.FreshTokens(ctx, s.ID))
	if svc.PeerKeeper == nil {
		return r
	}
	var peers []identity.NodeName
	r.add(time.Time{}, svc.Store.View(func(tx *store.Tx) error {
		peers = tx.PeersWithTokens(s.ID)
		return nil
	}))
	for _, peer := range peers {
		r.add(svc.RenewPeerToken(ctx, s, peer))
	}
	return r
}

type result struct {
	renewBy         time.Time // the first end of the tokens that were renewed
	refusal, outage error
}

func (r *result) addTokens(tokens credentials.Tokens, err error) {
	r.add(tokens.RenewBy(), err)
	if tokens.Incomplete {
		r.outage = exchange.ErrUnavailable
	}
}

func (r *result) add(renewBy time.Time, err error) {
	switch failure, isIssuers := errors.AsType[*credentials.Error](err); {
	case err == nil:
		r.renewBy = credentials.FirstEnd(r.renewBy, renewBy)
	case isIssuers && !failure.Passing():
		r.refusal = err
	default:
		r.outage = err
	}
}

func (r result) apply(s *store.Session, now time.Time) {
	s.RenewTokensBy = r.renewBy
	if r.refusal != nil && r.renewBy.IsZero() {
		s.Messages = store.AppendMessage(s.Messages, ivoa.NewMessage(now, ivoa.LevelWarn, offers.MessageToken,
			"the job's tokens can't be renewed any more: {reason}. If the job fails as a result, log in, and use `starling rerun`, "+
				"or `starling send` for unsent results", "reason", r.refusal.Error()))
	}
}
