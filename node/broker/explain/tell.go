package explain

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"starling/accounting"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/federation/text"
	"starling/node/store"
	"starling/scheduling"
)

// Tell tells what became of a session.
func Tell(m Material) Explanation {
	e := Explanation{Session: m.ID.String(), Node: m.Node}
	t := teller{Material: m, out: &e}
	if s := m.Session; s != nil {
		e.Name, e.Phase, e.Asked, e.Accepted = s.Name, string(s.Phase), s.Asked, s.Accepted
		t.divide()
	} else {
		t.recount()
	}
	for i := range e.Chapters {
		t.explain(&e.Chapters[i], i)
	}
	t.account()
	t.conclude()
	wait := e.Summary
	moved := t.whereabouts()
	t.countRuns()
	t.strandedRuns()
	t.heldRuns()
	t.followedArrays()
	for _, warning := range m.Superseded {
		e.Summary += "; " + warning.Text
	}
	e.Answer = t.answer(append(moved, strings.Split(strings.TrimPrefix(e.Summary, wait), "; ")...))
	e.Remedies = t.remediesIn(e.Answer)
	return e
}

// teller gathers an explanation.
type teller struct {
	Material
	remedies []ivoa.Remedy // of all advice so far, of which the answer uses some
	out      *Explanation
	// queue is how long the session was in the queues of batch systems, and why the longest time.
	queue struct {
		seconds, longest float64
		why              string
	}
}

// divide makes chapters of a session's trail. Between WAITING and what an executor
// first reports lies its despatch, which the history knows.
func (t *teller) divide() {
	for _, step := range t.Session.Trail {
		phase := string(step.Phase)
		switch {
		case phase == "", phase == phaseWaiting && t.waiting(): // ACCEPTED and WAITING are one
			continue
		case phase == string(ivoa.SessionAccepted):
			t.begin(phaseWaiting, step.At, 0)
		default:
			t.despatches(step.At)
			t.begin(phase, step.At, t.attemptAt(step.At))
		}
	}
	end := t.Now
	if store.Terminal(t.Session.Phase) {
		end = t.Session.Modified
	}
	t.despatches(end)
	if n := len(t.out.Chapters); n > 0 && !store.Terminal(t.Session.Phase) {
		last := &t.out.Chapters[n-1]
		last.Seconds = seconds(t.Now.Sub(scheduling.Instant(last.From)))
	}
}

// waiting reports whether the chapter that is being told is one of waiting.
func (t *teller) waiting() bool {
	n := len(t.out.Chapters)
	return n > 0 && t.out.Chapters[n-1].Phase == phaseWaiting
}

// begin begins a chapter, and ends the one before. One that took no time is left out.
func (t *teller) begin(phase string, at scheduling.Instant, attempt int) {
	if n := len(t.out.Chapters); n > 0 {
		last := &t.out.Chapters[n-1]
		last.Until, last.Seconds = accounting.Instant(at), seconds(at.Sub(scheduling.Instant(last.From)))
		if last.Until == last.From && last.Phase != phaseOffered && last.Phase != phaseWaiting {
			t.out.Chapters = t.out.Chapters[:n-1]
		}
	}
	t.out.Chapters = append(t.out.Chapters, Chapter{Phase: phase, From: accounting.Instant(at), Attempt: attempt})
}

// despatches puts in the despatches that fall into the chapter of waiting that ends now.
func (t *teller) despatches(until scheduling.Instant) {
	n := len(t.out.Chapters)
	if n == 0 || t.out.Chapters[n-1].Phase != phaseWaiting {
		return
	}
	from := scheduling.Instant(t.out.Chapters[n-1].From)
	for _, a := range t.Attempts {
		opened := scheduling.Instant(a.Opened)
		if opened < from || opened > until {
			continue
		}
		t.begin(phaseDespatched, opened, a.Attempt)
		if lost := ended(a); lost > 0 && lost < until {
			t.begin(phaseWaiting, lost, 0)
		}
	}
}

// ended is when an attempt had come to its end, 0: it hasn't.
func ended(a accounting.HistoryEntry) scheduling.Instant {
	switch {
	case a.Phase == accounting.Stalled:
		return scheduling.Instant(a.Stalled)
	case a.Phase.Terminal():
		return scheduling.Instant(cmp.Or(a.Updated, a.Ended))
	}
	return 0
}

// attemptAt is the number of the attempt that was under way at an instant.
func (t *teller) attemptAt(at scheduling.Instant) (number int) {
	for _, a := range t.Attempts {
		if scheduling.Instant(a.Opened) <= at {
			number = a.Attempt
		}
	}
	return number
}

// recount makes chapters of the history alone.
func (t *teller) recount() {
	for i, a := range t.Attempts {
		t.begin(phaseDespatched, scheduling.Instant(a.Opened), a.Attempt)
		if a.Started > 0 {
			t.begin(phaseRunning, max(scheduling.Instant(a.Started), scheduling.Instant(a.Opened)), a.Attempt)
		}
		over := ended(a)
		switch {
		case over > 0 && i+1 < len(t.Attempts):
			t.begin(phaseWaiting, over, 0)
		case over > 0:
			t.begin(string(a.Phase), over, a.Attempt)
		}
		t.out.Phase, t.out.Accepted = string(a.Phase), cmp.Or(t.out.Accepted, identity.Trace(a.Trace))
	}
	t.unknown("{node} no longer has the job, or is unreachable, so its offers and its wait are unknown; "+
		"the rest is from the federation's history", "node", string(t.Node))
}

