package blob

import (
	"errors"
	"fmt"
	"io"
	"os"
	"syscall"
	"time"

	"starling/federation/identity"
	"starling/node/data/checksum"
	"starling/node/data/tree"
)

// File names a file of an attempt.
type File struct {
	Attempt    identity.UUID
	Role, Name string
}

// Piece is a part of a file.
type Piece struct {
	Offset int64 // of its first byte in the file
	Body   io.Reader
	// Bytes and SHA256 are what the whole file has, where its sender knows. Once
	// it is all there, it is compared and is whole.
	Bytes  int64
	SHA256 string
	// Whole says that the file is whole once it has so many Bytes, whatever its checksum is.
	Whole bool
	// Limit is how many bytes the attempt's files together may have.
	Limit int64
	// Admit, if not nil, is asked before they grow to so many bytes.
	Admit func(bytes int64) error
	// Progress, if not nil, is told of bytes that were new, and are stored.
	Progress func(bytes int64)
}

// Why a piece isn't taken.
var (
	ErrBusy     = errors.New("another piece of this file is being written")
	ErrTooLarge = errors.New("the attempt has sent as much as it may")
	ErrTooMany  = errors.New("there are too many files") // and is an ErrTooLarge, too
	ErrFull     = errors.New("there is no room for more files")
	ErrDiffers  = errors.New("the file is not what its sender said")
)

// Put takes a piece and returns how many bytes of the file are there now. When
// the body breaks off, what had come stays, and the error is the body's.
func (s *Store) Put(f File, p Piece) (have int64, err error) {
	done, err := s.begin(f)
	if err != nil {
		return 0, err
	}
	defer done()
	if info, err := os.Stat(s.wholePath(f, p.SHA256)); err == nil && p.SHA256 != "" {
		return info.Size(), nil
	}
	out, have, err := s.part(f)
	if err != nil {
		return 0, err
	}
	defer out.Close()
	hasher := s.hasherOf(f, have)
	have, err = s.write(f, out, have, p, hasher)
	if hasher != nil {
		hasher.Content() // which frees its buffers, for as long as the part may lie here
	}
	if err != nil {
		return have, err
	}
	if p.SHA256 == "" && !p.Whole || have < p.Bytes {
		return have, nil
	}
	return have, s.seal(f, f, out, p)
}

// hasherOf returns the hasher that has seen all of a part, so that it needn't be read again; nil after a restart.
func (s *Store) hasherOf(f File, have int64) (h *checksum.Hasher) {
	s.note(f, func(u *usage) {
		if have == 0 {
			u.parts[f.key()] = checksum.NewHasher()
		}
		h = u.parts[f.key()]
	})
	if h == nil || h.Bytes() != have {
		return nil
	}
	return h
}

// begin makes sure that one piece of a file is written at a time.
func (s *Store) begin(f File) (done func(), err error) {
	timeout := time.After(s.BusyTimeout)
	for {
		done, other, err := s.claim(f.Attempt, f.key())
		if other == nil {
			return done, err
		}
		select {
		case <-other:
		case <-timeout:
			return nil, err
		}
	}
}

// claim is begin without waiting. If another has the file, it returns ErrBusy and a channel that is closed at its end.
func (s *Store) claim(ref identity.UUID, key string) (done func(), other <-chan struct{}, err error) {
	if err := s.know(ref); err != nil {
		return nil, nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	u := s.attempts[ref]
	if u == nil { // it has just ended
		return nil, nil, ErrBusy
	}
	if other := u.busy[key]; other != nil {
		return nil, other, ErrBusy
	}
	u.busy[key] = make(chan struct{})
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		close(u.busy[key])
		delete(u.busy, key)
		s.forget(ref, u)
	}, nil, nil
}

// part opens the file so far, or begins one.
func (s *Store) part(f File) (*os.File, int64, error) {
	if err := os.MkdirAll(s.dir(f.Attempt), 0o700); err != nil {
		return nil, 0, err
	}
	out, err := os.OpenFile(s.partPath(f), os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	if errors.Is(err, os.ErrExist) {
		out, err = os.OpenFile(s.partPath(f), os.O_RDWR, 0)
	} else if err == nil {
		if err = s.countIn(f); err != nil {
			err = errors.Join(err, out.Close(), os.Remove(out.Name()))
		}
	}
	if err != nil {
		return nil, 0, err
	}
	info, err := out.Stat()
	if err != nil {
		return nil, 0, errors.Join(err, out.Close())
	}
	return out, info.Size(), nil
}

// countIn counts a new file, unless there are too many.
func (s *Store) countIn(f File) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	u := s.attempts[f.Attempt]
	if u.files >= MaxFiles {
		return fmt.Errorf("%w: %w: %d", ErrTooLarge, ErrTooMany, MaxFiles)
	}
	u.files++
	u.add(f.key(), partSuffix)
	return nil
}

// write appends what is new of a piece to a file, and to its hasher unless that is nil.
func (s *Store) write(f File, out *os.File, have int64, p Piece, hasher *checksum.Hasher) (int64, error) {
	if p.Offset > have {
		return have, nil // it would leave a gap
	}
	if _, err := io.CopyN(io.Discard, p.Body, have-p.Offset); err != nil {
		if errors.Is(err, io.EOF) {
			err = nil // there was nothing new
		}
		return have, err
	}
	if err := s.Spare(); err != nil {
		return have, err
	}
	buffer, sparse := make([]byte, 64<<10), tree.SparseWriter{File: out, Offset: have, Flushing: true}
	for {
		n, read := p.Body.Read(buffer)
		if p.Admit != nil && n > 0 {
			if err := p.Admit(min(s.Sent(f.Attempt)+int64(n), p.Limit)); err != nil {
				return have, err
			}
		}
		if err := s.take(f, int64(n), p.Limit); err != nil {
			return have, err
		}
		written, err := sparse.Write(buffer[:n])
		have += int64(written)
		if hasher != nil {
			hasher.Write(buffer[:written])
		}
		s.giveBack(f, int64(n-written))
		if p.Progress != nil {
			p.Progress(int64(written))
		}
		switch {
		case errors.Is(err, syscall.ENOSPC), errors.Is(err, syscall.EDQUOT): // others write to the disk too
			return have, fmt.Errorf("%w: %w", ErrFull, err)
		case err != nil:
			return have, err
		case errors.Is(read, io.EOF):
			return have, nil
		case read != nil:
			return have, read
		}
	}
}
