package request

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"starling/api/ivoa"
)

// notify asks for notifications. No error repeats a target, which may be a secret.
func (b *builder) notify(w Wish) {
	var events []string
	for _, typed := range w.NotifyOn {
		switch event := strings.ToLower(strings.TrimSpace(typed)); event {
		case "all":
			events = append(events, ivoa.NotifyEvents()...)
		case "begin": // as Slurm says
			events = append(events, ivoa.NotifyStart)
		default:
			events = append(events, event)
		}
	}
	b.wrong("--notify-on", ivoa.NotifyTarget{To: ivoa.Mailto, On: events}.Validate())
	var targets []ivoa.NotifyTarget
	for _, typed := range w.Notify {
		target := ivoa.NotifyTarget{To: strings.TrimSpace(typed), On: events}
		if strings.Contains(target.To, "@") && !strings.ContainsAny(target.To, ":/") {
			target.To = ivoa.Mailto + target.To
		}
		b.wrong("--notify", target.Validate())
		targets = append(targets, target)
	}
	isMail := func(t ivoa.NotifyTarget) bool { _, is := t.Address(); return is }
	if w.SlurmMail != nil && !slices.ContainsFunc(targets, isMail) { // the command line wins
		target := *w.SlurmMail
		if len(events) > 0 {
			target.On = events
		}
		targets = append(targets, target)
	}
	if len(targets) == 0 && len(events) > 0 {
		b.wrong("--notify-on", errors.New("add --notify mailto: or --notify URL to set where notifications are sent"))
	}
	if len(targets) > ivoa.MaxNotifyTargets {
		b.wrong("--notify", fmt.Errorf("there are %d targets; the limit is %d", len(targets), ivoa.MaxNotifyTargets))
	}
	b.request.Notify = targets
}
