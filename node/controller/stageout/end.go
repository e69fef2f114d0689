package stageout

import (
	"cmp"
	"slices"
	"strconv"

	"starling/api/ivoa"
	"starling/federation/text"
	"starling/node/broker/booking"
	"starling/node/engine"
	"starling/node/record"
	"starling/node/store"
	"starling/scheduling"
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
	if missing > 0 || why != "" || d.Lost.Count > 0 { // it may not even be known what is to be sent
		phase = ivoa.SessionFailed
		tx.Record(record.ResultsLost(s, now, cmp.Or(why, text.Line("left out: "+listed(d.Lost.First, d.Lost.Count), maxReason))))
	} else {
		tx.Record(record.ResultsSent(s, now, d.Files))
	}
	but := "the programs succeeded, but "
	if d.Failed {
		phase, but = ivoa.SessionFailed, "the programs failed, and "
	}
	s = tx.Change(s, func(s *store.Session) {
		s.Delivery = nil
		tellChanges(s, now, d)
		if d.Lost.Count > 0 {
			store.Tell(s, now, ivoa.LevelError, but+leftOut, lostPairs(s, d)...)
		}
		switch {
		case d.Files == 0 && why != "":
			store.Tell(s, now, ivoa.LevelError, but+"their results were not sent: {reason}. "+
				"They are kept here"+adviseFetching, ivoa.WithRemedy(ivoa.RemedyDownload, adviseFetching, "reason", why, "session", s.ID.String())...)
		case missing > 0:
			store.Tell(s, now, ivoa.LevelError, but+notSent, pairs(s, d, why)...)
		case why != "" && d.Lost.Count == 0:
			s.Messages = store.AppendMessage(s.Messages, ivoa.NewMessage(now.Time(), ivoa.LevelInfo, store.MessageResults,
				"the results that the job wrote have arrived: {files} files", "files", strconv.Itoa(d.Files)))
			store.Tell(s, now, ivoa.LevelError, but+"{reason}", "reason", why)
		case d.Failed && d.Files > 0 && d.Lost.Count == 0:
			s.Messages = store.AppendMessage(s.Messages, ivoa.NewMessage(now.Time(), ivoa.LevelInfo, store.MessageResults,
				"the results that the job wrote before it failed have arrived: {files} files", "files", strconv.Itoa(d.Files)))
		case phase == ivoa.SessionCompleted && d.Files == 0:
			store.Tell(s, now, ivoa.LevelWarn, "no results were sent, since the program wrote no files to its output paths")
		}
		booking.EndExecution(s, phase, now)
		if missing > 0 && store.Terminal(s.Phase) {
			s.Unsent = d
		}
		svc.booking.LeaveStorage(tx, s)
	})
	svc.booking.ContinueSeries(tx, s, 0)
}

// Arrived reports whether all that a session had to send is where it belongs.
func Arrived(s *ivoa.Session) bool {
	return s.Phase == ivoa.SessionCompleted || s.Phase == ivoa.SessionFailed && s.Meta != nil &&
		slices.ContainsFunc(s.Meta.Messages, func(m ivoa.Message) bool { return m.Kind == store.MessageResults && m.Level == ivoa.LevelInfo })
}

const (
	adviseFetching = ": `starling files {session} --all -d DIR` fetches them"
	adviseSending  = ": `starling send {session}` sends them again, and `starling files {session} --all -d DIR` fetches them"
	adviseKept     = ". `starling files {session} --all -d DIR` fetches everything that the site has"

	notSent = "{missing} of {files} files were not sent: {reason}. They are kept here" + adviseSending
	leftOut = "some results were left out, because the target can't hold them or the site couldn't keep them: {names}" +
		adviseKept + "; a home or a directory store can hold links and empty directories"
)

func lostPairs(s *store.Session, d *store.Delivery) []string {
	return ivoa.WithRemedy(ivoa.RemedyInspect, adviseKept, "what", "results", "names", listed(d.Lost.First, d.Lost.Count), "session", s.ID.String())
}

// tellChanges says what has arrived in another form than it was written.
func tellChanges(s *store.Session, now scheduling.Instant, d *store.Delivery) {
	if d.Plain != "" {
		store.Retell(s, now, ivoa.LevelInfo, "{place} doesn't keep the modes and times of files", "place", d.Plain)
	}
	if d.Followed.Count > 0 {
		store.Retell(s, now, ivoa.LevelInfo, "links were replaced by their targets: {names}", "names", listed(d.Followed.First, d.Followed.Count))
	}
}

func pairs(s *store.Session, d *store.Delivery, why string) []string {
	return ivoa.WithRemedy(ivoa.RemedyDownload, adviseSending,
		"missing", strconv.Itoa(d.Missing()), "files", strconv.Itoa(d.Files), "reason", why, "session", s.ID.String())
}

// endAgain ends a delivery that was asked for when the session had ended. It stays as it is.
func (svc *Service) endAgain(tx *engine.Tx, s *store.Session, why string, missing int) {
	now, d := tx.Now(), s.Delivery
	if missing == 0 && d.Lost.Count == 0 {
		tx.Record(record.ResultsSentLater(s, now, d.Files))
	}
	tx.Change(s, func(s *store.Session) {
		s.Delivery, s.Unsent = nil, nil
		m := ivoa.NewMessage(now.Time(), ivoa.LevelInfo, store.MessageResults, "all results have arrived now: {files} files", "files", strconv.Itoa(d.Files))
		tellChanges(s, now, d)
		if d.Lost.Count > 0 {
			m = ivoa.NewMessage(now.Time(), ivoa.LevelError, store.MessageResults, leftOut, lostPairs(s, d)...)
		}
		if missing > 0 {
			s.Unsent = d
			m = ivoa.NewMessage(now.Time(), ivoa.LevelError, store.MessageResults, notSent, pairs(s, d, why)...)
		}
		s.Messages = store.AppendMessage(s.Messages, m)
		store.Note(s, store.Step{At: now, Message: m.Text})
	})
}
