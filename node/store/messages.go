package store

import (
	"slices"

	"starling/api/ivoa"
	"starling/federation/identity"
)

// MaxMessages bounds the messages of one session.
const MaxMessages = 100

// AppendMessage adds a message; of too many, those in the middle are forgotten.
func AppendMessage(messages []ivoa.Message, m ivoa.Message) []ivoa.Message {
	kept := messages[:len(messages):len(messages)]
	if len(kept) >= MaxMessages {
		kept = append(kept[:MaxMessages/2:MaxMessages/2], kept[len(kept)-MaxMessages/2+1:]...)
	}
	return append(kept, m)
}

// RestateMessage adds a message in place of those that said the same with earlier values.
func RestateMessage(messages []ivoa.Message, m ivoa.Message) []ivoa.Message {
	return AppendMessage(slices.DeleteFunc(slices.Clone(messages), func(old ivoa.Message) bool { return restates(m, old) }), m)
}

// WithoutMessage leaves out what isn't so any more, by its template.
func WithoutMessage(messages []ivoa.Message, template string) []ivoa.Message {
	return slices.DeleteFunc(slices.Clone(messages), func(m ivoa.Message) bool { return m.Template == template })
}

func restates(m, old ivoa.Message) bool { return old.Kind == m.Kind && old.Template == m.Template }

func CompareUUIDs(a, b identity.UUID) int { return slices.Compare(a[:], b[:]) }

// The kinds of our own messages.
const (
	MessageOffer     = "urn:starling:message:offer"
	MessagePaths     = "urn:starling:message:paths"
	MessageSimulated = ivoa.MessageSimulated
	MessageExpected  = "urn:starling:message:expected"
	MessageQueued    = "urn:starling:message:queued"
	MessageAbsent    = ivoa.MessageAbsent
	MessageMoved     = "urn:starling:message:moved"
	MessageDeferred  = "urn:starling:message:deferred" // true only until the job is placed
	MessagePrice     = "urn:starling:message:price"
	MessageRepeats   = "urn:starling:message:repeats"
	MessagePhase     = "urn:starling:message:phase"
	MessageAttempt   = "urn:starling:message:attempt"
	MessageToken     = "urn:starling:message:data-token"
	MessageResults   = ivoa.MessageResults // how it ended that they were sent once more
)

// To those who see everybody's sessions.
const (
	MessageUser  = ivoa.MessageUser  // whose a session is
	MessageQueue = ivoa.MessageQueue // which executor has one, and why it waits
)

// MessageFunds is the kind of what is said about money.
const MessageFunds = ivoa.MessageFunds
