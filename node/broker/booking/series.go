package booking

import (
	"slices"
	"strconv"

	"starling/api/ivoa"
	"starling/node/billing"
	"starling/node/broker/documents"
	"starling/node/engine"
	"starling/node/site"
	"starling/node/store"
	"starling/node/verdict"
	"starling/scheduling"
)

// EndExecution ends a session whose execution has completed or failed. A series with more executions waits instead, and
// ContinueSeries books the next.
func EndExecution(s *store.Session, outcome ivoa.SessionPhase, now scheduling.Instant) {
	switch next := CloseExecution(s, outcome, now); {
	case next == ivoa.SessionCompleted:
		store.Fire(s, store.EventComplete, now)
	case next == ivoa.SessionFailed:
		store.Fire(s, store.EventFail, now)
	case outcome == ivoa.SessionCompleted:
		store.Fire(s, store.EventRepeat, now)
	default:
		store.Fire(s, store.EventRetry, now)
	}
}

// CloseExecution counts an execution that has ended, and returns the session's next phase.
func CloseExecution(s *store.Session, outcome ivoa.SessionPhase, now scheduling.Instant) ivoa.SessionPhase {
	s.Checkpoint, s.Times.Paid = ivoa.Location{}, nil
	if !store.Repeats(s) {
		return outcome
	}
	countExecution(s, outcome, now)
	if _, more := s.Times.Timing.Next(now, s.Times.Done); more {
		store.AddAttempt(s, now)
		return ivoa.SessionWaiting
	}
	store.Tell(s, now, ivoa.LevelInfo, "execution {execution} {outcome}; it was the last", "execution", store.NumberOf(s, now), "outcome", s.Times.Outcome())
	return lastEvent(s).Phase()
}

// countExecution notes that an execution has ended. One that began a moment
// outside of its window has used that up all the same.
func countExecution(s *store.Session, phase ivoa.SessionPhase, now scheduling.Instant) {
	began := s.Attempt.Running
	if began == 0 {
		began = s.Attempt.Started
	}
	t := &s.Times
	t.Done.Last = min(max(began, t.Window.Earliest), t.Window.Latest)
	t.Done.Ended = now
	if t.Done.Count++; t.Done.Count == 1 {
		t.Done.First = t.Done.Last
	}
	if t.LastFailed = phase != ivoa.SessionCompleted; t.LastFailed {
		t.Failed++
	}
	s.Tries, s.Unheard, s.Spent = 0, 0, store.Spent{}         // the next execution starts afresh
	s.Trail = s.Trail[max(0, len(s.Trail)-store.MaxSteps/2):] // a series may be long
}

// lastEvent ends a session that can't be executed any more. A series has completed if any of its executions has.
func lastEvent(s *store.Session) store.Event {
	if s.Times.Done.Count > s.Times.Failed {
		return store.EventEndSeries
	}
	return store.EventFail
}

// ContinueSeries books the next execution of a session of which one has just ended, and
// tells those who watch.
func (svc *Service) ContinueSeries(tx *engine.Tx, s *store.Session, veto scheduling.Span) *store.Session {
	now := tx.Now()
	if !store.Repeats(s) || !s.In(store.Waiting) {
		return s
	}
	s = tx.Change(s, func(s *store.Session) { s.Times.Unpaid = true })
	return svc.bookNext(tx, s, now.Add(veto), news{"execution {execution} {outcome}", []string{"execution", store.NumberOf(s, now), "outcome", s.Times.Outcome()}})
}

// skipWindow gives up the window in which a session was to be executed, and books the
// next. Where an attempt was made in the window, it was an execution, which has
// failed.
func (svc *Service) skipWindow(tx *engine.Tx, s *store.Session) *store.Session {
	now := tx.Now()
	tx.Record(svc.billing.VoidHold(s, now)...)
	if s.Tries+s.Spent.Retried+s.Spent.Requeues > 0 { // attempts that follow by an option are no tries
		s = tx.Change(s, func(s *store.Session) { countExecution(s, ivoa.SessionFailed, now) })
		return svc.ContinueSeries(tx, s, max(0, s.NotBefore.Sub(now)))
	}
	missed := news{"no execution could begin", nil}
	if w := documents.IntervalOf(s.Times.Window); w != "" {
		missed = news{"no execution could begin in {window}", []string{"window", w}}
	}
	s = tx.Change(s, func(s *store.Session) { s.Times.Unpaid = true })
	return svc.bookNext(tx, s, now, missed)
}

