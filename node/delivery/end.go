package delivery

import (
	"strconv"

	"starling/api/ivoa"
	"starling/node/booking"
	"starling/node/engine"
	"starling/node/record"
	"starling/node/store"
)

// end ends a delivery, and with it the session's execution: why is the reason why not all results
// are where they belong, "" where they are.
func (svc *Service) end(tx *engine.Tx, s *store.Session, why string) {
	now, d := tx.Now(), s.Delivery
	missing := d.Missing()
	tx.Record(svc.billing.VoidHold(s, now)...)
	if !d.Hold.IsZero() {
		svc.endAgain(tx, s, why, missing)
		return
	}
	phase := ivoa.SessionCompleted
	if missing > 0 || why != "" { // it may not even be known what is to be sent
		phase = ivoa.SessionFailed
		tx.Record(record.ResultsLost(s, now, why))
	} else {
		tx.Record(record.ResultsSent(s, now, d.Files))
	}
	s = tx.Change(s, func(s *store.Session) {
		s.Delivery = nil
		switch {
		case d.Files == 0 && why != "":
			store.Tell(s, now, ivoa.LevelError, "the programs have ended well, but their results were not sent: {reason}. "+
				"They are kept here: `starling files {session} --all -d DIR` fetches them", "reason", why, "session", s.ID.String())
		case missing > 0:
			store.Tell(s, now, ivoa.LevelError, "the programs have ended well, but "+notSent, pairs(s, d, why)...)
		}
		booking.EndExecution(s, phase, now)
		if missing > 0 && store.Terminal(s.Phase) {
			s.Unsent = d
		}
		svc.booking.Kept.Leave(tx, s, s.Attempt.Executor)
	})
	svc.booking.Series.CarryOn(tx, s, 0)
}

const notSent = "{missing} of {files} files were not sent: {reason}. They are kept here: " +
	"`starling send {session}` sends them again, `starling files {session} --all -d DIR` fetches them"

func pairs(s *store.Session, d *store.Delivery, why string) []string {
	return []string{"missing", strconv.Itoa(d.Missing()), "files", strconv.Itoa(d.Files), "reason", why, "session", s.ID.String()}
}

// endAgain ends a delivery that was asked for when the session had ended. It stays as it is.
func (svc *Service) endAgain(tx *engine.Tx, s *store.Session, why string, missing int) {
	now, d := tx.Now(), s.Delivery
	if missing == 0 {
		tx.Record(record.ResultsSentLater(s, now, d.Files))
	}
	tx.Change(s, func(s *store.Session) {
		s.Delivery, s.Unsent = nil, nil
		m := ivoa.NewMessage(now.Time(), ivoa.LevelInfo, store.MessageResults, "all results have arrived now: {files} files", "files", strconv.Itoa(d.Files))
		if missing > 0 {
			s.Unsent = d
			m = ivoa.NewMessage(now.Time(), ivoa.LevelError, store.MessageResults, notSent, pairs(s, d, why)...)
		}
		s.Messages = store.AppendMessage(s.Messages, m)
		store.Note(s, store.Step{At: now, Message: m.Text})
	})
}
