package site

import (
	"context"
	"log/slog"

	"starling/federation/identity"
)

// A Part is what has put a job off.
type Part string

// The parts.
const (
	Booking      Part = "booking"
	Mobility     Part = "mobility"
	Arrays       Part = "arrays"
	Dependencies Part = "dependencies"
)

type waitKey struct {
	job  identity.UUID
	part Part
}

// maxLoggedWaits causes are remembered. One that is forgotten is logged again.
const maxLoggedWaits = 1 << 16

// LogsWaits reports whether NotNow logs anything. Callers ask first if it takes work to find a cause.
func (n *Node) LogsWaits() bool { return n.Log.Enabled(context.Background(), slog.LevelDebug) }

// NotNow logs at debug level why a part does nothing for a job, unless it gave the same cause the last time. The cause
// must be in our own words, since a job's messages may quote its user's secrets.
func (n *Node) NotNow(part Part, job identity.UUID, cause string) {
	if !n.LogsWaits() {
		return
	}
	key := waitKey{job, part}
	if last, _ := n.loggedWaits.Get(key); last != cause {
		n.loggedWaits.Add(key, cause)
		n.Log.Debug("job waits", "session", job.String(), "part", string(part), "cause", cause)
	}
}

// NoLongerWaits has a job's next wait logged, even if it has the cause of the last.
func (n *Node) NoLongerWaits(part Part, job identity.UUID) {
	if n.LogsWaits() {
		n.loggedWaits.Remove(waitKey{job, part})
	}
}

// ForgetWaits does so for all jobs.
func (n *Node) ForgetWaits() { n.loggedWaits.Purge() }
