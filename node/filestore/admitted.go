package filestore

import (
	"time"

	"starling/accounting"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/store"
	"starling/scheduling"
)

// A store may be for the members of a group, or for whom an issuer knows. When a session reads
// it, maybe at another node and days later, the record tells its owner and proposal only. So a
// node remembers whom it has admitted.

const (
	// admittedFor is how long that is believed: longer than a session waits and runs.
	admittedFor = 60 * 24 * time.Hour
	// notedAgain is after how long it is written again.
	notedAgain = 24 * time.Hour
)

// OpenFor is Open for a session, on behalf of its owners.
func (svc *Service) OpenFor(owners accounting.Owners, at ivoa.Stored, want Access) (Store, error) {
	caller := identity.Caller{User: string(owners.User.ID), Proposal: string(owners.Proposal.ID)}
	return svc.open(at, want, caller, func(n *named) bool {
		return n.serves.Admits(caller) || svc.node.Now().Sub(svc.admitted(n, caller.User)) < scheduling.SpanOf(admittedFor)
	})
}

// admits reports whether a store is for a caller, and remembers it where a session's owners
// wouldn't tell.
func (svc *Service) admits(n *named, caller identity.Caller) bool {
	admitted := n.serves.Admits(caller)
	if len(n.serves.Groups)+len(n.serves.Issuers) == 0 || caller.User == "" {
		return admitted
	}
	now, before := svc.node.Now(), svc.admitted(n, caller.User)
	switch {
	case admitted && now.Sub(before) > scheduling.SpanOf(notedAgain):
		before = now
	case !admitted && before != 0:
		before = 0
	default:
		return admitted
	}
	written := svc.node.Store.Submit(func(tx *store.Tx) error { return tx.PutAdmitted(n.Name, caller.User, before) }, nil)
	if err := written.Wait(); err != nil {
		svc.node.Log.Error("it can't be kept who was admitted to a store", "store", n.Name, "error", err)
	}
	return admitted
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
