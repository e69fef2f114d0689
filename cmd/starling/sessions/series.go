package sessions

import (
	"fmt"
	"strings"

	"starling/api/ivoa"
	"starling/cmd/starling/internal/display"
)

// seriesText says how far a session that is executed again and again has come,
// "" for others: "2 of 10 completed, 1 failed, 1 window missed".
func seriesText(r *ivoa.Repeats, array *ivoa.Array) string {
	if array != nil && !array.Single {
		return arrayText(array)
	}
	if r == nil {
		return ""
	}
	text := fmt.Sprintf("%d completed", r.Completed)
	if r.Most != nil {
		text = fmt.Sprintf("%d of %d completed", r.Completed, *r.Most)
	}
	parts := []string{text}
	if r.Failed > 0 {
		parts = append(parts, fmt.Sprintf("%d failed", r.Failed))
	}
	if r.Missed > 0 {
		parts = append(parts, display.Many(int(r.Missed), "window")+" missed")
	}
	return strings.Join(parts, ", ")
}

// seriesCell is what a table has room for of that: "2/10, 1 failed".
func seriesCell(r *ivoa.Repeats, array *ivoa.Array) string {
	var completed, failed, cancelled int64
	var most *int64
	switch {
	case array != nil && array.Unlisted:
		return "0/?"
	case array != nil && !array.Single:
		completed, failed, most = array.Completed, array.Failed-array.Cancelled, &array.Runs
		cancelled = array.Cancelled
	case r != nil:
		completed, failed, most = r.Completed, r.Failed, r.Most
	default:
		return ""
	}
	text := fmt.Sprintf("%d completed", completed)
	if most != nil {
		text = fmt.Sprintf("%d/%d", completed, *most)
	}
	if failed > 0 {
		text += fmt.Sprintf(", %d failed", failed)
	}
	if cancelled > 0 {
		text += fmt.Sprintf(", %d cancelled", cancelled)
	}
	return text
}

// seriesKind is the kind of the message in which a broker says on an offer what
// the costs of a series are of.
const seriesKind = "urn:starling:message:repeats"

// transferKind is the kind of the message in which a broker says on an offer from
// where its data come, and how long that takes.
const transferKind = "urn:starling:message:transfer"

// inPlaceKind is the kind of the message that says which data are read without a copy.
const inPlaceKind = "urn:starling:message:in-place"

// placeKind is the kind of the message in which a broker says of an offer why it is
// where it is among all.
const placeKind = "urn:starling:message:place"

// notes are the messages that an offer's reader must see.
func notes(offer *ivoa.Session, brief bool) (marked []string) {
	for _, m := range messagesOf(&offer.Component) {
		switch {
		case m.Level == ivoa.LevelWarn || m.Level == ivoa.LevelError:
			marked = append(marked, "! "+m.Text)
		case m.Kind == seriesKind, m.Kind == transferKind, m.Kind == inPlaceKind, m.Kind == ivoa.MessageExchange, m.Kind == ivoa.MessageDelegation,
			m.Kind == ivoa.MessageOpenOffer, m.Kind == ivoa.MessageLogin:
			marked = append(marked, m.Text)
		case m.Kind == placeKind && m.Values["options"] != "1" && !brief:
			marked = append(marked, strings.TrimPrefix(m.Text, m.Values["site"]+": "))
		}
	}
	return marked
}
