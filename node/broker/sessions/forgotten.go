package sessions

import (
	"bytes"
	"context"
	"slices"
	"time"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/federation/backoff"
	"starling/federation/identity"
	"starling/node/site"
	"starling/node/store"
)

// A store that was restored or lost lacks sessions that ended here. Lists take them from the record, or a name would
// silently mean an older job.

// FindForgotten looks for such sessions once, when the record is up to date.
func (svc *Service) FindForgotten(ctx context.Context) {
	if svc.Network == nil || svc.Record.SharedVersion() == 0 {
		return
	}
	for retry := (backoff.Backoff{Min: absentPoll, Max: 5 * time.Second}); ; {
		if svc.Record.Status().Leader != "" && svc.findForgotten(ctx) == nil || !retry.Wait(ctx) {
			return
		}
	}
}

func (svc *Service) findForgotten(ctx context.Context) error {
	soon, cancel := context.WithTimeout(ctx, site.RecordPatience)
	defer cancel()
	if err := svc.Strong(soon); err != nil {
		return err
	}
	var forgotten, ids [][16]byte
	for page := (ledger.Page{Limit: maxPage, Reverse: true}); ctx.Err() == nil; page.After = ids[len(ids)-1] {
		users := map[[16]byte]string{}
		if err := svc.Record.View(ctx, func(view accounting.View) error {
			ids = ledger.EndedAt(view, accounting.NodeName(svc.Name), page)
			for _, id := range ids {
				outcome, err := ledger.FindOutcome(view, id)
				if err != nil {
					return err
				}
				users[id] = string(outcome.Owners.User.ID)
			}
			return nil
		}); err != nil {
			return err
		}
		if len(ids) == 0 {
			svc.forgotten.Store(&forgotten)
			return nil
		}
		if err := svc.Store.View(func(tx *store.Tx) error {
			for _, id := range ids {
				if tx.Lists(users[id], id) {
					continue
				}
				if s, err := tx.Session(id); err == nil && (s == nil || s.Custody.Gone) { // else its user has another name here
					forgotten = append(forgotten, id)
				}
			}
			return nil
		}); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// forgottenSessions lists them from the record.
func (svc *Service) forgottenSessions(ctx context.Context, caller identity.Caller, scope listScope, filter SessionFilter, before identity.UUID, limit int) (Stretch, error) {
	all := svc.forgotten.Load()
	if all == nil || len(*all) == 0 {
		return Stretch{}, nil
	}
	before = filter.startOf(before)
	from := slices.IndexFunc(*all, func(id [16]byte) bool { return before.IsZero() || bytes.Compare(id[:], before[:]) < 0 })
	if from < 0 {
		return Stretch{}, nil
	}
	return svc.recordedSessions(ctx, caller, scope, filter, limit, func(accounting.View) [][16]byte { return (*all)[from:] })
}
