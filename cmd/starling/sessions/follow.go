package sessions

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"starling/api/client"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
)

// story is what has been heard of a session while it was watched.
type story struct {
	phase      ivoa.SessionPhase
	since      time.Time         // the beginning of the phase
	said       ivoa.SessionPhase // the last one that a log was told
	accepted   time.Time
	running    time.Time
	ended      time.Time // the end of the run, or of the session
	start      time.Time // when the offer said it would begin
	fraction   *float64
	failedStep string // which step of a workflow failed last, and why
	last       string // the last line of its log
	queued     string // what was last said of why it waits
	// waiting is what the session last said of its start; nil: nothing. It is read again at nextLook.
	waiting   *ivoa.Waiting
	nextLook  time.Time
	lookEvery time.Duration
	saidQueue string // what a log was last told of it
	lost      error  // why not all of what it printed was copied
	// isMixed says that a redirected output has several attempts of a job that hasRestarted.
	hasRestarted, isMixed bool

	verbose     bool
	saidFailure bool            // of a run
	printed     map[string]bool // the messages that were shown
	early       map[string]bool // the warnings that were shown first, and which events may repeat
	usage       string          // as last measured
	nextUsage   time.Time       // when it is read again
}

// followSession watches a session to its end, showing how it goes. Where it runs, what it
// prints is copied; to nowhere where to is nil. It gives up on a blocked session, with a *blockedError.
func followSession(a *cli.App, ctx context.Context, c *client.Client, session *ivoa.Session, line *display.Progress, to *streams) (*story, error) {
	defer line.Clear()
	told := &story{phase: session.Phase, since: a.Now(), start: factsOf(session).start, waiting: session.Waiting, verbose: a.Verbose}
	if !line.Silent() && !a.ForPrograms() && !client.Terminal(session.Phase) {
		told.warnEarly(a, session)
	}
	for _, m := range messagesOf(&session.Component) {
		if m.Kind == messageQueued {
			told.last = m.Values["reason"]
		}
	}
	told.sayWait(line)

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	events := make(chan heard)
	go listen(ctx, c, session.UUID(), events)
	blocked := make(chan error, 1)
	var looking sync.WaitGroup
	looking.Go(func() { blocked <- awaitBlocked(ctx, a, c, session.UUID()) })
	defer func() {
		cancel()
		looking.Wait()
		for range events { // until the listener has ended
		}
	}()
	copied := &copying{client: c, id: session.UUID(), to: to}
	defer copied.stop()

	second := time.NewTicker(time.Second)
	defer second.Stop()
	for {
		select {
		case next, open := <-events:
			if !open {
				told.lost = copied.finish(a.Timeout)
				told.isMixed = told.hasRestarted && told.lost == nil && to != nil && to.redirected.isMixed(ctx, c, session.UUID())
				return told, ctx.Err()
			}
			if next.err != nil {
				return told, next.err
			}
			told.take(next.event, line)
			told.hasRestarted = told.hasRestarted || told.waitsAgain()
			if next.event.Warning && line.Silent() {
				cli.Say(a.Err, "starling: %s", display.Local(next.event.Message, a.Now()))
			} else if next.event.Type == client.EventMessage && told.waitsAgain() && to != nil && to.restarts != nil {
				to.restarts(next.event.Message)
			}
			copied.consider(ctx, told.phase)
		case err := <-blocked:
			if err != nil {
				return told, err
			}
		case <-second.C:
			told.lookAtQueue(ctx, c, session.UUID(), a.Now(), line)
			told.sayPhase(a.Now(), line)
			if session.Array == nil {
				told.lookAtUsage(ctx, c, session.UUID(), a.Now(), line)
			}
		}
		line.Show(told.line(a.Now()))
	}
}

// warnEarly shows the warnings that a session has already, such as those of its offer.
func (s *story) warnEarly(a *cli.App, session *ivoa.Session) {
	list := warnings(messagesOf(&session.Component))
	printMessages(a, list)
	s.early = map[string]bool{}
	for _, m := range list {
		s.early[m.Text] = true
	}
}

