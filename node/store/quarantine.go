package store

import (
	"cmp"
	"slices"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/scheduling"
)

// A job for which the node has panicked twice is quarantined (promise 31). It also gets an operator's hold and a reason not
// to move, which are all that release 0.7 obeys.

// Quarantine says where and since when a job is quarantined.
type Quarantine struct {
	Site  identity.NodeName  `json:"site"`
	Since scheduling.Instant `json:"since"`
	// These are the fields of Carried as they would be without the quarantine.
	Held           bool `json:"held,omitzero"`
	HeldByOperator bool `json:"heldByOperator,omitzero"`
	HeldByManager  bool `json:"heldByManager,omitzero"`
}

// FixedByQuarantine is the Custody.Fixed of a quarantined job that could move otherwise.
const FixedByQuarantine = "it is quarantined"

const quarantined = "the job is quarantined because of a bug in Starling, not in your program; ask an operator of {site} to release it, or cancel it"

// IsQuarantined is false for a nil session, and for one that has ended.
func IsQuarantined(s *Session) bool { return s.In(Active) && s.Quarantine != nil }

// WhyQuarantined is what the owner of a quarantined job is told.
func WhyQuarantined(s *Session) string {
	return ivoa.NewMessage(s.Quarantine.Since.Time(), ivoa.LevelWarn, MessageAttempt, quarantined, "site", string(s.Quarantine.Site)).Text
}

// BeginQuarantine marks the caller's own copy of an active job. HoldQuarantined must follow before its next start.
func BeginQuarantine(s *Session, site identity.NodeName, now scheduling.Instant) {
	s.Quarantine = &Quarantine{Site: site, Since: now}
	if !hasHoldOfDroppedQuarantine(s) {
		s.Quarantine.Held = s.Held
		s.Quarantine.HeldByOperator = s.HeldByOperator
		s.Quarantine.HeldByManager = s.HeldByManager
	}
	s.Custody.Fixed = cmp.Or(s.Custody.Fixed, FixedByQuarantine)
	Tell(s, now, ivoa.LevelWarn, quarantined, "site", string(site))
}

// hasHoldOfDroppedQuarantine is for a job whose mark an older release has dropped. That release keeps the message.
func hasHoldOfDroppedQuarantine(s *Session) bool {
	wasQuarantined := slices.ContainsFunc(s.Messages, func(m ivoa.Message) bool { return m.Template == quarantined })
	return wasQuarantined && s.HeldByOperator && !s.HeldByManager
}

// EndQuarantine undoes BeginQuarantine, also after an older release has dropped the mark. It gives a job its earlier hold
// back, and leaves it to the caller to release one that had none.
func EndQuarantine(s *Session) {
	if q := s.Quarantine; q != nil && q.Held && s.Held {
		s.HeldByOperator = q.HeldByOperator
		s.HeldByManager = q.HeldByManager
	}
	s.Quarantine = nil
	s.Messages = WithoutMessage(s.Messages, quarantined)
	if s.Custody.Fixed == FixedByQuarantine {
		s.Custody.Fixed = ""
	}
}

// AwaitsQuarantineHold reports whether a job is quarantined and waits, but lacks an operator's hold.
func AwaitsQuarantineHold(s *Session) bool {
	return IsQuarantined(s) && s.In(Waiting|Unplaced) && (!s.HeldByOperator || s.HeldByManager)
}

// HoldQuarantined holds the caller's own copy of such a job. The caller frees its slot.
func HoldQuarantined(s *Session, now scheduling.Instant) {
	s.Held, s.HeldByOperator, s.HeldByManager = true, true, false
	if s.In(Unplaced) {
		ClearObstacle(s)
		return
	}
	s.Plan = s.Plan.StartingAt(max(now, s.Plan.Start))
	s.Plan.Queued, s.Plan.Unreserved, s.OtherPools = true, true, nil
	Fire(s, EventHold, now)
}

// WhyFailedByBug is the reason of a job that ends its site's process whenever that works for it.
func WhyFailedByBug(site identity.NodeName) string {
	return "a bug in Starling has stopped the work for this job at " + string(site) + " again and again; ask an operator there before you run it again"
}

// MessageBug is the kind of FailByBug's message.
const MessageBug = "urn:starling:message:bug"

// FailByBug ends the caller's own copy of a job, and leaves nothing of it for which the node would work.
func FailByBug(s *Session, site identity.NodeName, now scheduling.Instant) {
	s.Messages = WithoutMessage(s.Messages, quarantined)
	s.Attempt.Ended = !s.Attempt.Ref.IsZero()
	s.Delivery, s.Bringing = nil, nil
	if s.Remote != nil {
		s.Remote = new(*s.Remote)
		s.Remote.Closed = true
	}
	orphans := ""
	if s.Array != nil && s.Array.Active() > 0 {
		orphans = ". The runs that it has submitted go on, and are no longer counted"
	}
	if s.Array != nil {
		GiveUpRuns(s)
	}
	phase := s.Phase
	if !Terminal(phase) {
		phase = ivoa.SessionFailed
		m := ivoa.NewMessage(now.Time(), ivoa.LevelError, MessageBug, "{reason}", "reason", WhyFailedByBug(site)+orphans)
		s.Messages = AppendMessage(s.Messages, m)
		Note(s, Step{At: now, Message: m.Text})
	}
	s.Modified = now
	Overrule(s, phase, now)
}

// GiveUpRuns leaves the caller's own copy of an array with no pending and no active runs. The caller deletes their rows.
func GiveUpRuns(s *Session) {
	s.Array = new(*s.Array)
	s.Array.GiveUp(s.Array.Pending())
	s.Array.Running, s.Array.RunRows = nil, 0
}

// QuarantinesDiffer compares two marks, each of which may be nil.
func QuarantinesDiffer(a, b *Quarantine) bool {
	return (a == nil) != (b == nil) || a != nil && *a != *b
}

// IsPartOf reports whether a job is a run or a step of another. Any request can name a parent, so the owners must agree.
func IsPartOf(part, parent *Session) bool {
	return parent != nil && part.Part.Of == parent.ID && part.Owners.User.ID == parent.Owners.User.ID
}
