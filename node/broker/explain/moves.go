package explain

import (
	"slices"
	"strings"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/store"
)

// whereabouts completes the summary of a session that has moved, or whose site doesn't answer for it. If the summary gives
// the move as the reason for the wait, it returns the move as remarks: the answer leaves that reason out.
func (t *teller) whereabouts() (remarks []string) {
	s := t.Session
	if s == nil {
		return nil
	}
	if s.Absent != nil {
		t.out.Node = identity.NodeName(s.Messages[0].Values["site"])
		t.out.Summary = strings.Join(slices.Concat(texts(s.Messages, store.MessagePhase), texts(s.Messages, store.MessageAbsent), texts(s.Messages, ivoa.MessageResultsLost)), "; ")
		t.unknown("only the job's own site knows what was offered, and why it waited there")
		return nil
	}
	moves := texts(s.Messages, store.MessageMoved)
	if len(moves) == 0 {
		return nil
	}
	last := moves[len(moves)-1]
	if strings.Contains(t.out.Summary, last) {
		return strings.Split("it "+last, "; ")
	}
	t.out.Summary += "; it " + last
	return nil
}

func texts(messages []ivoa.Message, kind string) (texts []string) {
	for _, m := range slices.DeleteFunc(slices.Clone(messages), func(m ivoa.Message) bool { return m.Kind != kind }) {
		texts = append(texts, m.Text)
	}
	return texts
}
