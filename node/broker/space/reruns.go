package space

import (
	"context"
	"errors"
	"maps"
	"slices"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/federation/identity"
	"starling/node/problem"
	"starling/node/store"
	"starling/scheduling"
)

// A rerun's reference to the runs that it kept (store.Array.Earlier) outlasts its end, since they are part of its
// results.

// Rerun is an array that keeps completed runs of earlier ones.
type Rerun struct {
	ID   identity.UUID
	User string
	// Completed counts its own runs that have, once it has ended.
	Completed int
	// Replaced is that of store.Array.
	Replaced []string

	earlier []identity.UUID
	ended   scheduling.Instant // 0: it is active
}

func isRerun(s *store.Session) bool { return s.Array != nil && len(s.Array.Earlier) > 0 }

func (k *known) noteRerun(s *store.Session) {
	if !isRerun(s) {
		return
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, array := range s.Array.Earlier {
		if k.reruns[array] == nil {
			k.reruns[array] = map[identity.UUID]bool{}
		}
		k.reruns[array][s.ID] = true
	}
}

func (k *known) allReruns() (ids []identity.UUID) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, reruns := range k.reruns {
		ids = slices.AppendSeq(ids, maps.Keys(reruns))
	}
	return store.SortedUUIDs(ids)
}

// Reruns returns the reruns at all sites that keep runs of an array, oldest first.
func (svc *Service) Reruns(ctx context.Context, array identity.UUID) (reruns []*Rerun, err error) {
	if err := errors.Join(svc.readActive(ctx), svc.readEnded(ctx, recentFrom(store.MadeAt(array)))); err != nil {
		return nil, err
	}
	svc.known.mu.Lock()
	ids := slices.SortedFunc(maps.Keys(svc.known.reruns[array]), store.CompareUUIDs)
	svc.known.mu.Unlock()
	for _, id := range ids {
		r, err := svc.rerun(ctx, id)
		if err != nil {
			return nil, err
		}
		if r != nil {
			reruns = append(reruns, r)
		}
	}
	return reruns, nil
}

// readEnded finds the reruns that have ended, from an id on. Call readActive first: a rerun that ends later is then
// known. Few sites ever ask, so nothing is read at the start.
func (svc *Service) readEnded(ctx context.Context, from identity.UUID) error {
	k, now := &svc.known, svc.Now()
	k.mu.Lock()
	first, start := k.endedAt == 0, from
	if !first && store.CompareUUIDs(from, k.endedFrom) >= 0 {
		from, start = k.endedFrom, recentFrom(k.endedAt)
	}
	k.mu.Unlock()
	if first { // Changed notes the later ones
		if err := svc.Store.View(func(tx *store.Tx) error { return tx.Reruns(k.noteRerun) }); err != nil {
			return err
		}
	}
	if err := svc.scan(ctx, ledger.EndedAt, start, func(view accounting.View, id identity.UUID) error {
		o, err := ledger.FindOutcome(view, id)
		if o != nil && o.Array {
			k.noteRerun(described(id, o.Custody))
		}
		return err
	}); err != nil {
		return err
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	k.endedFrom, k.endedAt = from, now
	return nil
}

// rerun reads a job at any site. It returns nil if that is no rerun, or has expired.
func (svc *Service) rerun(ctx context.Context, id identity.UUID) (*Rerun, error) {
	s, ended, err := svc.describe(ctx, id)
	if s == nil || !isRerun(s) {
		return nil, err
	}
	return &Rerun{
		ID: id, User: string(s.Owners.User.ID), Completed: s.Array.Completed, Replaced: s.Array.Replaced,
		earlier: s.Array.Earlier, ended: ended,
	}, nil
}

// describe returns a session of this node, or else its description in the record; nil if neither has it.
func (svc *Service) describe(
	ctx context.Context, id identity.UUID,
) (s *store.Session, ended scheduling.Instant, err error) {
	switch own, err := svc.SessionOf(id); {
	case err != nil && !problem.Is(err, problem.CodeNotFound):
		return nil, 0, err
	case own.In(store.StageEnded):
		return own, own.Modified, nil
	case own.In(store.Active) || svc.Network == nil:
		return own, 0, nil
	}
	err = svc.Record.View(ctx, func(view accounting.View) error {
		c, err := ledger.FindCustody(view, id)
		if c != nil {
			s = described(id, *c)
		}
		if c != nil || err != nil {
			return err
		}
		o, err := ledger.FindOutcome(view, id)
		if o != nil {
			s, ended = described(id, o.Custody), scheduling.Instant(o.Time)
		}
		return err
	})
	return s, ended, err
}
