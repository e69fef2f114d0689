package mobility

import (
	"context"
	"slices"
	"time"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/federation/backoff"
	"starling/node/engine"
	"starling/node/store"
	"starling/scheduling"
)

const (
	// syncLease is how long a node stays in sync without news of the leader. Gossip takes longer to declare it dead, and
	// only then do other nodes decide about its sessions.
	syncLease = 3 * scheduling.Second
	// renewEvery is how often the lease is renewed, and resyncEvery how often a node without it tries to get it.
	renewEvery  = time.Second
	resyncEvery = 100 * time.Millisecond
	// trustAfter is how long a node must have followed the leader if its own requests don't get through. At first it
	// may only be reading heartbeats that were sent during its pause.
	trustAfter = 12 * scheduling.Second
)

// keepInSync maintains site.Node.InSync until ctx ends. It sends nothing while the node follows the leader without a break.
func (svc *Service) keepInSync(ctx context.Context) {
	var until, since, last scheduling.Instant // of the lease; since when the node follows; of the last round
	for pause := time.Duration(0); backoff.Sleep(ctx, pause); {
		status, now := svc.Record.Status(), svc.Now()
		follows := status.Leader != "" && status.AgeSeconds < renewEvery.Seconds()*2
		if !follows || now.Sub(last) > syncLease {
			since = now
		}
		last, pause = now, resyncEvery
		if follows && (now < until || (now.Sub(since) >= trustAfter || svc.catchUp(ctx)) && !svc.hasRevoked(ctx)) {
			until, pause = now.Add(syncLease), renewEvery
			svc.SetInSyncUntil(until)
		}
	}
}

// hasRevoked reports whether the inbox has yet to stop a session that the log has taken from this node.
func (svc *Service) hasRevoked(ctx context.Context) (found bool) {
	for after := (ledger.Page{Limit: page}); !found; {
		var notices []ledger.Notice
		if err := svc.Record.View(ctx, func(view accounting.View) error {
			notices = ledger.Notices(view, accounting.NodeName(svc.Name), after)
			return nil
		}); err != nil || len(notices) == 0 {
			return err != nil
		}
		after.After = notices[len(notices)-1].Session
		svc.Engine.Decide(func(tx *engine.Tx) {
			found = slices.ContainsFunc(notices, func(n ledger.Notice) bool {
				s := tx.Session(n.Session)
				return s.In(store.StageOffered|store.Active) && s.Custody.Epoch < n.Epoch
			})
		})
	}
	return true
}
