package boltfile

import (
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
	if err := os.Remove(path); err != nil && !Missing(err) {
		return nil, err
	}
	options := BoltOptions()
	options.NoSync = true
	db, err := bbolt.Open(path, 0o600, options)
	if err != nil {
		return nil, err
	}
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
