package node

import (
	"context"
	"slices"

	"starling/federation/identity"
	parse "starling/node/broker/request"
	"starling/node/engine"
	"starling/node/store"
)

// needsPerWrite bounds one transaction of recordNeeds.
const needsPerWrite = 200

// recordNeeds gives the jobs that an earlier release has stored their references, and so passes these on to the record.
// It runs at every start, since that release may have run again after a rollback.
func (b *Broker) recordNeeds(ctx context.Context, jobs []identity.UUID) error {
	for some := range slices.Chunk(jobs, needsPerWrite) {
		found := map[identity.UUID]store.Needs{}
		for _, id := range some {
			needs, err := b.needsOf(id)
			if err != nil { // it fails by itself, when it needs its request
				b.site.Log.Warn("the data that a job needs are unknown", "session", id.String(), "error", err)
				continue
			}
			found[id] = needs
		}
		if err := b.site.Engine.Do(ctx, func(tx *engine.Tx) error {
			for id, needs := range found {
				if s := tx.Session(id); s.In(store.Active|store.StageOffered) && !s.Needs.Equal(needs) {
					tx.Change(s, func(s *store.Session) { s.Needs = needs })
				}
			}
			return nil
		}); err != nil {
			return err
		}
	}
	return nil
}

func (b *Broker) needsOf(id identity.UUID) (store.Needs, error) {
	s, err := b.site.SessionOf(id)
	if err != nil {
		return store.Needs{}, err
	}
	req, err := b.site.RequestOf(s)
	if err == nil {
		err = b.site.RestoreItems(s, req)
	}
	if err != nil {
		return store.Needs{}, err
	}
	return parse.NeedsOf(req).WithReads(s.Reads), nil
}
