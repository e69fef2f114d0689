package outbox

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"

	"go.etcd.io/bbolt"

	"starling/consensus/boltfile"
	"starling/consensus/entries"
)

// An epoch is one opening of an outbox for the replicated log. Each has a store id
// of its own, so that the numbers given after a restore from a backup are never
// taken for those given before it: a node that is cut off can't ask which were.
type Epoch struct {
	Store entries.StoreID
	First entries.Sequence // its first record in the outbox's own numbers
}

// epochsBucket holds the epochs whose records may still wait: first -> StoreID.
var epochsBucket = []byte("outbox-lives")

// BeginEpoch starts a new epoch and forgets those whose records are all trimmed.
func (o *Outbox) BeginEpoch() (epochs []Epoch, err error) {
	id, err := entries.Mint(o.random)
	if err != nil {
		return nil, err
	}
	err = o.DB.Update(func(tx *bbolt.Tx) error {
		bucket, err := tx.CreateBucketIfNotExists(epochsBucket)
		if err != nil {
			return err
		}
		meta, records := tx.Bucket(OutboxMeta), tx.Bucket(OutboxBucket)
		if k, _ := bucket.Cursor().First(); k == nil { // what a log of its own has numbered
			if err := bucket.Put(entries.Sequence(1).Bytes(), meta.Get(storeKey)); err != nil {
				return err
			}
		}
		next := entries.Sequence(records.Sequence()) + 1
		if err := bucket.Put(next.Bytes(), []byte(id)); err != nil { // in place of one without records
			return err
		}
		cursor := bucket.Cursor()
		for k, v := cursor.First(); k != nil; k, v = cursor.Next() {
			epochs = append(epochs, Epoch{entries.StoreID(v), entries.SequenceOf(k)})
		}
		oldest := next
		if k, _ := records.Cursor().First(); k != nil {
			oldest = entries.SequenceOf(k)
		}
		for len(epochs) > 1 && epochs[1].First <= oldest {
			if err := bucket.Delete(epochs[0].First.Bytes()); err != nil {
				return err
			}
			epochs = epochs[1:]
		}
		return meta.Put(storeKey, []byte(id))
	})
	if err != nil {
		return nil, fmt.Errorf("begin a new life of the outbox: %w", err)
	}
	return epochs, nil
}

// SkipTo gives up the records before the oldest that is left: the rest of its epoch becomes a new one. That has the same
// name whenever it is made, so a copy of this outbox adds no record twice.
func (o *Outbox) SkipTo(epochs []Epoch, oldest entries.Sequence) ([]Epoch, error) {
	was, _ := EpochOf(epochs, oldest)
	name := sha256.Sum256(append([]byte(was.Store), oldest.Bytes()...))
	rest, later := Epoch{entries.StoreID(hex.EncodeToString(name[:16])), oldest}, slices.Index(epochs, was)+1
	err := o.DB.Update(func(tx *bbolt.Tx) (err error) {
		bucket := tx.Bucket(epochsBucket)
		for _, lost := range epochs[:later] {
			err = errors.Join(err, bucket.Delete(lost.First.Bytes()))
		}
		return errors.Join(err, bucket.Put(oldest.Bytes(), []byte(rest.Store)))
	})
	return append([]Epoch{rest}, epochs[later:]...), err
}

// AppliedUpTo is how much of an outbox is applied, in its own numbers, when so much
// of each store is.
func AppliedUpTo(epochs []Epoch, applied func(entries.StoreID) entries.Sequence) entries.Sequence {
	for i, l := range epochs {
		done := l.First - 1 + applied(l.Store)
		if i == len(epochs)-1 {
			return done
		}
		if end := epochs[i+1].First - 1; done < end {
			return done
		}
	}
	return 0
}

// EpochOf is the epoch that a record belongs to, and the first number after it;
// 0 if it is the present one.
func EpochOf(epochs []Epoch, n entries.Sequence) (l Epoch, end entries.Sequence) {
	i, found := slices.BinarySearchFunc(epochs, n, func(l Epoch, n entries.Sequence) int { return int(int64(l.First) - int64(n)) })
	if !found {
		i--
	}
	if i+1 < len(epochs) {
		end = epochs[i+1].First
	}
	return epochs[max(0, i)], end
}

// NextGroup is the group that follows a record, up to the bounds, under the names that
// the log knows; without commands if nothing waits. more reports whether more
// does.
func (o *Outbox) NextGroup(epochs []Epoch, n entries.Sequence, most, mostBytes int) (g entries.Group, more bool, err error) {
	batch, more, err := o.After(n, most, mostBytes)
	if err != nil || len(batch) == 0 {
		return entries.Group{}, false, err
	}
	l, end := EpochOf(epochs, batch[0].Sequence)
	g = entries.Group{Store: l.Store, First: batch[0].Sequence - l.First + 1}
	for i, r := range batch {
		if end != 0 && r.Sequence >= end {
			return g, true, nil
		}
		if r.Sequence != batch[0].Sequence+entries.Sequence(i) {
			return entries.Group{}, false, fmt.Errorf("record %d of the outbox is followed by %d: %w", r.Sequence-1, r.Sequence, boltfile.ErrCorrupt)
		}
		g.Commands = append(g.Commands, r.Command)
	}
	return g, more, nil
}

// Waiting is how many records of an outbox a state lacks.
func Waiting(tx *bbolt.Tx, applied func(entries.StoreID) entries.Sequence) int {
	records, meta := tx.Bucket(OutboxBucket), tx.Bucket(OutboxMeta)
	if records == nil || meta == nil {
		return 0
	}
	epochs := []Epoch{{entries.StoreID(meta.Get(storeKey)), 1}}
	if bucket := tx.Bucket(epochsBucket); bucket != nil {
		epochs = nil
		cursor := bucket.Cursor()
		for k, v := cursor.First(); k != nil; k, v = cursor.Next() {
			epochs = append(epochs, Epoch{entries.StoreID(v), entries.SequenceOf(k)})
		}
	}
	last := entries.Sequence(records.Sequence())
	return int(last - min(last, AppliedUpTo(epochs, applied)))
}
