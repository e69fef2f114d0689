package sessions

import (
	"bytes"
	"context"
	"slices"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/federation/identity"
)

// A node lists a session until the record has it at another node, even if its own store has let go of it or lost it.
// Otherwise the session would be in no list for a moment, and its name would silently mean an older job.

// NoteLeaving is called for sessions that the record has at this node, and that aren't live here or soon won't be.
// It gets the epoch of each.
func (svc *Service) NoteLeaving(ctx context.Context, epochs map[identity.UUID]int) {
	svc.stillLeaving(ctx) // so that the set stays small where nobody lists
	for id, epoch := range epochs {
		svc.leaving.Store(id, epoch)
	}
}

// stillLeaving forgets the sessions that have arrived or ended, and returns the others.
func (svc *Service) stillLeaving(ctx context.Context) (ids [][16]byte) {
	for key, epoch := range svc.leaving.Range {
		id := key.(identity.UUID)
		var custody *accounting.Custody
		err := svc.Record.View(ctx, func(view accounting.View) (err error) {
			custody, err = ledger.FindCustody(view, id)
			return err
		})
		if err == nil && (custody == nil || custody.Epoch > epoch.(int) && custody.To == "" && custody.Closed == "") {
			svc.leaving.CompareAndDelete(id, epoch)
		} else {
			ids = append(ids, id)
		}
	}
	return ids
}

// leavingSessions lists from the record those that the store doesn't list.
func (svc *Service) leavingSessions(ctx context.Context, caller identity.Caller, scope listScope, filter SessionFilter, before identity.UUID, limit int) (Stretch, error) {
	before = filter.startOf(before)
	ids := slices.DeleteFunc(svc.stillLeaving(ctx), func(id [16]byte) bool {
		s, err := svc.SessionOf(id)
		return err == nil && !s.Custody.Gone || !before.IsZero() && bytes.Compare(id[:], before[:]) >= 0
	})
	if len(ids) == 0 {
		return Stretch{}, nil
	}
	slices.SortFunc(ids, func(a, b [16]byte) int { return bytes.Compare(b[:], a[:]) })
	return svc.recordedSessions(ctx, caller, scope, filter, limit, func(accounting.View) [][16]byte { return ids })
}
