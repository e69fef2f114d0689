package sessions

import (
	"strings"

	"starling/api/ivoa"
	"starling/cmd/starling/internal/display"
)

// notifyText lists the notifications that a job sends: "mail on end, fail; webhook on start".
func notifyText(targets []ivoa.NotifyStatus) string {
	var parts []string
	for _, t := range targets {
		if !t.Disabled {
			parts = append(parts, t.Via+" on "+strings.Join(t.On, ", "))
		}
	}
	return display.Clean(strings.Join(parts, "; "))
}

// askWarnings say what won't be done as it was asked for: notifications, room for results, a start behind an open offer,
// inputs that replace each other, and work at other sites in the user's absence.
func askWarnings(s *ivoa.Session) (found []ivoa.Message) {
	for _, m := range messagesOf(&s.Component) {
		if m.Kind == ivoa.MessageNotification || m.Kind == ivoa.MessageRoom || m.Kind == ivoa.MessageDuplicateResource || m.Kind == ivoa.MessageUncovered ||
			(m.Kind == ivoa.MessageDelegation || m.Kind == ivoa.MessageOpenOffer || m.Kind == ivoa.MessageNotExtended) && m.Level == ivoa.LevelWarn {
			found = append(found, m)
		}
	}
	return found
}
