package skaha

import (
	"regexp"
	"strings"
)

// event is something that happened to a session, as Kubernetes has it.
type event struct{ kind, reason, message string }

var gap = regexp.MustCompile(`\t+| {2,}`)

// eventsOf reads a table of events, whose columns are parted by two spaces or more: TYPE,
// REASON, MESSAGE and two times.
func eventsOf(text string) (all []event) {
	for line := range strings.Lines(text) {
		cells := gap.Split(strings.TrimSpace(line), -1)
		if len(cells) < 3 || cells[0] == "TYPE" {
			continue
		}
		all = append(all, event{cells[0], cells[1], cells[2]})
	}
	return all
}

// lacks are what schedulers miss, and what users call it.
var lacks = []struct{ word, plain string }{
	{"nvidia.com/gpu", "GPUs"}, {"amd.com/gpu", "GPUs"}, {"cpu", "cores"}, {"memory", "memory"}, {"ephemeral-storage", "disk space"},
}

// Signs that an image will never be had.
var noImage = []string{"not found", "manifest unknown", "repository does not exist", "unauthorized", "authentication required", "access denied", "403 Forbidden", "InvalidImageName", "couldn't parse image"}

// whyWaiting says in plain words why a session hasn't begun, by the last event that tells;
// "" where none does. It is hopeless where no waiting will help.
func whyWaiting(events []event) (reason string, hopeless bool) {
	for n := len(events) - 1; n >= 0; n-- {
		e := events[n]
		switch {
		case strings.Contains(e.message, "pull") && e.kind != "Normal" || e.reason == "InspectFailed":
			for _, sign := range noImage {
				if strings.Contains(e.message, sign) {
					return "its image can't be pulled: " + plain(e.message), true
				}
			}
			return "its image can't be pulled at present: " + plain(e.message), false
		case e.reason == "Pulling":
			return "its image is being pulled", false
		case e.reason == "FailedScheduling", strings.Contains(e.message, "nsufficient"):
			var missing []string
			for _, l := range lacks {
				if strings.Contains(e.message, "nsufficient "+l.word) || strings.Contains(e.message, "quota for "+l.word) {
					missing = append(missing, l.plain)
				}
			}
			if len(missing) == 0 {
				return "no machine on the platform can run it now: " + plain(e.message), false
			}
			return "the platform has too few free " + strings.Join(missing, " and "), false
		}
	}
	return "", false
}

// whyKilled says why a session was ended from outside, by its events; "" where none tells.
// Lost says that its machine was, or that it had to make room.
func whyKilled(events []event) (reason string, lost bool) {
	for n := len(events) - 1; n >= 0; n-- {
		switch e := events[n]; {
		case e.reason == "Evicted", e.reason == "Preempted", e.reason == "NodeNotReady", e.reason == "TaintManagerEviction", e.reason == "Shutdown":
			return "the platform terminated it: " + plain(e.message), true
		case e.reason == "DeadlineExceeded":
			return "the session reached the platform's time limit", false
		}
	}
	return "", false
}
