// Package load is users and executors at work in a federation, and the record of all that
// they were told. Package check holds the sites to what the record says.
//
// A load knows a site by its name and URL, so that it is the same for processes and for
// containers; whatever befalls the sites meanwhile is somebody else's doing. Users
// (users.go) ask for offers and take them at any site, read what is theirs, cancel, come too
// late, and pry. Executors (executor.go) poll for work, report and complete it. At every
// site somebody writes and reads what only a majority can (strong.go). One user submits
// arrays, and jobs that wait for them (chains.go).
//
// Whoever gets no answer asks the next site, with the same Idempotency-Key. Times in the
// record are since the load began, by a clock that never leaps.
package load

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"starling/federation/backoff"
	"starling/federation/identity"
)

// Options say what a load is.
type Options struct {
	Sites []Site
	// Seed decides what users and executors draw, though not what the sites make of it.
	Seed uint64
	// Rate is how many operations users begin in a second, as long as they are answered.
	Rate float64
	// Pace is how long strong writers wait after each answer.
	Pace time.Duration
	// ChainInterval is the time between chains; 0: there are none. They need sites that run processes.
	ChainInterval time.Duration
	// Forget keeps figures and no record: for loads of hours.
	Forget bool
}

// Site is a node, as users and executors reach it.
type Site struct {
	Name string
	URL  string // without a trailing slash
	// Client trusts the site's certificate. Every request has a time limit of its own.
	Client *http.Client
	// Token makes a bearer token that is good at the site for as long as the load lasts.
	Token func(who Person) (string, error)
}

// Person is somebody with a token. The same name is the same user at all sites.
type Person struct {
	Name  string
	Roles []identity.Role
}

// The people of a load, beside its users.
var (
	Operator   = Person{"load-operator", []identity.Role{identity.RoleUser, identity.RoleOperator, identity.RoleAuditor}}
	accountant = Person{"load-accountant", []identity.Role{identity.RoleAccountant}}
	// Executor is who all executors are.
	Executor = Person{"load-executor", []identity.Role{identity.RoleExecutor}}
	// stranger owns nothing.
	stranger = Person{"load-stranger", []identity.Role{identity.RoleUser}}
)

const (
	UserPrefix = "load-user-"
	users      = 8
	// visitors is how many of them are there at a time: everybody has several windows open.
	visitors = 24
	// patience is how long one site may take to answer before the next one is asked.
	patience = 5 * time.Second
)

// Load is users and executors at work.
type Load struct {
	Options
	journal journal
	known   known
	tokens  sync.Map // by site and person
	loss    atomic.Pointer[Loss]

	using, working   context.Context // end when users, and executors, go home
	goHome, stopWork context.CancelFunc
	visits, workers  sync.WaitGroup
}

// Start registers executors at all sites, gives users their budgets, and has users come.
// Every site must answer until then.
func Start(ctx context.Context, o Options) (*Load, error) {
	l := &Load{Options: o, journal: newJournal(o)}
	l.using, l.goHome = context.WithCancel(context.WithoutCancel(ctx))
	l.working, l.stopWork = context.WithCancel(context.WithoutCancel(ctx))
	if err := l.giveBudgets(ctx); err != nil {
		return nil, err
	}
	if err := l.startExecutors(ctx); err != nil {
		l.stopWork()
		l.workers.Wait()
		return nil, err
	}
	for site := range o.Sites {
		l.visits.Go(func() { l.writeStrongly(site) })
		l.visits.Go(func() { l.readStrongly(site) })
	}
	for number := range visitors {
		l.visits.Go(func() { l.visit(l.draw(1, number)) })
	}
	if o.ChainInterval > 0 {
		l.visits.Go(l.submitChains)
	}
	return l, nil
}

// Now is how long ago the load began.
func (l *Load) Now() time.Duration { return l.journal.now() }

// Figures are what the load has come to until now.
func (l *Load) Figures() Figures { return l.journal.sum() }

// GoesOn waits until users, executors and strong writers have been answered some more.
func (l *Load) GoesOn(ctx context.Context) error {
	const more = 10
	before := l.Figures().Answered
	for _, kind := range []Kind{Accept, Complete, Allocate} {
		for l.Figures().Answered[kind] < before[kind]+more {
			if !backoff.Sleep(ctx, 10*time.Millisecond) {
				return fmt.Errorf("the load doesn't go on: %d answers to %s: %w", l.Figures().Answered[kind]-before[kind], kind, context.Cause(ctx))
			}
		}
	}
	return nil
}

// Stop sends the users home, waits until what was accepted has ended, or the context has,
// and then ends the executors. The record is whole from then on.
func (l *Load) Stop(ctx context.Context) (*Record, error) {
	defer context.AfterFunc(ctx, l.stopWork)()
	l.goHome()
	l.visits.Wait()
	l.cancelAgain()
	err := l.awaitEnds(ctx)
	l.stopWork()
	l.workers.Wait()
	l.journal.record.Length = l.Now()
	return &l.journal.record, err
}

// awaitEnds waits until no session that was accepted is still to end, as all sites tell.
func (l *Load) awaitEnds(ctx context.Context) error {
	const open = "/sessions?limit=1&parts=true&phase=ACCEPTED&phase=WAITING&phase=PREPARING&phase=AVAILABLE&phase=RUNNING&phase=RELEASING"
	for left := true; left; backoff.Sleep(ctx, 100*time.Millisecond) {
		o := l.do(ctx, request{
			kind: Look, who: Operator, method: "GET", path: open, sites: l.from(0),
			read: func(_ *Op, body []byte) {
				list := decode[struct{ Sessions, Messages []json.RawMessage }](body)
				left = len(list.Sessions)+len(list.Messages) > 0 // a message says whose are missing
			},
		})
		if ctx.Err() != nil {
			return fmt.Errorf("wait for the sessions to end: %w: %s", ctx.Err(), o.Error)
		}
	}
	return nil
}

// draw is a source of chance of its own for each user, writer and executor.
func (l *Load) draw(kind, number int) *rand.Rand {
	return rand.New(rand.NewPCG(l.Seed, uint64(kind)<<32|uint64(number)))
}

// user is one of the people who own sessions.
func user(number int) Person {
	return Person{fmt.Sprintf("%s%d", UserPrefix, number+1), []identity.Role{identity.RoleUser}}
}
