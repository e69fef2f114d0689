package statedb

import (
	"bytes"
	"iter"

	"go.etcd.io/bbolt"

	"starling/accounting"
)

// BoltTx is a bucket as accounting's ordered transaction.
type BoltTx struct {
	Bucket *bbolt.Bucket
}

var _ accounting.Tx = BoltTx{}

func (t BoltTx) Get(key []byte) []byte { return t.Bucket.Get(key) }

func (t BoltTx) Put(key, value []byte) error { return t.Bucket.Put(key, value) }

func (t BoltTx) Delete(key []byte) error { return t.Bucket.Delete(key) }

func (t BoltTx) Scan(r accounting.Range) iter.Seq2[[]byte, []byte] {
	if r.Reverse {
		return t.descend(r)
	}
	return func(yield func(k, v []byte) bool) {
		cursor := t.Bucket.Cursor()
		for k, v := cursor.Seek(r.From); k != nil; k, v = cursor.Next() {
			if r.To != nil && bytes.Compare(k, r.To) >= 0 || !yield(k, v) {
				return
			}
		}
	}
}

func (t BoltTx) descend(r accounting.Range) iter.Seq2[[]byte, []byte] {
	return func(yield func(k, v []byte) bool) {
		cursor := t.Bucket.Cursor()
		for k, v := before(cursor, r.To); k != nil && bytes.Compare(k, r.From) >= 0; k, v = cursor.Prev() {
			if !yield(k, v) {
				return
			}
		}
	}
}

// before finds the greatest key below a bound; nil bounds nothing.
func before(cursor *bbolt.Cursor, bound []byte) (k, v []byte) {
	if bound == nil {
		return cursor.Last()
	}
	if k, _ := cursor.Seek(bound); k == nil {
		return cursor.Last()
	}
	return cursor.Prev()
}
