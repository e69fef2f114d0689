package statedb

import (
	"bytes"
	"context"
	"slices"

	"go.etcd.io/bbolt"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/consensus/boltfile"
	"starling/consensus/entries"
)

// Packing moves rows of the record into compressed blocks. It changes neither what the record holds nor its sum,
// so each node does it when it likes.

const (
	// packedSince is the version of commands whose programs read blocks. Once the log has had such a command,
	// no older program is a member, or can become one, to which this file might be sent.
	packedSince = 5
	// blockBytes is how many bytes of rows a block gets. More would compress better, and make each read slower.
	blockBytes = 8 << 10
	// minRunBytes is the least for which a block is written, or written again.
	minRunBytes = 512
	// packBytes bounds the rows that one transaction looks at, and so how long commands wait for it.
	packBytes = 2 << 20
	// packAfter is how many records are applied between two passes.
	packAfter = 1000
	// packedFill is how full the pages of blocks are made. Most blocks are appended, and none grows in place.
	packedFill = 1.0
)

// Tidy packs the rows that have gathered, and gives the file's free space back if that is most of it.
// Commands are applied meanwhile.
func (f *File) Tidy(ctx context.Context) error {
	return boltfile.Guard(func() error {
		var records, version uint64
		if err := f.View(func(tx *bbolt.Tx) error {
			records, version = uint64(entries.SequenceOf(tx.Bucket(MetaBucket).Get(IndexKey))), uint64(appliedVersion(tx))
			return nil
		}); err != nil {
			return err
		}
		if version >= packedSince && records >= f.packedAt.Load()+packAfter {
			if err := f.Pack(ctx); err != nil {
				return err
			}
			f.packedAt.Store(records)
		}
		return f.shrink(ctx)
	})
}

// Pack makes one pass over the plain rows. Releases before packedSince can't open the file afterwards.
func (f *File) Pack(ctx context.Context) error {
	for from := []byte{}; from != nil && ctx.Err() == nil; {
		var next []byte
		if err := f.Update(func(c *Change) (err error) {
			next, err = c.pack(from)
			return err
		}); err != nil {
			return err
		}
		from = next
	}
	return ctx.Err()
}

// pack packs rows from a key on, and returns where to go on: nil at the end.
func (c *Change) pack(from []byte) (next []byte, err error) {
	if c.Tx.Bucket(PackedBucket) == nil {
		if _, err := c.Tx.CreateBucket(PackedBucket); err != nil {
			return nil, err
		}
		if err := raiseFormat(c, packedFormat); err != nil {
			return nil, err
		}
	}
	for looked := 0; looked < packBytes; {
		key, _ := c.Tx.Bucket(StateBucket).Cursor().Seek(from)
		if key == nil {
			return nil, nil
		}
		family, packs := ledger.Family(key)
		if !packs {
			if from = accounting.Prefix(family).To; from == nil {
				return nil, nil
			}
			continue
		}
		neighbour, run, size := c.runAt(key, family, packBytes-looked)
		looked += size
		from = append(bytes.Clone(run[len(run)-1].key), 0)
		if size >= minRunBytes {
			if err := c.packRun(neighbour, run); err != nil {
				return nil, err
			}
		}
	}
	return from, nil
}

// runAt collects the plain rows from a key on that belong into one block's place, and names that block: the first of
// their family that ends behind the key, or else the family's last. Blocks keep to one family, so that a row
// which is added to the end of one isn't looked for in a block.
func (c *Change) runAt(key, family []byte, maxBytes int) (neighbour []byte, run []row, size int) {
	span := accounting.Prefix(family)
	span.From = key
	blocks := c.Tx.Bucket(PackedBucket).Cursor()
	if last, _ := blocks.Seek(key); bytes.HasPrefix(last, family) {
		neighbour, span.To = last, last
	} else if last, _ := before(blocks, key); bytes.HasPrefix(last, family) {
		neighbour = last
	}
	for k, v := range (BoltTx{c.Tx.Bucket(StateBucket)}).Scan(span) {
		run = append(run, row{k, v})
		if size += len(k) + len(v); size >= max(maxBytes, minRunBytes) {
			break
		}
	}
	return neighbour, run, size
}

// packRun moves plain rows into blocks, together with the rows of a neighbouring block.
func (c *Change) packRun(neighbour []byte, run []row) error {
	for _, r := range run {
		if err := c.Tx.Bucket(StateBucket).Delete(r.key); err != nil { // the sum stays: the row does
			return err
		}
	}
	if neighbour != nil {
		b, err := decodeBlock(c.Tx.Bucket(PackedBucket).Get(neighbour))
		if err != nil {
			return err
		}
		run = append(b.rows, run...)
		slices.SortFunc(run, func(a, b row) int { return bytes.Compare(a.key, b.key) })
	}
	for len(run) > 0 {
		n := 0
		for size := 0; n < len(run) && size < blockBytes; n++ {
			size += run[n].size()
		}
		if err := c.replaceBlock(neighbour, run[:n]); err != nil {
			return err
		}
		neighbour, run = nil, run[n:]
	}
	return nil
}
