package filestore

import (
	"context"
	"time"

	"starling/accounting"
	"starling/api/feature"
	"starling/api/ivoa"
	"starling/federation/backoff"
	"starling/federation/identity"
	"starling/node/site"
	"starling/node/store"
	"starling/node/worker"
	"starling/scheduling"
)

// A job that an older release accepted has no grant, and only its owner and proposal are known. It keeps that release's
// rules: for a store that goes by groups or issuers, the node remembers whom it has admitted.

const (
	// storesSince is the first version whose nodes had stores. A new federation begins below it, and skips it.
	storesSince = 4
	// notedAgain is after how long an admission is written again.
	notedAgain = 24 * time.Hour
)

func (svc *Service) openForOlderJob(owners accounting.Owners, at ivoa.Stored, want Access) (Store, error) {
	caller, n := identity.Caller{User: string(owners.User.ID), Proposal: string(owners.Proposal.ID)}, svc.configured(at.Store)
	served := n == nil || n.serves.Admits(caller) || svc.node.Now().Sub(svc.admitted(n, caller.User)) < scheduling.SpanOf(grantLifetime)
	return svc.open(caller, at, want, served)
}

// mayLackGrant reports whether an older release may have accepted a job.
func (svc *Service) mayLackGrant(job identity.UUID) (bool, error) {
	if !svc.node.Enabled(feature.Grants) {
		return true, nil
	}
	since, err := svc.grantsSince()
	return store.MadeAt(job) < since && svc.node.Now().Add(-scheduling.SpanOf(grantLifetime)) < since, err
}

func (svc *Service) grantsSince() (since scheduling.Instant, err error) {
	err = svc.node.Store.View(func(tx *store.Tx) (err error) {
		since, err = tx.GrantsSince()
		return err
	})
	return since, err
}

// AwaitFinalise stores when the upgrade was finalised, which the record doesn't say, and then returns.
func (svc *Service) AwaitFinalise(ctx context.Context) {
	ctx, done := context.WithCancel(ctx)
	defer done()
	svc.node.FollowRecord(ctx, site.NewWorker(svc.node, func(context.Context, struct{}) error {
		final, err := svc.noteVersion()
		if final && err == nil {
			done()
		}
		return err
	}, worker.Options[struct{}]{Name: "grants", Pause: time.Second, Retry: backoff.Backoff{Min: time.Second, Max: time.Minute}}))
}

func (svc *Service) noteVersion() (final bool, err error) {
	version := svc.node.Record.SharedVersion()
	final = version == 0 || feature.Grants.In(version)
	since, err := svc.grantsSince()
	switch {
	case err != nil:
		return final, err
	case !final && version >= storesSince && since == 0:
		since = scheduling.Forever
	case final && since == scheduling.Forever:
		since = svc.node.Now()
	default:
		return final, nil
	}
	return final, svc.node.Store.Submit(func(tx *store.Tx) error { return tx.PutGrantsSince(since) }, nil).Wait()
}

// noteAdmitted remembers whether a store serves a user, where her name alone wouldn't tell.
func (svc *Service) noteAdmitted(user, name string, served bool) {
	n := svc.configured(name)
	if n == nil || len(n.serves.Groups)+len(n.serves.Issuers) == 0 || user == "" {
		return
	}
	now, at := svc.node.Now(), svc.admitted(n, user)
	switch {
	case served && now.Sub(at) > scheduling.SpanOf(notedAgain):
		at = now
	case !served && at != 0:
		at = 0
	default:
		return
	}
	written := svc.node.Store.Submit(func(tx *store.Tx) error { return tx.PutAdmitted(n.Name, user, at) }, nil)
	if err := written.Wait(); err != nil {
		svc.node.Log.Error("it can't be kept who was admitted to a store", "store", n.Name, "error", err)
	}
}

func (svc *Service) admitted(n *named, user string) (at scheduling.Instant) {
	if err := svc.node.Store.View(func(tx *store.Tx) (err error) {
		at, err = tx.Admitted(n.Name, user)
		return err
	}); err != nil {
		svc.node.Log.Error("it can't be read who was admitted to a store", "store", n.Name, "error", err)
	}
	return at
}
