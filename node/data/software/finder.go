package software

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"starling/api/wire"
	"starling/federation/answers"
	"starling/federation/identity"
)

// Known is a service under the name with which the names of its software begin.
type Known struct {
	Name    string
	Service Service
	// Token gets the token with which the service is asked for a user; nil: it wants none. What it
	// says then is for that user alone.
	Token func(ctx context.Context, caller identity.Caller) (identity.Secret, error)
}

// Options is what a Finder is made of.
type Options struct {
	Services []Known
	// Patience is how long a user waits for a service; 0: 2 s.
	Patience time.Duration
	Now      func() time.Time // nil: time.Now
	Log      *slog.Logger
}

const (
	patience = 2 * time.Second
	// fresh is how long an answer is as good as a new one.
	fresh = 10 * time.Minute
	// pause is how long a service is left alone that has failed: nobody waits for it meanwhile.
	pause = 30 * time.Second
	// longest is how long a service may take for an answer, which serves the next who ask.
	longest = 30 * time.Second
	// mostUnder is how many questions may be under way at once.
	mostUnder = 64
	// mostKept bounds what is kept of all answers, in programs: some hundred bytes each.
	mostKept = 100_000
)

// Finder asks the services, and remembers what they say. It is safe for concurrent use. A nil
// Finder knows no services.
type Finder struct {
	Options
	answers *answers.Keeper[question, list]
}

// question is what was asked, and for whom where that matters.
type question struct{ service, user, text string }

// list is what a service has said to a question.
type list struct {
	programs []wire.Program
	more     bool
}

// NewFinder returns a finder, which Close ends.
func NewFinder(o Options) *Finder {
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Patience == 0 {
		o.Patience = patience
	}
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	return &Finder{o, answers.New[question](answers.Options[list]{
		Patience: o.Patience, Longest: longest, Fresh: fresh, Pause: pause, MostUnder: mostUnder, MostKept: mostKept,
		Weight: func(l list) int { return len(l.programs) }, Now: o.Now,
	})}
}

// Close ends the questions that are under way, and waits for them.
func (f *Finder) Close() { f.answers.Close() }

// Late says that a service didn't answer, and what it said last is used.
type Late struct {
	Service string
	At      time.Time // when it said that
	Cause   error
}

// Error implements error.
func (l *Late) Error() string {
	return fmt.Sprintf("%s: %v; this is what it said at %s", l.Service, l.Cause, l.At.UTC().Format("2006-01-02 15:04 UTC"))
}

// ErrNoService says that nobody can be asked.
var ErrNoService = errors.New("no such service is asked for software here; the node's operator can name it (software)")

// errNoCatalogue is for users, who can do without one.
var errNoCatalogue = errors.New("this node has no catalogue of software; name an image in full, as in --image docker.io/library/python:3")

// errSlow says that a service is still busy with a question.
var errSlow = errors.New("it hasn't answered yet; ask again in a moment")

// Search finds programs in whose names or descriptions a text stands: by name, and the newest version first.
// Notes say what is missing, and why.
func (f *Finder) Search(ctx context.Context, caller identity.Caller, text string) (found []wire.Program, notes []error) {
	if f == nil {
		return nil, []error{errNoCatalogue}
	}
	lists, errs := make([][]wire.Program, len(f.Services)), make([]error, 2*len(f.Services))
	var all sync.WaitGroup
	for i, service := range f.Services {
		all.Go(func() {
			var more bool
			lists[i], more, errs[2*i] = f.find(ctx, caller, service, strings.ToLower(text))
			if more {
				errs[2*i+1] = fmt.Errorf("%s: it knows more than these: search for a longer part of the name", service.Name)
			}
		})
	}
	all.Wait()
	found = slices.Concat(lists...)
	slices.SortStableFunc(found, func(a, b wire.Program) int {
		return cmp.Or(strings.Compare(a.Name, b.Name), CompareVersions(b.Version, a.Version))
	})
	return found, slices.DeleteFunc(errs, func(err error) bool { return err == nil })
}

// find is Search at one service. Most services say everything at once, so that all names are known
// when they are down. The error is a *Late where there is an answer all the same.
func (f *Finder) find(ctx context.Context, caller identity.Caller, of Known, text string) (found []wire.Program, more bool, err error) {
	all, more, err := f.ask(ctx, caller, of, "")
	if more && text != "" {
		all, more, err = f.ask(ctx, caller, of, text)
	}
	for _, p := range all {
		if mentions(p, text) {
			found = append(found, p)
		}
	}
	return found, more, err
}

// ask returns what a service says to a question, or has said. It waits for a short time only: the
// question goes on after that, and whoever asks next has the answer.
func (f *Finder) ask(ctx context.Context, caller identity.Caller, of Known, text string) ([]wire.Program, bool, error) {
	q := question{service: of.Name, text: text}
	if of.Token != nil {
		q.user = caller.User
	}
	said := f.answers.Ask(q, func(ctx context.Context) (list, error) { return f.learn(ctx, caller, of, text) })(ctx)
	if errors.Is(said.Err, answers.ErrLate) {
		said.Err = errSlow
	}
	switch {
	case said.Err == nil:
		return said.Value.programs, said.Value.more, nil
	case said.At.IsZero():
		return nil, false, fmt.Errorf("%s: %w", of.Name, said.Err)
	}
	return said.Value.programs, said.Value.more, &Late{Service: of.Name, At: said.At, Cause: said.Err}
}

// learn asks a service.
func (f *Finder) learn(ctx context.Context, caller identity.Caller, of Known, text string) (said list, err error) {
	var token identity.Secret
	if of.Token != nil {
		token, err = of.Token(ctx, caller)
	}
	if err == nil {
		said.programs, said.more, err = of.Service.Find(ctx, text, token)
	}
	if err != nil && !errors.Is(ctx.Err(), context.Canceled) {
		f.Log.Warn("a software service doesn't answer", "service", of.Name, "reason", err)
		err = plain(err)
	}
	return said, err
}

// plain is an error without the addresses of the site's network.
func plain(err error) error {
	var refused *Refused
	var way *url.Error
	switch {
	case errors.As(err, &refused):
		return refused
	case errors.Is(err, context.DeadlineExceeded):
		return errors.New("it takes too long to answer")
	case errors.As(err, &way):
		return errors.New("it can't be reached")
	}
	return err
}

// Register has a service list an image; "" is the first that takes any. It returns which did.
func (f *Finder) Register(ctx context.Context, caller identity.Caller, service, image string) (string, error) {
	if f == nil {
		return "", ErrNoService
	}
	err := ErrNoService
	ctx, cancel := context.WithTimeout(ctx, longest)
	defer cancel()
	for _, of := range f.Services {
		if service != "" && service != of.Name {
			continue
		}
		if err = f.register(ctx, caller, of, image); err == nil {
			return of.Name, nil
		}
		err = fmt.Errorf("%s: %w", of.Name, err)
		if !errors.Is(err, ErrNoRegistration) {
			break
		}
	}
	return "", err
}

func (f *Finder) register(ctx context.Context, caller identity.Caller, of Known, image string) (err error) {
	var token identity.Secret
	if of.Token != nil {
		if token, err = of.Token(ctx, caller); err != nil {
			return err
		}
	}
	if err := of.Service.Register(ctx, image, token); err != nil {
		return plain(err)
	}
	f.answers.Renew(func(q question) bool { return q.service == of.Name }) // the image isn't in there
	return nil
}
