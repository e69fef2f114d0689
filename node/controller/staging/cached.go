package staging

import (
	"context"
	"errors"
	"time"

	"starling/node/credentials"
	"starling/node/data/cache"
	"starling/node/data/transfer"
	"starling/node/problem"
	"starling/node/store"
)

// Data that many sessions read come by way of the site's cache.

// cached opens what an action fetches by way of the site's cache.
func (svc *Service) cached(ctx context.Context, s *store.Session, action string) (*File, error) {
	p, err := svc.planOf(s)
	if err != nil {
		return nil, err
	}
	inputs, _, err := svc.inputs(ctx, s, p, action, 1)
	if err != nil {
		return nil, err
	}
	wanted := inputs[0].Stage
	if svc.node.Cache == nil || wanted.Here || wanted.Location == "" {
		return nil, noInput(action)
	}
	soon, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	file, err := svc.node.Cache.Open(soon, ctx, cache.WantOf(wanted), cache.Reader{
		User: string(s.Owners.User.ID), Attempt: s.Attempt.Ref.String(),
		Bearer: func(ctx context.Context) (transfer.Bearer, error) {
			tokens, err := svc.tokensOf(ctx, s, p)
			if err != nil {
				return transfer.Bearer{}, err
			}
			t, _, err := p.storage.For(ctx, tokens, wanted.Location)
			return transfer.Bearer{Token: t.Secret, Expires: t.Expires}, err
		},
	})
	if err != nil {
		return nil, notCached(err)
	}
	return &File{ReadSeekCloser: file, Version: file.Version}, nil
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
