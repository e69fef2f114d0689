package sessions

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/federation/text"
	"starling/node/audit"
	"starling/node/billing"
	"starling/node/broker/booking"
	"starling/node/broker/dispatch"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/store"
	"starling/scheduling"
)

// extends reports whether an update is about how long a session may run.
func extends(update ivoa.Update) bool {
	return strings.TrimPrefix(update.UpdatePath(), "/") == strings.TrimPrefix(ivoa.PathDuration, "/")
}

// extend gives a session more time, also one that runs. The update has the whole of it, so that the
// same update again changes nothing.
func extend(ctx context.Context, svc *Service, caller identity.Caller, id identity.UUID, update ivoa.Update) (*ivoa.Session, error) {
	u, ok := update.(*ivoa.StringValueUpdate)
	if !ok {
		return nil, &problem.Problem{Code: problem.CodeInvalid, Field: "/kind", Detail: "to change the duration, use an update of kind " + ivoa.KindStringValueUpdate}
	}
	length, err := ivoa.ParseDuration(u.Value)
	if err != nil {
		return nil, &problem.Problem{Code: problem.CodeInvalid, Field: "/value", Detail: err.Error()}
	}
	if err := svc.Engine.Writable(); err != nil {
		return nil, err
	}
	s, err := svc.latest(caller, toExtend, id)
	if err != nil {
		return nil, err
	}
	admitted, err := admitAgain(caller, s)
	if err != nil {
		return nil, err
	}
	if s.In(store.Waiting) && scheduling.SpanOf(length) > s.Plan.Duration { // once it has the job, withConsent asks
		if why := svc.offers.BatchRefusal(ctx, s, length); why != "" {
			return nil, svc.withSession(ctx, caller, id, problem.New(problem.CodeConflict, "its batch system would refuse the job: %s", why))
		}
	}
	var extended *store.Session
	did := audit.Event{Caller: caller, Action: toExtend.action, Object: audit.Object("session", id), Rule: audit.RuleOf(caller, string(s.Owners.User.ID), true)}
	if span := scheduling.SpanOf(length); s.In(store.StageDeferred) && s.Absent == nil && span > s.Plan.Duration {
		extended, err = svc.extendDeferred(ctx, did, s, admitted, span)
	} else {
		err = svc.withConsent(ctx, s, func(f billing.Funds) error {
			return svc.decided(ctx, caller, toExtend, id, func(tx *engine.Tx, found *store.Session) (err error) {
				extended, err = lengthen(tx, svc, did, found, admitted, length, f)
				return err
			})
		})
	}
	if err != nil {
		return nil, svc.withSession(ctx, caller, id, err)
	}
	return svc.asDecided(caller, extended)
}

// needsConsent is the error of lengthen for a limit to which the job's batch system has yet to agree.
type needsConsent struct {
	attempt *dispatch.Attempt
	limit   time.Duration
}

func (needsConsent) Error() string { return "the batch system hasn't agreed yet" }

// withConsent runs a transaction that calls lengthen, and again when the batch system has agreed.
func (svc *Service) withConsent(ctx context.Context, s *store.Session, lengthen func(billing.Funds) error) error {
	err := svc.billing.Funded(ctx, s.Owners, lengthen)
	needs, is := errors.AsType[needsConsent](err)
	if !is {
		return err
	}
	if err := needs.attempt.AskConsent(ctx, s.Plan.Duration, needs.limit); err != nil {
		return err
	}
	if err = svc.billing.Funded(ctx, s.Owners, lengthen); errors.As(err, &needs) {
		return errJustChanged()
	}
	return err
}

// mostAdded bounds how often one session is extended: each time has a hold of its own.
const mostAdded = 20

// mayGrow says why a session can't have more time, whatever there is room for; nil: it can.
func mayGrow(tx *engine.Tx, s *store.Session, a *dispatch.Attempt) error {
	switch {
	case s.In(store.StageOffered):
		return problem.New(problem.CodeConflict, "an offer can't be extended; ask for offers with a longer time limit")
	case !tx.Session(s.ID).In(store.Active):
		return problem.New(problem.CodeConflict, "the job has ended, and can't be extended")
	case s.In(store.StageRemote):
		return problem.New(problem.CodeConflict, "the job runs at the broker %s, and the IVOA API can't extend it", s.Remote.Broker)
	case s.Array != nil || store.Repeats(s):
		return problem.New(problem.CodeConflict, "a job that is run several times can't be extended")
	case len(s.Added) >= mostAdded:
		return problem.New(problem.CodeConflict, "the job has been extended %d times, which is the maximum", mostAdded)
	case !s.In(store.Waiting | store.StageDeferred):
		return a.MayLengthen(tx, s)
	}
	return nil
}

