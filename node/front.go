package node

import (
	"context"
	"io"
	"time"

	"starling/api/ivoa"
	"starling/federation/fanout"
	"starling/federation/identity"
	"starling/federation/software"
	"starling/node/arrays"
	"starling/node/chronicle"
	"starling/node/events"
	"starling/node/maintenance"
	"starling/node/offers"
	"starling/node/sessions"
	"starling/node/workflow"
)

// Ask answers a request with offers, which are held until they expire, or with NO and the
// reasons.
func (b *Broker) Ask(ctx context.Context, caller identity.Caller, req *ivoa.ExecutionRequest, notices []ivoa.Notice, how offers.Asking) (*ivoa.OfferSet, error) {
	return b.sessions.Ask(ctx, caller, req, notices, how)
}

// Direct asks and accepts the best offer in one step, here or at another node; or an array.
func (b *Broker) Direct(ctx context.Context, caller identity.Caller, req *ivoa.ExecutionRequest, notices []ivoa.Notice, key string, how offers.Asking) (*ivoa.Session, error) {
	if !caller.Run.IsZero() {
		return b.steps.Direct(ctx, caller, req, notices, key, how)
	}
	if arrays.Wanted(req) != nil {
		return b.arrays.Direct(ctx, caller, req, notices, key, how)
	}
	return b.sessions.Direct(ctx, caller, req, notices, key, how)
}

// EngineOf is on whose behalf the engine of a workflow asks that shows a token: its user, for
// that run alone.
// It reports whether the token is of an engine at all.
func (b *Broker) EngineOf(token string) (caller identity.Caller, is bool, err error) {
	if !workflow.IsToken(token) {
		return caller, false, nil
	}
	caller, err = b.steps.Caller(token)
	return caller, true, err
}

// OfferSet returns an offer set that the caller may see.
func (b *Broker) OfferSet(ctx context.Context, caller identity.Caller, id identity.UUID) (*ivoa.OfferSet, error) {
	return b.sessions.OfferSet(ctx, caller, id)
}

// Whereabouts says where data are that somebody has named, and how far from each site.
func (b *Broker) Whereabouts(ctx context.Context, caller identity.Caller, names []string, data []ivoa.DataResource) []offers.Whereabouts {
	return b.offers.Whereabouts(ctx, caller, names, data)
}

// CheckPolicy says what the site's policy makes of a request without asking for offers.
func (b *Broker) CheckPolicy(ctx context.Context, caller identity.Caller, whom offers.PolicySubject, req *ivoa.ExecutionRequest, notices []ivoa.Notice, at time.Time) (*PolicyCheck, error) {
	return b.explain.CheckPolicy(ctx, caller, whom, req, notices, at)
}

// Session returns a session that the caller may see, as it is stored.
func (b *Broker) Session(ctx context.Context, caller identity.Caller, id identity.UUID) (*ivoa.Session, error) {
	return b.sessions.Session(ctx, caller, id)
}

// Update changes a session as its owner asks.
func (b *Broker) Update(ctx context.Context, caller identity.Caller, id identity.UUID, update ivoa.Update, key string) (*ivoa.Session, error) {
	return b.sessions.Update(ctx, caller, id, update, key)
}

// Explanation tells what became of a session that the caller may see, and why it waited.
func (b *Broker) Explanation(ctx context.Context, caller identity.Caller, id identity.UUID) (*chronicle.Explanation, error) {
	return b.explain.Explanation(ctx, caller, id)
}

// Sessions lists sessions that the caller may see, wherever they are, newest first, from a
// cursor that an earlier page gave.
func (b *Broker) Sessions(ctx context.Context, caller identity.Caller, filter SessionFilter, cursor string, limit int) (SessionPage, error) {
	return b.sessions.Sessions(ctx, caller, filter, cursor, limit)
}

// Events tells what happened to a session after a sequence number, and then what happens.
func (b *Broker) Events(ctx context.Context, caller identity.Caller, id identity.UUID, after uint64) (<-chan events.Event, error) {
	return b.sessions.Events(ctx, caller, id, after)
}

