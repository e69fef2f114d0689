package store

import "starling/scheduling"

// keyUncompared says that the store has not been compared with the record yet, and
// from when on it is to be.
var keyUncompared = []byte("uncompared")

// Uncompared is from when on the record may know what the store has forgotten, since it
// was restored from a backup, or is new: when it was written last, by the clock and by its
// newest UUID, which may be ahead; or, where a comparison was cut short, the time from
// which that was made.
func (tx *Tx) Uncompared() (since scheduling.Instant, err error) {
	if found, err := tx.get(bucketMeta, keyUncompared, &since); found || err != nil {
		return since, err
	}
	last, err := tx.Alive()
	return min(last, tx.HighWater()), err
}

// PutUncompared remembers from when on a comparison is to be made, until that is done.
func (tx *Tx) PutUncompared(since scheduling.Instant) error {
	return tx.put(bucketMeta, keyUncompared, since)
}

// Compared notes that it is done.
func (tx *Tx) Compared() error { return tx.Bucket(bucketMeta).Delete(keyUncompared) }
