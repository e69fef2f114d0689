package explain

import (
	"slices"
	"strconv"
	"strings"

	"starling/accounting"
	"starling/api/ivoa"
	"starling/node/broker/booking"
	"starling/node/broker/documents"
	"starling/node/store"
	"starling/node/verdict"
	"starling/scheduling"
)

// explain gives a chapter its reasons.
func (t *teller) explain(c *Chapter, place int) {
	last := place == len(t.out.Chapters)-1
	switch c.Phase {
	case phaseOffered:
		t.offered(c)
		return // what its trail says there says nothing more
	case phaseWaiting:
		began := !last && !store.Terminal(ivoa.SessionPhase(t.out.Chapters[place+1].Phase))
		t.waited(c, last, began)
	case phaseDespatched:
		t.despatched(c)
	case phasePreparing:
		t.prepared(c)
	case phaseReleasing:
		t.released(c)
	}
	t.queued(c, last)
	t.outages(c, last)
	t.events(c, last)
	if last {
		t.obstructed(c)
	}
}

// queued says how long an executor's batch system had a session wait, and why.
func (t *teller) queued(c *Chapter, last bool) {
	if t.Session == nil || c.Phase == phaseWaiting {
		return
	}
	for _, w := range t.waits(scheduling.Instant(c.From).Add(1), t.end(c)) {
		if w.Cause == store.Queued {
			t.inQueue(seconds(w.At.Sub(w.From)), w.Why)
			template, pairs := said(documents.Sentence(store.Queued, documents.Usual), w.Why, "time", span(seconds(w.At.Sub(w.From))))
			t.add(c, w.At, kindWait, template, pairs...)
		}
	}
	a := t.Session.Attempt
	if !last || a.Queued == 0 {
		return
	}
	t.inQueue(seconds(t.Now.Sub(a.Queued)), a.Why)
	template, pairs := said(documents.Sentence(store.Queued, documents.Ongoing), a.Why, "time", span(seconds(t.Now.Sub(a.Queued))))
	if a.Begins > t.Now {
		template, pairs = template+"; it is expected to start at {start}", append(pairs, "start", instant(a.Begins))
	}
	t.add(c, t.Now, kindWait, template, pairs...)
}

// inQueue counts a time in the queue of a batch system.
func (t *teller) inQueue(seconds float64, why string) {
	t.queue.seconds += seconds
	if seconds > t.queue.longest {
		t.queue.longest, t.queue.why = seconds, why
	}
}

// said adds what somebody said, if anything.
func said(template, why string, pairs ...string) (string, []string) {
	if why == "" {
		return template, pairs
	}
	return template + ": {reason}", append(pairs, "reason", why)
}

// add adds a reason to a chapter.
func (t *teller) add(c *Chapter, at scheduling.Instant, kind, template string, pairs ...string) {
	m := ivoa.NewMessage(at.Time(), ivoa.LevelInfo, kind, template, documents.WithRemedyOf(template, pairs)...)
	c.Reasons = append(c.Reasons, m)
	t.noteRemedyOf(m)
}

// offered says who asked, what was offered, and why not elsewhere.
func (t *teller) offered(c *Chapter) {
	if t.Session == nil {
		return
	}
	s, at := t.Session, scheduling.Instant(c.From)
	if t.Set != nil && t.Set.For.Node != "" {
		t.add(c, at, kindEvent, "submitted by {label} at {node}; offer set {set} compares this offer with those of other sites",
			"user", string(s.Owners.User.ID), "label", s.Owners.User.Label(), "node", string(t.Set.For.Node), "set", t.Set.For.Set.String())
	} else {
		t.add(c, at, kindEvent, "submitted by {label} at this site", "user", string(s.Owners.User.ID), "label", s.Owners.User.Label())
	}
	for _, m := range s.Messages {
		if scheduling.InstantOf(m.Time.Time) == s.Created && (m.Level == ivoa.LevelInfo || m.Level == ivoa.LevelWarn) {
			c.Reasons = append(c.Reasons, m)
		}
	}
	if t.Set != nil {
		c.Reasons = append(c.Reasons, t.Set.Messages...)
	}
}

