package retention

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/federation/identity"
	"starling/node/data/blob"
	"starling/node/store"
	"starling/scheduling"
)

// followErasures deletes what this site has of the users who were erased from the record, and confirms that.
func (svc *Service) followErasures(ctx context.Context) error {
	var erasures []accounting.Erasure
	holders := svc.Record.Sites()
	if err := svc.Record.View(ctx, func(view accounting.View) (err error) {
		erasures, err = ledger.Erasures(view)
		holders = ledger.DataHolders(view, holders)
		return err
	}); err != nil {
		return err
	}
	for _, e := range erasures {
		for _, site := range e.Waiting {
			// The leader confirms for a site that was removed, or the user's name would stay on record.
			done := svc.leads() && !slices.Contains(holders, site)
			if may, _ := svc.mayWrite(); may && site == svc.site() {
				var err error
				if done, err = svc.erase(ctx, string(e.User), scheduling.Instant(e.Time)); err != nil {
					return fmt.Errorf("erase a user: %w", err)
				}
			}
			if !done {
				continue
			}
			if err := svc.commit(ctx, accounting.ConfirmErasure{Time: e.Time, Node: site}); err != nil {
				return err
			}
		}
	}
	return nil
}

// erase deletes a user's sessions and files of before a time. It waits for open offers, and for sessions that the
// record didn't know yet. Files go before the rows by which they are found, so that it can be interrupted.
func (svc *Service) erase(ctx context.Context, user string, before scheduling.Instant) (done bool, err error) {
	var b store.Belongings
	if err := svc.Store.View(func(tx *store.Tx) (err error) {
		b, err = tx.BelongingsOf(user, before)
		return err
	}); err != nil || b.Live {
		svc.soon() // an offer expires without a command
		return false, err
	}
	if err := errors.Join(svc.eraseFiles(user, b), svc.deleteRequests(ctx, user, scheduling.Forever)); err != nil {
		return false, err
	}
	for _, rows := range []struct {
		ids   []identity.UUID
		erase func(*store.Tx, identity.UUID) error
	}{{b.Attempts, (*store.Tx).EraseAttempt}, {b.Sessions, (*store.Tx).EraseSession}, {b.OfferSets, (*store.Tx).EraseOfferSet}} {
		for ids := range slices.Chunk(rows.ids, sessionsPerWrite) {
			if err := svc.write(ctx, func(tx *store.Tx) error {
				err := tx.PutHighWater(tx.HighWater())
				for _, id := range ids {
					err = errors.Join(err, rows.erase(tx, id))
				}
				return err
			}); err != nil {
				return false, err
			}
		}
	}
	if err := svc.write(ctx, func(tx *store.Tx) error { return tx.EraseKeys(user) }); err != nil {
		return false, err
	}
	if err := svc.deleteProvenance(ctx, func(tx *store.Tx) []string { return tx.ProvenanceOf(user) }); err != nil {
		return false, err
	}
	return true, svc.trimOutbox(ctx)
}

func (svc *Service) eraseFiles(user string, b store.Belongings) error {
	hers := map[identity.UUID]bool{}
	for _, id := range slices.Concat(b.Sessions, b.Attempts) {
		hers[id] = true
	}
	errs := []error{svc.stores.RemoveHome(user)}
	now := time.Now() // files bear the system's time
	if svc.UserFiles != nil {
		_, err := svc.UserFiles.Clear(blob.Owner(user), now, func(string) bool { return false })
		errs = append(errs, err)
	}
	if svc.Uploads != nil {
		errs = append(errs, svc.Uploads.Sweep(now, func(ref identity.UUID) bool { return !hers[ref] }))
	}
	attempts, err := svc.AttemptDirs()
	errs = append(errs, err)
	for _, a := range attempts {
		if hers[a.Session] {
			errs = append(errs, svc.RemoveAttempt(a.Path))
		}
	}
	return errors.Join(errs...)
}
