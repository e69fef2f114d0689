package journal

import (
	"crypto/rand"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"os"

	"go.etcd.io/bbolt"
	"golang.org/x/sys/unix"

	"starling/consensus/boltfile"
)

// A journal is kept in two files in turn. Each begins with the checkpoint that its records follow:
//
//	magic (8 bytes), mark (8), the database's head, and a checksum (4)
//
// and has one record for each transaction:
//
//	length (4), transaction (8), checksum (4), changes
//
// The mark is random, and part of every checksum, so that what is left of an earlier use of the file
// is never taken for a record. Numbers are big endian.
const (
	magic        = "starling"
	headerSize   = 8 + 8 + len(boltfile.Head{}) + 4
	recordHeader = 4 + 8 + 4
	// voided follows the zeroed header of a file that counts no more, to tell that from a lost sector. Releases up to
	// format 4 don't write it.
	voided = "obsolete"
	// step is by how much a file grows: to write into what is there takes less than to append.
	step = 256 << 10
)

// file is one of the two.
type file struct {
	*os.File
	valid   bool
	mark    []byte
	base    boltfile.Head
	end     int64 // where the next record goes
	size    int64
	records []record  // those that were there when it was opened
	keeps   *bbolt.Tx // sees the checkpoint, so that bbolt leaves its pages alone; nil: none is needed

	obsolete bool   // it says voided
	damage   error  // found when it was opened
	orphans  []byte // what followed a zeroed header then, unless it was obsolete
}

type record struct {
	transaction uint64
	changes     Changes
}

// openFile opens a file, or makes it, and reads what is in it.
func openFile(path string) (*file, error) {
	opened, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	text, err := io.ReadAll(opened)
	if err != nil {
		return nil, errors.Join(err, opened.Close())
	}
	f := &file{File: opened, size: int64(len(text))}
	f.read(text)
	return f, nil
}

// read takes what is whole: a crash may have left a part of the last record.
func (f *file) read(text []byte) {
	if len(text) < headerSize || string(text[:8]) != magic || binary.BigEndian.Uint32(text[headerSize-4:]) != checksum(text[:headerSize-4]) {
		f.readHeadless(text)
		return
	}
	f.valid, f.mark, f.end = true, text[8:16], int64(headerSize)
	copy(f.base[:], text[16:])
	for {
		rest := text[f.end:]
		transaction, size := peek(rest)
		if size == 0 || transaction != f.last()+1 || !f.isWhole(rest[:size]) {
			f.damage = f.checkTail(rest)
			return
		}
		f.records = append(f.records, record{transaction, Changes{rest[recordHeader:size]}})
		f.end += int64(size)
	}
}

// last is the last transaction that the file tells of.
func (f *file) last() uint64 {
	if len(f.records) == 0 {
		return f.base.Transaction()
	}
	return f.records[len(f.records)-1].transaction
}

// begin begins the file anew. That is durable with the first record.
func (f *file) begin(base boltfile.Head) error {
	f.mark = make([]byte, 8)
	_, _ = rand.Read(f.mark) // never fails
	header := append(append([]byte(magic), f.mark...), base[:]...)
	if _, err := f.WriteAt(binary.BigEndian.AppendUint32(header, checksum(header)), 0); err != nil {
		return err
	}
	f.valid, f.obsolete, f.base, f.end, f.records = true, false, base, int64(headerSize), nil
	f.size = max(f.size, f.end)
	return nil
}

// add writes a record behind those that are there, durably.
func (f *file) add(transaction uint64, changes Changes) error {
	text := binary.BigEndian.AppendUint32(make([]byte, 0, recordHeader+len(changes.text)), uint32(len(changes.text)))
	text = binary.BigEndian.AppendUint64(text, transaction)
	text = append(binary.BigEndian.AppendUint32(text, checksum(f.mark, text, changes.text)), changes.text...)
	end := f.end + int64(len(text))
	if end > f.size {
		grown := (end/step + 1) * step
		if _, err := f.WriteAt(make([]byte, grown-f.size), f.size); err != nil {
			return err
		}
		f.size = grown
	}
	if _, err := f.WriteAt(text, f.end); err != nil {
		return err
	}
	if err := f.flush(); err != nil {
		return err
	}
	f.end = end
	return nil
}

// drop takes back what was written from a place on, durably.
func (f *file) drop(from int64) error {
	f.end = from
	if _, err := f.WriteAt(make([]byte, recordHeader), from); err != nil {
		return err
	}
	return f.flush()
}

// void has the file count no more, durably. Then nobody needs its checkpoint.
func (f *file) void() error {
	if f.obsolete {
		return nil
	}
	if _, err := f.WriteAt(append(make([]byte, headerSize), voided...), 0); err != nil {
		return err
	}
	if err := f.flush(); err != nil {
		return err
	}
	f.valid, f.obsolete, f.records, f.damage, f.orphans = false, true, nil, nil, nil
	return f.release()
}

func (f *file) release() error {
	if f.keeps == nil {
		return nil
	}
	keeps := f.keeps
	f.keeps = nil
	return keeps.Rollback()
}

// Close also lets the checkpoint go: the database can't be closed while somebody reads it.
func (f *file) Close() error { return errors.Join(f.release(), f.File.Close()) }

func (f *file) flush() error { return unix.Fdatasync(int(f.Fd())) }

func checksum(parts ...[]byte) (sum uint32) {
	for _, part := range parts {
		sum = crc32.Update(sum, crc32.MakeTable(crc32.Castagnoli), part)
	}
	return sum
}
