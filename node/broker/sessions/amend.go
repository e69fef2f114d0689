package sessions

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"starling/api/ivoa"
	"starling/api/wire"
	"starling/federation/identity"
	"starling/node/audit"
	"starling/node/billing"
	"starling/node/broker/booking"
	"starling/node/broker/request"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/site"
	"starling/node/store"
	"starling/scheduling"
)

// amendment is a change or an extension, with who makes it.
type amendment struct {
	store.Amendment
	did      audit.Event
	admitted *store.Admission
	origin   []byte // for the record, if the job becomes free to move
}

// amend gives a job new terms. One that has a site keeps its slot or its turn if it can. Otherwise an extension is refused,
// and a changed job is placed anew, if some site would take it today.
func (svc *Service) amend(ctx context.Context, s *store.Session, a amendment) (*store.Session, error) {
	if a.IsExtension && (!s.In(store.StageDeferred) || s.Absent != nil || a.length() <= s.Plan.Duration) {
		return svc.amendInPlace(ctx, s, a)
	}
	if a.onlyRaisesLimit(s) {
		return svc.raiseLimit(ctx, s, a)
	}
	if svc.mayStay(s, a.Change) {
		amended, err := svc.amendInPlace(ctx, s, a)
		if refusal, isRefused := errors.AsType[*problem.Problem](err); !isRefused || refusal.RetryAfter > 0 { // what will pass is worth no slot
			return amended, err
		}
	}
	return svc.amendUnplaced(ctx, s, a)
}

func (a amendment) length() scheduling.Span {
	length, _ := ivoa.ParseDuration(a.Change.Duration) // it was checked
	return scheduling.SpanOf(length)
}

// mayStay reports whether a change leaves nothing for offers to choose or to check, beside what amendInPlace does.
func (svc *Service) mayStay(s *store.Session, c wire.Change) bool {
	isExact := func(r *ivoa.Range) bool {
		return r == nil || r.Min != nil && *cmp.Or(r.Max, r.Min) == *r.Min && *r.Min >= 1 && *r.Min <= request.MaxAmount
	}
	isResizedGang := (c.Cores != nil || c.Memory != nil) && (s.Plan.Machines > 1 || slices.ContainsFunc(s.Data, request.IsGangKind))
	if !s.In(store.Waiting) || c.Storage != nil || len(c.Sites) > 0 || !isExact(c.Cores) || !isExact(c.Memory) || isResizedGang {
		return false
	}
	req, err := svc.RequestOf(s)
	return err == nil && len(req.Metrics) == 0
}

// amendInPlace amends a job at its site. The error says what forbids that.
func (svc *Service) amendInPlace(ctx context.Context, s *store.Session, a amendment) (amended *store.Session, err error) {
	if s.In(store.Waiting) && (!a.IsExtension || a.length() > s.Plan.Duration) { // once it has the job, withConsent asks
		shape := *s
		shape.Trail = slices.Clone(s.Trail)
		store.Amend(&shape, a.Amendment, svc.Now())
		if why := svc.offers.BatchRefusal(ctx, &shape); why != "" {
			return nil, problem.New(problem.CodeConflict, "its batch system would refuse the job: %s", why)
		}
	}
	permitted := toExtend
	if !a.IsExtension {
		permitted = toChange
	}
	err = svc.withConsent(ctx, s, func(f billing.Funds) error {
		credited, err := svc.creditOwnHolds(ctx, &f, s.ID, a)
		if err != nil {
			return err
		}
		return svc.decided(ctx, a.did.Caller, permitted, s.ID, func(tx *engine.Tx, found *store.Session) (err error) {
			if !slices.Equal(credited, a.replacedHolds(found)) {
				return errJustChanged()
			}
			amended, err = svc.commitInPlace(tx, found, a, f)
			return err
		})
	})
	return amended, err
}

