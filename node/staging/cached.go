package staging

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/hashicorp/golang-lru/v2/simplelru"

	"starling/api/despatch"
	"starling/federation/identity"
	"starling/node/cache"
	"starling/node/credentials"
	"starling/node/data/transfer"
	"starling/node/dispatch"
	"starling/node/problem"
	"starling/node/request"
	"starling/node/store"
)

// Data that many sessions read come by way of the site's cache.

// plans are what the actions of attempts fetch, of those that have asked last: an executor may ask
// for a thousand files of one request.
type plans struct {
	planning sync.Mutex
	latest   *simplelru.LRU[identity.UUID, *plan]
}

const mostPlans = 64

func newPlans() plans {
	latest, _ := simplelru.NewLRU[identity.UUID, *plan](mostPlans, nil) // which is more than 0
	return plans{latest: latest}
}

// plan is what an attempt fetches, and with which tokens.
type plan struct {
	stages map[string]*despatch.Stage
	mu     sync.Mutex
	asked  bool // for the tokens: a location for which there is none then wants none
	tokens credentials.Tokens
}

func (svc *Service) planOf(s *store.Session) (*plan, error) {
	svc.planning.Lock()
	defer svc.planning.Unlock()
	if p, known := svc.latest.Get(s.Attempt.Ref); known {
		return p, nil
	}
	asked, err := svc.node.RequestOf(s)
	if err != nil {
		return nil, err
	}
	p := &plan{stages: request.Stages(s, asked)}
	svc.latest.Add(s.Attempt.Ref, p)
	return p, nil
}

// cached opens what an action fetches by way of the site's cache.
func (svc *Service) cached(ctx context.Context, s *store.Session, action string) (*File, error) {
	p, err := svc.planOf(s)
	if err != nil {
		return nil, err
	}
	wanted := p.stages[action]
	if svc.node.Cache == nil || wanted == nil || wanted.Here || wanted.Location == "" {
		return nil, problem.New(problem.CodeNotFound, "this attempt has no action %q that fetches a file from its node", action)
	}
	soon, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	file, err := svc.node.Cache.Open(soon, ctx, cache.WantOf(*wanted), cache.Reader{
		User: string(s.Owners.User.ID), Attempt: s.Attempt.Ref.String(),
		Bearer: func(ctx context.Context) (transfer.Bearer, error) {
			return p.bearer(ctx, wanted.Location, func(ctx context.Context) (credentials.Tokens, error) {
				return dispatch.DataTokens(ctx, svc.dispatch, s)
			})
		},
	})
	if err != nil {
		return nil, notCached(err)
	}
	return &File{ReadSeekCloser: file, Version: file.Version}, nil
}

// bearer gets the token that the server of a location wants to see; others of the attempt use it
// as long as it lasts.
func (p *plan) bearer(ctx context.Context, location string, fresh func(context.Context) (credentials.Tokens, error)) (transfer.Bearer, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	t, found := p.tokens.For(location)
	if !p.asked || found && !time.Now().Before(t.Expires) { // by the machine's clock, as whoever fetches goes by it
		var err error
		if p.tokens, err = fresh(ctx); err != nil {
			return transfer.Bearer{}, err
		}
		p.asked = true
		t, _ = p.tokens.For(location)
	}
	return transfer.Bearer{Token: t.Secret, Expires: t.Expires}, nil
}

// notCached says in words for people why a file can't be had. An executor waits for as long as it
// is told when to come again.
func notCached(err error) error {
	failure, token := new(transfer.Error), new(credentials.Error)
	switch {
	case errors.Is(err, cache.ErrLate):
		return &problem.Problem{Code: problem.CodeUnavailable, RetryAfter: time.Second, Detail: err.Error()}
	case errors.Is(err, cache.ErrFull):
		return &problem.Problem{Code: problem.CodeUnavailable, RetryAfter: 10 * time.Second, Detail: err.Error()}
	case errors.As(err, &failure) && !transfer.Retryable(err):
		return problem.New(problem.CodeGone, "%v", failure)
	case errors.As(err, &failure):
		return problem.New(problem.CodeUnavailable, "%v", failure)
	case errors.As(err, &token):
		return problem.New(problem.CodeUnavailable, "%v", token)
	}
	return err
}