// unsaid are a session's errors, and the warnings that were not shown while it was followed.
func (s *story) unsaid(session *ivoa.Session) []ivoa.Message {
	return slices.DeleteFunc(warnings(messagesOf(&session.Component)), func(m ivoa.Message) bool {
		return m.Level == ivoa.LevelWarn && (s.early[m.Text] || s.printed[m.Text])
	})
}

// How often the usage of a running session is read: for a terminal's status line, and for a verbose log.
const (
	usageOnTerminal = 3 * time.Second
	usageInLog      = time.Minute
)

// lookAtUsage brings the usage of a running session up to date.
func (s *story) lookAtUsage(ctx context.Context, c *client.Client, id string, now time.Time, line *display.Progress) {
	if s.phase != ivoa.SessionRunning || line.Silent() || !line.Terminal() && !s.verbose || now.Before(s.nextUsage) {
		return
	}
	s.nextUsage = now.Add(usageOnTerminal)
	ctx, cancel := context.WithTimeout(ctx, usageOnTerminal)
	defer cancel()
	session, err := c.Session(ctx, id)
	if err != nil || session.Usage == nil { // the stream of events reports errors
		return
	}
	if s.usage = usageOf(session).text(); !line.Terminal() {
		s.nextUsage = now.Add(usageInLog)
		line.Say("starling: " + s.usage)
	}
}

// The queue moves without events, so a waiting session is read again: soon at first, then less often.
const (
	firstQueueLook = 2 * time.Second
	lastQueueLook  = 30 * time.Second
)

// lookAtQueue brings the estimate of a waiting session up to date, and tells a log its place: once, or with
// --verbose whenever it changes.
func (s *story) lookAtQueue(ctx context.Context, c *client.Client, id string, now time.Time, line *display.Progress) {
	if !s.pending() || s.waiting == nil && !s.waitsAgain() || line.Silent() || now.Before(s.nextLook) {
		return
	}
	s.lookEvery = min(max(2*s.lookEvery, firstQueueLook), lastQueueLook)
	s.nextLook = now.Add(s.lookEvery)
	ctx, cancel := context.WithTimeout(ctx, firstQueueLook)
	defer cancel()
	session, err := c.Session(ctx, id)
	if err != nil || session.Waiting == nil { // the stream of events reports errors
		return
	}
	s.waiting, s.start = session.Waiting, factsOf(session).start
	if note := startNote(s.waiting, s.start, now); note != s.saidQueue && !isHeld(s.waiting) && !isDeferred(s.waiting) && !line.Terminal() {
		if note != "" && (s.verbose || s.saidQueue == "") {
			s.saidQueue = note
			line.Say("starling: starts " + display.Start(s.start, now) + note)
		}
	}
}

type heard struct {
	event client.Event
	err   error
}

// listen passes on what is heard, and closes the channel at the end.
func listen(ctx context.Context, c *client.Client, id string, to chan<- heard) {
	defer close(to)
	for event, err := range c.Watch(ctx, id) {
		select {
		case to <- heard{event, err}:
		case <-ctx.Done():
			return
		}
	}
}

// take adds an event to the story, and says what is worth a line.
func (s *story) take(e client.Event, line *display.Progress) {
	switch e.Type {
	case client.EventPhase:
		s.enter(e)
	case client.EventProgress:
		before := s.fraction
		s.fraction = e.Progress
		if e.Message != "" {
			s.last = e.Message
		}
		if !e.Start.IsZero() {
			s.start = e.Start
		}
		s.sayWait(line)
		if s.verbose && s.said == s.phase && e.Progress != nil && (before == nil || int(*e.Progress*10) > int(*before*10)) {
			line.Say("starling: " + display.Percent(*e.Progress) + " done")
		}
	case client.EventLog:
		s.last = e.Message
	case client.EventMessage:
		s.sayMessage(e, line)
		s.nextLook = time.Time{} // it may have been held or released
	}
}

// beingAssigned begins the messages of the moment before "was assigned to SITE". Events have no kind to tell them by.
const beingAssigned = "it is being assigned to "

