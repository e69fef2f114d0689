package node

import (
	"context"
	"fmt"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/admission"
	"starling/node/broker/booking"
	"starling/node/broker/offers"
	"starling/node/broker/sessions"
	"starling/node/data/software"
	"starling/node/foreign"
	"starling/node/problem"
	"starling/node/workflow"
)

// Direct accepts the best offer for a request in one step. It routes the steps of workflows and
// arrays to their services.
func (b *Broker) Direct(ctx context.Context, caller identity.Caller, req *ivoa.ExecutionRequest, notices []ivoa.Notice, key string, how offers.Asking) (*ivoa.Session, error) {
	if err := checkName(caller, req); err != nil {
		return nil, err
	}
	if !caller.Run.IsZero() {
		return b.steps.Direct(ctx, caller, req, notices, key, how)
	}
	return b.admission.Direct(ctx, caller, req, notices, key, how)
}

// Ask answers a request with offers.
func (b *Broker) Ask(ctx context.Context, caller identity.Caller, req *ivoa.ExecutionRequest, notices []ivoa.Notice, how offers.Asking) (*ivoa.OfferSet, error) {
	if err := checkName(caller, req); err != nil {
		return nil, err
	}
	return b.admission.Ask(ctx, caller, req, notices, how)
}

// maxName bounds the name of a new job, in bytes: every list and the index repeat it.
const maxName = 2000

// checkName applies maxName at the node that the user asks, so older jobs can still move, and runs can add their index.
func checkName(caller identity.Caller, req *ivoa.ExecutionRequest) error {
	if req.Executable == nil || len(caller.Via) > 0 || len(req.Executable.Base().Name()) <= maxName {
		return nil
	}
	return &problem.Problem{Code: problem.CodeInvalid, Field: "/executable/meta/name",
		Detail: fmt.Sprintf("the job's name has %d bytes; shorten it to at most %d", len(req.Executable.Base().Name()), maxName)}
}

// OfferSet returns the answer to an earlier Ask.
func (b *Broker) OfferSet(ctx context.Context, caller identity.Caller, id identity.UUID) (*ivoa.OfferSet, error) {
	return b.Sessions.OfferSet(ctx, caller, id)
}

// Submission returns how the caller's session was submitted.
func (b *Broker) Submission(ctx context.Context, caller identity.Caller, id identity.UUID) (*sessions.Submission, error) {
	return b.Sessions.Submission(ctx, caller, id)
}

// Rerun submits a session again.
func (b *Broker) Rerun(ctx context.Context, caller identity.Caller, id identity.UUID, sub *sessions.Submission, again admission.Again, key string) (*ivoa.Session, error) {
	return b.admission.Rerun(ctx, caller, id, sub, again, key)
}

// StepRefused records at a run why one of its steps wasn't accepted.
func (b *Broker) StepRefused(run identity.Run, name, reason string) {
	b.steps.Refused(run, name, reason)
}

// EngineOf returns the caller behind the token of a workflow engine: its user, restricted to that
// run. It reports whether the token is an engine's at all.
func (b *Broker) EngineOf(token string) (caller identity.Caller, is bool, err error) {
	if !workflow.IsToken(token) {
		return caller, false, nil
	}
	caller, err = b.steps.Caller(token)
	return caller, true, err
}

// Maintenance takes executors, or the whole node, out of service for a time.
func (b *Broker) Maintenance() booking.MaintenanceOrders {
	return booking.NewMaintenance(b.site, b.Audit, b.booking)
}

// Brokers are the brokers of other makes that this node asks.
func (b *Broker) Brokers() []*foreign.Broker { return b.site.Brokers }

// Software finds the programs that requests name; nil: no service knows any.
func (b *Broker) Software() *software.Finder { return b.site.Software }
