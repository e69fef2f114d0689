package accounting

import (
	"cmp"
	"encoding/json/jsontext"
)

// custodySince is the version of the commands that let sessions move between nodes.
const custodySince = 5

// Custody says which node has a session that hasn't ended. It is deleted when the session ends.
//
// The epoch counts how often the session was taken from a node. Every command names the epoch that its sender knows,
// and does nothing if that has passed: so the log decides between nodes that both think they have the session.
type Custody struct {
	Session SessionID `json:"session"`
	Node    NodeName  `json:"node"`
	Epoch   int       `json:"epoch,omitzero"`
	Owners  Owners    `json:"owners"`
	Hold    HoldID    `json:"hold,omitempty"`
	Period  Period    `json:"period,omitempty"` // whose closing deletes its Outcome; see OutcomesSince
	Array   bool      `json:"array,omitzero"`
	// RunOf is the array that the session is a run of, and Run its name there.
	RunOf SessionID `json:"runOf,omitempty"`
	Run   string    `json:"run,omitempty"`
	// Keepers each keep a copy of the files that were sent with it.
	Keepers []NodeName `json:"keepers,omitempty"`
	// State describes the session to other nodes. The record doesn't read it.
	State jsontext.Value `json:"state"`

	// To is the node that it was given to and that hasn't taken it yet, and OfferSet the set for which that node made an offer.
	To       NodeName `json:"to,omitempty"`
	OfferSet string   `json:"offerSet,omitempty"`
	// Closed is the phase in which it was ended without its node, until that node knows it.
	Closed string `json:"closed,omitempty"`
	// Note says why it was closed, or why it can't move.
	Note string `json:"note,omitempty"`
	// Stuck is that of the last NoteSession.
	Stuck Instant `json:"stuck,omitzero"`
}

// Custodian is the node that has the session, or is about to take it.
func (c Custody) Custodian() NodeName { return cmp.Or(c.To, c.Node) }

// Relocation says where a session went that was taken from its first node.
type Relocation struct {
	Node  NodeName `json:"node"` // which answers for it
	Epoch int      `json:"epoch"`
	Moves []Move   `json:"moves,omitempty"`
	Phase string   `json:"phase,omitempty"` // once it has ended
	// Paid says that another site closed it while its own wasn't silent. The attempts of that last site count.
	Paid bool `json:"paid,omitzero"`
}

// Supersedes reports whether an attempt of an epoch goes unpaid.
func (r Relocation) Supersedes(epoch int) bool {
	if r.Paid {
		return epoch < r.Epoch-1
	}
	return epoch < r.Epoch
}

// Move is one change of a session's node.
type Move struct {
	From   NodeName `json:"from"`
	To     NodeName `json:"to"`
	Time   Instant  `json:"time"`
	Reason string   `json:"reason"`
}

// SurplusRun is the reason for which the log closes a run that its array doesn't count.
const SurplusRun = "its array has another run for this, or has ended"

// ArrayRun is the run that counts for one name in an array. It lasts as long as the array's Custody or Outcome.
type ArrayRun struct {
	Session SessionID `json:"session"`
	Phase   string    `json:"phase,omitempty"` // once the run has ended
}

// KeepSession says that a node has a session: one that it has accepted, changed, or taken after a MoveSession.
// Of Custody it sets the fields up to State.
type KeepSession struct {
	Custody
	// Origin is the request and who sent it, in the first command about a session that can move.
	Origin jsontext.Value `json:"origin,omitzero"`
	Time   Instant        `json:"time"`
}

// MoveSession takes a session from its node and gives it to another. It voids the session's hold, and supersedes its
// open attempts. A session that has been charged stays.
type MoveSession struct {
	Session  SessionID `json:"session"`
	Epoch    int       `json:"epoch,omitzero"`
	To       NodeName  `json:"to"`
	OfferSet string    `json:"offerSet,omitempty"`
	Reason   string    `json:"reason"`
	Time     Instant   `json:"time"`
}

// CloseSession ends a session without its node, and with an array its runs. Otherwise it is like MoveSession.
type CloseSession struct {
	Session SessionID `json:"session"`
	Phase   string    `json:"phase"`
	Reason  string    `json:"reason"`
	Time    Instant   `json:"time"`
}

// NoteSession says why a session can't move.
type NoteSession struct {
	Session SessionID `json:"session"`
	Epoch   int       `json:"epoch,omitzero"`
	Note    string    `json:"note"`
	// Stuck is since when no site has had the session, for a reason with no known end; 0: there is no such reason.
	Stuck Instant `json:"stuck,omitzero"`
}

// stuckSince is the version of the commands that have NoteSession.Stuck.
const stuckSince = 9

func (c NoteSession) needs() int {
	if c.Stuck != 0 {
		return stuckSince
	}
	return custodySince
}

func (c NoteSession) without(version int) Command {
	if version < stuckSince {
		c.Stuck = 0
	}
	return c
}

// EndSession says that a session has ended at its node.
type EndSession struct {
	Session SessionID `json:"session"`
	Node    NodeName  `json:"node"`
	Epoch   int       `json:"epoch,omitzero"`
	Phase   string    `json:"phase"`
	// Time and State go into the Outcome; see OutcomesSince. Without State it keeps that of the Custody. The command
	// may be sent again with a newer State.
	Time  Instant        `json:"time,omitzero"`
	State jsontext.Value `json:"state,omitzero"`
}