// waited says why a session began no earlier.
func (t *teller) waited(c *Chapter, last, began bool) {
	from, until := scheduling.Instant(c.From), t.end(c)
	var plan scheduling.Instant
	for _, w := range t.waits(from, until) {
		switch w.Cause {
		case store.Queued: // that was after its despatch
			continue
		case store.After:
		case store.Nobody, store.Crowded, store.Unpaid:
			if w.At.Sub(w.From) < scheduling.Second { // it took a moment
				continue
			}
		default:
			plan = w.Until
		}
		template, pairs := because(w)
		t.add(c, w.At, kindWait, template, pairs...)
	}
	begun := until.Add(t.preparing())
	if plan > 0 && began && begun.Add(scheduling.Second) < plan {
		t.add(c, until, kindEvent, "it started {time} earlier than booked: resources became free", "time", span(seconds(plan.Sub(begun))))
	}
	if last && t.Session != nil && store.DeferredOf(t.Session) != nil {
		d := store.DeferredOf(t.Session)
		for _, before := range d.After {
			variant := documents.Usual
			if slices.Contains(d.AfterAny, before) {
				variant = documents.AnyEnd
			}
			t.add(c, until, kindWait, documents.Sentence(ivoa.ReasonDependency, variant), "session", before.String())
		}
	}
	if last && t.Present != nil && store.ObstacleOf(t.Session) == nil {
		t.present(c)
	}
}

// obstructed says which obstacle a job waits for, or the next run of an array, and what ends it.
func (t *teller) obstructed(c *Chapter) {
	if o := store.ObstacleOf(t.Session); o != nil {
		template, pairs := obstruction(o)
		t.add(c, t.Now, kindWait, template, pairs...)
	}
}

func obstruction(o *verdict.Obstacle) (template string, pairs []string) {
	template = "it waits ({cause}): {reason}; it starts when " + o.Cause.Ends()
	switch {
	case o.Until == 0:
	case o.Cause == verdict.Unfit:
		template += ", and fails if none can by {until}"
	case o.Cause == verdict.InputDown:
		template += "; the next try is at {until}"
	default:
		template += ", at {until}"
	}
	pairs = []string{"cause", string(o.Cause), "reason", o.Reason}
	if o.Until != 0 {
		pairs = append(pairs, "until", instant(o.Until))
	}
	return template, pairs
}

// waits are the reasons that were noted within a time.
func (t *teller) waits(from, until scheduling.Instant) (list []store.Wait) {
	if t.Session == nil {
		return nil
	}
	for _, w := range t.Session.Waited {
		if w.At >= from && w.At <= until {
			list = append(list, w)
		}
	}
	return list
}

// because puts a stored wait into words.
func because(w store.Wait) (template string, pairs []string) {
	variant := documents.Counted(w.Others)
	if w.More {
		variant = documents.MoreJobs
	}
	template = documents.Sentence(w.Cause, variant)
	for _, pair := range [][]string{
		{"start", instant(w.Until)}, {"due", instant(w.From)}, {"time", span(seconds(w.At.Sub(w.From)))},
		{"count", count(w.Others)}, {"resources", enumerate(w.Lacks)}, {"session", w.Why}, {"ends", instant(w.Ends)},
	} {
		if strings.Contains(template, "{"+pair[0]+"}") {
			pairs = append(pairs, pair...)
		}
	}
	return template, pairs
}

