package stageout

import (
	"context"
	"errors"
	"io"
	"net/url"
	"strings"

	"starling/federation/catalogue/rucio"
	"starling/federation/identity"
	"starling/federation/outbound"
	"starling/node/data/tree"
	"starling/node/problem"
)

// toRucio has a file stored at one of the site's storage elements, and registered.
func (s *sender) toRucio(ctx context.Context, location string, f source) error {
	if f.Kind == tree.Directory {
		return errNoDirectories
	}
	u, err := url.Parse(location)
	if err != nil {
		return problem.New(problem.CodeInvalid, "the location of a result is no URL")
	}
	service := s.RucioAt(u.Host)
	if service == nil {
		return problem.New(problem.CodeNotFound, "this site sends nothing to Rucio at %s", u.Host)
	}
	scope, name, _ := strings.Cut(strings.TrimPrefix(u.Path, "/"), "/")
	tokens := func(ctx context.Context, at string) (identity.Secret, error) {
		if strings.TrimRight(at, "/") == service.URL {
			return s.tokens.to(ctx, s.ServiceOf(location))
		}
		return s.tokens.to(ctx, at)
	}
	err = service.Upload(ctx, tokens, rucio.Upload{
		Element: service.Element, Scope: scope, Name: name, Dataset: u.Query().Get("dataset"), Bytes: f.Size,
		Open: func() (io.ReadCloser, error) { return f.body(nil) },
	})
	if errors.Is(err, rucio.ErrRefused) || outbound.Permanent(err) != nil {
		return problem.New(problem.CodeForbidden, "%v", err)
	}
	return err
}