// ClearNotice says that a node has acted on what the log decided about a session, up to an epoch.
type ClearNotice struct {
	Session SessionID `json:"session"`
	Node    NodeName  `json:"node"`
	Epoch   int       `json:"epoch"`
}

// Bounds of what is kept of a session.
const (
	MaxOriginBytes = 192 << 10
	MaxStateBytes  = 48 << 10
	MaxNoteBytes   = 1000
	maxKeepers     = 8
)

func (KeepSession) commandType() string  { return "keep-session" }
func (MoveSession) commandType() string  { return "move-session" }
func (CloseSession) commandType() string { return "close-session" }
func (NoteSession) commandType() string  { return "note-session" }
func (EndSession) commandType() string   { return "end-session" }
func (ClearNotice) commandType() string  { return "clear-notice" }

// A node keeps sessions only while all members know these commands. If an older one joins just then, the two that don't
// depend on a row in the record become a command without effect, rather than hold up the outbox.
func (c KeepSession) without(version int) Command {
	if version < custodySince {
		return noEffect()
	}
	c.Owners = c.Owners.within(version)
	if version < OutcomesSince {
		c.Period = ""
	}
	return c
}

func (c EndSession) without(version int) Command {
	if version < custodySince {
		return noEffect()
	}
	c.Time, c.State = 0, nil
	return c
}

func (c KeepSession) needs() int {
	if c.Owners.CountsMember {
		return MembersSince
	}
	if c.Period != "" {
		return OutcomesSince
	}
	return custodySince
}

func (c EndSession) needs() int {
	if c.Time != 0 || c.State != nil {
		return OutcomesSince
	}
	return custodySince
}

func noEffect() Command { return VoidHold{Hold: "00000000-0000-0000-0000-000000000000", Time: 1} }

func validateCustody(session SessionID, epoch int, more ...error) error {
	subject := "session " + Clip(string(session))
	return firstOf(append(more, validateUUID(subject, "session", string(session)), check(epoch >= 0, subject, "epochs count from 0"))...)
}

func validateNode(node NodeName) error {
	return validateName("session", "node", string(node), maxShort)
}

func validateNote(note string) error {
	return check(len(note) <= MaxNoteBytes && printable(note), "session", "the reason is too long, or not printable")
}

func validatePhase(phase string) error { return validateName("session", "phase", phase, maxShort) }

func optionalUUID(name, id string) error {
	if id == "" {
		return nil
	}
	return validateUUID("session", name, id)
}

// Validate is described at Command.
func (c KeepSession) Validate() error {
	problems := []error{
		validateNode(c.Node), c.Owners.validate("session"), optionalUUID("hold", string(c.Hold)), optionalUUID("array", string(c.RunOf)),
		optionalName("session", "run", c.Run, maxShort), validateTime("session", "time", c.Time),
		check(len(c.Keepers) <= maxKeepers, "session", "too many keepers"),
		check(len(c.State) <= MaxStateBytes && c.State.IsValid(), "session", "its state is too large, or no JSON"),
		check(c.Origin == nil || len(c.Origin) <= MaxOriginBytes && c.Origin.IsValid(), "session", "its request is too large, or no JSON"),
		check(c.To == "" && c.OfferSet == "" && c.Closed == "" && c.Note == "", "session", "it sets what only other commands may"),
	}
	if c.Period != "" {
		problems = append(problems, c.Period.ValidateOf("session"))
	}
	for _, keeper := range c.Keepers {
		problems = append(problems, validateNode(keeper))
	}
	return validateCustody(c.Session, c.Epoch, problems...)
}

// Validate is described at Command.
func (c MoveSession) Validate() error {
	return validateCustody(c.Session, c.Epoch, validateNode(c.To), optionalUUID("offer set", c.OfferSet), validateNote(c.Reason), validateTime("session", "time", c.Time))
}

// Validate is described at Command.
func (c CloseSession) Validate() error {
	return validateCustody(c.Session, 0, validatePhase(c.Phase), validateNote(c.Reason), validateTime("session", "time", c.Time))
}

// Validate is described at Command.
func (c NoteSession) Validate() error {
	problems := []error{validateNote(c.Note)}
	if c.Stuck != 0 {
		problems = append(problems, validateTime("session", "stuck", c.Stuck))
	}
	return validateCustody(c.Session, c.Epoch, problems...)
}

// Validate is described at Command.
func (c EndSession) Validate() error {
	problems := []error{
		validateNode(c.Node), validatePhase(c.Phase),
		check(c.State == nil || len(c.State) <= MaxStateBytes && c.State.IsValid(), "session", "its state is too large, or no JSON"),
	}
	if c.Time != 0 {
		problems = append(problems, validateTime("session", "time", c.Time))
	}
	return validateCustody(c.Session, c.Epoch, problems...)
}

// Validate is described at Command.
func (c ClearNotice) Validate() error {
	return validateCustody(c.Session, c.Epoch, validateNode(c.Node))
}
