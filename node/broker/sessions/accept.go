package sessions

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"starling/accounting"
	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/audit"
	"starling/node/billing"
	"starling/node/broker/booking"
	"starling/node/broker/documents"
	"starling/node/broker/offers"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/record"
	"starling/node/store"
	"starling/scheduling"
)

// Update changes a session as its owner asks. Of what the schema lets a client
// update, this broker takes the phase: ACCEPTED or REJECTED of an offer,
// CANCELLED afterwards; a longer duration; another size or site; and a hold, a release or a move to the front of the queue.
// Key is the Idempotency-Key, or "": the same update with
// the same key again is answered as the first was. Accepting an offer whose data
// want a token asks the caller's issuer for one.
//
// The answer is durable. Errors are *Problem; of a conflict, with the session.
func (svc *Service) Update(ctx context.Context, caller identity.Caller, id identity.UUID, update ivoa.Update, key string) (*ivoa.Session, error) {
	if u, is := update.(*ivoa.EnumValueUpdate); is && strings.HasPrefix(u.Path, pathRuns) {
		return svc.changePending(ctx, caller, id, u)
	}
	if extends(update) {
		return extend(ctx, svc, caller, id, update)
	}
	if changesRequest(update) {
		return svc.changeRequest(ctx, caller, id, update)
	}
	if changesSharing(update) {
		return svc.changeSharing(ctx, caller, id, update)
	}
	if changesQueue(update) {
		return svc.changeQueue(ctx, caller, id, update)
	}
	phase, err := phaseOf(update)
	if err != nil {
		return nil, err
	}
	if err := svc.Engine.Writable(); err != nil {
		return nil, err
	}
	if s, err := svc.elsewhere(caller, permissionFor(phase), id); s != nil || err != nil {
		if err != nil {
			return nil, err
		}
		return svc.closeAbsent(ctx, caller, s, phase, key)
	}
	payers, err := svc.payersOf(caller, id, phase)
	if err != nil {
		return nil, err
	}
	brought, err := svc.acquire(ctx, caller, id, phase, key)
	if err != nil {
		return nil, svc.withSession(ctx, caller, id, err)
	}
	var s *store.Session
	var expired error // the update is refused, but the expiry must be committed
	err = svc.billing.Funded(ctx, payers, func(f billing.Funds) error {
		return svc.decided(ctx, caller, permissionFor(phase), id, func(tx *engine.Tx, found *store.Session) (err error) {
			if found.In(store.StageOffered) && tx.Now() >= found.Expires {
				svc.booking.ExpireOffer(tx, found.ID)
				expired = problem.New(problem.CodeConflict, "the offer expired at %s; request new offers", ivoa.FormatInstant(found.Expires.Time()))
				return nil
			}
			s, err = svc.Decide(tx, caller, found, phase, f, brought)
			return err
		})
	})
	if err == nil {
		err = expired
	}
	if err != nil {
		return nil, svc.withSession(ctx, caller, id, err)
	}
	if s == nil { // nothing had to change
		return svc.Session(ctx, caller, id)
	}
	if s.Plan.Queued && s.Plan.Start <= svc.Now() { // the start that was offered has passed, as when the offer has yielded
		s = svc.Current(s)
	}
	return svc.asDecided(caller, s)
}

// permissionFor is what a caller wants who asks for a phase.
func permissionFor(phase ivoa.SessionPhase) permission {
	return map[ivoa.SessionPhase]permission{ivoa.SessionAccepted: toAccept, ivoa.SessionRejected: toReject, ivoa.SessionCancelled: toCancel}[phase]
}

// payersOf says whose limits matter for a change of a session: those of an offer
// that is to be accepted.
func (svc *Service) payersOf(caller identity.Caller, id identity.UUID, phase ivoa.SessionPhase) (accounting.Owners, error) {
	if phase != ivoa.SessionAccepted {
		return accounting.Owners{}, nil
	}
	s, err := svc.latest(caller, toAccept, id)
	if err != nil || !s.In(store.StageOffered) {
		return accounting.Owners{}, err
	}
	return s.Owners, nil
}

// asDecided shows a session as a decision left it. An executor may have taken it further
// since then.
func (svc *Service) asDecided(caller identity.Caller, s *store.Session) (*ivoa.Session, error) {
	request, err := svc.RequestOf(s)
	if err != nil {
		return nil, err
	}
	view := documents.ViewSession(s, request)
	documents.TellUser(view, s, caller)
	return view, nil
}

