package store

import (
	"strings"

	"starling/api/ivoa"
)

// Stage is where a session is in its life cycle. Each stage is one bit, so a value can also be a set of stages.
type Stage uint16

// The stages.
const (
	StageNew        Stage = 1 << iota // being built, or only described by the record
	StageOffered                      // an open offer
	StageDeclined                     // an offer that was rejected or has expired
	StageDeferred                     // waits for its predecessors, and then for a site; it can be on hold
	StageParent                       // an array, whose runs are sessions of their own; it can be on hold
	StageRemote                       // at a broker of another make
	StageHeld                         // doesn't start until it is released
	StageRecalling                    // its data are on their way to the site; it may have a slot
	StageQueued                       // waits for a slot
	StageBooked                       // waits for an executor: in a slot, or parked until one can run it
	StageRunning                      // an executor has it
	StageStopping                     // its executor must stop it; it may run again
	StageAborting                     // it has ended or moved, but its executor hasn't stopped yet
	StageStagingOut                   // it has run, and its results are being sent
	StageMoved                        // another node has it, and this copy is hidden
	StageEnded                        // COMPLETED, FAILED or CANCELLED; see [Session.Live] for what may be left to do
)

const stageNames = "new offered declined deferred parent remote held recalling queued booked running stopping aborting staging_out moved ended"

// Sets of stages.
const (
	// Unplaced sessions have no site of their own, and book nothing.
	Unplaced = StageDeferred | StageParent
	// Waiting sessions are with this site's scheduler.
	Waiting = StageHeld | StageRecalling | StageQueued | StageBooked
	// Executing sessions are with an executor, and haven't ended.
	Executing = StageRunning | StageStopping
	// Active sessions were accepted, and haven't ended.
	Active = Unplaced | StageRemote | Waiting | Executing | StageStagingOut
	// Final sessions have a terminal phase.
	Final = StageDeclined | StageAborting | StageMoved | StageEnded
)

// Stage derives the stage from the session's fields. It isn't stored, so it can't contradict them, and the sessions of
// all releases have one.
func (s *Session) Stage() Stage {
	switch {
	case s.Phase == "":
		return StageNew
	case s.Phase == ivoa.SessionOffered:
		return StageOffered
	case Terminal(s.Phase):
		return s.finalStage()
	case s.Array != nil:
		return StageParent
	case s.Deferred != nil:
		return StageDeferred
	case s.Remote != nil:
		return StageRemote
	case s.Delivery != nil:
		return StageStagingOut
	case InProgress(s) && s.Attempt.Stop != "":
		return StageStopping
	case InProgress(s), s.Absent != nil && s.Phase == ivoa.SessionRunning: // the record's description has no attempt
		return StageRunning
	case s.Held:
		return StageHeld
	case AwaitsData(s):
		return StageRecalling
	case s.Plan.Queued:
		return StageQueued
	}
	return StageBooked
}

func (s *Session) finalStage() Stage {
	switch {
	case InProgress(s):
		return StageAborting
	case s.Custody.Gone:
		return StageMoved
	case !Accepted(s):
		return StageDeclined
	}
	return StageEnded
}

// In reports whether the session is in one of the stages. A nil session is in none.
func (s *Session) In(stages Stage) bool { return s != nil && s.Stage()&stages != 0 }

// StillStopping reports whether a job has its final phase while its program, or a run of it, goes on.
func StillStopping(s *Session) bool {
	return s.In(StageAborting) || s.In(StageEnded) && s.Array != nil && s.Array.Active() > 0
}

// ChangedJob reports whether a change has accepted a job, or has changed or ended an active one that stays at this node.
func ChangedJob(was, is *Session) bool {
	return was.In(StageOffered|Active) && Accepted(is) && !is.Custody.Gone
}

// String lists the names of the stages in the set.
func (set Stage) String() string {
	var names []string
	for i, name := range strings.Fields(stageNames) {
		if set&(1<<i) != 0 {
			names = append(names, name)
		}
	}
	return strings.Join(names, ", ")
}

// Withdrawable reports whether a session waits in a batch system, and can be taken back to wait here. Its program may be
// starting at that moment, so it must be allowed to run twice.
func Withdrawable(s *Session) bool {
	return s.In(StageRunning) && s.Attempt.Queued != 0 && s.Attempt.Running == 0 && !s.NoRestart && !s.TimeBound && !Repeats(s) &&
		(s.Plan.NotAfter == 0 || s.Attempt.Begins < s.Plan.NotAfter)
}
