package journal

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"os"

	"starling/consensus/boltfile"
)

// A crash can tear only the last write: each record is flushed before the next, and a disk writes the header's sector
// whole or not at all. Anything else is damage, and to read past it would lose transactions that were acknowledged.

// checkDamage refuses files that no crash can have left beside a database.
func checkDamage(files [2]*file, database *os.File) error {
	newest, unknown := boltfile.Newest(database)
	for i, f := range files {
		if f.damage != nil {
			return fmt.Errorf("%w: %s: %w", ErrBroken, Paths(database.Name())[i], f.damage)
		}
		// Older releases zero the header of each file that they give up, whose records may be of a replaced database.
		if files[1-i].obsolete && unknown == nil && f.hasOrphanAfter(newest) {
			return fmt.Errorf("%w: %s: its header is gone, and it has records that the database lacks", ErrBroken, Paths(database.Name())[i])
		}
	}
	return nil
}

// readHeadless takes a file that has no valid header.
func (f *file) readHeadless(text []byte) {
	header, rest := text[:min(headerSize, len(text))], text[min(headerSize, len(text)):]
	if len(bytes.Trim(header, "\x00")) > 0 {
		f.damage = errors.New("its header isn't as it was written")
	} else if f.obsolete = bytes.HasPrefix(rest, []byte(voided)); !f.obsolete {
		f.orphans = rest
	}
}

// checkTail looks for a whole record behind the one that couldn't be read.
func (f *file) checkTail(tail []byte) error {
	bad := f.last() + 1
	for at := range tail {
		transaction, size := peek(tail[at:])
		if transaction > bad && transaction-bad <= uint64(at/recordHeader) && f.isWhole(tail[at:][:size]) {
			return fmt.Errorf("the record at byte %d isn't as it was written, and whole ones follow it", f.end)
		}
	}
	return nil
}

// hasOrphanAfter reports whether the record of a later transaction lies behind a zeroed header. Its checksum can't be
// compared without the mark, so it counts if it is the first, or has its successor behind it.
func (f *file) hasOrphanAfter(newest uint64) bool {
	for at := range f.orphans {
		if transaction, size := peek(f.orphans[at:]); transaction > newest {
			if next, _ := peek(f.orphans[at+size:]); at == 0 || next > 0 && next == transaction+1 {
				return true
			}
		}
	}
	return false
}

// peek returns the transaction and the size of the record that text seems to begin with, or zeros if none fits.
func peek(text []byte) (transaction uint64, size int) {
	if len(text) < recordHeader || int64(binary.BigEndian.Uint32(text)) > int64(len(text)-recordHeader) {
		return 0, 0
	}
	return binary.BigEndian.Uint64(text[4:]), recordHeader + int(binary.BigEndian.Uint32(text))
}

func (f *file) isWhole(record []byte) bool {
	return binary.BigEndian.Uint32(record[12:]) == checksum(f.mark, record[:12], record[recordHeader:])
}