// present says what a session waits for now.
func (t *teller) present(c *Chapter) {
	s, p := t.Session, t.Present
	start := s.Plan.RunStart()
	isParked := p.Wait.Cause == booking.Parked
	switch {
	case t.isPausing():
		template, pairs := t.pause()
		t.add(c, t.Now, kindWait, template, pairs...)
	case p.Wait.Cause == booking.AwaitsTurn && p.Wait.Until != 0:
		t.add(c, t.Now, kindWait, "its executor is drained until {until}; the estimated start is {start}, in {time}",
			"until", instant(p.Wait.Until), "start", instant(start), "time", span(seconds(start.Sub(t.Now))))
	case s.Outlook != nil && s.Plan.Queued:
		template, pairs := t.outlook()
		t.add(c, t.Now, kindWait, template, pairs...)
	case s.Times.Unpaid:
		t.add(c, t.Now, kindWait, documents.Sentence(store.Unpaid, documents.Ongoing))
	case s.Plan.Start > t.Now && !isParked:
		t.add(c, t.Now, kindEvent, "it is expected to start at {start}, in {time}", "start", instant(start), "time", span(seconds(start.Sub(t.Now))))
	default:
		template, pairs := "it has been due since {due}; ", []string{"due", instant(s.Plan.Start)}
		if isParked {
			template = "its start is unknown; "
		}
		switch {
		case p.Able > 0 && p.Closed:
			template += "its executors take no work at present"
		case p.Able > 0:
			template += agreeing(p.Able, "{able} executor can run it, but has not asked for work", "{able} executors can run it, but none has asked for work")
		case p.Sick > 0:
			template += "its executors are sick" + documents.AdviseSites
		default:
			template += "no executor that can run it is connected"
		}
		if p.Away > 0 {
			template += agreeing(p.Away, "; {away} is out of contact", "; {away} are out of contact")
		}
		if p.Unable > 0 {
			template += "; {unable} can't run it"
		}
		t.add(c, t.Now, kindWait, template, append(pairs, "able", count(p.Able), "away", count(p.Away), "unable", count(p.Unable))...)
	}
}

// isPausing reports whether the session waits out the pause before a retry.
func (t *teller) isPausing() bool {
	return t.Present != nil && t.Present.Wait.Cause == booking.Paused && t.Session.Attempt.Number > 0
}

func (t *teller) pause() (template string, pairs []string) {
	start := t.Session.Plan.RunStart()
	return "it pauses before its next attempt; the estimated start is {start}, in {time}",
		[]string{"start", instant(start), "time", span(seconds(start.Sub(t.Now)))}
}

// outlook says where a queued session stands today.
func (t *teller) outlook() (template string, pairs []string) {
	o, start := t.Session.Outlook, t.Session.Plan.RunStart()
	if o.Reason == scheduling.OnHold {
		return t.holdTemplate(), []string{"session", t.Session.ID.String()}
	}
	return documents.Sentence(o.Reason, documents.Counted(o.Ahead)), []string{"count", count(o.Ahead), "start", instant(start), "time", span(seconds(start.Sub(t.Now)))}
}

func (t *teller) holdTemplate() string {
	if store.IsQuarantined(t.Session) {
		return documents.Sentence(scheduling.OnHold, documents.Quarantined)
	}
	if t.Session.HeldByManager {
		return documents.Sentence(scheduling.OnHold, documents.ByManager)
	}
	return documents.Sentence(scheduling.OnHold, documents.Usual)
}

// agreeing is the template whose words agree with a number.
func agreeing(n int, one, many string) string {
	if n == 1 {
		return one
	}
	return many
}

// despatched says what an executor did that reported nothing yet.
func (t *teller) despatched(c *Chapter) {
	a := t.attempt(c.Attempt)
	if a == nil {
		return
	}
	who := a.ExecutorName
	if who == "" {
		who = "unnamed"
	}
	t.add(c, scheduling.Instant(c.From), kindEvent, "attempt {attempt} started at {node} (executor: {executor})", "attempt", count(a.Attempt), "executor", who, "node", string(a.Node))
	measured := !strings.HasPrefix(a.ExecutorName, accounting.BrokerPrefix)
	if measured && a.Started > 0 && a.Ended > a.Started && !t.wasQueued(a) {
		t.add(c, scheduling.Instant(a.Started), kindEvent, "it ran for {time}, as measured by its executor", "time", span(t.runTime(a)))
	}
	if a.Phase == accounting.Stalled {
		why := "the lease was lost"
		for _, n := range a.Notes {
			if _, reason, _ := strings.Cut(n.Text, ": "); n.Time == a.Stalled && reason != "" { // behind "is lost"
				why = reason
			}
		}
		t.add(c, scheduling.Instant(a.Stalled), kindEvent, "it was STALLED at {time}: {reason}", "time", instant(scheduling.Instant(a.Stalled)), "reason", why)
	}
}

