package retention

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/api/feature"
	"starling/federation/identity"
	"starling/node/site"
	"starling/node/store"
	"starling/scheduling"
)

// takeRequests moves the requests of ended sessions that this node is to keep from the record to its store.
func (svc *Service) takeRequests(ctx context.Context) error {
	if may, _ := svc.mayWrite(); !may || svc.Network == nil || !svc.Enabled(feature.Outcomes) {
		return nil
	}
	for page := (ledger.Page{Limit: sessionsPerWrite}); ; {
		copies, last, err := svc.requestsToTake(ctx, page)
		if err == nil && len(copies) > 0 {
			err = svc.take(ctx, copies)
		}
		if page.After = last; err != nil || last.IsZero() {
			return err
		}
	}
}

// requestsToTake returns this node's share of a page of requests, and where the page ends.
func (svc *Service) requestsToTake(ctx context.Context, page ledger.Page) (copies []store.RequestCopy, last identity.UUID, err error) {
	living := svc.Living()
	err = svc.Record.View(ctx, func(view accounting.View) error {
		for _, last = range ledger.UntakenRequests(view, page) {
			o, err := ledger.FindOutcome(view, last)
			if err != nil {
				return err
			}
			if o != nil && keeperOf(o, living) == svc.Name {
				copies = append(copies, store.RequestCopy{Session: last, Ended: scheduling.Instant(o.Time), User: string(o.Owners.User.ID), Origin: ledger.FindOrigin(view, last)})
			}
		}
		return nil
	})
	return copies, last, err
}

// keeperOf picks the node that keeps a session's request: the one with the second copy of its uploads, or else any other.
func keeperOf(o *accounting.Outcome, living []identity.NodeName) identity.NodeName {
	own := identity.NodeName(o.Node)
	others := slices.DeleteFunc(slices.Clone(living), func(node identity.NodeName) bool { return node == own })
	if len(others) == 0 {
		return own
	}
	for _, keeper := range o.Keepers {
		if slices.Contains(others, identity.NodeName(keeper)) {
			return identity.NodeName(keeper)
		}
	}
	return site.Rendezvous([]byte(o.Owners.User.ID), others)
}

// take stores copies, and then has the record delete the originals.
func (svc *Service) take(ctx context.Context, copies []store.RequestCopy) error {
	if err := svc.write(ctx, func(tx *store.Tx) (err error) {
		for _, c := range copies {
			err = errors.Join(err, tx.PutRequestCopy(c))
		}
		return err
	}); err != nil {
		return err
	}
	taken := accounting.TakeRequests{Node: svc.site()}
	for _, c := range copies {
		taken.Sessions = append(taken.Sessions, accounting.SessionID(c.Session.String()))
	}
	return svc.commit(ctx, taken)
}

// expireRequests deletes the copies that have lasted as long as this site keeps results.
func (svc *Service) expireRequests(ctx context.Context) error {
	results := max(svc.UploadRetention, svc.RunRetention)
	return svc.deleteRequests(ctx, "", svc.Now().Add(-scheduling.SpanOf(min(results, cmp.Or(svc.Archive.Retention.Sessions, results)))))
}

// deleteRequests deletes the copies of sessions that ended before a time: a user's, or everybody's for "".
func (svc *Service) deleteRequests(ctx context.Context, user string, before scheduling.Instant) error {
	var all [][]byte
	if err := svc.Store.View(func(tx *store.Tx) error {
		all = tx.RequestCopies(user, before)
		return nil
	}); err != nil {
		return err
	}
	for keys := range slices.Chunk(all, sessionsPerWrite) {
		if err := svc.write(ctx, func(tx *store.Tx) error { return tx.DeleteRequestCopies(keys) }); err != nil {
			return err
		}
	}
	return nil
}
