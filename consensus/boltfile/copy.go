package boltfile

import (
	"bytes"
	"context"
	"errors"
	"os"

	"go.etcd.io/bbolt"
)

const (
	// minFreeBytes is the least free space that is worth a copy.
	minFreeBytes = 8 << 20
	// copyBytes is how much one transaction of a copy takes, and so keeps in memory.
	copyBytes = 8 << 20
)

// MostlyFree reports whether more than half of a file is free pages, and enough to give back.
func MostlyFree(tx *bbolt.Tx) bool {
	stats := tx.DB().Stats()
	free := int64(stats.FreePageN+stats.PendingPageN) * int64(tx.DB().Info().PageSize)
	return free >= minFreeBytes && free > tx.Size()/2
}

// Copy writes the buckets of a transaction, none of which has buckets of its own, to a new file with full pages.
// It returns that open, and flushed.
func Copy(ctx context.Context, from *bbolt.Tx, path string) (*bbolt.DB, error) {
	db, err := create(path)
	if err != nil {
		return nil, err
	}
	db.NoSync = true
	err = from.ForEach(func(name []byte, bucket *bbolt.Bucket) error { return copyBucket(ctx, db, name, bucket) })
	if err == nil {
		err = db.Sync()
	}
	if err != nil {
		return nil, errors.Join(err, db.Close())
	}
	db.NoSync = false
	return db, nil
}

func copyBucket(ctx context.Context, to *bbolt.DB, name []byte, from *bbolt.Bucket) error {
	cursor := from.Cursor()
	k, v := cursor.First()
	for {
		err := to.Update(func(tx *bbolt.Tx) error {
			bucket, err := tx.CreateBucketIfNotExists(name)
			if err != nil {
				return err
			}
			bucket.FillPercent = 1
			for size := 0; k != nil && size < copyBytes; k, v = cursor.Next() {
				if err := bucket.Put(k, v); err != nil {
					return err
				}
				size += len(k) + len(v)
			}
			return errors.Join(bucket.SetSequence(from.Sequence()), ctx.Err())
		})
		if err != nil || k == nil {
			return err
		}
	}
}

// CopyFile is Copy for a file that a library keeps open and locked. Nobody may write to it meanwhile, and its rows must
// fit into memory. Empty buckets are left out.
func CopyFile(from, to string) error {
	file, err := os.Open(from)
	if err != nil {
		return err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return err
	}
	db, err := create(to)
	if err != nil {
		return err
	}
	err = db.Update(func(tx *bbolt.Tx) (failed error) {
		_, err := Read(file, info.Size(), func(r Row) {
			if failed == nil {
				failed = r.put(tx)
			}
		})
		return errors.Join(err, failed)
	})
	return errors.Join(err, db.Close())
}

func (r Row) put(tx *bbolt.Tx) error {
	bucket, err := tx.CreateBucketIfNotExists([]byte(r.Bucket))
	if err != nil {
		return err
	}
	if r.Key == nil {
		return bucket.SetSequence(order.Uint64(r.Value))
	}
	bucket.FillPercent = 1
	return bucket.Put(r.Key, bytes.Clone(r.Value))
}

// create opens an empty file, in the place of any that a crash has left.
func create(path string) (*bbolt.DB, error) {
	if err := os.Remove(path); err != nil && !Missing(err) {
		return nil, err
	}
	return bbolt.Open(path, 0o600, BoltOptions())
}
