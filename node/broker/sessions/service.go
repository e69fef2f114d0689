// Package sessions is what a user does with offers and sessions: accept and cancel them,
// watch them, read what they wrote, and connect to what runs in them.
package sessions

import (
	"context"
	"sync"
	"sync/atomic"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/audit"
	"starling/node/billing"
	"starling/node/broker/booking"
	"starling/node/broker/dispatch"
	"starling/node/broker/offers"
	"starling/node/engine"
	"starling/node/site"
	"starling/node/store"
	"starling/node/worker"
)

// Service looks after sessions on behalf of their users.
type Service struct {
	*site.Node
	// Submitter and Quote must be set before the first call.
	Submitter Submitter
	// Quote returns today's price of a deferred job, or of one run of an array.
	Quote func(ctx context.Context, was, changed *store.Session) ([]store.Amount, error)

	audit    *audit.Service
	billing  *billing.Service
	booking  *booking.Service
	dispatch *dispatch.Service
	offers   *offers.Service
	memory   engine.State[state]
	claims   site.Claims // idempotency keys in use
	// forgotten are the sessions that ended here and aren't in the store, the newest first.
	forgotten atomic.Pointer[[][16]byte]
	leaving   sync.Map // session ids and their epochs; see NoteLeaving
	extender  *worker.Worker[identity.UUID]
}

// Submitter is the controller that submits the runs of arrays.
type Submitter interface {
	// ClaimRun returns the request of a run, and keeps the run from being submitted until release is called. If the
	// array calls it pending after that, no site has it.
	ClaimRun(ctx context.Context, array *store.Session, position int, name string) (request *ivoa.ExecutionRequest, release func(), err error)
	// AddRun notes that a pending run has got a session.
	AddRun(tx *engine.Tx, array *store.Session, position int, run store.Run)
	// ActiveRuns returns the runs that were accepted and haven't ended, and how many of them wait. Those come first.
	ActiveRuns(tx *engine.Tx, array identity.UUID) (runs []store.Run, waiting int)
	// WaitsOfRuns says what the runs at this site wait for.
	WaitsOfRuns(tx *engine.Tx, array identity.UUID) RunWaits
	// ConfirmRuns waits for the runs that are being submitted, and counts those that sites have accepted. The error names
	// a run for which that is unknown.
	ConfirmRuns(ctx context.Context, array identity.UUID) error
	// IsLost reports whether a run's site will never report it.
	IsLost(ctx context.Context, array, run identity.UUID) bool
	// ForgetRuns must precede a change that resets Array.RunRows. It does nothing for other sessions.
	ForgetRuns(tx *engine.Tx, s *store.Session)
}

type state struct {
	links map[identity.UUID][]link // that have not been used, by session
}

// New returns a service.
func New(node *site.Node, audit *audit.Service, billing *billing.Service, booking *booking.Service, dispatch *dispatch.Service, offers *offers.Service) *Service {
	svc := &Service{Node: node, audit: audit, billing: billing, booking: booking, dispatch: dispatch, offers: offers}
	svc.extender = site.NewJobWorker(node, site.ByID, svc.goOn, worker.Options[identity.UUID]{Name: "extend"})
	dispatch.OnEnding = svc.extender.Add
	return svc
}

func (svc *Service) state(tx *engine.Tx) *state { return svc.memory.In(tx) }

// Reset forgets all links, which are good for a minute only.
func (svc *Service) Reset(tx *engine.Tx) {
	*svc.state(tx) = state{links: map[identity.UUID][]link{}}
}

// Links is how many sessions have links that were not used.
func (svc *Service) Links(tx *engine.Tx) int { return len(svc.state(tx).links) }
