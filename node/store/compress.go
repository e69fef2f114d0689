package store

import (
	_ "embed"
	"fmt"

	"github.com/klauspost/compress/s2"
)

// Records that are kept for long, offer sets and sessions that have ended, are compressed. One by itself has little
// to repeat, so it refers to a dictionary of what most of them say.

// dictionaryText is part of the format: stored records point into it, so not one byte of it may ever change.
//
//go:embed dictionary1.txt
var dictionaryText []byte

// dictionary is never changed.
var dictionary = s2.MakeDict(dictionaryText, nil)

// compressedMark begins a record that is compressed with dictionary1.txt. No JSON does.
const compressedMark = 1

// maxRecordBytes bounds what a damaged record can make a node allocate.
const maxRecordBytes = 1 << 30

// Compress has records compressed from now on. Older releases can't read those, so call it only when there is no
// way back to one.
func (s *Store) Compress() { s.compresses.Store(true) }

func compress(text []byte) []byte {
	//lint:ignore SA1019 S2 is the stored format, which the last release must be able to read
	return append([]byte{compressedMark}, dictionary.EncodeBetter(nil, text)...)
}

// decompress returns a record's JSON, whether it is compressed or not.
func decompress(stored []byte) ([]byte, error) {
	if len(stored) == 0 || stored[0] != compressedMark {
		return stored, nil
	}
	if size, err := s2.DecodedLen(stored[1:]); err == nil && size > maxRecordBytes {
		return nil, fmt.Errorf("it claims to have %d bytes", size)
	}
	return dictionary.Decode(nil, stored[1:])
}
