package wire

import (
	"starling/accounting"
	"starling/api/ivoa"
	"starling/federation/identity"
)

// An Explanation is what became of a session, and why.
type Explanation struct {
	Session string            `json:"session"`
	Name    string            `json:"name,omitempty"`
	Node    identity.NodeName `json:"node"` // whose session it is
	Phase   string            `json:"phase"`
	// Answer says why it has failed or waits, and what to do. Earlier releases give none.
	Answer string `json:"answer,omitempty"`
	// Remedies are the advice in Answer as data.
	Remedies []ivoa.Remedy `json:"remedies,omitempty"`
	Ahead    []JobAhead    `json:"ahead,omitempty"`
	// Summary is how long it waited in all, and for what most.
	Summary string `json:"summary"`
	// WaitedSeconds are those from its acceptance, or the end of an attempt that came to
	// nothing, until an executor had it.
	WaitedSeconds float64   `json:"waitedSeconds"`
	Chapters      []Chapter `json:"chapters"`
	// Asked and Accepted are the traces of the requests by which it was made, and accepted.
	Asked    identity.Trace `json:"asked,omitempty"`
	Accepted identity.Trace `json:"accepted,omitempty"`
	// Unknown says what isn't on record here.
	Unknown []ivoa.Message `json:"unknown,omitempty"`
}

// A JobAhead has the machines that another job waits for.
type JobAhead struct {
	Session string             `json:"session"`
	Name    string             `json:"name,omitempty"`
	User    string             `json:"user"`
	Phase   string             `json:"phase"`
	Cores   int64              `json:"cores"`
	Until   accounting.Instant `json:"until"` // the end of its booking
}

// A Chapter is a time in which a session was in one phase.
type Chapter struct {
	// Phase is the session's, or DESPATCHED from when an executor had it until it first
	// reported what it did.
	Phase   string             `json:"phase"`
	From    accounting.Instant `json:"from"`
	Until   accounting.Instant `json:"until,omitzero"` // zero: it goes on, or is the end
	Seconds float64            `json:"seconds,omitzero"`
	Attempt int                `json:"attempt,omitzero"`
	Reasons []ivoa.Message     `json:"reasons,omitempty"`
}
