package journal

import (
	"bytes"

	"go.etcd.io/bbolt"
)

// Bucket is a bucket whose changes are noted. It has no other methods of bbolt's, so that nothing
// is changed without a note.
type Bucket struct {
	bucket  *bbolt.Bucket
	name    []byte
	changes *Changes
}

// Cursor moves over a bucket, which it can't change.
type Cursor interface {
	First() (key, value []byte)
	Last() (key, value []byte)
	Next() (key, value []byte)
	Prev() (key, value []byte)
	Seek(key []byte) (found, value []byte)
}

// BucketIn is a transaction's bucket of a name. Without changes, nothing is noted.
func BucketIn(tx *bbolt.Tx, name []byte, changes *Changes) Bucket {
	return Bucket{tx.Bucket(name), name, changes}
}

// Growing has the transaction fill the bucket's pages further than bbolt's half, which suits keys that mostly grow.
func (b Bucket) Growing() Bucket {
	b.bucket.FillPercent = 0.85
	return b
}

// Get returns the value of a key, nil where there is none.
func (b Bucket) Get(key []byte) []byte { return b.bucket.Get(key) }

// Put sets the value of a key.
func (b Bucket) Put(key, value []byte) error {
	b.changes.add(put, b.name, key, value)
	return b.bucket.Put(key, value)
}

// Delete removes a key, if it is there.
func (b Bucket) Delete(key []byte) error {
	b.changes.add(remove, b.name, key)
	return b.bucket.Delete(key)
}

// DeleteAll removes all keys that begin with a prefix.
func (b Bucket) DeleteAll(prefix []byte) error {
	cursor := b.bucket.Cursor()
	for key, _ := cursor.Seek(prefix); bytes.HasPrefix(key, prefix); key, _ = cursor.Seek(prefix) {
		b.changes.add(remove, b.name, key)
		if err := cursor.Delete(); err != nil {
			return err
		}
	}
	return nil
}

// ForEach calls visit for all that is in the bucket.
func (b Bucket) ForEach(visit func(key, value []byte) error) error { return b.bucket.ForEach(visit) }

// Cursor moves over the bucket.
func (b Bucket) Cursor() Cursor { return b.bucket.Cursor() }
