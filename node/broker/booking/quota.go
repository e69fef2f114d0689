package booking

import (
	"fmt"
	"slices"
	"time"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/engine"
	"starling/node/policy"
	"starling/node/problem"
	"starling/node/store"
	"starling/scheduling"
)

// Quotas count what is decided, under the lock with which it is decided: an ask
// offers no more than they leave, and an accept looks again in the decision that
// books. The tally follows from the sessions, so that it is as it was after a
// restart.

// MessageQuota is the kind of what is said about quotas.
const MessageQuota = "urn:starling:message:quota"

// count notes in the tally what has become of a session. Of an array its runs count.
func (svc *Service) count(tx *engine.Tx, s *store.Session) {
	if store.DeferredOf(s) == nil && s.Live() && (s.Delivery == nil || store.Repeats(s)) {
		svc.state(tx).tally.Put(s.ID, bookingOf(s))
		return
	}
	svc.state(tx).tally.End(s.ID, s.Modified)
}

// bookingOf is what a session has, for quotas.
func bookingOf(s *store.Session) policy.Booking {
	b := policy.Booking{
		Party:   partyOf(s),
		Offered: s.In(store.StageOffered), Size: s.Plan.Resources, Slot: store.SlotOf(s.Plan).Window,
	}
	if s.Times.Done.Count > 0 {
		b.Past = scheduling.Window{Start: s.Times.Done.First, End: max(s.Times.Done.Ended, s.Times.Done.First.Add(1))}
		b.Ran = scheduling.Span(s.Times.Done.Count) * store.SpanOf(s)
	}
	return b
}

func partyOf(s *store.Session) policy.Party {
	return policy.Party{User: string(s.Owners.User.ID), Proposal: string(s.Owners.Proposal.ID), Groups: s.Groups, Workflow: s.Kind == ivoa.KindWorkflow}
}

func QuotaMessage(site identity.NodeName, s policy.Standing, now scheduling.Instant) ivoa.Message {
	m := s.Message()
	return ivoa.NewMessage(now.Time(), ivoa.LevelError, MessageQuota, "{site}: "+m.Template, slices.Concat([]string{"site", string(site)}, m.Pairs)...)
}

// OverQuota says why quotas forbid that a session is accepted with a plan, or gets another
// one; nil: they don't.
func (svc *Service) OverQuota(tx *engine.Tx, s *store.Session, plan store.Plan) error {
	svc.state(tx).tally.Drop(s.ID) // it doesn't count beside itself
	defer svc.count(tx, s)
	return svc.WithinQuota(tx, s, plan)
}

// WithinQuota is OverQuota for a session that isn't counted yet.
func (svc *Service) WithinQuota(tx *engine.Tx, s *store.Session, plan store.Plan) error {
	now := tx.Now()
	want := policy.Want{Sessions: 1, Size: plan.Resources, Time: plan.End.Sub(plan.Start)}
	for _, standing := range svc.state(tx).tally.Standings(partyOf(s), want, now) {
		if standing.Over() {
			svc.Counts.Denied(standing.Quota)
			return problem.New(problem.CodeQuota, "%s", QuotaMessage(svc.Name, standing, now).Text)
		}
	}
	return nil
}

// SpentBefore reads the sessions at their end that quotas still count: of those that
// were made so long ago that they can't have run since, none.
func (svc *Service) SpentBefore(tx *store.Tx, spent func(policy.Booking)) error {
	back := svc.Policy().LooksBack()
	if back == 0 {
		return nil
	}
	since := svc.Now().Add(-scheduling.SpanOf(back))
	longest := svc.Offers.Horizon + svc.Offers.MaxDuration + maxLateness
	return tx.SessionsOf("", identity.UUID{}, func(l store.Listed) (more bool, err error) {
		if store.MadeAt(l.ID) < since.Add(-scheduling.SpanOf(longest)) {
			return false, nil
		}
		if !store.Terminal(l.Phase) || l.Phase == ivoa.SessionRejected || l.Phase == ivoa.SessionExpired {
			return true, nil
		}
		s, err := tx.Session(l.ID)
		if err != nil || s == nil {
			return false, fmt.Errorf("read job %s: %w", l.ID, err)
		}
		if ended := bookingOf(s); store.DeferredOf(s) == nil && !s.Live() && s.Modified > since {
			ended.Slot.End = max(ended.Slot.Start, min(ended.Slot.End, s.Modified))
			spent(ended)
		}
		return true, nil
	})
}

// maxLateness is how much later than was planned a session may come to its end.
const maxLateness = 30 * 24 * time.Hour
