package delivery

import (
	"context"
	"errors"
	"io"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/federation/text"
	"starling/node/credentials"
	"starling/node/problem"
	"starling/node/request/urls"
	"starling/node/store"
)

// opener opens a file that a session has written.
type opener = func(despatch.File) (io.ReadSeekCloser, error)

// sender sends the files of one session in one round.
type sender struct {
	*Service
	session *store.Session
	open    opener
	tokens  tokens
	buckets buckets
	web     web
}

func (svc *Service) senderFor(s *store.Session, open opener) *sender {
	return &sender{Service: svc, session: s, open: open, tokens: tokens{svc: svc, session: s}, web: web{client: svc.client}}
}

// sendAll sends several files. Refused are the places of those that are not taken, whoever sends them
// again, and why says it of the first. The error is one that passes.
func (s *sender) sendAll(ctx context.Context, all []Parcel, places []int) (refused []int, why string, err error) {
	sending, ctx := errgroup.WithContext(ctx)
	sending.SetLimit(atOnce)
	failures := make([]error, len(places))
	for i, place := range places {
		sending.Go(func() error {
			err := about(all[place].File, s.whole(s.deliver(ctx, all[place])))
			if err == nil || passing(err) {
				return err
			}
			failures[i] = err
			return nil
		})
	}
	if err := sending.Wait(); err != nil {
		return nil, "", err
	}
	for i, err := range failures {
		if err == nil {
			continue
		}
		if refused = append(refused, places[i]); why == "" {
			why = text.Line(reasonOf(err), maxReason)
		}
	}
	return refused, why, nil
}

// damaged is what a server says that took a file, and hasn't got it now. That may be tried again.
type damaged struct{ what string }

func (d *damaged) Error() string { return d.what }

// mostDamaged is how often: the same would happen to a large file for days.
const mostDamaged = 3

// about says in an error which file it is about.
func about(f despatch.File, err error) error {
	var told *problem.Problem
	if err == nil || !errors.As(err, &told) || strings.Contains(told.Detail, "/"+f.Name) {
		return err
	}
	named := *told
	named.Detail = "/" + f.Name + ": " + told.Detail
	return &named
}

// deliver sends one file.
func (s *sender) deliver(ctx context.Context, p Parcel) error {
	ctx, cancel := context.WithTimeoutCause(ctx, s.Results.Patience, problem.New(problem.CodeUnavailable, "%s has not taken a file within %s", placeOf(p.Location), s.Results.Patience))
	defer cancel()
	f := source{p.File, s.open}
	at, stored, err := ivoa.ParseStored(p.Location)
	scheme, _, _ := strings.Cut(strings.ToLower(p.Location), "://")
	switch {
	case err != nil:
		return problem.New(problem.CodeInvalid, "%s: %v", shown(p.Location), err)
	case stored && identity.NodeName(at.Node) == s.Name:
		return s.keep(ctx, at, f)
	case stored:
		return s.sendTo(ctx, at, f)
	case scheme == "s3" || strings.HasPrefix(scheme, urls.SchemeS3):
		return s.toBucket(ctx, p.Location, f)
	case scheme == urls.SchemeVOSpace:
		return s.toSpace(ctx, p.Location, f)
	case scheme == urls.SchemeRucio:
		return s.toRucio(ctx, p.Location, f)
	}
	token, err := s.tokens.to(ctx, p.Location)
	if err != nil {
		return err
	}
	return s.web.put(ctx, p.Location, f, token)
}

// whole judges a file that was sent, and has not arrived whole.
func (s *sender) whole(err error) error {
	var broken *damaged
	switch {
	case !errors.As(err, &broken):
		return err
	case s.session.Delivery.Failures >= mostDamaged:
		return problem.New(problem.CodeForbidden, "%s, %d times", broken.what, mostDamaged+1)
	}
	return problem.New(problem.CodeUnavailable, "%s", broken.what)
}

// placeOf names where a file is sent: a host, or a store of a node.
func placeOf(location string) string {
	if at, stored, err := ivoa.ParseStored(location); stored && err == nil {
		return at.Node + "/" + at.Store
	}
	return hostOf(location)
}

// tokens are those with which a session's results are sent, renewed when they end.
type tokens struct {
	svc     *Service
	session *store.Session
	mu      sync.Mutex
	now     credentials.Tokens
	asked   time.Time // zero: they weren't asked for
}

const (
	// margin is how long a token must last when a file is begun.
	margin = time.Minute
	// mostRenewed is how often an issuer is asked for new ones.
	mostRenewed = 10 * time.Second
)

// to is the token with which something is written to a URL; empty: it takes none.
func (t *tokens) to(ctx context.Context, location string) (identity.Secret, error) {
	if !t.session.Lent {
		return identity.Secret{}, nil
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	now := t.svc.Now().Time()
	found, is := t.now.ToWrite(location)
	if t.asked.IsZero() || is && found.Expires.Before(now.Add(margin)) && now.Sub(t.asked) > mostRenewed {
		fresh, err := t.svc.dispatch.Tokens(ctx, t.session)
		var failure *credentials.Error
		switch {
		case errors.As(err, &failure) && failure.Passing():
			return identity.Secret{}, problem.New(problem.CodeUnavailable, "%v", failure)
		case errors.As(err, &failure):
			return identity.Secret{}, problem.New(problem.CodeForbidden, "%v; `starling send` gets a new one", failure)
		case err != nil:
			return identity.Secret{}, err
		}
		t.now, t.asked = fresh, now
		found, _ = t.now.ToWrite(location)
	}
	return found.Secret, nil
}
