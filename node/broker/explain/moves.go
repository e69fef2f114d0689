package explain

import (
	"slices"
	"strings"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/store"
)

// whereabouts completes the summary of a session that has moved, or whose site doesn't answer for it.
func (t *teller) whereabouts() {
	s := t.Session
	if s == nil {
		return
	}
	if s.Absent != nil {
		t.out.Node = identity.NodeName(s.Messages[0].Values["site"])
		t.out.Summary = strings.Join(slices.Concat(texts(s.Messages, store.MessagePhase), texts(s.Messages, store.MessageAbsent), texts(s.Messages, ivoa.MessageResultsLost)), "; ")
		t.unknown("only the job's own site knows what was offered, and why it waited there")
		return
	}
	if moves := texts(s.Messages, store.MessageMoved); len(moves) > 0 && !strings.Contains(t.out.Summary, moves[len(moves)-1]) {
		t.out.Summary += "; it " + moves[len(moves)-1]
	}
}

func texts(messages []ivoa.Message, kind string) (texts []string) {
	for _, m := range slices.DeleteFunc(slices.Clone(messages), func(m ivoa.Message) bool { return m.Kind != kind }) {
		texts = append(texts, m.Text)
	}
	return texts
}
