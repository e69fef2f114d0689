package boltfile

import (
	"bytes"
	"hash/crc32"
)

// A seal is the checksum of one stored record. bbolt has none, and no decoder notices a flipped bit
// in a number.
//
// Records are JSON objects, lists or numbers without surrounding white space. The checksum follows
// as white space, two bits in each of sixteen blanks, so releases without seals still read them.

// blanks are the four that JSON has; each stands for two bits.
const blanks = " \t\n\r"

// size is how many blanks a checksum of 32 bits takes.
const size = 16

// Seal puts its checksum after a record.
func Seal(record []byte) []byte {
	seal := sealOf(record)
	return append(append(make([]byte, 0, len(record)+size), record...), seal[:]...)
}

func sealOf(record []byte) (seal [size]byte) {
	sum := crc32.Checksum(record, crc32.MakeTable(crc32.Castagnoli))
	for i := range seal {
		seal[i] = blanks[sum>>(2*i)&3]
	}
	return seal
}

// Unseal is the record in a value, and whether it is as it was written. What has no
// checksum, as older programs have written it, is taken as it is. It shares memory with
// the value.
func Unseal(value []byte) (record []byte, whole bool) {
	// One flipped bit is not to make a record look as if it never had a checksum.
	if last := value[max(0, len(value)-2):]; !bytes.ContainsAny(last, blanks) {
		return value, true
	}
	if len(value) < size {
		return nil, false
	}
	record = value[:len(value)-size]
	return record, sealOf(record) == [size]byte(value[len(record):])
}
