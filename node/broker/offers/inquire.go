package offers

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"time"

	"starling/accounting"
	"starling/api/despatch"
	"starling/api/feature"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/federation/tracing"
	"starling/node/audit"
	"starling/node/billing"
	"starling/node/broker/request"
	"starling/node/policy"
	"starling/node/store"
	"starling/node/verdict"
	"starling/scheduling"
	"starling/scheduling/placement"
)

// Inquiry is a request while it is being answered.
type Inquiry struct {
	svc *Service
	request.Parsed
	Asking
	set     identity.UUID // of the answer
	policy  placement.Policy
	Asked   store.For // by whom, where another node asks
	encoded []byte    // the request as JSON, to be stored
	asker   identity.Caller

	Owners   accounting.Owners
	Funds    billing.Funds             // what limits there are for the owners
	Rates    []accounting.ExchangeRate // of the currency of its cost limit
	Groups   []string                  // of the caller's, by which quotas count
	decision *policy.Decision          // the site's; nil where there are objections already
	login    despatch.Queue            // with the account, at a site with localUsers
	// Here is this site's own verdict: that of the objections, and later that of its search for offers.
	Here verdict.Verdict
	// BestWaits says that the best offer of the answer doesn't begin at once.
	BestWaits bool
	// BestStart is when it would leave the queue.
	BestStart scheduling.Instant

	tokenEnds time.Time // when the user's token ends, where data want another in exchange
	// Lent says that results can't be sent without a token of the user's.
	Lent  bool
	lacks error // why the user can't lend a token with which programs are run as hers

	custody       store.Custody
	origin        []byte
	notifications request.NotifyPlan
	storeAccess   store.StoreAccess
	needs         store.Needs
	asUserStores  []ivoa.Stored

	plain      []byte       // the request as JSON, as it came; nil: no other node is asked
	keeper     identity.Tag // of the node with the storage that is to be used again; zero: none
	Others     others       // what other nodes say
	forBrokers []byte       // as plain, for brokers of other makes; nil: none is asked
	brokers    []brokerAnswer

	outlooks map[identity.UUID]scheduling.Outlook // of batch systems, by their executors
}

// Inquire reads a request on behalf of a caller, and gathers all objections that need no look at the timelines. AskOthers
// and Answer then look for offers.
//
// A new job is admitted first. Accepted work brings its admission along, and meets only the rules of the moment
// (promise 26). Each objection has a cause, by which the verdict says whether waiting helps.
func (svc *Service) Inquire(ctx context.Context, caller identity.Caller, req *ivoa.ExecutionRequest, notices []ivoa.Notice, how Asking) (*Inquiry, error) {
	ctx, span := tracing.Start(ctx, "read request")
	defer span.End()
	q := &Inquiry{svc: svc, Asking: how, set: svc.Mint.New(svc.Now()), asker: caller}

	// 1. Admit the user and her options (admit.go).
	if err := cmp.Or(svc.admit(caller, q), svc.admitProgram(req, how)); err != nil {
		return nil, err
	}
	// 2. Replace the names of programs by images, and find the data (software.go, inputs.go).
	notices = append(notices, svc.Install(ctx, caller, req)...)
	inputs, err := q.findInputs(ctx, caller, req)
	if err != nil {
		return nil, err
	}
	// 3. Copy the request for other sites and for the record, since parsing changes it (bids.go).
	if err := q.prepareForOthers(caller, req, inputs); err != nil {
		return nil, err
	}
	// 4. Parse it.
	if err := q.parse(ctx, caller, req, notices, inputs); err != nil {
		return nil, err
	}
	// 5. Check what the job needs beside its machine (notifications.go, tokens.go, sent.go, places.go).
	q.planNotifications(caller)
	q.needTokens(caller)
	q.needSent(ctx, caller)
	q.needPlaces(ctx, caller, inputs.stores)
	q.needInputs(inputs)
	// 6. Apply the site's health, its logins, its priorities and its rules (health.go, logins.go, priority.go, policy.go).
	q.checkHealth()
	if err := q.needLogin(ctx, caller); err != nil {
		return nil, err
	}
	q.checkPriority(caller)
	q.judge()
	// 7. Read who pays, and what she has left.
	q.Owners = audit.Lineage(ctx, svc.Node, audit.Owners(caller))
	if err := q.readFunds(ctx); err != nil {
		return nil, err
	}

	encoded, err := ivoa.Encode(ivoa.JSON, req)
	q.encoded = bytes.Clone(encoded) // it is kept while offers are open: without the room for an answer
	return q, err
}