// phaseOf reads the phase that an update asks for.
func phaseOf(update ivoa.Update) (ivoa.SessionPhase, error) {
	var value string
	switch u := update.(type) {
	case *ivoa.EnumValueUpdate:
		value = u.Value
	case *ivoa.StringValueUpdate:
		value = u.Value
	case *ivoa.IntegerValueUpdate, *ivoa.IntegerDeltaUpdate:
		return "", &problem.Problem{Code: problem.CodeInvalid, Field: "/path", Detail: fmt.Sprintf("%q can't be set to a number; meta.options lists what can be changed", update.UpdatePath())}
	default:
		return "", &problem.Problem{Code: problem.CodeInvalid, Field: "/kind", Detail: "this kind of update is unknown; use " + ivoa.KindEnumValueUpdate}
	}
	if path := update.UpdatePath(); path != "/phase" && path != "phase" {
		return "", &problem.Problem{Code: problem.CodeInvalid, Field: "/path", Detail: fmt.Sprintf("%q can't be changed; meta.options lists what can: /phase", path)}
	}
	switch phase := ivoa.SessionPhase(value); phase {
	case ivoa.SessionAccepted, ivoa.SessionRejected, ivoa.SessionCancelled:
		return phase, nil
	}
	return "", &problem.Problem{Code: problem.CodeInvalid, Field: "/value", Detail: fmt.Sprintf("%q can't be requested; the phase must be ACCEPTED, REJECTED or CANCELLED", value)}
}

// withSession gives a conflict the session as it stands, with a message.
func (svc *Service) withSession(ctx context.Context, caller identity.Caller, id identity.UUID, err error) error {
	p, ok := err.(*problem.Problem)
	if !ok || p.Code != problem.CodeConflict && p.Code != problem.CodeFunds && p.Code != problem.CodeQuota {
		return err
	}
	if err := svc.Engine.Settle(ctx); err != nil { // what is decided may not be stored yet, and that is what refuses this
		return err
	}
	s, readErr := svc.show(ctx, caller, toSeeResult, id)
	if readErr != nil {
		return readErr
	}
	kind := store.MessagePhase
	switch p.Code {
	case problem.CodeFunds:
		kind = store.MessageFunds
	case problem.CodeQuota:
		kind = booking.MessageQuota
	}
	s.AddMessages(ivoa.NewMessage(svc.Now().Time(), ivoa.LevelError, kind, p.Detail))
	p.Session = s
	return p
}

// Decide brings a session to the phase that its owner asks for, and returns it as it is
// then; nil: nothing has to change.
func (svc *Service) Decide(tx *engine.Tx, caller identity.Caller, s *store.Session, phase ivoa.SessionPhase, f billing.Funds, brought Acceptance) (*store.Session, error) {
	did := audit.Event{Caller: caller, Action: permissionFor(phase).action, Object: audit.Object("session", s.ID), Rule: audit.RuleOf(caller, string(s.Owners.User.ID), true)}
	if again := brought.key != "" && brought.key == s.AcceptKey && phase == ivoa.SessionAccepted; again {
		return nil, nil
	}
	if tx.Session(s.ID) == nil {
		// Its end is decided, even if what is stored doesn't know it yet.
		return nil, problem.New(problem.CodeConflict, "the job has ended, and can't become %s", phase)
	}
	if !store.MayRequest(s.Phase, phase) {
		return nil, problem.New(problem.CodeConflict, "a job that is %s can't become %s", s.Phase, phase)
	}
	switch phase {
	case ivoa.SessionAccepted:
		return svc.accept(tx, did, s, f, brought)
	case ivoa.SessionRejected:
		return svc.reject(tx, did, s), nil
	default:
		return svc.cancelSession(tx, did, s), nil
	}
}

// accept books an offer's slot and rejects its siblings, in one write, which
// spends what the hold takes of the node's allowances too. Where those are not
// enough the error is lacking, or says which limit forbids it.
func (svc *Service) accept(tx *engine.Tx, did audit.Event, s *store.Session, f billing.Funds, brought Acceptance) (*store.Session, error) {
	now := tx.Now()
	set := svc.booking.OpenSets(tx)[s.OfferSet]
	p := svc.booking.Pools(tx)[s.Plan.Pool]
	if err := svc.booking.MaySettleIn(tx, s); err != nil {
		return nil, err
	}
	start := max(s.Plan.Start, now)
	if start > max(s.Plan.Latest, s.Plan.Start) {
		return nil, problem.New(problem.CodeConflict, "the job had to start by %s, which has passed; request new offers",
			ivoa.FormatInstant(s.Plan.Latest.Add(s.Plan.Preparing).Time()))
	}
	plan := s.Plan.StartingAt(start)
	if err := brought.lasts(s, plan); err != nil {
		return nil, err
	}
	if owner := string(s.Owners.User.ID); s.Kind == ivoa.KindWorkflow && did.Caller.User != owner {
		return nil, problem.New(problem.CodeForbidden, "the engine of job %s submits steps on behalf of %s, so only that user can accept the job", s.ID, owner)
	}
	paid, err := svc.booking.Admit(tx, s, plan, f)
	if err != nil {
		return nil, err
	}
	shared := p.SharesRoom(set, s)
	if err := p.Accept(tx, s, plan); err != nil {
		return nil, problem.New(problem.CodeConflict, "the site has lost the capacity that this offer held (%v); request new offers", err)
	}
	accepted := tx.Change(s, func(s *store.Session) {
		takePlan(s, plan, did.Caller, now)
		paid.Apply(s, now)
		takeUnits(s, nil, now)
		store.Agree(s)
		store.KeepSize(s)
		brought.apply(s, now)
		s.Messages = slices.Concat(s.Messages, brought.peerTokens.Warning(now.Time(), svc.Name, s))
		s.Accepted, s.Span = did.Caller.Trace, did.Caller.Span
		if why, waits := p.PendingReason(tx, s, now); waits {
			s.Waits(why)
		}
		store.Fire(s, store.EventAccept, now)
	})
	svc.booking.CloseOffers(tx, set, s.ID, store.EventReject)
	if shared {
		p.HoldRest(tx, set.User, set)
	}
	svc.offers.Notify(tx, offers.Traced(did.Caller, svc.offers.Siblings(set, s.ID))...)
	paid.Record(tx, accepted)
	tx.Record(svc.audit.Allowed(did))
	brought.peerTokens.Save(tx)
	if brought.sealed != nil {
		tx.Store(func(disk *store.Tx) error { return disk.PutCredentials(accepted.ID, brought.sealed) })
	}
	return svc.booking.Accepted(tx, accepted), nil
}

