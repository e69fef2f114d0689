package executor

import "context"

// walltime is how long an attempt's program may run. The node may change it while it does.
type walltime struct {
	seconds, proposed  float64
	changes, proposals chan float64 // have the latest that the backend hasn't heard of
}

func newWalltime(seconds float64) walltime {
	return walltime{seconds: seconds, changes: make(chan float64, 1), proposals: make(chan float64, 1)}
}

// set takes the node's word; 0 says nothing. Only who reports calls it.
func (w *walltime) set(seconds, proposed float64) {
	if seconds > 0 && seconds != w.seconds {
		w.seconds = seconds
		replace(w.changes, seconds)
	}
	if proposed > 0 && proposed != w.proposed {
		replace(w.proposals, proposed)
	}
	w.proposed = proposed
}

func replace(latest chan float64, seconds float64) {
	select {
	case <-latest:
	default:
	}
	latest <- seconds
}

// walltimeKey is under what the context of a backend's work has the walltime.
type walltimeKey struct{}

// Walltimes has, given the context of a backend's work, how many seconds its program may run
// in all, whenever the node has changed that since the despatch.
func Walltimes(work context.Context) <-chan float64 {
	if w, is := work.Value(walltimeKey{}).(*walltime); is {
		return w.changes
	}
	return nil
}

// Proposals is like Walltimes for the limits that the node asks about. The backend replies with Reporter.Consent.
func Proposals(work context.Context) <-chan float64 {
	if w, is := work.Value(walltimeKey{}).(*walltime); is {
		return w.proposals
	}
	return nil
}
