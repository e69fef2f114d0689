package stageout

import (
	"context"
	"errors"
	"net/url"
	"time"

	"starling/federation/identity"
	"starling/node/data/catalogue/vospace"
	"starling/node/data/tree"
	"starling/node/problem"
)

// negotiating is how long a VOSpace may take to say where a file can be put.
const negotiating = 2 * time.Minute

// toSpace puts a file or an empty directory into a VOSpace.
func (s *sender) toSpace(ctx context.Context, location string, f source) error {
	u, err := url.Parse(location)
	if err != nil {
		return problem.New(problem.CodeInvalid, "the location of a result is not a URL")
	}
	service := s.Results.VOSpace(u.Host)
	if service == "" {
		return problem.New(problem.CodeNotFound, "this site doesn't know the VOSpace %s (results.vospaces)", u.Host)
	}
	token, err := s.tokens.to(ctx, s.ServiceOf(location))
	if err != nil {
		return err
	}
	client := &vospace.Client{URL: service, HTTP: s.client, Token: token}
	asking, cancel := context.WithTimeout(ctx, negotiating)
	defer cancel()
	if f.Kind == tree.Directory {
		return spaceError(asking, u.Host, client.MakeDirectory(asking, location))
	}
	endpoints, err := client.Push(asking, location, f.Size)
	if err != nil {
		return spaceError(asking, u.Host, err)
	}
	for _, e := range endpoints {
		shown := identity.Secret{}
		if e.Token {
			if shown, err = s.tokenAt(ctx, e.URL, service, token); err != nil {
				return err
			}
		}
		if err = s.web.put(ctx, e.URL, f, shown); err == nil {
			return nil
		}
	}
	return err
}

// spaceError says what an error of a VOSpace means.
func spaceError(ctx context.Context, host string, err error) error {
	var refusal *vospace.Refusal
	switch {
	case err == nil:
		return nil
	case !errors.As(err, &refusal):
		return unsent(ctx, host, err)
	case refusal.Passing():
		return problem.New(problem.CodeUnavailable, "%s answers %v", host, refusal)
	}
	return problem.New(problem.CodeForbidden, "%s answers %v", host, refusal)
}

// tokenAt is the one for a URL that a VOSpace has named: its own at its own host, and elsewhere
// only one that is for there.
func (s *sender) tokenAt(ctx context.Context, location, service string, token identity.Secret) (identity.Secret, error) {
	there, err := url.Parse(location)
	own, _ := url.Parse(service)
	if err == nil && there.Scheme == own.Scheme && there.Host == own.Host {
		return token, nil
	}
	return s.tokens.to(ctx, location)
}
