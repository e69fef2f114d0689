package booking

import (
	"fmt"
	"time"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/engine"
	"starling/node/policy"
	"starling/node/store"
	"starling/node/verdict"
	"starling/scheduling"
)

// Quotas count what is decided, under the lock with which it is decided: an ask
// offers no more than they leave, and an accept looks again in the decision that
// books. The tally follows from the sessions, so that it is as it was after a
// restart.

// MessageQuota is the kind of what is said about quotas.
const MessageQuota = "urn:starling:message:quota"

// count notes in the tally what has become of a session. Of an array its runs count.
func (svc *Service) count(tx *engine.Tx, was, s *store.Session) {
	tally := svc.state(tx).tally
	if s.Array == nil && !isSpent(s) {
		tally.Put(s.ID, bookingOf(s))
		return
	}
	if was.In(store.Waiting) { // it has had nothing of its slot, which may only be an estimate that has passed
		unused := bookingOf(was)
		unused.Aside = true
		tally.Put(s.ID, unused)
	}
	tally.End(s.ID, s.Modified)
}

// isSpent reports whether a session will use no more cores.
func isSpent(s *store.Session) bool {
	mayRunAgain := store.Repeats(s) && !store.Terminal(s.Phase)
	return !s.Live() || s.Delivery != nil && !mayRunAgain
}

// bookingOf is what a session has, for quotas.
func bookingOf(s *store.Session) policy.Booking {
	b := policy.Booking{
		Party: partyOf(s), Offered: s.In(store.StageOffered), Aside: s.Obstacle != nil || s.Deferred != nil,
		Size: s.Plan.Resources, Slot: store.SlotOf(s.Plan).Window,
		Past: scheduling.Window{Start: s.Ran.From, End: s.Ran.Until}, Ran: s.Ran.CoreTime,
	}
	if s.Attempt.Vacated != 0 && s.Ran.Attempt != s.Attempt.Number { // or its slot is that of the next attempt
		b.Vacated, b.Slot.End = true, max(b.Slot.Start, min(b.Slot.End, s.Attempt.Vacated))
	}
	return b
}

func partyOf(s *store.Session) policy.Party {
	groups := s.Groups // only those that had a quota when the job was submitted
	if s.Admission != nil {
		groups = s.Admission.Subject.Groups
	}
	return policy.Party{User: string(s.Owners.User.ID), Proposal: string(s.Owners.Proposal.ID), Groups: groups, Workflow: s.Kind == ivoa.KindWorkflow}
}

func QuotaMessage(site identity.NodeName, s policy.Standing, now scheduling.Instant) ivoa.Message {
	m := PolicyMessage(site, s.Message(), now, ivoa.LevelError)
	m.Kind = MessageQuota
	return m
}

// QuotaVerdict is the verdict of a quota that has no room for a job.
func QuotaVerdict(site identity.NodeName, s policy.Standing, now scheduling.Instant) verdict.Verdict {
	cause := verdict.Quota
	if s.Never() {
		cause = verdict.Unfit
	}
	v := verdict.Because(cause, QuotaMessage(site, s, now).Text)
	v.Occupied = cause == verdict.Quota && s.What != policy.LimitCoreHours
	return v
}

// withinQuotas returns the verdict of the quotas on a job's plan. Its own booking is taken out of the count.
func (svc *Service) withinQuotas(tx *engine.Tx, planned *store.Session) (v verdict.Verdict) {
	now, tally, plan := tx.Now(), svc.state(tx).tally, planned.Plan
	want := policy.Want{Sessions: 1, Size: plan.Resources, Time: plan.End.Sub(plan.Start)}
	tally.Without(planned.ID, func() {
		for _, standing := range tally.Standings(partyOf(planned), want, now) {
			if standing.Over() {
				svc.Counts.Denied(standing.Quota)
				v = v.And(QuotaVerdict(svc.Name, standing, now))
			}
		}
	})
	return v
}

// SessionsBeside counts a user's jobs that are accepted and haven't ended, but for one.
func (svc *Service) SessionsBeside(tx *engine.Tx, user string, job identity.UUID) (count int) {
	tally := svc.state(tx).tally
	tally.Without(job, func() { count = tally.Sessions(user) })
	return count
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
		if !store.Terminal(l.Phase) && l.Phase != ivoa.SessionReleasing || l.Phase == ivoa.SessionRejected || l.Phase == ivoa.SessionExpired {
			return true, nil
		}
		s, err := tx.Session(l.ID)
		if err != nil || s == nil {
			return false, fmt.Errorf("read job %s: %w", l.ID, err)
		}
		if ended := bookingOf(s); s.Array == nil && isSpent(s) && s.Modified > since {
			endedWaiting := s.Remote == nil && (s.Attempt.Ref.IsZero() || s.Ran.Attempt == s.Attempt.Number)
			ended.Aside = ended.Aside || endedWaiting
			ended.Slot.End = max(ended.Slot.Start, min(ended.Slot.End, s.Modified))
			spent(ended)
		}
		return true, nil
	})
}

// maxLateness is how much later than was planned a session may come to its end.
const maxLateness = 30 * 24 * time.Hour