// takePlan makes the changes to a session that every acceptance makes.
func takePlan(s *store.Session, plan store.Plan, by identity.Caller, now scheduling.Instant) {
	s.Plan, s.Bringing = plan, store.ToBring(s, now)
	if s.Kind == ivoa.KindWorkflow {
		owner := store.SubjectOf(by)
		owner.Proposal = string(s.Owners.Proposal.ID)
		s.For = &owner
	}
}

// takeUnits states a job's terms in the units of the offer that it has taken.
func takeUnits(s *store.Session, rates []accounting.ExchangeRate, now scheduling.Instant) {
	from, converted := s.Terms.Currency(), false
	s.Terms, s.Spent, converted = s.Terms.In(s.Spent, store.Quantities(s.Costs), rates)
	if !converted {
		store.Tell(s, now, ivoa.LevelWarn, "no exchange rate between {from} and {to} is in use, so the cost limit is now the same number of {to}",
			"from", string(from), "to", string(s.Terms.Currency()))
	}
}

// reject gives an offer back. That is recorded only of another's.
func (svc *Service) reject(tx *engine.Tx, did audit.Event, s *store.Session) *store.Session {
	rejected := svc.booking.DropOffer(tx, s, store.EventReject)
	if set := svc.booking.OpenSets(tx)[s.OfferSet]; set != nil && !svc.booking.AnyOpen(tx, set) {
		svc.booking.CloseSet(tx, set)
	}
	if did.Rule != audit.RuleOwner {
		tx.Record(svc.audit.Allowed(did))
	}
	return rejected
}

// cancelSession ends a session at once for its owner.
func (svc *Service) cancelSession(tx *engine.Tx, did audit.Event, s *store.Session) *store.Session {
	s = addIntervention(tx, did.Caller, s, "cancelled")
	s = svc.stop(tx, s, func(s *store.Session) { store.Fire(s, store.EventCancel, tx.Now()) }, "cancelled by {user}", "user", did.Caller.User)
	tx.Record(svc.audit.Allowed(did))
	return s
}

// stop ends a session with a message; end fires the event. Where an attempt is in progress its executor is
// told to stop, and what it has is freed once it says that it has stopped, or is taken for lost.
func (svc *Service) stop(tx *engine.Tx, s *store.Session, end func(*store.Session), template string, pairs ...string) *store.Session {
	why := ivoa.NewMessage(tx.Now().Time(), ivoa.LevelInfo, store.MessagePhase, template, pairs...)
	running := svc.dispatch.Attempts(tx)[s.Attempt.Ref]
	cancelled := tx.Change(s, func(s *store.Session) {
		s.Messages = store.AppendMessage(s.Messages, why)
		if running != nil {
			s.Attempt.Stop = despatch.StopCancelled
		}
		end(s)
		s.Delivery = nil
		if running == nil { // else the attempt's end does that
			svc.booking.LeaveStorage(tx, s)
		}
	})
	switch {
	case running != nil:
		// What was killed can't be taken back, a cancel that isn't durable is.
		tx.OnDurable(func() {
			svc.Engine.Decide(func(tx *engine.Tx) {
				running.Order(tx, despatch.Stop{Reason: despatch.StopCancelled, Message: why.Text, Deadline: running.StopBy(cancelled)})
			})
		})
	case s.Delivery != nil:
		tx.Record(svc.billing.VoidHold(s, tx.Now())...)
		tx.Record(record.ResultsLost(s, tx.Now(), why.Text))
	case store.DeferredOf(s) == nil && s.Remote == nil: // else it has nothing booked, and package brokered settles it
		svc.booking.Release(tx, cancelled)
		tx.Record(svc.billing.VoidHold(cancelled, tx.Now())...)
	}
	return cancelled
}

// CancelPart cancels a session with the one that it is part of, on behalf of its owner.
func (svc *Service) CancelPart(tx *engine.Tx, s *store.Session) {
	owner := identity.Caller{User: string(s.Owners.User.ID), Trace: s.Accepted}
	svc.cancelSession(tx, audit.Event{Caller: owner, Action: toCancel.action, Object: audit.Object("session", s.ID), Rule: audit.RuleOwner}, s)
}
