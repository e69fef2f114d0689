package retention

import (
	"context"
	"slices"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/api/feature"
	"starling/federation/identity"
	"starling/node/site"
	"starling/node/store"
	"starling/scheduling"
)

// sessionsPerWrite bounds one write of the session store, for which clients wait.
const sessionsPerWrite = 200

// expireSessions deletes the sessions that ended longer ago than the site keeps them, unless a job needs them. Their
// attempts stay on record.
func (svc *Service) expireSessions(ctx context.Context) error {
	if svc.Archive.Retention.Sessions == 0 || svc.Now() < svc.expireAt {
		return nil
	}
	// After a restart, quotas read what sessions have used.
	before := svc.Now().Add(-scheduling.SpanOf(max(svc.Archive.Retention.Sessions, svc.Policy().LooksBack())))
	needed, err := svc.space.NeededSessions(ctx, before)
	if err != nil {
		return err
	}
	sessions := func(tx *store.Tx, from identity.UUID) (identity.UUID, error) {
		return tx.ExpireSessions(from, before, sessionsPerWrite, needed)
	}
	attempts := func(tx *store.Tx, from identity.UUID) (identity.UUID, error) {
		return tx.ExpireAttempts(from, before, sessionsPerWrite)
	}
	for _, expire := range []func(*store.Tx, identity.UUID) (identity.UUID, error){sessions, attempts} {
		for from, more := (identity.UUID{}), true; more; more = !from.IsZero() {
			next := make(chan identity.UUID, 1)
			if err := svc.write(ctx, func(tx *store.Tx) error {
				id, err := expire(tx, from)
				next <- id
				return err
			}); err != nil {
				return err
			}
			from = <-next
		}
	}
	svc.expireAt = svc.Now().Add(scheduling.Minute)
	return svc.expireOutcomes(ctx, before, needed)
}

// expireOutcomes deletes, at all nodes, the outcomes of the sessions that this node has expired.
func (svc *Service) expireOutcomes(
	ctx context.Context, before scheduling.Instant, needed map[identity.UUID]bool,
) error {
	if may, _ := svc.mayWrite(); !may || !svc.Enabled(feature.Outcomes) {
		return nil
	}
	for page, more := (ledger.Page{Limit: sessionsPerWrite}), true; more; {
		expire := accounting.ExpireOutcomes{Node: svc.site()}
		err := svc.Record.View(ctx, func(view accounting.View) error {
			ids := ledger.EndedAt(view, svc.site(), page)
			for _, id := range ids {
				o, err := ledger.FindOutcome(view, id)
				if err != nil {
					return err
				}
				page.After = id
				array, _ := identity.ParseUUID(string(o.RunOf)) // zero if it is no run
				isNeeded := needed[id] || needed[array] || ledger.InCustody(view, o.RunOf)
				if o.Time < accounting.Instant(before) && !isNeeded {
					expire.Sessions = append(expire.Sessions, o.Session)
				}
			}
			more = len(ids) == page.Limit && identity.UUID(page.After).Milliseconds() < int64(before)
			return nil
		})
		if err == nil && len(expire.Sessions) > 0 {
			err = svc.commit(ctx, expire)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// expireAudit deletes this node's own audit records, at all nodes, once they are older than the site keeps them.
func (svc *Service) expireAudit(ctx context.Context) error {
	if may, _ := svc.mayWrite(); !may || svc.Archive.Retention.Audit == 0 {
		return nil
	}
	before := accounting.Instant(svc.Now().Add(-scheduling.SpanOf(svc.Archive.Retention.Audit)))
	if svc.auditFrom > before-accounting.Instant(scheduling.Minute) {
		return nil
	}
	if err := svc.billing.CatchUp(ctx, site.RecordPatience); err != nil { // records that come later would be passed over
		return err
	}
	filter := accounting.AuditFilter{Caller: accounting.Everyone(), Node: svc.site(), Since: svc.auditFrom, Until: before, Oldest: true}
	for cursor, more := accounting.Cursor(""), true; more; more = cursor != "" {
		var page []accounting.AuditEntry
		if err := svc.Record.View(ctx, func(view accounting.View) (err error) {
			page, cursor, err = ledger.AuditTrail(view, filter, cursor, accounting.MaxLimit)
			return err
		}); err != nil {
			return err
		}
		// Renames stay, since the history is read by them.
		page = slices.DeleteFunc(page, func(r accounting.AuditEntry) bool { return r.Action == accounting.ActionRename })
		if len(page) == 0 {
			continue
		}
		expire := accounting.ExpireAudit{Node: svc.site()}
		for _, r := range page {
			expire.Records = append(expire.Records, accounting.AuditKey{Time: r.Time, ID: string(r.ID)})
		}
		if err := svc.commit(ctx, expire); err != nil {
			return err
		}
	}
	svc.auditFrom = before
	return nil
}
