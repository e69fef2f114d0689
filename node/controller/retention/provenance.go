package retention

import (
	"context"
	"slices"

	"starling/node/store"
	"starling/scheduling"
)

// expireProvenance deletes the provenance that only expired sessions needed. It reads every row, so it runs once a day.
func (svc *Service) expireProvenance(ctx context.Context) error {
	if svc.Archive.Retention.Sessions == 0 || svc.Now() < svc.provenanceAt {
		return nil
	}
	svc.provenanceAt = svc.Now().Add(min(scheduling.Day, scheduling.SpanOf(svc.Archive.Retention.Sessions)))
	since := svc.Now().Add(-scheduling.SpanOf(svc.Archive.Retention.Sessions))
	return svc.deleteProvenance(ctx, func(tx *store.Tx) []string { return append(tx.UnusedProvenance(), tx.UnusedArchives(since)...) })
}

func (svc *Service) deleteProvenance(ctx context.Context, find func(*store.Tx) []string) error {
	var all []string
	if err := svc.Store.View(func(tx *store.Tx) error {
		all = find(tx)
		return nil
	}); err != nil {
		return err
	}
	for keys := range slices.Chunk(all, sessionsPerWrite) {
		if err := svc.write(ctx, func(tx *store.Tx) error { return tx.DeleteProvenance(keys) }); err != nil {
			return err
		}
	}
	return nil
}
