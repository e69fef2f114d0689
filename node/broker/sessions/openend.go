package sessions

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"starling/federation/identity"
	"starling/node/audit"
	"starling/node/billing"
	"starling/node/broker/dispatch"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/store"
	"starling/scheduling"
)

// Run extends sessions with an open end when their time is nearly up, until ctx ends.
func (svc *Service) Run(ctx context.Context) { svc.extender.Run(ctx) }

// goOn gives a session more time, or tells its user why it can't have any.
func (svc *Service) goOn(ctx context.Context, id identity.UUID) error {
	err := svc.double(ctx, id, func(tx *engine.Tx) *store.Session { s, _ := svc.ending(tx, id); return s })
	if err == nil || ctx.Err() != nil {
		return nil
	}
	why := err.Error()
	if refused := (*problem.Problem)(nil); errors.As(err, &refused) {
		why = refused.Detail
	}
	svc.Engine.Decide(func(tx *engine.Tx) {
		if s, attempt := svc.ending(tx, id); s != nil {
			attempt.Warn(tx, s, why)
		}
	})
	return nil
}

// ending finds a session whose time is nearly up; nil: it has ended, or has more by now.
func (svc *Service) ending(tx *engine.Tx, id identity.UUID) (*store.Session, *dispatch.Attempt) {
	s := tx.Session(id)
	if s == nil {
		return nil, nil
	}
	attempt := svc.dispatch.Attempts(tx)[s.Attempt.Ref]
	if attempt == nil || !attempt.NearlyUp(tx, s) {
		return nil, nil
	}
	return s, attempt
}

// GoOnBeyond gives a session that runs with an open end as much time again as it has had, since
// others need it beyond an instant; nothing is done if it has that time already.
func (svc *Service) GoOnBeyond(ctx context.Context, id identity.UUID, end time.Time) error {
	return svc.double(ctx, id, func(tx *engine.Tx) *store.Session {
		s := tx.Session(id)
		if !s.In(store.Executing) || s.OpenEnd == nil || s.Plan.RunEnd().Add(-1).Time().After(end) {
			return nil
		}
		return s
	})
}

// FitsBesideEngines reports whether some pool has room for more beside the engines of all workflows
// that run there.
func (svc *Service) FitsBesideEngines(tx *engine.Tx, need scheduling.Resources) bool {
	free := map[identity.UUID]scheduling.Resources{}
	for id, p := range svc.booking.Pools(tx) {
		free[id] = p.Timeline.Capacity()
	}
	for _, a := range svc.dispatch.Attempts(tx) {
		if s := tx.Session(a.Session); s != nil && s.For != nil {
			free[s.Plan.Pool] = free[s.Plan.Pool].Sub(s.Plan.Resources)
		}
	}
	return slices.ContainsFunc(slices.Collect(maps.Values(free)), need.Fits)
}

// double gives a session as much time again as it has had, or what the site lets it have. Nothing
// is done when it isn't found any more.
func (svc *Service) double(ctx context.Context, id identity.UUID, find func(*engine.Tx) *store.Session) error {
	const smallestPart = 8 // only a batch system knows the limit of a job's partition, so it is asked for less
	for part := time.Duration(1); ; part *= 2 {
		askedBatchSystem, err := svc.addPart(ctx, id, part, find)
		if err == nil || !askedBatchSystem || part == smallestPart {
			return err
		}
	}
}

// addPart adds a session's time so far, divided by part.
func (svc *Service) addPart(ctx context.Context, id identity.UUID, part time.Duration, find func(*engine.Tx) *store.Session) (askedBatchSystem bool, err error) {
	var s *store.Session
	svc.Engine.Decide(func(tx *engine.Tx) { s = find(tx) })
	if s == nil {
		return false, nil
	}
	did := audit.Event{Caller: s.OpenEnd.Caller(), Action: toExtend.action, Object: audit.Object("session", id), Rule: audit.RuleNode}
	did.Caller.Trace = s.Accepted
	err = svc.withConsent(ctx, s, func(f billing.Funds) error {
		return svc.Engine.Do(ctx, func(tx *engine.Tx) error {
			s := find(tx)
			if s == nil {
				return nil
			}
			had := s.Plan.Duration.Duration()
			s = new(*s)
			s.Admission = s.Admission.Own() // an operator has allowed only the time that she gave
			length := had + max(time.Second, (had/part).Truncate(time.Second))
			limits := []time.Duration{svc.Offers.MaxDuration, svc.booking.Pools(tx)[s.Plan.Pool].MaxDuration.Duration()}
			if rules, _ := svc.booking.RulesOn(tx, s); rules != nil {
				limits = append(limits, rules.MaxDuration())
			}
			s.Plan.Duration = scheduling.SpanOf(length)
			if _, no := svc.booking.RulesOn(tx, s); no != nil { // a cap that goes by the offer
				limits = append(limits, no.MaxDuration)
			}
			for _, most := range limits {
				if had < most {
					length = min(length, most)
				}
			}
			a := amendment{Amendment: store.Extension(scheduling.SpanOf(length)), did: did, admitted: store.AdmissionOf(s)}
			_, err := svc.commitInPlace(tx, find(tx), a, f)
			_, askedBatchSystem = errors.AsType[needsConsent](err)
			return err
		})
	})
	return askedBatchSystem, err
}
