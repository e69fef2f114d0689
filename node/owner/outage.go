package owner

import (
	"cmp"
	"time"

	"starling/node/data/shared"
	"starling/node/data/tree"
	"starling/node/problem"
)

// Unavailable is the answer to a call during an outage; nil for none.
func Unavailable(site string, outage shared.Outage) error {
	if outage == "" {
		return nil
	}
	return &problem.Problem{Code: problem.CodeUnavailable, RetryAfter: 5 * time.Second,
		Detail: "the homes and results at " + cmp.Or(site, "this site") + " can't be reached at present, so try again; " + outage.Error()}
}

// Check is the answer to a call that needs a directory, if that has an outage.
func Check(m *shared.Monitor) error {
	if err := m.Check(); err != nil {
		return Unavailable(m.Site, shared.OutageOf(err))
	}
	return nil
}

// Doubt returns an operation's error only if it is about the file: the directory must be there, and its file system must
// have answered. Any other error becomes the advice to try again.
func Doubt(m *shared.Monitor, err error) error {
	if err == nil {
		return nil
	}
	if shared.IsTransient(err) {
		err = &problem.Problem{Code: problem.CodeUnavailable, RetryAfter: 5 * time.Second,
			Detail: "the site's file system has failed, so try again: " + tree.Cause(err).Error()}
	}
	return cmp.Or(Check(m), err)
}
