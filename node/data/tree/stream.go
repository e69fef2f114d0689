package tree

import (
	"errors"
	"fmt"
	"io"
)

// Opener opens the content of a file of a tree.
type Opener func(Entry) (io.ReadSeekCloser, error)

// stream is many parts read as one file. Only the part that is being read is open.
type stream struct {
	size, at int64
	// open returns the rest of the part that has the byte at an offset.
	open func(offset int64) (io.ReadCloser, error)
	part io.ReadCloser
}

// Size is the number of bytes in all.
func (s *stream) Size() int64 { return s.size }

// Read implements io.Reader. It fills p, since the parts may be tiny.
func (s *stream) Read(p []byte) (filled int, err error) {
	if s.at >= s.size {
		return 0, io.EOF
	}
	for filled < len(p) && s.at < s.size {
		if s.part == nil {
			if s.part, err = s.open(s.at); err != nil {
				s.part = nil
				return filled, err
			}
		}
		n, err := s.part.Read(p[filled:])
		filled += n
		s.at += int64(n)
		if err == io.EOF {
			err = s.Close()
		}
		if err != nil {
			return filled, err
		}
	}
	return filled, nil
}

// Seek implements io.Seeker.
func (s *stream) Seek(offset int64, whence int) (int64, error) {
	switch whence {
	case io.SeekCurrent:
		offset += s.at
	case io.SeekEnd:
		offset += s.size
	}
	if offset < 0 {
		return 0, errors.New("seek before the beginning")
	}
	if offset == s.at {
		return offset, nil
	}
	s.at = offset
	return offset, s.Close()
}

// Close implements io.Closer.
func (s *stream) Close() error {
	if s.part == nil {
		return nil
	}
	part := s.part
	s.part = nil
	return part.Close()
}

// contentFrom opens a file at an offset, and yields exactly the size that its entry has.
func contentFrom(open Opener, e Entry, offset int64) (io.ReadCloser, error) {
	file, err := open(e)
	if err != nil {
		return nil, err
	}
	if offset > 0 {
		if _, err := file.Seek(offset, io.SeekStart); err != nil {
			return nil, errors.Join(err, file.Close())
		}
	}
	return &exact{file, e.Path, e.Size - offset}, nil
}

// ErrChanged is the error of a file that is not what its entry says.
var ErrChanged = errors.New("it was changed while it was read")

type exact struct {
	io.ReadCloser
	path string
	left int64
}

func (e *exact) Read(p []byte) (int, error) {
	if e.left == 0 {
		return 0, io.EOF
	}
	n, err := e.ReadCloser.Read(p[:min(int64(len(p)), e.left)])
	if e.left -= int64(n); e.left > 0 && err == io.EOF {
		err = fmt.Errorf("%q: %w", e.path, ErrChanged)
	}
	return n, err
}
