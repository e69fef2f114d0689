package statedb

import (
	"bytes"
	"iter"
	"maps"
	"slices"

	"go.etcd.io/bbolt"

	"starling/accounting"
	"starling/consensus/boltfile"
)

// RecordIn returns accounting's rows as a transaction sees them, whether they are packed or not.
func RecordIn(tx *bbolt.Tx) accounting.View { return recordIn(tx) }

func recordIn(tx *bbolt.Tx) *record {
	return &record{plain: BoltTx{tx.Bucket(StateBucket)}, packed: tx.Bucket(PackedBucket)}
}

// A record merges the plain rows with those in blocks. Each row is in one of the two places.
type record struct {
	plain  BoltTx
	packed *bbolt.Bucket     // nil until the first rows are packed
	cache  map[string]*block // by their keys in packed
	clean  int               // blocks read since the cache was last trimmed
}

// cachedBlocks is how many unchanged blocks a transaction keeps decoded: about 2 MB.
const cachedBlocks = 64

// load decodes a block. A view can't return errors, so damage is raised as bbolt raises it.
func (r *record) load(key, stored []byte) *block {
	if b := r.cache[string(key)]; b != nil {
		return b
	}
	b, err := decodeBlock(stored)
	if err != nil {
		panic(boltfile.Damage{Err: err})
	}
	if r.clean++; r.clean > cachedBlocks {
		maps.DeleteFunc(r.cache, func(_ string, b *block) bool { return !b.dirty })
		r.clean = 1
	}
	if r.cache == nil {
		r.cache = map[string]*block{}
	}
	r.cache[string(key)] = b
	return b
}

// locate finds a packed row.
func (r *record) locate(key []byte) (b *block, i int, found bool) {
	if r.packed == nil {
		return nil, 0, false
	}
	last, stored := r.packed.Cursor().Seek(key)
	if _, first, _, _ := blockHead(stored); last == nil || bytes.Compare(key, first) < 0 {
		return nil, 0, false
	}
	b = r.load(last, stored)
	i, found = b.find(key)
	return b, i, found
}

// Get is described at accounting.View.
func (r *record) Get(key []byte) []byte {
	if value := r.plain.Get(key); value != nil {
		return value
	}
	if b, i, found := r.locate(key); found {
		return b.rows[i].value
	}
	return nil
}

// Scan is described at accounting.View.
func (r *record) Scan(span accounting.Range) iter.Seq2[[]byte, []byte] {
	if r.packed == nil {
		return r.plain.Scan(span)
	}
	return func(yield func(k, v []byte) bool) {
		next, order := r.packedRows(span), -1
		if span.Reverse {
			order = 1
		}
		packed, more := next()
		for k, v := range r.plain.Scan(span) {
			for ; more && bytes.Compare(packed.key, k) == order; packed, more = next() {
				if !yield(packed.key, packed.value) {
					return
				}
			}
			if !yield(k, v) {
				return
			}
		}
		for more && yield(packed.key, packed.value) {
			packed, more = next()
		}
	}
}

// packedRows returns a function that gives the packed rows of a range, one at each call.
func (r *record) packedRows(span accounting.Range) func() (row, bool) {
	nextBlock := r.blocks(span)
	var rows []row
	return func() (next row, more bool) {
		for len(rows) == 0 {
			b := nextBlock()
			if b == nil {
				return row{}, false
			}
			from, _ := b.find(span.From)
			to := len(b.rows)
			if span.To != nil {
				to, _ = b.find(span.To)
			}
			rows = b.rows[from:max(from, to)]
		}
		if span.Reverse {
			next, rows = rows[len(rows)-1], rows[:len(rows)-1]
		} else {
			next, rows = rows[0], rows[1:]
		}
		return next, true
	}
}

// blocks returns a function that gives the blocks which overlap a range, and then nil.
func (r *record) blocks(span accounting.Range) func() *block {
	cursor := r.packed.Cursor()
	var last, stored []byte
	step := cursor.Next
	if span.Reverse {
		step = cursor.Prev
		if span.To != nil {
			last, stored = cursor.Seek(span.To)
		}
		if last == nil {
			last, stored = cursor.Last()
		} else if beginsBehind(stored, span) {
			last, stored = cursor.Prev()
		}
	} else {
		last, stored = cursor.Seek(span.From)
	}
	return func() *block {
		if last == nil || bytes.Compare(last, span.From) < 0 || beginsBehind(stored, span) {
			return nil
		}
		b := r.load(last, stored)
		last, stored = step()
		return b
	}
}

func beginsBehind(stored []byte, span accounting.Range) bool {
	_, first, _, _ := blockHead(stored)
	return span.To != nil && bytes.Compare(first, span.To) >= 0
}

// recordRows is the record of a Change.
type recordRows struct {
	*record
	change *Change
}

// Record returns accounting's rows, to be changed.
func (c *Change) Record() accounting.Tx {
	if c.record == nil {
		c.record = recordIn(c.Tx)
	}
	return recordRows{c.record, c}
}

// Put is described at accounting.Tx. A row that is changed leaves its block.
func (r recordRows) Put(key, value []byte) error {
	r.unpack(key)
	return r.change.Rows(StateBucket).Put(key, value)
}

// Delete is described at accounting.Tx.
func (r recordRows) Delete(key []byte) error {
	if r.unpack(key) {
		return nil
	}
	return r.change.Rows(StateBucket).Delete(key)
}

// unpack removes a row from its block, if it is in one. The block is written when the change ends.
func (r recordRows) unpack(key []byte) bool {
	b, i, found := r.locate(key)
	if found {
		r.change.sum.Record -= part(string(StateBucket), key, b.rows[i].value)
		b.rows, b.dirty = slices.Delete(b.rows, i, i+1), true
	}
	return found
}

// flushBlocks writes the blocks that have lost rows.
func (c *Change) flushBlocks() error {
	if c.record == nil {
		return nil
	}
	cache := c.record.cache
	c.record = nil
	for _, key := range slices.Sorted(maps.Keys(cache)) {
		if b := cache[key]; b.dirty {
			if err := c.replaceBlock([]byte(key), b.rows); err != nil {
				return err
			}
		}
	}
	return nil
}

// replaceBlock stores rows as one block in the place of another. Either may be missing.
func (c *Change) replaceBlock(old []byte, rows []row) error {
	blocks := c.Rows(PackedBucket)
	blocks.Bucket.FillPercent = packedFill
	if old != nil {
		if err := blocks.Delete(old); err != nil {
			return err
		}
	}
	if len(rows) == 0 {
		return nil
	}
	return blocks.Put(rows[len(rows)-1].key, encodeBlock(rows))
}
