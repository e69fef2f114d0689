package transfer

import (
	"encoding/binary"
	"io"
)

// A body that moves over several streams is cut into numbered parts, as in GridFTP's extended block mode. Each stream
// takes the next part when it has room, so a slow one carries fewer.

const (
	// partHead is a part's number (8 bytes) and length (4 bytes), big-endian.
	partHead = 12
	// maxPart is the longest content of a part, in bytes. It is what io.Copy moves at a time.
	maxPart = 32 << 10
)

// splitter cuts a body into parts. It reads the body once and in order, so all parts are of one version.
type splitter struct {
	turn   chan struct{} // a lock that is held while the body is read
	body   io.Reader
	left   int64 // bytes
	number uint64
	err    error
	failed func(error) // is told if the body fails or ends early
}

func newSplitter(body io.Reader, size int64, failed func(error)) *splitter {
	return &splitter{turn: make(chan struct{}, 1), body: body, left: size, failed: failed}
}

// next returns the next part with its head, in a buffer of partHead+maxPart bytes.
func (s *splitter) next(buffer []byte) ([]byte, error) {
	s.turn <- struct{}{}
	defer func() { <-s.turn }()
	if s.left == 0 {
		return nil, io.EOF
	}
	if s.err != nil {
		return nil, s.err
	}
	n, err := io.ReadAtLeast(s.body, buffer[partHead:partHead+min(s.left, maxPart)], 1)
	if err != nil {
		if s.err = err; err == io.EOF {
			s.err = io.ErrUnexpectedEOF
		}
		s.failed(s.err)
		return nil, s.err
	}
	binary.BigEndian.PutUint64(buffer, s.number)
	binary.BigEndian.PutUint32(buffer[8:], uint32(n))
	s.number, s.left = s.number+1, s.left-int64(n)
	return buffer[:partHead+n], nil
}

// stream returns a reader of the parts that fall to one stream.
func (s *splitter) stream() io.Reader {
	return &partReader{from: s, buffer: make([]byte, partHead+maxPart)}
}

type partReader struct {
	from           *splitter
	buffer, unread []byte
}

func (r *partReader) Read(p []byte) (n int, err error) {
	if len(r.unread) == 0 {
		if r.unread, err = r.from.next(r.buffer); err != nil {
			return 0, err
		}
	}
	n = copy(p, r.unread)
	r.unread = r.unread[n:]
	return n, nil
}
