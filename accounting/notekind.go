package accounting

import "strings"

// A NoteKind marks the notes that programs read.
type NoteKind string

// The kinds.
const (
	NoteResultsSent NoteKind = "results-sent"
	NoteResultsLost NoteKind = "results-lost"
)

// noteKindsSince is the version of the commands in which a note can have a kind.
const noteKindsSince = 9

func (c AddNote) needs() int {
	if c.Kind != "" {
		return noteKindsSince
	}
	return 1
}

func (c AddNote) without(version int) Command {
	if version < noteKindsSince {
		c.Kind = ""
	}
	return c
}

// How such notes begin. Older logs have only that, so these words stay.
const (
	ResultsSentText = "its results were sent: "
	ResultsLostText = "its results were not sent: "
)

// KindOf returns the kind of a note, also in a log of an older version.
func KindOf(n Note) NoteKind {
	switch {
	case n.Kind != "":
		return n.Kind
	case strings.HasPrefix(n.Text, ResultsSentText):
		return NoteResultsSent
	case strings.HasPrefix(n.Text, ResultsLostText):
		return NoteResultsLost
	}
	return ""
}