// sayMessage shows a message, unless it was among the first warnings.
func (s *story) sayMessage(e client.Event, line *display.Progress) {
	if s.printed == nil {
		s.printed = map[string]bool{}
	}
	if strings.HasPrefix(e.Message, beingAssigned) && !s.verbose {
		return
	}
	if e.RunFailed && !s.verbose { // the summary has all, with those alike in one line
		if s.saidFailure {
			return
		}
		s.saidFailure = true
	}
	if s.printed[e.Message] = true; s.early[e.Message] {
		delete(s.early, e.Message) // another time it is news
		return
	}
	line.Say("starling: " + display.Local(e.Message, e.Time))
}

// sayWait says why the session waits: the first reason, or with --verbose each new one.
func (s *story) sayWait(line *display.Progress) {
	if waits := s.waits(); waits != "" && waits != s.queued && (s.verbose || s.queued == "") {
		s.queued = waits
		line.Say("starling: queued: " + waits)
	}
}

// waits is why a session that has an executor hasn't begun; "": it has, or nobody says.
func (s *story) waits() string {
	if s.last == "" || s.fraction != nil || !s.running.IsZero() || !s.pending() {
		return ""
	}
	return s.last
}

// waitsAgain reports whether a session waits for another attempt, as after it was preempted.
func (s *story) waitsAgain() bool { return s.phase == ivoa.SessionWaiting && !s.running.IsZero() }

// pending reports whether a session is in a phase in which its program may wait for a machine.
func (s *story) pending() bool {
	return s.phase == ivoa.SessionAccepted || s.phase == ivoa.SessionWaiting || s.phase == ivoa.SessionAvailable
}

// lasting is how long a phase goes on before a log is told of it: most are over in a moment.
const lasting = time.Second

// sayPhase tells a verbose log in which phase the session is, once that lasts. A terminal shows it
// all the time.
func (s *story) sayPhase(now time.Time, line *display.Progress) {
	if !s.verbose || line.Terminal() || s.said == s.phase || client.Terminal(s.phase) || now.Sub(s.since) < lasting {
		return
	}
	s.said = s.phase
	line.Say("starling: " + string(s.phase))
}

func (s *story) enter(e client.Event) {
	if e.Phase != s.phase {
		s.fraction, s.last, s.usage = nil, "", "" // of what was done before
	}
	s.phase, s.since = e.Phase, e.Time
	switch e.Phase {
	case ivoa.SessionAccepted:
		s.accepted = e.Time
	case ivoa.SessionRunning: // perhaps not for the first time
		s.running, s.ended = e.Time, time.Time{}
	}
	if s.ended.IsZero() && (e.Phase == ivoa.SessionReleasing || client.Terminal(e.Phase)) {
		s.ended = e.Time
	}
}

// barWidth is the width of a progress bar in characters.
const barWidth = 20

// line is the story in one line: phase, time, progress, last word.
func (s *story) line(now time.Time) string {
	text := string(s.phase)
	if s.pending() && isHeld(s.waiting) {
		text += ", held"
	} else if s.pending() && isDeferred(s.waiting) {
		text += " for the jobs before it"
	} else if note := startNote(s.waiting, s.start, now); s.pending() && (s.start.After(now) || note != "") {
		text += ", starts " + display.Start(s.start, now) + note
	} else if elapsed := now.Sub(s.since).Truncate(time.Second); elapsed > 0 {
		text += "  " + display.Duration(elapsed)
	}
	if s.fraction != nil {
		text += "  " + bar(*s.fraction) + " " + display.Percent(*s.fraction)
	}
	if s.usage != "" {
		text += "  " + s.usage
	}
	if s.last != "" {
		text += "  " + s.last
	}
	return text
}

func bar(fraction float64) string {
	full := int(min(max(fraction, 0), 1) * barWidth)
	done, rest := make([]byte, full), make([]byte, barWidth-full)
	for i := range done {
		done[i] = '#'
	}
	for i := range rest {
		rest[i] = '.'
	}
	return "[" + string(done) + string(rest) + "]"
}