// conclude says in one line how long the session waited, and for what most.
func (t *teller) conclude() {
	var longest *Chapter
	waited := 0.0
	for i := range t.out.Chapters {
		c := &t.out.Chapters[i]
		if c.Phase != phaseWaiting {
			continue
		}
		waited += c.Seconds
		if longest == nil || c.Seconds > longest.Seconds {
			longest = c
		}
	}
	waited += t.queue.seconds
	t.out.WaitedSeconds = waited
	switch {
	case longest == nil && t.Session == nil:
		t.out.Summary = "how long it waited is not on record"
	case longest == nil:
		t.out.Summary = "it was never accepted"
	case t.isStalled():
		template, pairs := obstruction(t.RunWaits.Obstacle)
		t.out.Summary = strings.Replace(ivoa.NewMessage(t.Now.Time(), ivoa.LevelInfo, kindWait, template, pairs...).Text, "it waits", "it is stalled", 1)
	case t.Session.In(store.Unplaced) && t.Session.Held:
		t.out.Summary = "it has waited " + span(waited) + ": " + ivoa.NewMessage(t.Now.Time(), ivoa.LevelInfo, kindWait, t.holdTemplate(), "session", t.Session.ID.String()).Text
	case store.ObstacleOf(t.Session) != nil && t.Session.Phase != ivoa.SessionRunning: // an array's other runs may be at work
		template, pairs := obstruction(store.ObstacleOf(t.Session))
		t.out.Summary = "it has waited " + span(waited) + ": " + ivoa.NewMessage(t.Now.Time(), ivoa.LevelInfo, kindWait, template, pairs...).Text
	case t.FirstRun != nil:
		finding, advice := t.whyFirstRunWaits()
		if t.FirstRun.Session == nil {
			finding += " (" + strings.TrimSuffix(advice, ".") + ")"
		}
		t.out.Summary = "it has waited " + span(waited) + ": " + strings.Replace(finding, "The array's", "its", 1)
	case t.isPausing():
		template, pairs := t.pause()
		t.out.Summary = "it has waited " + span(waited) + ": " + ivoa.NewMessage(t.Now.Time(), ivoa.LevelInfo, kindWait, template, pairs...).Text
	case t.Present != nil && t.Session.Outlook != nil:
		template, pairs := t.outlook()
		t.out.Summary = "it has waited " + span(waited) + ": " + ivoa.NewMessage(t.Now.Time(), ivoa.LevelInfo, kindWait, template, pairs...).Text
	case t.Present != nil && t.Session.Plan.Start > t.Now:
		t.out.Summary = "it has waited " + span(waited) + ": it is booked to start at " + instant(t.Session.Plan.RunStart())
	case waited < 1 && t.fetched() >= 1:
		t.out.Summary = "it did not wait for a machine; its data took " + span(t.fetched())
		if t.out.Chapters[len(t.out.Chapters)-1].Phase == phasePreparing {
			t.out.Summary = "it has been waiting for its data for " + span(t.fetched())
		}
	case waited < 1:
		t.out.Summary = t.began()
	case t.queue.longest > longest.Seconds:
		t.out.Summary = "it waited " + span(waited) + ", mostly in the queue of a batch system"
		if t.queue.why != "" {
			t.out.Summary += ": " + t.queue.why
		}
	case len(longest.Reasons) == 0 && t.Session != nil && t.Session.Array != nil && t.Session.Array.Made > 0:
		t.out.Summary = "it waited " + span(waited) + " for its first run to start"
	case len(longest.Reasons) == 0:
		t.out.Summary = "it waited " + span(waited) + "; the reason is not on record"
	default:
		t.out.Summary = "it waited " + span(waited) + ": " + longest.Reasons[mainly(longest.Reasons)].Text
	}
}

// began says of a session that waited for no machine when it started, if it has.
func (t *teller) began() string {
	chapters := t.out.Chapters
	accepted := chapters[max(0, slices.IndexFunc(chapters, func(c Chapter) bool { return c.Phase != phaseOffered }))].From
	for _, c := range chapters {
		after := seconds(scheduling.Span(c.From - accepted))
		switch {
		case c.Phase != phaseRunning && c.Phase != string(ivoa.SessionCompleted):
		case after < 1:
			return "it did not wait: it started within a second"
		case c.Phase == phaseRunning:
			return "it did not wait for a machine; it started after " + span(after)
		}
	}
	if chapters[len(chapters)-1].Phase == phaseDespatched {
		return "it did not wait for a machine; its executor hasn't reported yet that it started"
	}
	return "it waited for less than a second"
}

// fetched is for how many seconds data were fetched before the program began.
func (t *teller) fetched() float64 {
	took := 0.0
	for _, c := range t.out.Chapters {
		if c.Phase == phasePreparing {
			took += c.Seconds
		}
	}
	return took
}

// mainly is which of the reasons of a chapter says most.
func mainly(reasons []ivoa.Message) int {
	return max(0, slices.IndexFunc(reasons, func(m ivoa.Message) bool { return m.Kind == kindWait }))
}

func (t *teller) unknown(template string, pairs ...string) {
	t.out.Unknown = append(t.out.Unknown, ivoa.NewMessage(t.Now.Time(), ivoa.LevelInfo, kindUnknown, template, pairs...))
}

func instant(at scheduling.Instant) string { return ivoa.FormatInstant(at.Time()) }

func seconds(s scheduling.Span) float64 { return float64(max(s, 0)) / float64(scheduling.Second) }

// span is a time for people: 3m25s, or 0.4s.
func span(s float64) string {
	d := time.Duration(s * float64(time.Second))
	if d >= 10*time.Second {
		return text.Duration(d.Round(time.Second))
	}
	return text.Duration(d.Round(100 * time.Millisecond))
}

func count(n int) string { return strconv.Itoa(n) }