// creditOwnHolds counts the holds that a change replaces as free, and returns them.
func (svc *Service) creditOwnHolds(ctx context.Context, f *billing.Funds, id identity.UUID, a amendment) (holds []identity.UUID, _ error) {
	svc.Engine.Decide(func(tx *engine.Tx) { holds = a.replacedHolds(tx.Session(id)) })
	if len(holds) == 0 {
		return nil, nil
	}
	return holds, svc.billing.CreditHolds(ctx, f, f.Owners, holds)
}

func (a amendment) replacedHolds(s *store.Session) []identity.UUID {
	if a.IsExtension || s == nil || s.Times.Unpaid {
		return nil
	}
	return append([]identity.UUID{store.ExecutionOf(s)}, s.Added...)
}

// commitInPlace amends a job if its pool can run it so, the gate lets it pass, and it is queued or fits its slot.
func (svc *Service) commitInPlace(tx *engine.Tx, s *store.Session, a amendment, f billing.Funds) (*store.Session, error) {
	attempt, now := svc.dispatch.Attempts(tx)[s.Attempt.Ref], tx.Now()
	occasion, err := booking.Change, svc.mayChange(s)
	if a.IsExtension {
		if a.length() == s.Plan.Duration {
			return s, nil
		}
		occasion, err = booking.Extension, mayGrow(tx, s, attempt, a.length())
	}
	if err == nil && s.In(store.Unplaced) { // since it was read
		err = errJustChanged()
	}
	if err != nil {
		return nil, err
	}
	amended := svc.booking.Amended(tx, s, a.admitted, a.Amendment)
	paid, err := svc.passGate(tx, s, amended, a, f, occasion)
	if err != nil {
		return nil, err
	}
	set, err := svc.changedRequest(s, a)
	if err != nil {
		return nil, err
	}
	if err := svc.booking.Refit(tx, s, amended, occasion); err != nil {
		return nil, err
	}
	if limit := a.length().Duration(); attempt.NeedsConsent(tx, s, limit) { // last, since a batch system doesn't take back what it has given
		svc.booking.Pools(tx)[s.Plan.Pool].Extend(tx, s, now, s.Plan.End)
		return nil, needsConsent{attempt, limit}
	}

	tx.Record(svc.audit.Allowed(a.did))
	if !a.IsExtension {
		tx.PutOfferSet(set)
		svc.billing.KeepTariff(tx)
		svc.booking.Reconsider(s.ID)
	}
	s = tx.Change(s, func(s *store.Session) {
		if !slices.Equal(s.Terms.Extra, amended.Terms.Extra) {
			tellLimitRaised(amended, now)
		}
		*s = *amended
		s.Modified = now
		s.Terms.Extended = s.Terms.Extended && a.did.Rule != audit.RuleNode
		paid.Apply(s, now)
	})
	paid.Record(tx, s)
	if attempt != nil {
		attempt.Lengthen()
	}
	if s.In(store.Waiting) {
		svc.booking.Pools(tx)[s.Plan.Pool].Expect(tx, s)
	}
	return tx.Session(s.ID), nil
}

// passGate checks a job's new terms against its pool, and judges and weighs them.
func (svc *Service) passGate(tx *engine.Tx, s, amended *store.Session, a amendment, f billing.Funds, o booking.Occasion) (none booking.Payment, _ error) {
	if err := svc.booking.CanRun(tx, amended, o); err != nil {
		return none, err
	}
	switch v, no := svc.booking.Judge(tx, amended, o); {
	case no != nil:
		if a.IsExtension { // a change goes on to the other sites
			svc.offers.NoteDenial(a.did.Caller, no)
		}
		return none, problem.New(problem.CodeConflict, "%s", no.Message.Text)
	case !v.IsPlaced():
		return none, problem.Obstructed(problem.CodeQuota, v)
	}
	return svc.booking.Pay(tx, s, amended, f, o)
}

