package outbox

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/bbolt"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/consensus/boltfile"
	"starling/consensus/entries"
	"starling/consensus/statedb"
)

// An Overlay says what is read where a node's own outbox lies over its copy of
// the state.
type Overlay struct {
	// Index is the log's last entry that the copy has.
	Index uint64
	// Pending is how many records of this node are read that the copy lacks.
	Pending int
	// Omitted is how many wait beyond those, and are not read: there are too many.
	Omitted int
}

// The bounds of an overlay.
const (
	// OverlayBytes is how much memory its rows may take, about: those of the
	// sessions of a day and more that a busy site spends cut off.
	OverlayBytes = 128 << 20
	// OverlayTime is how long a reader may have to wait for the overlay. Where more
	// is waiting than can be applied by then, the next reader goes on with it.
	OverlayTime = 250 * time.Millisecond
	// OverlaySure is how many records are applied whatever the time: what a node
	// that is not cut off has waiting is always read.
	OverlaySure = 1024
	// OverlayStep is how many records are applied between looks at the two.
	OverlayStep = 128
)

// Overlaid is the outbox applied to one state of the record, up to a record. It
// is never changed.
type Overlaid struct {
	db      *bbolt.DB        // the state's file, which another may replace
	records uint64           // that the state had taken, of all stores: it names the state
	Last    entries.Sequence // of the outbox, that is applied
	Layer   layer
}

// Overlays keep the newest one for all who read, so that what waits is applied
// once, not once a reader, while the state stays as it is.
type Overlays struct {
	Bytes int
	Sure  entries.Sequence
	Time  time.Duration

	Newest atomic.Pointer[Overlaid] // nil: nothing is kept
	Rounds atomic.Uint64            // how often one was begun
	mu     sync.Mutex               // held by who makes the next
}

// Drop gives the memory back.
func (o *Overlays) Drop() { o.Newest.Store(nil) }

// RecordsIn is how many records a state has taken.
func RecordsIn(tx *bbolt.Tx) uint64 {
	return uint64(entries.SequenceOf(tx.Bucket(statedb.MetaBucket).Get(statedb.IndexKey)))
}

// of reports whether it lies over the state of a transaction.
func (o *Overlaid) of(tx *bbolt.Tx) bool {
	return o != nil && o.db == tx.DB() && o.records == RecordsIn(tx)
}

func (o *Overlaid) ifOf(tx *bbolt.Tx) *Overlaid {
	if o.of(tx) {
		return o
	}
	return nil
}

// Read shows a state with the outbox over it; own is how much of the outbox a state has,
// index how far the log is in it.
func (o *Overlays) Read(
	ctx context.Context, from *Outbox, state *statedb.File, own func(*bbolt.Tx) entries.Sequence, index func(*bbolt.Tx) uint64,
	read func(accounting.View, Overlay) error,
) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	target, err := from.Last()
	if err != nil {
		return fmt.Errorf("read the outbox: %w", err)
	}
	show := func(tx *bbolt.Tx, top *Overlaid) error {
		applied := own(tx)
		info := Overlay{Index: index(tx)}
		view := statedb.RecordIn(tx)
		if top != nil {
			info.Pending = int(top.Last - applied)
			view = Layered{view, top.Layer}
		}
		if reached := applied + entries.Sequence(info.Pending); target > reached {
			info.Omitted = int(target - reached)
		}
		return boltfile.GuardFaults(func() error { return read(view, info) })
	}
	round := o.Rounds.Load()
	shown := false
	err = state.View(func(tx *bbolt.Tx) error {
		top := o.Newest.Load()
		if shown = own(tx) >= target || top.of(tx) && top.Last >= target; !shown {
			return nil
		}
		return show(tx, top.ifOf(tx))
	})
	if shown || err != nil {
		return err
	}
	return o.extend(from, state, own, target, round, show)
}

// extend makes an overlay that reaches a record, or as far as the bounds allow,
// and shows it.
func (o *Overlays) extend(
	outbox *Outbox, state *statedb.File, own func(*bbolt.Tx) entries.Sequence, target entries.Sequence, round uint64,
	show func(*bbolt.Tx, *Overlaid) error,
) error {
	o.mu.Lock()
	held := true
	release := func() {
		if held {
			o.mu.Unlock()
		}
		held = false
	}
	defer release()
	// What the state has is trimmed from the outbox, so that this comes first: it
	// then has all that the state lacks.
	waiting, err := outbox.DB.Begin(false)
	if err != nil {
		return fmt.Errorf("read the outbox: %w", err)
	}
	defer func() { _ = waiting.Rollback() }()
	return state.View(func(tx *bbolt.Tx) error {
		next := o.Newest.Load()
		if !next.of(tx) {
			next = &Overlaid{db: tx.DB(), records: RecordsIn(tx), Last: own(tx)}
		}
		// Who has waited while others did what there was time for is not to wait for
		// as much again, and for long where the state moved on meanwhile.
		patience := round + 1
		if next.Last == own(tx) {
			patience += 3
		}
		if next.Last < target && (target-next.Last <= o.Sure || o.Rounds.Load() <= patience) {
			o.Rounds.Add(1)
			if err := boltfile.GuardFaults(func() (err error) {
				next, err = next.with(tx, waiting, o)
				return err
			}); err != nil {
				return err
			}
			o.Newest.Store(next)
		}
		_ = waiting.Rollback()
		release()
		return show(tx, next)
	})
}

// with applies what follows in the outbox, within the bounds.
func (o *Overlaid) with(state, waiting *bbolt.Tx, bounds *Overlays) (*Overlaid, error) {
	next := *o
	until := time.Now().Add(bounds.Time)
	under := statedb.RecordIn(state)
	cursor := waiting.Bucket(OutboxBucket).Cursor()
	k, v := cursor.Seek((next.Last + 1).Bytes())
	for k != nil && next.Layer.Size() < bounds.Bytes && (next.Last-o.Last < bounds.Sure || time.Now().Before(until)) {
		gathered := &writtenTier{View: Layered{under, next.Layer}}
		batch := ledger.NewBatch(gathered)
		batch.Tentative()
		for range OverlayStep {
			command, whole := CommandIn(v)
			if k == nil || entries.SequenceOf(k) != next.Last+1 || !whole {
				k = nil // the drain is going to say so
				break
			}
			if _, err := batch.ApplyEncoded(command); err != nil && !accounting.Refused(err) {
				return nil, fmt.Errorf("overlay record %d of the outbox: %w", next.Last+1, err)
			}
			next.Last++
			k, v = cursor.Next()
		}
		if err := batch.Flush(); err != nil {
			return nil, errors.Join(fmt.Errorf("overlay the outbox up to record %d", next.Last), err)
		}
		if len(gathered.tier.rows) > 0 {
			next.Layer = next.Layer.with(gathered.tier)
		}
	}
	return &next, nil
}
