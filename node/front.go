package node

import (
	"context"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/federation/software"
	"starling/node/arrays"
	"starling/node/foreign"
	"starling/node/maintenance"
	"starling/node/offers"
	"starling/node/workflow"
)

// Direct accepts the best offer for a request in one step. It routes the steps of workflows and
// arrays to their services.
func (b *Broker) Direct(ctx context.Context, caller identity.Caller, req *ivoa.ExecutionRequest, notices []ivoa.Notice, key string, how offers.Asking) (*ivoa.Session, error) {
	if !caller.Run.IsZero() {
		return b.steps.Direct(ctx, caller, req, notices, key, how)
	}
	if arrays.Wanted(req) != nil {
		return b.arrays.Direct(ctx, caller, req, notices, key, how)
	}
	return b.Sessions.Direct(ctx, caller, req, notices, key, how)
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
func (b *Broker) Maintenance() maintenance.Orders {
	return maintenance.New(b.site, b.Audit, b.booking)
}

// Brokers are the brokers of other makes that this node asks.
func (b *Broker) Brokers() []*foreign.Broker { return b.site.Brokers }

// Software finds the programs that requests name; nil: no service knows any.
func (b *Broker) Software() *software.Finder { return b.site.Software }