// changedRequest returns a job's offer set with the request that its executor is to get after a change; nil for an extension.
func (svc *Service) changedRequest(s *store.Session, a amendment) (*store.OfferSet, error) {
	if a.IsExtension {
		return nil, nil
	}
	stored, err := svc.Engine.OfferSet(s.OfferSet)
	if stored == nil {
		return nil, cmp.Or(err, error(problem.New(problem.CodeGone, "the request of job %s was deleted", s.ID)))
	}
	req, err := site.DecodeRequest(stored)
	if err != nil {
		return nil, err
	}
	request.Apply(req, store.Terms{Change: a.Change}, store.Spent{}, time.Time{})
	set := *stored
	set.Request, err = ivoa.Encode(ivoa.JSON, req)
	return &set, err
}

// amendUnplaced amends an array, or a job that has no site or is to give it up, if some site would take it so today.
func (svc *Service) amendUnplaced(ctx context.Context, checked *store.Session, a amendment) (amended *store.Session, err error) {
	costs, err := svc.quoteAmended(ctx, checked, a)
	if err == nil {
		err = svc.dispatch.Withdraw(ctx, checked)
	}
	if err != nil {
		return nil, err
	}
	err = svc.Engine.Do(ctx, func(tx *engine.Tx) error {
		s := ownLive(tx, checked.ID)
		if s == nil || a.IsExtension && !s.In(store.StageDeferred) {
			return errJustChanged()
		}
		if err := svc.mayChange(s); err != nil && !a.IsExtension {
			return err
		}
		if s.Terms.Number != checked.Terms.Number || s.Custody != checked.Custody {
			return errJustChanged()
		}
		tx.Record(svc.audit.Allowed(a.did))
		was := s
		s = tx.Change(s, func(s *store.Session) {
			s.Costs = costs
			if a.origin != nil {
				s.Custody.Fixed = ""
			}
		})
		if s.In(store.Waiting) {
			amended = svc.booking.Defer(tx, s, a.admitted, a.Amendment)
		} else {
			amended = tx.Change(s, func(s *store.Session) {
				a.applyUnplaced(s, tx.Now())
				if store.AwaitsMore(s) {
					svc.booking.Reprice(tx, was, s)
				}
			})
		}
		if a.origin != nil {
			svc.Keep(tx, amended, a.origin)
		}
		return nil
	})
	return amended, err
}

func (a amendment) applyUnplaced(s *store.Session, now scheduling.Instant) {
	store.Amend(s, a.Amendment, now)
	s.Admission = a.admitted
	if !a.IsExtension {
		store.EditDeferred(s).For = a.admitted.Subject
	}
}

// quoteAmended asks the sites what a job, or all runs of an array, would cost with new terms.
func (svc *Service) quoteAmended(ctx context.Context, s *store.Session, a amendment) ([]store.Amount, error) {
	was := withdrawn(s, svc.Now())
	amended := *was
	amended.Trail = slices.Clone(was.Trail)
	if was.In(store.Waiting) {
		store.Defer(&amended, a.admitted, identity.UUID{}, svc.Now())
	}
	if a.origin != nil {
		amended.Custody.Fixed = ""
	}
	a.applyUnplaced(&amended, svc.Now())
	costs, err := svc.Quote(ctx, was, &amended)
	for i := 0; i < len(costs) && s.Array != nil; i++ {
		costs[i].Value *= float64(s.Array.Total)
	}
	return costs, err
}

// withdrawn returns a job as it will be once it is taken back from its batch system.
func withdrawn(s *store.Session, now scheduling.Instant) *store.Session {
	if store.Withdrawable(s) {
		s = new(*s)
		s.Attempt.Ended, s.Trail = true, slices.Clone(s.Trail)
		store.Fire(s, store.EventRetry, now)
	}
	return s
}

func errJustChanged() error {
	return &problem.Problem{Code: problem.CodeUnavailable, RetryAfter: time.Second, Detail: "the job has just been placed or changed; try again"}
}
