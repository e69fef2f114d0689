// Package outbox keeps a node's commands in its session store until the log has applied
// them.
package outbox

import (
	"crypto/rand"
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"go.etcd.io/bbolt"

	"starling/accounting"
	"starling/consensus/boltfile"
	"starling/consensus/entries"
)

// An Outbox holds the node's commands from the transaction that caused them
// until the log has applied them. It is two buckets of the node's session
// store; the store remains its caller's.
//
// Records are trimmed by the appends that follow, so that it costs no
// transaction of its own.
type Outbox struct {
	DB      *bbolt.DB
	Now     func() time.Time
	random  io.Reader
	keep    atomic.Bool
	version atomic.Pointer[func() int]
	Applied atomic.Uint64 // the last sequence that is durable in the log
	Wake    chan struct{} // holds one token when something was committed
}

// OutboxOptions are an outbox's dependencies. The zero value will do.
type OutboxOptions struct {
	// Random mints store ids; crypto/rand by default.
	Random io.Reader
	// Now dates the records, for their age; time.Now by default.
	Now func() time.Time
	// Keep is for a node by itself: what was applied is kept, too. A federation
	// that the node joins later is handed all of it, and a state.db that is lost is
	// made again.
	Keep bool
}

// The outbox's buckets and keys.
var (
	OutboxBucket = []byte("outbox")      // sequence -> record (waiting.go)
	OutboxMeta   = []byte("outbox-meta") // the two below
	storeKey     = []byte("store")       // -> StoreID
	stateKey     = []byte("state")       // -> StateID of the log it writes to
)

// trimMost bounds what one append deletes: more than it adds, so that a
// backlog shrinks, but not so much that the caller's commit is felt.
const trimMost = 64

// NewOutbox finds the outbox in a session store, or makes one with a store id
// of its own.
func NewOutbox(db *bbolt.DB, options OutboxOptions) (*Outbox, error) {
	o := &Outbox{DB: db, Now: options.Now, random: options.Random, Wake: make(chan struct{}, 1)}
	o.keep.Store(options.Keep)
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.random == nil {
		o.random = rand.Reader
	}
	err := db.Update(func(tx *bbolt.Tx) error {
		if _, err := tx.CreateBucketIfNotExists(OutboxBucket); err != nil {
			return err
		}
		meta, err := tx.CreateBucketIfNotExists(OutboxMeta)
		if err != nil || meta.Get(storeKey) != nil {
			return err
		}
		id, err := entries.Mint(o.random)
		if err != nil {
			return err
		}
		return meta.Put(storeKey, []byte(id))
	})
	if err != nil {
		return nil, fmt.Errorf("open the outbox: %w", err)
	}
	return o, nil
}

// LimitVersion makes Append leave out what the log's version of commands can't say, where that is
// possible. The leader would do the same, but an older program must also be able to read this outbox.
func (o *Outbox) LimitVersion(version func() int) { o.version.Store(&version) }

// Append adds commands in the caller's transaction, and returns the sequence of
// the last. They are checked, so that an error is the caller's mistake
// (accounting.ErrInvalid) or the store's. The log is woken by the commit. Without
// commands it only trims.
func (o *Outbox) Append(tx *bbolt.Tx, commands ...accounting.Command) (entries.Sequence, error) {
	var last entries.Sequence
	for _, c := range commands {
		data, err := accounting.Encode(c)
		if err != nil {
			return 0, err
		}
		if version := o.version.Load(); version != nil && accounting.VersionOf(data) > 1 {
			data = accounting.Within(data, (*version)())
		}
		if last, err = o.AppendEncoded(tx, data); err != nil {
			return 0, err
		}
	}
	if err := o.Trim(tx, trimMost); err != nil {
		return 0, err
	}
	tx.OnCommit(o.Notify)
	return last, nil
}

func (o *Outbox) AppendEncoded(tx *bbolt.Tx, data []byte) (entries.Sequence, error) {
	bucket := tx.Bucket(OutboxBucket)
	bucket.FillPercent = 1 // keys only grow
	n, err := bucket.NextSequence()
	if err != nil {
		return 0, fmt.Errorf("append to the outbox: %w", err)
	}
	if err := bucket.Put(entries.Sequence(n).Bytes(), sealRecord(o.Now(), data)); err != nil {
		return 0, fmt.Errorf("append to the outbox: %w", err)
	}
	return entries.Sequence(n), nil
}

