package store

import (
	"fmt"
	"slices"

	"starling/api/ivoa"
	"starling/scheduling"
)

// Event is what changes a session's stage or phase.
type Event string

// The events.
const (
	EventOffer     Event = "offer"
	EventReject    Event = "reject"
	EventExpire    Event = "expire"
	EventAccept    Event = "accept"
	EventAdmit     Event = "admit" // it comes without an offer of its own: it is unplaced, or has moved here
	EventWait      Event = "wait"  // a moment after its acceptance, or when another broker says so
	EventPlace     Event = "place"
	EventDefer     Event = "defer" // it asks for something else, and is placed again
	EventHold      Event = "hold"
	EventRelease   Event = "release"
	EventRecalled  Event = "recalled"
	EventEnqueue   Event = "enqueue"
	EventBook      Event = "book"
	EventPark      Event = "park" // no executor can run it at present
	EventDespatch  Event = "despatch"
	EventStop      Event = "stop"
	EventStopped   Event = "stopped"
	EventRetry     Event = "retry"
	EventStageOut  Event = "stage out"
	EventRepeat    Event = "repeat"     // an execution of a series has completed, and another follows
	EventEndSeries Event = "end series" // an execution has completed before, and no other can follow
	EventComplete  Event = "complete"
	EventFail      Event = "fail"
	EventCancel    Event = "cancel"
	EventMove      Event = "move"
	eventProgress  Event = "progress" // see Advance
	eventOverrule  Event = "overrule" // see Overrule
)

// transition lets an event take a session from any of some stages to any of others. The session's fields say to which.
type transition struct {
	from  Stage
	event Event
	to    Stage
}

const (
	sameStage Stage = 0
	anyStage        = StageNew | StageOffered | Active | Final
	startable       = StageRecalling | StageQueued | StageBooked
)

// lifecycle is every way in which a session's stage or phase may change. node/DESIGN.md has it as a diagram.
var lifecycle = []transition{
	{StageNew, EventOffer, StageOffered},
	{StageNew, EventAdmit, Unplaced | Waiting},
	{StageOffered, EventReject, StageDeclined},
	{StageOffered, EventExpire, StageDeclined | StageMoved},
	{StageOffered, EventAccept, startable | StageRemote},
	{StageDeferred, EventPlace, startable},
	{Waiting, EventDefer, StageDeferred},

	{Waiting | StageRemote, EventWait, sameStage},
	{startable, EventHold, StageHeld},
	{StageHeld, EventRelease, StageRecalling | StageQueued},
	{StageRecalling, EventRecalled, StageQueued | StageBooked},
	{StageQueued, EventBook, StageBooked},
	{StageQueued, EventPark, StageBooked},
	{StageBooked, EventEnqueue, StageQueued},

	{StageBooked, EventDespatch, StageRunning},
	{Executing | StageParent | StageRemote, eventProgress, sameStage},
	{StageRunning, EventStop, StageStopping},
	{Executing, EventStageOut, StageStagingOut},
	{Executing | StageStagingOut, EventRetry, StageBooked},
	{Executing | StageStagingOut, EventRepeat, StageBooked},

	{Executing | StageStagingOut | StageParent | StageRemote, EventComplete, StageEnded},
	{Waiting, EventEndSeries, StageEnded},
	{Active, EventFail, StageEnded},
	{Active &^ Executing, EventCancel, StageEnded},
	{Executing, EventCancel, StageAborting},
	{StageAborting, EventStopped, StageEnded | StageMoved},

	// The record wins over whatever this node's store says.
	{anyStage, EventMove, StageMoved | StageAborting},
	{anyStage, eventOverrule, StageEnded | StageAborting},
	{Executing | StageStagingOut, eventOverrule, StageBooked}, // one execution of a series had ended
	{Waiting, eventOverrule, sameStage},
}

// Phase returns the phase that an event leads to; "": it keeps the phase.
func (e Event) Phase() ivoa.SessionPhase {
	switch e {
	case EventOffer:
		return ivoa.SessionOffered
	case EventReject:
		return ivoa.SessionRejected
	case EventExpire:
		return ivoa.SessionExpired
	case EventAccept:
		return ivoa.SessionAccepted
	case EventAdmit, EventWait, EventDefer, EventDespatch, EventRetry, EventRepeat:
		return ivoa.SessionWaiting
	case EventStageOut:
		return ivoa.SessionReleasing
	case EventComplete, EventEndSeries:
		return ivoa.SessionCompleted
	case EventFail:
		return ivoa.SessionFailed
	case EventCancel, EventMove:
		return ivoa.SessionCancelled
	}
	return ""
}

// fired is an event that hasn't been checked yet, and where it has left the session.
type fired struct {
	event Event
	stage Stage
	phase ivoa.SessionPhase
}

func (s *Session) noteEvent(event Event) {
	s.unchecked = append(slices.Clip(s.unchecked), fired{event, s.Stage(), s.Phase})
}

// Fire applies an event to the caller's own copy of a session. It sets the phase; the caller sets the other fields
// that make the next stage, before it fires another event. The engine checks the result with [CheckTransition].
func Fire(s *Session, event Event, at scheduling.Instant) {
	if event == EventComplete || event == EventRepeat || event == EventStageOut { // it has run, whether that was reported or not
		walk(s, ivoa.SessionReleasing, at)
	}
	if phase := event.Phase(); phase != "" && phase != s.Phase {
		enter(s, phase, at)
	}
	s.noteEvent(event)
}

// Advance brings a session that is being run forward to a phase before its end. A session that is beyond that phase
// stays as it is. Advance reports whether it is in the phase now.
func Advance(s *Session, to ivoa.SessionPhase, at scheduling.Instant) bool {
	if Precedes(s.Phase, to) {
		walk(s, to, at)
		s.noteEvent(eventProgress)
	}
	return s.Phase == to
}

// Overrule puts a session into the phase that it has according to the record, even if it has ended otherwise here.
func Overrule(s *Session, phase ivoa.SessionPhase, at scheduling.Instant) {
	if phase != s.Phase || Terminal(phase) {
		enter(s, phase, at)
	}
	s.noteEvent(eventOverrule)
}

// CheckTransition returns an error unless the life cycle leads from one version of a session to the next, by the events
// that were fired on it. It consumes those events. was is nil for a new session.
func CheckTransition(was, is *Session) error {
	at := fired{stage: StageNew}
	if was != nil {
		at = fired{stage: was.Stage(), phase: was.Phase}
	}
	events := is.unchecked
	is.unchecked = nil
	for i, next := range events {
		if i == len(events)-1 {
			next.stage = is.Stage()
		}
		// A held job that is queued again, for example, stays held.
		noEffect := next.event.Phase() == "" && next.stage == at.stage && next.phase == at.phase
		if !noEffect && !allowed(at.stage, next.event, next.stage) {
			return fmt.Errorf("the life cycle has no event %q from %s (%s) to %s (%s)", next.event, at.stage, at.phase, next.stage, next.phase)
		}
		at = next
	}
	if at.stage != is.Stage() || at.phase != is.Phase {
		return fmt.Errorf("it went from %s (%s) to %s (%s) without an event", at.stage, at.phase, is.Stage(), is.Phase)
	}
	return nil
}

func allowed(from Stage, event Event, to Stage) bool {
	return slices.ContainsFunc(lifecycle, func(t transition) bool {
		return t.from&from != 0 && t.event == event && (t.to&to != 0 || t.to == sameStage && to == from)
	})
}