// Results opens the tree that a session has written. The caller closes it.
func (b *Broker) Results(ctx context.Context, caller identity.Caller, id identity.UUID, attempt ...identity.UUID) (*sessions.Results, error) {
	return b.sessions.Results(ctx, caller, id, attempt...)
}

// ListFiles lists at most limit results of a session that come after a path.
func (b *Broker) ListFiles(ctx context.Context, caller identity.Caller, id identity.UUID, after string, limit int, attempt ...identity.UUID) (sessions.Listing, error) {
	return b.sessions.List(ctx, caller, id, after, limit, attempt...)
}

// OpenFile opens a session's output file by the name that Files gives it.
func (b *Broker) OpenFile(ctx context.Context, caller identity.Caller, id identity.UUID, name string, attempt ...identity.UUID) (io.ReadSeekCloser, File, error) {
	return b.sessions.OpenFile(ctx, caller, id, name, attempt...)
}

// OpenOutput opens what a session's program has printed.
func (b *Broker) OpenOutput(ctx context.Context, caller identity.Caller, id identity.UUID, role string, attempt ...identity.UUID) (io.ReadSeekCloser, File, error) {
	return b.sessions.OpenOutput(ctx, caller, id, role, attempt...)
}

// SendResults has the results of a session sent that have not arrived.
func (b *Broker) SendResults(ctx context.Context, caller identity.Caller, id identity.UUID) (*ivoa.Session, error) {
	return sessions.SendResults(ctx, b.sessions, caller, id)
}

// Connect returns where a connector leads, for the session's owner and the site's
// operators.
func (b *Broker) Connect(ctx context.Context, caller identity.Caller, id identity.UUID, name string) (Target, error) {
	return b.sessions.Connect(ctx, caller, id, name)
}

// Link makes a one-time way into a connector, for those who may use it.
func (b *Broker) Link(ctx context.Context, caller identity.Caller, id identity.UUID, name string) (secret string, expires time.Time, err error) {
	return b.sessions.Link(ctx, caller, id, name)
}

// Enter uses a link up, and returns a grant.
func (b *Broker) Enter(ctx context.Context, id identity.UUID, name, secret string) (grant string, err error) {
	return b.sessions.Enter(ctx, id, name, secret)
}

// ConnectGranted is Connect for who shows a grant instead of a token.
func (b *Broker) ConnectGranted(ctx context.Context, grant string, id identity.UUID, name string) (Target, error) {
	return b.sessions.ConnectGranted(ctx, grant, id, name)
}

// Maintenance takes executors, or the whole node, out of service for a time.
func (b *Broker) Maintenance() maintenance.Orders {
	return maintenance.New(b.site, b.audit, b.booking)
}

// Permit decides, for what this package has no part in, whether a caller may change who is
// in the federation, which is for the site's operators, and puts it on record before it is
// done.
func (b *Broker) Permit(ctx context.Context, caller identity.Caller, action Action, object string) error {
	return b.audit.Permit(ctx, caller, action, object)
}

// ReturnAllowances gives back all that this node may spend of hard limits, before it leaves
// for good.
func (b *Broker) ReturnAllowances() error {
	return b.billing.ReturnAllowances()
}

// TakeResult writes a file that another node sends into a store of this one.
func (b *Broker) TakeResult(ctx context.Context, peer identity.NodeName, f fanout.Result, body io.Reader) error {
	return b.delivery.TakeResult(ctx, peer, f, body)
}

// StoreAbility tells another node what a store of this one takes of a session's results.
func (b *Broker) StoreAbility(ctx context.Context, peer identity.NodeName, batch fanout.Batch) (fanout.Ability, error) {
	return b.delivery.StoreAbility(ctx, peer, batch)
}

// TakeBatch is TakeResult for a tar archive of results.
func (b *Broker) TakeBatch(ctx context.Context, peer identity.NodeName, batch fanout.Batch, archive io.Reader) error {
	return b.delivery.TakeBatch(ctx, peer, batch, archive)
}

// Hear takes what another node tells of offers.
func (b *Broker) Hear(ctx context.Context, peer identity.NodeName, notices []fanout.OfferNotice) error {
	return b.offers.Hear(ctx, peer, notices)
}

// Software finds the programs that requests name; nil: no service knows any.
func (b *Broker) Software() *software.Finder { return b.site.Software }
