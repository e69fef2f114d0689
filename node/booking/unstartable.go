package booking

import (
	"starling/api/ivoa"
	"starling/node/engine"
	"starling/node/store"
	"starling/scheduling"
)

// OnTimeWithin is how late a despatch is still in time: the time for release has
// as much to spare.
const OnTimeWithin = scheduling.Second

// Unstartable ends a session that can't begin any more within the time that its
// user wants; one that is executed again and again takes its next window.
func (svc *Service) Unstartable(tx *engine.Tx, s *store.Session) *store.Session {
	if store.Repeats(s) {
		return svc.Series.skip(tx, s)
	}
	return svc.abandon(tx, s, "it can't begin by {latest} any more, as the request wants it",
		"latest", ivoa.FormatInstant(s.Plan.NotAfter.Add(s.Plan.Preparing).Time()))
}

func (svc *Service) Lease() scheduling.Span { return scheduling.SpanOf(svc.Sessions.Lease) }

// TooLate reports whether a session can't begin any more as its user wants. An
// executor that comes a moment late is forgiven, by as much as one that keeps
// silent is; but a timing means what it says.
func (svc *Service) TooLate(s *store.Session, now scheduling.Instant) bool {
	return s.Plan.NotAfter > 0 && now > s.Plan.NotAfter.Add(svc.tolerance(s))
}

// tolerance is how long after its latest start a session may be despatched.
func (svc *Service) tolerance(s *store.Session) scheduling.Span {
	if s.Times.Timing.Kind != "" {
		return OnTimeWithin
	}
	return svc.Lease()
}

// abandon ends a session that waits, and can't be run any more.
func (svc *Service) abandon(tx *engine.Tx, s *store.Session, template string, pairs ...string) *store.Session {
	now := tx.Now()
	svc.Unbook(tx, s)
	svc.state(tx).pools[s.Plan.Pool].Free(tx)
	tx.Record(svc.billing.VoidHold(s, now)...)
	return tx.Change(s, func(s *store.Session) {
		s.Messages = store.AppendMessage(s.Messages, ivoa.NewMessage(now.Time(), ivoa.LevelError, store.MessageAttempt, template, pairs...))
		store.Enter(s, phaseOfAll(s), now)
	})
}
