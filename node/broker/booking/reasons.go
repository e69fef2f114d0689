package booking

import (
	"slices"

	"starling/node/engine"
	"starling/node/store"
	"starling/scheduling"
)

// Why sessions wait is known when it is decided, and hard to find out later: so it is
// noted there, with the decision, for those who ask afterwards (GET
// /sessions/{uuid}/explanation). Whose bookings are in the way isn't noted, only how
// many.

// mostCounted bounds how many bookings are counted that are in the way.
const mostCounted = 1000

// PendingReason is why a session that is booked begins when it does, and not at an instant
// before; nothing where that is soon, or where another broker has chosen the start.
func (p *Pool) PendingReason(tx *engine.Tx, s *store.Session, from scheduling.Instant) (w store.Wait, waits bool) {
	start, now := s.Plan.Start, tx.Now()
	if start.Sub(from) <= scheduling.Soon || s.Remote != nil {
		return w, false
	}
	w = store.Wait{At: now, From: from, Until: start.Add(s.Plan.Preparing)}
	o := p.Timeline.Obstacle(s.Plan.PerMachine(), from, start, mostCounted)
	ahead := p.jobsAhead(tx, s)
	offersEnd, behindOffers := p.BehindOffers(tx, s)
	switch {
	case s.NotBefore > now && s.NotBefore >= start.Add(-scheduling.Soon) && slices.ContainsFunc(s.Staging, func(st store.Staging) bool { return st.BringTo != "" }):
		w.Cause = store.Brought
	case s.Plan.Earliest >= start && s.TimeBound:
		w.Cause = store.Ruled
	case s.Plan.Earliest >= start:
		w.Cause = store.Wanted
	case o.Closed:
		w.Cause = store.Closed
	case ahead > 0:
		w.Cause, w.Others = store.Behind, ahead
	case behindOffers:
		w.Cause, w.Ends = store.OpenOffers, offersEnd
	case len(o.Lacks) > 0:
		w.Cause, w.Others, w.More = store.Taken, o.Ending, o.Ending == mostCounted
		for _, l := range o.Lacks {
			w.Lacks = append(w.Lacks, l.Name)
		}
	case s.Plan.Label == string(scheduling.LabelLarger) || s.Plan.Label == string(scheduling.LabelCheaper):
		w.Cause = store.Chosen
	default:
		w.Cause = store.Offered
	}
	return w, true
}

// jobsAhead counts the queued jobs that go before a session which is about to be queued.
func (p *Pool) jobsAhead(tx *engine.Tx, s *store.Session) int {
	if !s.Plan.Queued {
		return 0
	}
	return p.svc.state(tx).site.JobsAhead(p.svc.jobOf(tx, s), tx.Now())
}

// moved notes that a session was booked anew, for later than it was.
func (p *Pool) moved(tx *engine.Tx, s *store.Session, was scheduling.Instant) {
	now := tx.Now()
	w, waits := p.PendingReason(tx, s, max(was, now))
	if !waits {
		if s.Plan.Start.Sub(was) <= scheduling.Soon || len(s.Waited) > 0 || !s.Attempt.Ref.IsZero() { // or else it has been told why
			return
		}
		w = store.Wait{At: now, From: was, Until: s.Plan.RunStart(), Cause: store.Nobody}
	}
	if w.Cause == store.Offered {
		w.Cause = store.Moved
	}
	s.Waits(w)
}

// NoteOutage remembers since when the node was down, before it goes on.
func (svc *Service) NoteOutage(tx *engine.Tx) {
	now := tx.Now()
	tx.Store(func(disk *store.Tx) error {
		last, err := disk.Alive()
		if err != nil || last == 0 || now.Sub(last) <= scheduling.Soon {
			return err
		}
		return disk.PutOutage(store.Outage{From: last, Until: now})
	})
}
