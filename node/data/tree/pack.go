package tree

import (
	"errors"
	"io"
)

// The pack of a tree is the content of its small files, one after the other in the order of the
// manifest. A million of them are then one transfer, which resumes at any byte.

// MaxPacked is the size of the largest file in a pack, in bytes. Larger ones are worth a request
// of their own.
const MaxPacked = 1 << 20

// Packed reports whether an entry is a file whose content is in the pack.
func (e Entry) Packed() bool { return e.Kind == File && e.SHA256 != "" && e.Size <= MaxPacked }

func (e Entry) packedSize() int64 {
	if !e.Packed() {
		return 0
	}
	return e.Size
}

// Pack returns the pack of a manifest whose Totals.Packed is size. It is made while it is read.
func (m Manifest) Pack(size int64, content Opener) io.ReadSeekCloser {
	var in *cursor
	next := int64(-1) // the offset at which the cursor stands
	return &stream{size: size, open: func(offset int64) (_ io.ReadCloser, err error) {
		beyond := func(e Entry) bool { return e.Offset+e.packedSize() > offset }
		if offset != next {
			if in, err = m.search(beyond); err != nil {
				return nil, err
			}
		}
		for next = -1; ; {
			e, err := in.next()
			if err == io.EOF {
				return nil, errors.New("the manifest ends before its pack does")
			}
			if err != nil {
				return nil, err
			}
			if beyond(e) {
				next = e.Offset + e.Size
				return contentFrom(content, e, offset-e.Offset)
			}
		}
	}}
}