// lengthen decides whether a session gets more time: if the site's rules, quotas and whoever
// pays allow it, and nobody else has booked what follows.
func lengthen(tx *engine.Tx, svc *Service, did audit.Event, s *store.Session, admitted *store.Admission, length time.Duration, f billing.Funds) (*store.Session, error) {
	by := scheduling.SpanOf(length) - s.Plan.Duration
	if by == 0 {
		return s, nil
	}
	attempt := svc.dispatch.Attempts(tx)[s.Attempt.Ref]
	if err := mayGrow(tx, s, attempt); err != nil {
		return nil, err
	}
	if by < 0 {
		return nil, problem.New(problem.CodeConflict, "the job's time limit is %s, and can only be raised", text.Duration(s.Plan.Duration.Duration()))
	}
	if s.Deferred != nil { // it has arrived since extend looked
		return nil, errJustChanged()
	}
	longer := *s
	store.Amend(&longer, store.Extension(scheduling.SpanOf(length)))
	longer.Terms.Extended = did.Rule != audit.RuleNode
	longer.Costs = svc.billing.CostsOf(tx, &longer)
	if length > svc.Offers.MaxDuration {
		return nil, problem.New(problem.CodeConflict, "%s runs nothing for longer than %s", svc.Name, text.Duration(svc.Offers.MaxDuration))
	}
	longer.Admission = admitted
	longer.Terms = longer.Terms.RaiseLimit(s.Spent, store.Quantities(svc.billing.CostsOf(tx, s)), store.Quantities(longer.Costs))
	store.Agree(&longer)
	switch v, no := svc.booking.Judge(tx, &longer, booking.Extension); {
	case no != nil:
		svc.offers.NoteDenial(did.Caller, no)
		return nil, problem.New(problem.CodeConflict, "%s", no.Message.Text)
	case !v.IsPlaced():
		return nil, problem.Obstructed(problem.CodeQuota, v)
	}
	p, now := svc.booking.Pools(tx)[s.Plan.Pool], tx.Now()
	if p.MaxDuration > 0 && longer.Plan.Duration > p.MaxDuration {
		return nil, problem.New(problem.CodeConflict, "its executor runs nothing for longer than %s", text.Duration(p.MaxDuration.Duration()))
	}
	paid, err := svc.booking.Pay(tx, s, &longer, f, booking.Extension)
	if err != nil {
		return nil, err
	}
	if most, fits := booking.Lengthen(tx, p, s, by); !fits {
		end := s.Plan.RunEnd().Add(most).Add(booking.Late(tx, s))
		return nil, problem.New(problem.CodeConflict, "that much time isn't free: the job can run until %s, for %s in all",
			ivoa.FormatInstant(end.Time()), text.Duration((s.Plan.Duration + most).Duration()))
	}
	if attempt.NeedsConsent(tx, s, length) { // last, since a batch system doesn't take back what it has given
		p.Extend(tx, s, now, s.Plan.End)
		return nil, needsConsent{attempt, length}
	}
	tx.Record(svc.audit.Allowed(did))
	s = tx.Change(s, func(s *store.Session) {
		s.Plan, s.Costs, s.Admission = longer.Plan, longer.Costs, admitted
		if !slices.Equal(s.Terms.Extra, longer.Terms.Extra) {
			tellLimitRaised(s, longer.Terms, now)
		}
		s.Terms = longer.Terms
		paid.Apply(s, now)
		tellExtended(s, now, s.Plan.Duration)
	})
	paid.Record(tx, s)
	if attempt != nil {
		attempt.Lengthen()
	}
	return s, nil
}

// tellExtended reports a job's new time limit. Programs read it in ISO 8601, as the value "duration".
func tellExtended(s *store.Session, now scheduling.Instant, limit scheduling.Span) {
	store.Retell(s, now, ivoa.LevelInfo, "time limit raised to {limit}", "limit", text.Duration(limit.Duration()), "duration", store.Duration(limit))
}

// tellLimitRaised says that an extension has passed the job's cost limit.
func tellLimitRaised(s *store.Session, terms store.Terms, now scheduling.Instant) {
	var limits []string
	for _, q := range terms.Room(store.Spent{}) {
		limits = append(limits, fmt.Sprintf("%s %s", q.Amount.Format(q.Unit), q.Unit))
	}
	s.Messages = store.RestateMessage(s.Messages, ivoa.NewMessage(now.Time(), ivoa.LevelWarn, ivoa.MessageLimitRaised,
		"an extension has passed the job's cost limit, which is raised to {limit}", "limit", strings.Join(limits, " and ")))
}