// news is what has happened before a next execution is booked.
type news struct {
	template string
	pairs    []string
}

func (n news) and(template string, pairs ...string) news {
	return news{n.template + "; " + template, append(n.pairs[:len(n.pairs):len(n.pairs)], pairs...)}
}

// bookNext books a session's next execution in the first window in which there is room for it, from an instant on. If
// there is room in none, it waits for some in the next. Without a further window the session ends.
func (svc *Service) bookNext(tx *engine.Tx, s *store.Session, from scheduling.Instant, so news) *store.Session {
	now, t, preparing := tx.Now(), s.Times, s.Plan.Preparing
	svc.Unbook(tx, s)
	p, slot, obstacle := svc.nextSlot(tx, s, from)
	window, more := t.Timing.Next(max(slot.Start, from).Add(preparing), t.Done)
	if !more {
		return svc.endSeries(tx, s, so, "no remaining window has room for another run")
	}
	if !obstacle.IsPlaced() {
		slot.Start = max(from, window.Earliest.Add(-preparing))
	}
	start, level := slot.Start.Add(preparing), ivoa.LevelInfo
	missed := int(t.Timing.Passed(t.Window.Earliest, start, t.Done))
	if missed > 0 {
		so, level = so.and("windows without an execution: {missed}", "missed", strconv.Itoa(missed)), ivoa.LevelWarn
	}
	rates := svc.PoolName(tx, s.Plan.Pool)
	s = tx.Change(s, func(s *store.Session) {
		if p.ID != s.Plan.Pool && s.Rates == nil {
			s.Rates = &rates
		}
		s.Times.Window, s.NotBefore = window, from
		s.Times.Missed += missed
		s.Plan = s.Plan.StartingAt(slot.Start)
		s.Plan.Pool, s.Plan.Queued, s.Plan.Unreserved = p.ID, true, true
		store.Fire(s, store.EventEnqueue, now)
		s.Plan.Earliest, s.Plan.NotAfter = StartBounds(window, preparing)
		s.Plan.Earliest = billing.EarliestAtPrice(svc.Costs(), svc.billing.Work(tx, s), s.Plan, now)
	})
	if obstacle.IsPlaced() {
		obstacle = svc.judgeStart(tx, s, slot.Start, FurtherStart)
	}
	if obstacle.IsPlaced() {
		so = so.and("next at {start}", "start", ivoa.FormatInstant(start.Time()))
	}
	s = tx.Change(s, func(s *store.Session) { store.Tell(s, now, level, so.template, so.pairs...) })
	switch {
	case !obstacle.IsPlaced():
		s = svc.SetAside(tx, s, obstacle)
	case s.Obstacle == nil:
		s = svc.reserveNext(tx, s)
	}
	if AwaitsVerdict(s) && obstacle.IsPlaced() {
		svc.Reconsider(s.ID)
	}
	if s.Live() {
		p.Expect(tx, s)
	}
	return s
}

