package booking

import (
	"starling/api/ivoa"
	"starling/federation/text"
	"starling/node/engine"
	"starling/node/store"
	"starling/scheduling"
)

// Unstartable ends a session that can't begin any more within the time that its
// user wants; one that is executed again and again takes its next window.
func (svc *Service) Unstartable(tx *engine.Tx, s *store.Session) *store.Session {
	if store.Repeats(s) {
		return svc.skipWindow(tx, s)
	}
	return svc.abandon(tx, s, "the job missed the latest start in its request, {latest}",
		"latest", ivoa.FormatInstant(s.Plan.NotAfter.Add(s.Plan.Preparing).Time()))
}

func (svc *Service) Lease() scheduling.Span { return scheduling.SpanOf(svc.Sessions.Lease) }

// FailUnschedulable ends a session for which no executor has come.
func (svc *Service) FailUnschedulable(tx *engine.Tx, s *store.Session) *store.Session {
	return svc.abandon(tx, s, "no executor has picked the job up in {time}, and no other executor here can run it",
		"time", text.Duration(svc.Sessions.Lapse))
}

// abandon ends a session that waits, and can't be run any more.
func (svc *Service) abandon(tx *engine.Tx, s *store.Session, template string, pairs ...string) *store.Session {
	now := tx.Now()
	svc.Unbook(tx, s)
	svc.state(tx).pools[s.Plan.Pool].Free(tx)
	tx.Record(svc.billing.VoidHold(s, now)...)
	return tx.Change(s, func(s *store.Session) {
		s.Messages = store.AppendMessage(s.Messages, ivoa.NewMessage(now.Time(), ivoa.LevelError, store.MessageAttempt, template, pairs...))
		store.Fire(s, lastEvent(s), now)
		svc.LeaveStorage(tx, s)
	})
}
