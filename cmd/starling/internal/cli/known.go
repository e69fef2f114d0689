package cli

import (
	"fmt"
	"strings"
	"time"

	"starling/api/client"
	"starling/cmd/starling/internal/display"
)

// mostTold attempts are told of in a line.
const mostTold = 3

// describeKnown says in a few words what is known; "" if that is nothing.
func describeKnown(k *client.Known, now time.Time) string {
	if k == nil || len(k.Attempts) == 0 {
		return ""
	}
	var list []string
	for _, a := range k.Attempts[:min(len(k.Attempts), mostTold)] {
		text := fmt.Sprintf("attempt %d %s", a.Attempt, a.Phase)
		if a.Executor != "" {
			text += " at " + a.Executor
		}
		switch {
		case !a.Ended.IsZero():
			text += ", ended " + display.In(a.Ended, now)
		case !a.Started.IsZero():
			text += ", started " + display.In(a.Started, now)
		default:
			text += ", despatched " + display.In(a.Opened, now)
		}
		list = append(list, text)
	}
	if more := len(k.Attempts) - mostTold; more > 0 {
		list = append(list, fmt.Sprintf("and %d before", more))
	}
	age := ""
	if k.AgeSeconds >= 1 {
		age = ", as of " + display.Duration(time.Duration(k.AgeSeconds*float64(time.Second))) + " ago"
	}
	return fmt.Sprintf("; on record%s: %s (`starling history %s`)", age, strings.Join(list, "; "), k.Attempts[0].HistoryRef)
}
