package stageout

import (
	"context"
	"errors"
	"strings"
	"sync"
	"time"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/request"
	"starling/node/credentials"
	"starling/node/data/tree"
	"starling/node/problem"
	"starling/node/site"
	"starling/node/store"
	"starling/node/worker"
)

// sender sends the results of one session in one round.
type sender struct {
	*Service
	session *store.Session
	results *results
	targets map[storeName]*target
	tokens  tokens
	buckets buckets
	web     web
	// datasets are those in Rucio that were made in this round.
	datasets map[site.RucioGroup]bool
}

func (svc *Service) senderFor(s *store.Session, results *results) *sender {
	return &sender{
		Service: svc, session: s, results: results, targets: map[storeName]*target{}, datasets: map[site.RucioGroup]bool{},
		tokens: tokens{svc: svc, session: s}, web: web{client: svc.client},
	}
}

// item is a parcel on its way.
type item struct {
	Parcel
	place int // in the plan
	// target is the store to which it is sent, at this path and within this directory; nil: a URL.
	target    *target
	path, dir string
	// rucio is where in Rucio it is registered, with the path as its name; zero: nowhere.
	rucio site.RucioGroup
	// err is why it wasn't sent, and wouldn't be at another try.
	err error
}

// unheld is the error of an entry that its target can't hold. It says what the entry is.
type unheld string

func (u unheld) Error() string { return string(u) }

const errNoDirectories = unheld("an empty directory")

// prepare finds out how a parcel is sent. The error is one that passes.
func (s *sender) prepare(ctx context.Context, p Parcel, place int) (*item, error) {
	it := &item{Parcel: p, place: place}
	err := s.aim(ctx, it)
	if err == nil {
		err = s.aimAtRucio(it)
	}
	switch {
	case err != nil:
	case it.Kind == tree.Omitted:
		err = unheld(it.Reason)
	case it.Kind == tree.Link && !it.keepsAll():
		err = s.follow(it)
	}
	if err != nil && passing(err) {
		return nil, err
	}
	it.err = about(it.Entry, err)
	return it, nil
}

// keepsAll reports whether an item's target holds links, modes and times.
func (it *item) keepsAll() bool { return it.target != nil && it.target.Links }

// follow puts the file that a link leads to in the link's place.
func (s *sender) follow(it *item) error {
	e, found, err := tree.Resolve(s.results, it.Path)
	if err != nil {
		return err
	}
	if !found || e.Kind != tree.File {
		return unheld("a link to " + it.Target)
	}
	it.link, it.Entry = it.Path, e
	return nil
}

// sendEach sends items one by one, several at a time. The error is one that passes.
func (s *sender) sendEach(ctx context.Context, items []*item) error {
	sending, ctx := worker.WithContext(ctx)
	sending.SetLimit(atOnce)
	for _, it := range items {
		if it.err != nil {
			continue
		}
		sending.Try(func() error {
			err := about(it.Entry, s.whole(s.deliver(ctx, it)))
			if err != nil && passing(err) {
				return err
			}
			it.err = err
			return nil
		})
	}
	return sending.Wait()
}

// damaged is what a server says that took a file, and hasn't got it now. That may be tried again.
type damaged struct{ what string }

func (d *damaged) Error() string { return d.what }

// mostDamaged is how often: the same would happen to a large file for days.
const mostDamaged = 3

// about says in an error which file it is about.
func about(e tree.Entry, err error) error {
	var told *problem.Problem
	if err == nil || !errors.As(err, &told) || strings.Contains(told.Detail, "/"+e.Name()) {
		return err
	}
	named := *told
	named.Detail = "/" + e.Name() + ": " + told.Detail
	return &named
}

// patiently bounds the time that a target may take for one request.
func (s *sender) patiently(ctx context.Context, place string) (context.Context, context.CancelFunc) {
	return context.WithTimeoutCause(ctx, s.Results.Patience, problem.New(problem.CodeUnavailable, "%s didn't accept a file within %s", place, s.Results.Patience))
}

// deliver sends one file or empty directory to a target that takes no archives.
func (s *sender) deliver(ctx context.Context, it *item) error {
	ctx, cancel := s.patiently(ctx, placeOf(it.Location))
	defer cancel()
	f, url := source{it.Entry, s.results.Open}, it.Location.Unredacted()
	switch scheme, _, _ := strings.Cut(strings.ToLower(url), "://"); {
	case it.target != nil:
		return s.sendFile(ctx, it, f)
	case scheme == "s3" || strings.HasPrefix(scheme, request.SchemeS3):
		return s.toBucket(ctx, it.Location, f)
	case scheme == request.SchemeVOSpace:
		return s.toSpace(ctx, url, f)
	}
	token, err := s.tokens.to(ctx, url)
	if err != nil {
		return err
	}
	if it.Kind == tree.Directory {
		return s.web.putDirectory(ctx, url, token)
	}
	return s.web.put(ctx, url, f, token)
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
func placeOf(location ivoa.Location) string {
	if at, stored := location.Stored(); stored {
		return at.Node + "/" + at.Store
	}
	return hostOf(location.String())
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
			return identity.Secret{}, problem.New(problem.CodeForbidden, "%v; `starling send` gets a new token", failure)
		case err != nil:
			return identity.Secret{}, err
		}
		t.now, t.asked = fresh, now
		found, _ = t.now.ToWrite(location)
	}
	return found.Secret, nil
}
