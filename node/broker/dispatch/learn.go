package dispatch

import (
	"time"

	"starling/api/despatch"
	"starling/node/broker/request"
	"starling/node/engine"
	"starling/node/store"
	"starling/scheduling"
	"starling/scheduling/bandwidth"
)

// What really happens corrects what this node believes of how fast data come: the
// time between the start and the end of an action that stages data, as its executor
// has reported them. An executor is believed within bounds: its times are those of
// timeOf, it can't have fetched more than its session's storage holds, nor other than
// the request says, and what one staging teaches is bounded (package transfer).

// learn notes when an action that stages data begins, and learns from its end. It
// returns what is to be stored.
func (a *Attempt) learn(tx *engine.Tx, s *store.Session, u despatch.Update, at scheduling.Instant) []bandwidth.Change {
	n, _ := request.Staged(s, u.Action)
	if n == 0 || s.Plan.Simulated || s.Staging[n-1].Mounts > 0 { // a mount teaches nothing
		return nil
	}
	before := a.Staging
	switch u.Type {
	case despatch.ActionStarted:
		a.Staging = Begun{Number: n, At: at}
	case despatch.ActionCompleted, despatch.ActionFailed:
		a.Staging = Begun{}
	}
	if u.Type != despatch.ActionCompleted || before.Number != n {
		return nil
	}
	staging := s.Staging[n-1]
	if holder := staging.Location.Site(); holder != "" && holder != string(a.svc.Name) {
		return nil // the file may have been here before: see LearnTransfer
	}
	bytes := staged(staging.Bytes, u.Bytes)
	if len(staging.Files) > 0 { // the bytes may be those of one file
		bytes = max(u.Bytes, 0)
	}
	if (bytes-1)/request.Gib >= s.Plan.Storage {
		return nil
	}
	next, change, learned := a.svc.state(tx).transfers.Learn(bandwidth.Staging{
		Source: staging.Source, Bytes: bytes, Took: at.Sub(before.At), At: at,
		Private: staging.Host, // from a URL of some user's
	})
	if !learned {
		return nil
	}
	a.svc.state(tx).transfers = next
	return []bandwidth.Change{change}
}

// LearnTransfer learns from the time that this node took to fetch so many bytes from another.
func (svc *Service) LearnTransfer(from string, bytes int64, took time.Duration) {
	svc.Engine.Decide(func(tx *engine.Tx) {
		next, change, learned := svc.state(tx).transfers.Learn(bandwidth.Staging{Source: from, Bytes: bytes, Took: scheduling.SpanOf(took), At: tx.Now()})
		if !learned || svc.Engine.Writable() != nil {
			return
		}
		svc.state(tx).transfers = next
		tx.Store(func(disk *store.Tx) error { return putLearned(disk, []bandwidth.Change{change}) })
	})
}

// staged is how much has come: what the executor reports, or where it says nothing
// what the request says. Where they differ it is 0.
func staged(said, reported int64) int64 {
	switch {
	case reported <= 0:
		return said
	case said > 0 && said != reported:
		return 0
	}
	return reported
}

// putLearned stores what was learned.
func putLearned(tx *store.Tx, changes []bandwidth.Change) error {
	for _, c := range changes {
		if err := tx.PutLearned(c.Learned, c.Forgotten); err != nil {
			return err
		}
	}
	return nil
}

// RecallLearned takes up what was learned before, and forgets what the site has
// configured otherwise since.
func (svc *Service) RecallLearned(tx *engine.Tx, learned []bandwidth.Learned) {
	var forgotten []string
	if svc.state(tx).transfers, forgotten = svc.state(tx).transfers.Recall(learned); len(forgotten) > 0 {
		tx.Store(func(disk *store.Tx) error { return disk.ForgetLearned(forgotten) })
	}
}