// runTime is for how many seconds an attempt's program ran. The time from its start to its end also includes suspensions
// and the upload of results, which its executor leaves out of the core-seconds.
func (t *teller) runTime(a *accounting.HistoryEntry) float64 {
	elapsed, cores := seconds(scheduling.Span(a.Ended-a.Started)), t.Cores[a.HistoryRef]
	for _, q := range a.Resources {
		if q.Name == accounting.CoreSeconds && q.Amount > 0 && cores > 0 {
			return min(elapsed, q.Value()/float64(cores))
		}
	}
	return elapsed
}

// wasQueued reports whether an attempt was in the queue of a batch system, which its executor's
// clock counts.
func (t *teller) wasQueued(a *accounting.HistoryEntry) bool {
	return slices.ContainsFunc(t.waits(scheduling.Instant(a.Opened), t.Now), func(w store.Wait) bool {
		return w.Cause == store.Queued && w.From <= scheduling.Instant(a.Ended)
	})
}

// attempt is the one of a number; nil if it isn't on record.
func (t *teller) attempt(number int) *accounting.HistoryEntry {
	i := slices.IndexFunc(t.Attempts, func(a accounting.HistoryEntry) bool { return a.Attempt == number })
	if i < 0 {
		return nil
	}
	return &t.Attempts[i]
}

// outages says when the node was down.
func (t *teller) outages(c *Chapter, last bool) {
	if t.Session == nil || last && store.Terminal(t.Session.Phase) {
		return
	}
	for _, o := range t.Outages {
		if o.From < t.end(c) && o.Until > scheduling.Instant(c.From) {
			t.add(c, o.Until, kindWait, "{node} was down from {from} to {until}", "node", string(t.Node), "from", instant(o.From), "until", instant(o.Until))
		}
	}
}

// events are what the session's trail says of a time; at its end, what its messages do.
func (t *teller) events(c *Chapter, last bool) {
	if t.Session == nil {
		t.failure(c, last)
		return
	}
	told, remedies := map[string]bool{}, map[string]ivoa.Remedy{}
	for _, m := range t.Session.Messages { // the trail has only their texts
		remedies[m.Text], _ = m.Remedy()
	}
	for _, step := range t.Session.Trail {
		if step.Message == "" {
			continue
		}
		told[step.Message] = true
		if step.At >= scheduling.Instant(c.From) && (step.At < t.end(c) || last) {
			t.add(c, step.At, kindEvent, "{event}", append(remedies[step.Message].Pairs(), "event", step.Message)...)
		}
	}
	if !last || !store.Terminal(t.Session.Phase) {
		return
	}
	for _, m := range t.Session.Messages {
		if at := scheduling.InstantOf(m.Time.Time); at >= scheduling.Instant(c.From) && !told[m.Text] && at > t.Session.Created {
			c.Reasons = append(c.Reasons, m)
		}
	}
}

// failure is why an attempt failed of which nothing else is known.
func (t *teller) failure(c *Chapter, last bool) {
	a := t.attempt(c.Attempt)
	if a == nil || !last {
		return
	}
	for _, n := range a.Notes {
		t.add(c, scheduling.Instant(n.Time), kindEvent, "attempt {attempt}: {event}", "attempt", count(a.Attempt), "event", n.Text)
	}
	if a.Failure == nil {
		return
	}
	text, code := "attempt {attempt}: {event}", strconv.Itoa(a.Failure.Code)
	if !strings.HasSuffix(a.Failure.Message, " "+code) { // as "exit status 3" does
		text += " (code {code})"
	}
	t.add(c, ended(*a), kindEvent, text, "attempt", count(a.Attempt), "event", a.Failure.Message, "code", code)
}

// end is when a chapter ended, or else now.
func (t *teller) end(c *Chapter) scheduling.Instant {
	if c.Until > 0 {
		return scheduling.Instant(c.Until)
	}
	return t.Now
}

func (t *teller) preparing() scheduling.Span {
	if t.Session == nil {
		return 0
	}
	return t.Session.Plan.Preparing
}

// enumerate names things as people do: cores, memory and gpus.
func enumerate(names []string) string {
	if len(names) < 2 {
		return strings.Join(names, "")
	}
	return strings.Join(names[:len(names)-1], ", ") + " and " + names[len(names)-1]
}
