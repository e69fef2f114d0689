package consensus

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"
	"go.etcd.io/bbolt"

	"starling/consensus/boltfile"
	"starling/consensus/entries"
	"starling/consensus/statedb"
)

// smallLog is how many bytes of entries are kept however old they are. Only so small a log is copied, since raft's
// writes wait meanwhile.
const smallLog = 16 << 20

// Tidy compresses this node's copy of the record and gives its free space back, as far as either is due.
func (l *Local) Tidy(ctx context.Context) error { return l.state.Tidy(ctx) }

// Tidy does what Local.Tidy does, and gives back the space that a busy time has taken in raft.db.
func (r *Raft) Tidy(ctx context.Context) error {
	done := make(chan error, 1)
	if !r.call(func() { done <- boltfile.Guard(r.tidyLog) }) {
		return entries.ErrClosed
	}
	select {
	case err := <-done:
		if err != nil {
			err = fmt.Errorf("give back the free space of %s: %w", r.disk.path, err)
		}
		return errors.Join(err, r.state.Tidy(ctx))
	case <-ctx.Done():
		return ctx.Err()
	}
}

// tidyLog trims a large log of old entries, and then shrinks its file. Raft trims by count alone, so it would keep a
// campaign's large entries until as many others have followed.
func (r *Raft) tidyLog() error {
	for {
		used, free, err := r.disk.space()
		switch {
		case err != nil:
			return err
		case used > smallLog:
			if trimmed, err := r.trimOlderHalf(); !trimmed {
				return err
			}
		case free > smallLog:
			return r.guarded.change(r.disk.shrink)
		default:
			return nil
		}
	}
}

// trimOlderHalf deletes the first half of the log if it is older than Timing.Retain, as far as the state has it.
func (r *Raft) trimOlderHalf() (trimmed bool, err error) {
	first, err := r.disk.FirstIndex()
	last := r.raft.LastIndex()
	if err != nil || first == 0 || first >= last {
		return false, err
	}
	middle := (first + last) / 2
	var entry raft.Log // it is missing, and counts as old, if the leader has sent its state instead
	if err := r.disk.GetLog(middle, &entry); err != nil && !errors.Is(err, raft.ErrLogNotFound) {
		return false, err
	}
	if time.Since(entry.AppendedAt) < r.timing.Retain {
		return false, nil
	}
	if err := r.raft.Snapshot().Error(); err != nil && !errors.Is(err, raft.ErrNothingNewToSnapshot) {
		return false, err
	}
	var marker *statedb.Marker
	err = r.state.View(func(tx *bbolt.Tx) (err error) {
		marker, err = statedb.ReadMarker(tx)
		return err
	})
	if marker == nil || marker.Index < first {
		return false, err
	}
	err = r.guarded.DeleteRange(first, min(middle, marker.Index))
	return err == nil, err
}