// object adds objections, each of which makes this site's answer NO.
func (q *Inquiry) object(cause verdict.Cause, objections ...ivoa.Message) {
	for _, m := range objections {
		q.Objections, q.Here = append(q.Objections, m), q.Here.And(verdict.Because(cause, m.Text))
	}
}

func (q *Inquiry) parse(ctx context.Context, caller identity.Caller, req *ivoa.ExecutionRequest, notices []ivoa.Notice, in inputs) error {
	known := q.svc.Known(ctx, caller, req)
	known.Directories.Mounts, known.Needs = in.stores.mounts(), q.svc.needsOfAllJobs()
	parsed, err := request.Parse(req, notices, q.svc.Now().Time(), q.svc.Offers, known)
	if err != nil {
		return err
	}
	q.Parsed, q.Objections = *parsed, nil
	cause := verdict.Unfit
	if q.Hopeless {
		cause = verdict.Invalid
	}
	q.object(cause, parsed.Objections...)
	for i, stamp := range in.stores.stamps(req) {
		if i < len(q.Staging) && q.Staging[i].Mounts > 0 {
			q.Staging[i].Stamp = stamp
		}
	}
	q.keepAccess(caller, in.stores)
	q.asUserStores = in.stores.asUserStores()
	q.needs = in.stores.needsOf(req)
	if !caller.Run.IsZero() {
		q.Part.Of, q.Part.During = caller.Run.Session, caller.Run.Attempt
	}
	return q.convertLimit(ctx)
}

// convertLimit states the limit on money of a job that has had a site in each currency for which there is a rate.
func (q *Inquiry) convertLimit(ctx context.Context) error {
	i := slices.IndexFunc(q.Constraints.AtMost, func(limit scheduling.Amount) bool { return limit.Type == ivoa.CostMonetary })
	if q.Currency == "" || i < 0 || !q.svc.Enabled(feature.MovingCostLimits) {
		return nil
	}
	rates, err := q.svc.billing.ExchangeRates(ctx)
	limit := &q.Constraints.AtMost[i]
	limit.Unit = string(q.Currency)
	for _, rate := range rates {
		if rate.Joins(q.Currency, rate.Other(q.Currency)) {
			converted := store.Exchange(store.NewQuantity(accounting.Monetary, limit.Value, q.Currency), rate)
			q.Rates = append(q.Rates, rate)
			q.Constraints.Converted = append(q.Constraints.Converted, scheduling.Amount{Type: limit.Type, Value: converted.Value(), Unit: string(converted.Unit)})
		}
	}
	return err
}

func (q *Inquiry) readFunds(ctx context.Context) (err error) {
	q.Funds, err = q.svc.billing.FundsOf(ctx, q.Owners)
	if !q.isAccepted() { // a personal job that was accepted before grants were required can't get another payer
		q.Funds.NoteProposals(q.asker.Proposals)
	}
	if err != nil || len(q.Replaces) == 0 {
		return err
	}
	return q.svc.billing.CreditHolds(ctx, &q.Funds, q.Owners, q.Replaces[1:])
}

// replaced is the job that is being changed, or zero.
func (q *Inquiry) replaced() identity.UUID {
	if len(q.Replaces) == 0 {
		return identity.UUID{}
	}
	return q.Replaces[0]
}
