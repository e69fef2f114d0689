package transfer

import (
	"cmp"
	"encoding/binary"
	"errors"
	"io"
	"sync"
)

// partsAhead is how many parts may wait in memory for each stream but the first: 2 MiB. The sockets' buffers hold the rest.
const partsAhead = 64

var errBadPart = errors.New("a part of the body is malformed or out of order")

// joiner reads a body in order from the streams that bring its parts.
type joiner struct {
	mu      sync.Mutex
	changed sync.Cond
	left    int64  // bytes
	next    uint64 // the number of the part after unread
	unread  []byte
	parts   map[uint64][]byte
	streams map[*inflow]bool // the open ones
	begun   bool             // there has been a stream
	broken  error            // of the first stream that broke
	err     error            // why nothing more is read
}

// inflow is one stream of a joiner. Its parts come in ascending order.
type inflow struct {
	lowest uint64 // of the numbers that it can still bring
}

func newJoiner(size int64) *joiner {
	j := &joiner{left: size, parts: map[uint64][]byte{}, streams: map[*inflow]bool{}}
	j.changed.L = &j.mu
	return j
}

// add announces a stream. The caller calls receive.
func (j *joiner) add() *inflow {
	j.mu.Lock()
	defer j.mu.Unlock()
	in := new(inflow)
	j.streams[in], j.begun = true, true
	return in
}

// receive takes the parts of a stream until it ends, or the joiner does.
func (j *joiner) receive(in *inflow, from io.Reader) error {
	var err error
	for err == nil {
		err = j.receivePart(in, from)
	}
	if err == io.EOF {
		err = nil
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	delete(j.streams, in)
	j.broken = cmp.Or(j.broken, err)
	j.changed.Broadcast()
	return err
}

func (j *joiner) receivePart(in *inflow, from io.Reader) error {
	var head [partHead]byte
	if _, err := io.ReadFull(from, head[:]); err != nil {
		return err
	}
	number, length := binary.BigEndian.Uint64(head[:]), binary.BigEndian.Uint32(head[8:])
	if length == 0 || length > maxPart || number >= 1<<63 {
		return errBadPart
	}
	part := make([]byte, length)
	if _, err := io.ReadFull(from, part); err != nil {
		return err
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	if number < max(in.lowest, j.next) || j.parts[number] != nil {
		return errBadPart
	}
	j.parts[number], in.lowest = part, number+1
	j.changed.Broadcast()
	// A stream whose parts have all been read goes on in any case, since it may have the next one.
	for j.err == nil && number >= j.next && len(j.parts) > partsAhead*(len(j.streams)-1) {
		j.changed.Wait()
	}
	return j.err
}

// Read implements io.Reader. It fails at the first part that no stream can bring any more.
func (j *joiner) Read(p []byte) (int, error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	for len(j.unread) == 0 {
		switch part := j.parts[j.next]; {
		case j.left == 0:
			return 0, io.EOF
		case j.err != nil:
			return 0, j.err
		case int64(len(part)) > j.left:
			j.err = errBadPart
		case part != nil:
			delete(j.parts, j.next)
			j.unread, j.next, j.left = part, j.next+1, j.left-int64(len(part))
		case j.lost():
			j.err = cmp.Or(j.broken, io.ErrUnexpectedEOF)
		default:
			j.changed.Wait()
			continue
		}
		j.changed.Broadcast()
	}
	n := copy(p, j.unread)
	j.unread = j.unread[n:]
	return n, nil
}

// lost reports whether all streams have ended or are past the next part.
func (j *joiner) lost() bool {
	for in := range j.streams {
		if in.lowest <= j.next {
			return false
		}
	}
	return j.begun
}

// stop makes Read and receive fail, and returns the error that they had before.
func (j *joiner) stop(err error) (before error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	before, j.err = j.err, cmp.Or(j.err, err)
	j.changed.Broadcast()
	return before
}

// hasBegun reports whether there has been a stream.
func (j *joiner) hasBegun() bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.begun
}
