// Package entries has what all parts of the log speak of: records and their names, the
// groups of them that make an entry, and what can go wrong.
package entries

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"slices"

	"starling/consensus/boltfile"
)

// A group is commands of one store, in order and without a gap.
type Group struct {
	Store    StoreID
	First    Sequence
	Commands [][]byte
	// Sender is the node that the leader got it from, or empty. It is part of an entry, never of a request.
	Sender string
}

// Last is the sequence of the group's last command.
func (g Group) Last() Sequence { return g.First + Sequence(len(g.Commands)) - 1 }

// Records are the commands under their names.
func (g Group) Records() []Record {
	list := make([]Record, len(g.Commands))
	for i, c := range g.Commands {
		list[i] = Record{g.First + Sequence(i), c}
	}
	return list
}

// An entry of the replicated log is a version, a checksum of what follows, and
// groups, each as its store, its first sequence and its commands. Lengths and
// numbers are varints. In version 2 each group is followed by its sender; it is
// written only for groups that have one.
const (
	entryVersion = 1
	namedVersion = 2
	entryHead    = 5
)

// A function makes the table, so that no package keeps one.
func checksum(data []byte) uint32 { return crc32.Checksum(data, crc32.MakeTable(crc32.Castagnoli)) }

func EncodeEntry(groups []Group) []byte {
	data := make([]byte, entryHead)
	data[0] = entryVersion
	if slices.ContainsFunc(groups, func(g Group) bool { return g.Sender != "" }) {
		data[0] = namedVersion
	}
	for _, g := range groups {
		if data = AppendGroup(data, g); data[0] == namedVersion {
			data = AppendBytes(data, []byte(g.Sender))
		}
	}
	binary.BigEndian.PutUint32(data[1:], checksum(data[entryHead:]))
	return data
}

// DecodeEntry reads what encodeEntry wrote. The commands share its memory.
func DecodeEntry(data []byte) (groups []Group, err error) {
	if len(data) < entryHead {
		return nil, fmt.Errorf("%w: an entry of %d bytes", boltfile.ErrCorrupt, len(data))
	}
	if data[0] != entryVersion && data[0] != namedVersion {
		return nil, fmt.Errorf("%w: an entry of version %d", ErrTooNew, data[0])
	}
	rest := data[entryHead:]
	if binary.BigEndian.Uint32(data[1:]) != checksum(rest) {
		return nil, fmt.Errorf("%w: the checksum of an entry is wrong", boltfile.ErrCorrupt)
	}
	for len(rest) > 0 {
		var g Group
		if g, rest, err = ReadGroup(rest); err != nil {
			return nil, err
		}
		if data[0] == namedVersion {
			r := Reader{Data: rest}
			if g.Sender = string(r.Bytes()); r.Short {
				return nil, fmt.Errorf("%w: a group's sender is cut short", boltfile.ErrCorrupt)
			}
			rest = r.Data
		}
		groups = append(groups, g)
	}
	return groups, nil
}

func AppendGroup(data []byte, g Group) []byte {
	data = AppendBytes(data, []byte(g.Store))
	data = binary.AppendUvarint(data, uint64(g.First))
	data = binary.AppendUvarint(data, uint64(len(g.Commands)))
	for _, c := range g.Commands {
		data = AppendBytes(data, c)
	}
	return data
}

func AppendBytes(data, value []byte) []byte {
	return append(binary.AppendUvarint(data, uint64(len(value))), value...)
}

// ReadGroup reads one group and returns what comes after it.
func ReadGroup(data []byte) (g Group, rest []byte, err error) {
	r := Reader{Data: data}
	g.Store = StoreID(r.Bytes())
	g.First = Sequence(r.Number())
	count := r.Number()
	if count > uint64(len(r.Data)) { // each takes a byte at least
		return Group{}, nil, fmt.Errorf("%w: a group of %d commands in %d bytes", boltfile.ErrCorrupt, count, len(r.Data))
	}
	g.Commands = make([][]byte, 0, count)
	for range count {
		g.Commands = append(g.Commands, r.Bytes())
	}
	switch {
	case r.Short:
		return Group{}, nil, fmt.Errorf("%w: a group is cut short", boltfile.ErrCorrupt)
	case g.Store == "" || len(g.Store) > storeBytes || g.First == 0 || count == 0 || g.Last() < g.First:
		return Group{}, nil, fmt.Errorf("%w: a group of %d commands of store %.40q from %d", boltfile.ErrCorrupt, count, g.Store, g.First)
	}
	return g, r.Data, nil
}

// storeBytes bounds the length of a store's id.
const storeBytes = 64

// Reader takes numbers and bytes from the front of data, until it is short.
type Reader struct {
	Data  []byte
	Short bool
}

func (r *Reader) Number() uint64 {
	n, size := binary.Uvarint(r.Data)
	if size <= 0 {
		r.Short, r.Data = true, nil
		return 0
	}
	r.Data = r.Data[size:]
	return n
}

func (r *Reader) Bytes() []byte {
	n := r.Number()
	if n > uint64(len(r.Data)) {
		r.Short, r.Data = true, nil
		return nil
	}
	value := r.Data[:n:n]
	r.Data = r.Data[n:]
	return value
}
