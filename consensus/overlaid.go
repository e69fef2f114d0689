package consensus

import (
	"context"

	"go.etcd.io/bbolt"

	"starling/accounting"
	"starling/consensus/entries"
	"starling/consensus/outbox"
	"starling/consensus/statedb"
)

// Overlaid reads the state as it is at this moment with all on top of it that was
// committed to the node's own outbox before the call, as if the log had taken it
// already. What the log is going to refuse is left out, as far as that can be
// told here: others may come before. The view, and what it handed out, end with
// the function, which must not use the node's session store.
func (l *Local) Overlaid(ctx context.Context, read func(accounting.View, outbox.Overlay) error) error {
	own := func(tx *bbolt.Tx) entries.Sequence {
		return entries.SequenceOf(tx.Bucket(statedb.AppliedBucket).Get([]byte(l.store)))
	}
	return l.overlays.Read(ctx, l.outbox, l.state, own, outbox.RecordsIn, read)
}

// Overlaid is as that of Local. A state that is broken is not shown.
func (r *Raft) Overlaid(ctx context.Context, read func(accounting.View, outbox.Overlay) error) error {
	if err := r.Err(); entries.Fatal(err) && !entries.IsGap(err) {
		return err
	}
	index := func(tx *bbolt.Tx) uint64 { return statedb.RaftPosition(tx).Index }
	return r.overlays.Read(ctx, r.outbox, r.state, r.ownApplied, index, read)
}
