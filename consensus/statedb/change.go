package statedb

import (
	"go.etcd.io/bbolt"

	"starling/accounting"
)

// A change is a transaction that writes to the state and keeps its sum. Nothing else may
// write there.
type Change struct {
	Tx *bbolt.Tx
	// ListsCommands has ApplyBatch fill Outcome.Commands.
	ListsCommands bool

	sum    sum
	record *record
}

// changed has a transaction do something, and stores the sum of what it leaves.
func changed(tx *bbolt.Tx, do func(*Change) error) error {
	c := &Change{Tx: tx}
	if err := c.begin(); err != nil {
		return err
	}
	if err := do(c); err != nil {
		return err
	}
	if err := c.flushBlocks(); err != nil {
		return err
	}
	return c.sum.store(tx)
}

// begin finds the sum of what the transaction before has left. A new state has none, nor
// one that an older program wrote to: then all of it is read.
func (c *Change) begin() (err error) {
	var known bool
	c.sum, known, err = ReadSum(c.Tx.Bucket(MetaBucket).Get(SumKey), c.Tx.ID()-1)
	if err != nil || known {
		return err
	}
	c.sum, err = SumOf(c.Tx)
	return err
}

// Rows are those of a bucket, to be changed.
func (c *Change) Rows(name []byte) rows {
	return rows{BoltTx{c.Tx.Bucket(name)}, string(name), c.sum.of(string(name))}
}

// rows is a bucket whose part of the sum is kept.
type rows struct {
	BoltTx
	name string
	sum  *uint64
}

var _ accounting.Tx = rows{}

// Put is described at accounting.Tx.
func (r rows) Put(key, value []byte) error {
	was := r.stored(key)
	if err := r.Bucket.Put(key, value); err != nil {
		return err
	}
	*r.sum += part(r.name, key, value) - was
	return nil
}

// Delete removes a row. That it isn't there is no error.
func (r rows) Delete(key []byte) error {
	was := r.stored(key)
	if err := r.Bucket.Delete(key); err != nil {
		return err
	}
	*r.sum -= was
	return nil
}

// stored is the part of what stands under a key, 0 if nothing does.
func (r rows) stored(key []byte) uint64 {
	value := r.Bucket.Get(key)
	if value == nil {
		return 0
	}
	return part(r.name, key, value)
}

// Next counts the bucket's own number up.
func (r rows) Next() (uint64, error) {
	n, err := r.Bucket.NextSequence()
	if err != nil {
		return 0, err
	}
	if n > 1 {
		*r.sum -= part(r.name, nil, bucketNumber(n-1))
	}
	*r.sum += part(r.name, nil, bucketNumber(n))
	return n, nil
}
