package ivoa

import (
	"cmp"
	"strings"
	"time"
)

// Level is how much a message matters.
type Level string

const (
	LevelDebug Level = "DEBUG"
	LevelInfo  Level = "INFO"
	LevelWarn  Level = "WARN"
	LevelError Level = "ERROR"
	LevelOther Level = "OTHER"
)

// Message kinds in use among brokers; reuse them where they fit.
const (
	MessageMissingRequiredValue = "urn:missing-required-value"
	MessageInvalidValue         = "urn:invalid-value"
	MessageNotSupported         = "urn:not-supported"
	MessageResourceLimit        = "urn:resource-limit"
	MessageResourceNotFound     = "urn:resource-not-found"
	MessageDuplicateResource    = "urn:duplicate-resource"
	MessageStorageRequired      = "urn:storage-required"
	MessageExecutableRequired   = "urn:executable-required"
	MessageInputSyntaxFail      = "urn:input-syntax-fail"
	MessageImageDigestMismatch  = "urn:image-digest-mismatch"
	MessageReservedLabel        = "urn:reserved-label"
	MessageUnknownType          = "uri:unknown-type"
)

// Kinds of ours that clients look for.
const (
	// MessageAbsent says why a session's node doesn't answer for it. As a warning, it says that the phase may be old.
	MessageAbsent = "urn:starling:message:absent"
	// MessageResultsLost says that a session has ended, and that its site can't serve its output and files.
	MessageResultsLost = "urn:starling:message:results-lost"
	// MessageLimitRaised says that an extension has passed the job's cost limit.
	MessageLimitRaised = "urn:starling:message:limit-raised"
	// MessageNotExtended warns that a rerun lacks the extension of the job that it repeats.
	MessageNotExtended = "urn:starling:message:not-extended"
	// MessageUncovered warns, only in the answer to its submission, that a budget wouldn't pay for all runs of an array.
	MessageUncovered = "urn:starling:message:uncovered"
	// MessageSuperseded warns that a job has read the results of an attempt that no longer counts.
	MessageSuperseded = "urn:starling:message:superseded"
	// MessageResultsDeleted says that its files were deleted. Its output stays.
	MessageResultsDeleted = "urn:starling:message:results-deleted"
	// MessageResultsExpired says that its files have outlived their site's retention, and its output with them.
	MessageResultsExpired = "urn:starling:message:results-expired"
	// MessageOpenOffer says until when an offer holds its slot. As a warning, it is about another user's offer.
	MessageOpenOffer = "urn:starling:message:open-offer"
	// MessageRoom warns that a site is short of room for the results of an offer.
	MessageRoom = "urn:starling:message:room"

	MessageSimulated = "urn:starling:message:simulated"
	MessageUser      = "urn:starling:message:user"     // whose a session is
	MessageQueue     = "urn:starling:message:queue"    // which executor has one, and why it waits
	MessageExchange  = "urn:starling:message:exchange" // what an offer costs in the currency of its payer's limit
	MessageResults   = "urn:starling:message:results"  // how it ended that they were sent once more
	MessageFunds     = "urn:starling:message:funds"    // what a limit means for a job
	// MessageRuns says, on the estimate for the first run of an array, how many runs there are.
	MessageRuns = "urn:starling:message:array-runs"
	// MessageIntervention says who else has cancelled or held a job, and why.
	MessageIntervention = "urn:starling:message:intervention"
	// MessageDelegation says what a node can't do for a job in its user's absence.
	MessageDelegation = "urn:starling:message:delegation"
)

// Message says something about a component, to people (Text) and to programs
// (Kind, Template and Values).
type Message struct {
	Kind     string            `json:"kind,omitempty"`
	Time     Time              `json:"time,omitzero"`
	Level    Level             `json:"level,omitempty"`
	Template string            `json:"template,omitempty"`
	Values   map[string]string `json:"values,omitempty"`
	Text     string            `json:"message,omitempty"`
}

// NewMessage returns a complete message: the text is the template with each
// {name} replaced by its value. Pairs are names and values in turn.
func NewMessage(at time.Time, level Level, kind, template string, pairs ...string) Message {
	m := Message{Kind: kind, Time: At(at), Level: level, Template: template, Text: template}
	if len(pairs) < 2 {
		return m
	}
	m.Values = make(map[string]string, len(pairs)/2)
	replacements := make([]string, 0, len(pairs))
	for i := 0; i+1 < len(pairs); i += 2 {
		m.Values[pairs[i]] = pairs[i+1]
		replacements = append(replacements, "{"+pairs[i]+"}", pairs[i+1])
	}
	m.Text = strings.NewReplacer(replacements...).Replace(template)
	return m
}

// FailedRun returns the run that an array's message reports as failed: its index, which its file or value may follow.
func (m Message) FailedRun() string {
	if m.Values["phase"] != string(SessionFailed) {
		return ""
	}
	return m.Values["run"]
}

// Unreachable returns the warning that the session's phase is only the last that is known, or "".
func (s *Session) Unreachable() string {
	if s.Meta == nil {
		return ""
	}
	for _, m := range s.Meta.Messages {
		if m.Kind == MessageAbsent && m.Level == LevelWarn {
			return m.Text
		}
	}
	return ""
}

// ResultsLost returns the text of the session's MessageResultsLost, or "".
func (s *Session) ResultsLost() string { return s.textOf(MessageResultsLost) }

// ResultsGone is ResultsLost, and also says that the results were deleted or have expired.
func (s *Session) ResultsGone() string {
	return cmp.Or(s.ResultsRemoved(), s.textOf(MessageResultsExpired))
}

// ResultsRemoved is ResultsGone without the expiry.
func (s *Session) ResultsRemoved() string {
	return cmp.Or(s.ResultsLost(), s.textOf(MessageResultsDeleted))
}

func (s *Session) textOf(kind string) string {
	if s.Meta == nil {
		return ""
	}
	for _, m := range s.Meta.Messages {
		if m.Kind == kind {
			return m.Text
		}
	}
	return ""
}

// LimitRaised says to what an extension has raised the job's cost limit; "" if none has.
func (s *Session) LimitRaised() string { return s.textOf(MessageLimitRaised) }

// MessageLogin says under which login a site runs a job, or why under none.
const MessageLogin = "urn:starling:message:login"