// nextSlot returns the earliest slot for a series' next execution, in its own pool or else in another that can run it.
// If there is none, it returns its own pool, and the verdict says why.
func (svc *Service) nextSlot(tx *engine.Tx, s *store.Session, from scheduling.Instant) (*Pool, scheduling.Slot, verdict.Verdict) {
	own, job, length := svc.state(tx).pools[s.Plan.Pool], svc.state(tx).site.Job(store.EntryID(s.ID)), store.SpanOf(s)
	query := scheduling.Query{
		Need: s.Plan.Resources, Duration: length, NotBefore: from,
		NotAfter: scheduling.Forever.Add(-2 * length), Starts: s.Times.Timing.Starts(s.Times.Done).Earlier(s.Plan.Preparing),
	}
	best := own
	earliest, found := own.Timeline.EarliestFit(query)
	for _, p := range svc.PoolsInOrder(tx) {
		if p == own || !p.CanRun(job, tx.Now()) {
			continue
		}
		if slot, fits := p.Timeline.EarliestFit(query); fits && (!found || slot.Start < earliest.Start) {
			best, earliest, found = p, slot, true
		}
	}
	if found {
		return best, earliest, verdict.Verdict{}
	}
	if c, closed := svc.ClosureOf(tx, own); closed {
		why := svc.ClosureMessage(c, svc.PoolName(tx, c.Executor), tx.Now(), ivoa.LevelWarn)
		return own, scheduling.Slot{}, verdict.Because(verdict.Drain, why.Text)
	}
	fits := func(p *Pool) bool { return s.Plan.Resources.Fits(p.Timeline.Capacity()) }
	if !slices.ContainsFunc(svc.PoolsInOrder(tx), fits) {
		return own, scheduling.Slot{}, verdict.Because(verdict.Unfit, "no executor of "+string(svc.Name)+" is large enough any more")
	}
	cause := verdict.Full
	if len(own.Timeline.Windows()) > 0 {
		cause = verdict.Closed
	}
	return own, scheduling.Slot{}, verdict.Because(cause, "no executor of "+string(svc.Name)+" has room in a remaining window of the series")
}

// reserveNext books the slot of a series' next execution if it is within its owner's share. If not, it stays queued.
func (svc *Service) reserveNext(tx *engine.Tx, s *store.Session) *store.Session {
	p, scheduler := svc.state(tx).pools[s.Plan.Pool], svc.state(tx).site
	j := scheduler.Job(store.EntryID(s.ID))
	if s.Held || !s.TimeBound && !scheduler.MayReserve(j, scheduling.Resources{}, p.Timeline.Capacity(), tx.Now()) {
		return s
	}
	s = tx.Change(s, func(s *store.Session) {
		s.Plan.Queued, s.Plan.Unreserved = false, false
		store.Fire(s, store.EventBook, tx.Now())
	})
	if err := svc.Book(tx, s); err != nil {
		svc.Log.ErrorContext(site.ThreadOf(s), "the next execution could not be booked", "session", s.ID.String(), "error", err)
	}
	return s
}

// StartBounds is when a plan may start so that the work begins in a window. notAfter is 0 if the window has no end.
func StartBounds(window scheduling.StartInterval, preparing scheduling.Span) (earliest, notAfter scheduling.Instant) {
	if window.Latest < scheduling.Forever {
		notAfter = max(1, window.Latest.Add(-preparing))
	}
	return max(window.Earliest.Add(-preparing), 0), notAfter
}

// endSeries ends a session for which there is no further execution.
func (svc *Service) endSeries(tx *engine.Tx, s *store.Session, so news, why string) *store.Session {
	now := tx.Now()
	svc.state(tx).pools[s.Plan.Pool].Free(tx)
	tx.Record(svc.billing.VoidHold(s, now)...)
	so = so.and(why)
	return tx.Change(s, func(s *store.Session) {
		store.Tell(s, now, ivoa.LevelWarn, so.template, so.pairs...)
		store.Fire(s, lastEvent(s), now)
		svc.LeaveStorage(tx, s)
	})
}

// SeriesMessage says on an offer what its costs are of.
func (svc *Service) SeriesMessage(s *store.Session) ivoa.Message {
	template, pairs := "this job repeats, and each run is charged separately: the costs are those of the first run", []string{"site", string(svc.Name)}
	if most := store.MostOf(s, s.Plan.Start); most > 0 {
		template, pairs = template+"; at most {most} executions", append(pairs, "most", strconv.FormatInt(most, 10))
		for _, c := range s.Costs {
			if c.Type == ivoa.CostMonetary {
				template += ", {total} {unit} for all runs at that price"
				pairs = append(pairs, "total", PriceOf(c.Value*float64(most)), "unit", c.Unit)
			}
		}
	}
	return ivoa.NewMessage(s.Created.Time(), ivoa.LevelInfo, store.MessageRepeats, template, pairs...)
}

// PriceOf writes a price with cents, or where it has none with all that is
// counted of one.
func PriceOf(price float64) string {
	if price < 0.01 {
		return strconv.FormatFloat(price, 'f', 6, 64)
	}
	return strconv.FormatFloat(price, 'f', 2, 64)
}
