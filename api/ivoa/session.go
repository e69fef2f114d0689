package ivoa

// SessionPhase is the phase of a session.
type SessionPhase string

const (
	SessionInitial   SessionPhase = "INITIAL"
	SessionOffered   SessionPhase = "OFFERED"
	SessionAccepted  SessionPhase = "ACCEPTED"
	SessionRejected  SessionPhase = "REJECTED"
	SessionExpired   SessionPhase = "EXPIRED"
	SessionWaiting   SessionPhase = "WAITING"
	SessionPreparing SessionPhase = "PREPARING"
	SessionAvailable SessionPhase = "AVAILABLE"
	SessionRunning   SessionPhase = "RUNNING"
	SessionReleasing SessionPhase = "RELEASING"
	SessionCompleted SessionPhase = "COMPLETED"
	SessionFailed    SessionPhase = "FAILED"
	SessionCancelled SessionPhase = "CANCELLED"
)

// Session is one execution, from offer to end. It serves both of the schema's
// kinds: a simple session has no schedule.
type Session struct {
	Component
	Phase SessionPhase `json:"phase,omitempty"`
	// Expires is when an offer lapses; it is set while the session is OFFERED.
	Expires Time `json:"expires,omitzero"`
	Components
	Connectors []Connector `json:"connectors,omitempty" xml:"connector"`
	Schedule   *Schedule   `json:"schedule,omitempty"`
	// Priority is our own: low or urgent; absent if it is normal.
	Priority string `json:"priority,omitempty"`
	// RetryWithMore is our own: how often it is tried again with twice the memory or time that it ran out of.
	RetryWithMore int64 `json:"retryWithMore,omitzero"`
	// Retries is our own: how often a program that fails is run again. RetryOn are the exit statuses for which; none: all.
	Retries int64   `json:"retries,omitzero"`
	RetryOn []int64 `json:"retryOn,omitempty"`
	// NoRestart is our own: its program is never started a second time.
	NoRestart bool `json:"noRestart,omitzero"`
	// MaxCost is our own: the limit on money, with what extensions have added. That of an array is for each run.
	MaxCost *MaxCost `json:"maxCost,omitempty"`
	// Requeue is our own: it goes on from its checkpoint after the time limit.
	Requeue bool `json:"requeue,omitzero"`
	// Crate is our own: the directories that it sends get the metadata of an RO-Crate.
	Crate bool `json:"crate,omitzero"`
	// Notify is our own: the notifications that were asked for.
	Notify []NotifyStatus `json:"notify,omitempty"`
	// SharedWith is our own: the proposal whose members may read the session.
	SharedWith string `json:"sharedWith,omitempty"`
	// Waiting is our own: set on offers, and on sessions that no executor has yet.
	Waiting *Waiting `json:"waiting,omitempty"`
	// Blocked is our own: why the job, or any run of an array, hasn't been able to start for its node's sessions.lapse.
	Blocked string `json:"blocked,omitempty"`
	// After is our own: the UUIDs of the sessions that a job waits for, or has waited for. An array has them in its timing.
	After []string `json:"after,omitempty"`
	// RerunOf is that of its request.
	RerunOf string `json:"rerunOf,omitempty"`
	// Repeats is our own: how far a session that is repeated has come.
	Repeats *Repeats `json:"repeats,omitempty"`
	// Started and Ended are our own: when the program began in its last attempt, and when
	// the session came to its end.
	Started Time `json:"started,omitzero"`
	Ended   Time `json:"ended,omitzero"`
	// ChargedUntil is our own: the end of the charged time of the last attempt, once that attempt and the session have ended.
	ChargedUntil Time `json:"chargedUntil,omitzero"`
	// Stopping is our own: its phase is final, but its program or some of its runs haven't stopped, and may write more.
	Stopping bool `json:"stopping,omitzero"`
	// ExitCode is our own: the program's exit status in its last attempt, 128 and
	// the signal's number where a signal ended it.
	ExitCode *int64 `json:"exitCode,omitempty"`
	// Usage is our own: what the program has really used; absent where nothing was measured.
	Usage *Usage `json:"usage,omitempty"`
	// Steps is our own: how far the steps of a task have come that have begun.
	Steps []TaskStep `json:"steps,omitempty" xml:"steps>step"`
	// Array is our own: how far the runs of an array have come.
	Array *Array `json:"array,omitempty"`
	// Summary is our own: what it runs, in a line; in rows of a list alone.
	Summary string `json:"summary,omitempty"`
	Membership
	// OfferSet is the UUID of the offer set that the session was offered in. It is no part
	// of the document: the answer to a direct request has it in its header.
	OfferSet string `wire:"hidden"`
	// NoOfferWarnings says that this set is known to have no warnings. It is in that header too.
	NoOfferWarnings bool `wire:"hidden"`
	// Repeated says that an earlier request with the same idempotency key has made it. It is in a header too.
	Repeated bool `wire:"hidden"`
}

// SessionList is a page of sessions. It is ours: the schema has no such list.
type SessionList struct {
	Sessions []*Session `json:"sessions" xml:"sessions>execution" wire:"always"`
	// Next is the path of the next page, or "" on the last.
	Next string `json:"next,omitempty"`
	// Messages name the sites whose sessions are missing, and why.
	Messages []Message `json:"messages,omitempty" xml:"messages>message"`
}

// MaxCost is a job's limit on money. It is ours.
type MaxCost struct {
	Value float64 `json:"value" wire:"always"`
	Unit  string  `json:"unit,omitempty"`
}
