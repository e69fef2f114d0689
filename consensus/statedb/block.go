package statedb

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/klauspost/compress/s2"

	"starling/consensus/boltfile"
)

// A block is neighbouring rows of the record, compressed together. It is stored under its last key:
//
//	sum of its rows 8 · first key · compressed rows
//
// Keys and values have their length before them. A row's key leaves out what it shares with the one before.
type block struct {
	rows  []row // in the order of their keys
	dirty bool  // it has lost rows since it was read
}

type row struct{ key, value []byte }

func (r row) size() int { return len(r.key) + len(r.value) }

func (b *block) find(key []byte) (int, bool) {
	return slices.BinarySearchFunc(b.rows, key, func(r row, key []byte) int { return bytes.Compare(r.key, key) })
}

func encodeBlock(rows []row) []byte {
	var sum uint64
	var plain, previous []byte
	for _, r := range rows {
		sum += part(string(StateBucket), r.key, r.value)
		shared := 0
		for shared < min(len(previous), len(r.key)) && previous[shared] == r.key[shared] {
			shared++
		}
		plain = binary.AppendUvarint(plain, uint64(shared))
		plain = appendField(appendField(plain, r.key[shared:]), r.value)
		previous = r.key
	}
	head := appendField(binary.BigEndian.AppendUint64(nil, sum), rows[0].key)
	//lint:ignore SA1019 S2 is the stored format, which the last release must be able to read
	return append(head, s2.EncodeBetter(nil, plain)...)
}

// blockHead reads what a block says of itself without being decompressed.
func blockHead(stored []byte) (sum uint64, first, compressed []byte, ok bool) {
	if len(stored) < 8 {
		return 0, nil, nil, false
	}
	first, compressed, ok = cutField(stored[8:])
	return binary.BigEndian.Uint64(stored), first, compressed, ok
}

// maxBlockBytes bounds what a damaged block can make a node allocate. No row is nearly so large.
const maxBlockBytes = 16 << 20

func decodeBlock(stored []byte) (*block, error) {
	_, _, compressed, ok := blockHead(stored)
	if size, err := s2.DecodedLen(compressed); !ok || err != nil || size > maxBlockBytes {
		return nil, fmt.Errorf("%w: a block of rows has no valid header", boltfile.ErrCorrupt)
	}
	plain, err := s2.Decode(nil, compressed)
	if err != nil {
		return nil, fmt.Errorf("%w: a block of rows: %w", boltfile.ErrCorrupt, err)
	}
	b := new(block)
	var keys, previous []byte
	for len(plain) > 0 {
		shared, n := binary.Uvarint(plain)
		suffix, rest, hasKey := cutField(plain[max(n, 0):])
		value, rest, hasValue := cutField(rest)
		if n <= 0 || shared > uint64(len(previous)) || !hasKey || !hasValue {
			return nil, fmt.Errorf("%w: row %d of a block is cut short", boltfile.ErrCorrupt, len(b.rows))
		}
		start := len(keys)
		keys = append(append(keys, previous[:shared]...), suffix...)
		previous = slices.Clip(keys[start:])
		b.rows, plain = append(b.rows, row{previous, value}), rest
	}
	return b, nil
}

func appendField(to, field []byte) []byte {
	return append(binary.AppendUvarint(to, uint64(len(field))), field...)
}

func cutField(from []byte) (field, rest []byte, ok bool) {
	size, n := binary.Uvarint(from)
	if n <= 0 || size > uint64(len(from)-n) {
		return nil, nil, false
	}
	end := n + int(size)
	return from[n:end:end], from[end:], true
}