// Trim deletes records that the log has.
func (o *Outbox) Trim(tx *bbolt.Tx, most int) error {
	if o.keep.Load() {
		return nil
	}
	applied := entries.Sequence(o.Applied.Load())
	cursor := tx.Bucket(OutboxBucket).Cursor()
	for k, _ := cursor.First(); k != nil && entries.SequenceOf(k) <= applied && most > 0; k, _ = cursor.First() {
		if err := cursor.Delete(); err != nil {
			return fmt.Errorf("trim the outbox: %w", err)
		}
		most--
	}
	return nil
}

// StopKeeping ends OutboxOptions.Keep until the next start, deletes some of what was kept, and reports whether that
// was the rest. The node can then begin a federation, but no longer join one.
func (o *Outbox) StopKeeping(tx *bbolt.Tx) (done bool, err error) {
	const batch = 2000
	o.keep.Store(false)
	applied := entries.Sequence(o.Applied.Load())
	err = o.Trim(tx, batch)
	first, _ := tx.Bucket(OutboxBucket).Cursor().First()
	return first == nil || entries.SequenceOf(first) > applied, err
}

// Notify wakes the log. Append sees to it; it is needed only after a commit
// that Append knows nothing of.
func (o *Outbox) Notify() {
	select {
	case o.Wake <- struct{}{}:
	default:
	}
}

// Store is the outbox's store id.
func (o *Outbox) Store() (id entries.StoreID, err error) {
	err = o.DB.View(func(tx *bbolt.Tx) error {
		id = entries.StoreID(tx.Bucket(OutboxMeta).Get(storeKey))
		return nil
	})
	return id, err
}

// Depth is how many committed records wait for the log, and how long the
// oldest has.
func (o *Outbox) Depth() (depth int, oldest time.Duration, err error) {
	err = o.DB.View(func(tx *bbolt.Tx) error {
		bucket := tx.Bucket(OutboxBucket)
		applied := o.Applied.Load()
		depth = int(max(bucket.Sequence(), applied) - applied)
		_, v := bucket.Cursor().Seek(entries.Sequence(applied + 1).Bytes())
		if written, ok := writtenIn(v); ok {
			oldest = max(0, o.Now().Sub(written))
		}
		return nil
	})
	return depth, oldest, err
}

// Last is the sequence of the last committed record.
func (o *Outbox) Last() (n entries.Sequence, err error) {
	err = o.DB.View(func(tx *bbolt.Tx) error {
		n = entries.Sequence(tx.Bucket(OutboxBucket).Sequence())
		return nil
	})
	return n, err
}

// After copies the records that follow a sequence, up to the bounds of a batch,
// and reports whether there are more.
func (o *Outbox) After(n entries.Sequence, most, mostBytes int) (batch []entries.Record, more bool, err error) {
	err = o.DB.View(func(tx *bbolt.Tx) error {
		size := 0
		cursor := tx.Bucket(OutboxBucket).Cursor()
		for k, v := cursor.Seek((n + 1).Bytes()); k != nil; k, v = cursor.Next() {
			if more = len(batch) == most || size >= mostBytes; more {
				return nil
			}
			command, whole := CommandIn(v)
			if !whole {
				return fmt.Errorf("record %d of the outbox, of %d bytes, is not as it was written: %w", entries.SequenceOf(k), len(v), boltfile.ErrCorrupt)
			}
			batch = append(batch, entries.Record{Sequence: entries.SequenceOf(k), Command: append([]byte(nil), command...)})
			size += len(v)
		}
		return nil
	})
	return batch, more, err
}

// Span is the oldest record in the outbox, or the one that would be, and the last.
func (o *Outbox) Span() (first, last entries.Sequence, err error) {
	err = o.DB.View(func(tx *bbolt.Tx) error {
		bucket := tx.Bucket(OutboxBucket)
		last = entries.Sequence(bucket.Sequence())
		first = last + 1
		if k, _ := bucket.Cursor().First(); k != nil {
			first = entries.SequenceOf(k)
		}
		return nil
	})
	return first, last, err
}
