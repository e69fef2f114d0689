//go:build linux

package shim

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
)

// Stream is a pipe into a file. If a program had the file itself, "echo >/dev/stderr" would truncate it.
type Stream struct {
	// Input is for the program.
	Input *os.File

	output, file *os.File
	closing      atomic.Bool
	copied       chan error
}

// OpenStream opens a file for appending, and copies to it until Close is called.
func OpenStream(path string) (*Stream, error) {
	file, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return nil, err
	}
	s := &Stream{file: file, copied: make(chan error, 1)}
	if s.output, s.Input, err = os.Pipe(); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	go func() { s.copied <- cmp.Or(s.copy(), file.Close(), s.output.Close()) }()
	return s, nil
}

// copy copies until Close is called, and then what the pipe still holds. A daemon may keep it open for ever.
func (s *Stream) copy() error {
	to := writerFunc(s.write)
	if _, err := io.Copy(to, s.output); !errors.Is(err, os.ErrDeadlineExceeded) {
		return err
	}
	_ = s.output.SetReadDeadline(time.Time{})
	left, err := unix.IoctlGetUint32(int(s.output.Fd()), unix.TIOCINQ)
	if err == nil {
		_, err = io.CopyN(to, s.output, int64(left))
	}
	return err
}

type writerFunc func([]byte) (int, error)

func (f writerFunc) Write(p []byte) (int, error) { return f(p) }

// fullPause is how long a stream waits before it tries a full disk again.
const fullPause = 100 * time.Millisecond

// write waits for room on a full disk until Close is called. The program waits too, once the pipe is full.
func (s *Stream) write(p []byte) (written int, err error) {
	for {
		last := s.closing.Load()
		n, err := s.file.Write(p[written:])
		written += n
		if last || !errors.Is(err, unix.ENOSPC) && !errors.Is(err, unix.EDQUOT) {
			return written, err
		}
		time.Sleep(fullPause)
	}
}

// Close returns when all that was printed is in the file.
func (s *Stream) Close() error {
	defer s.Input.Close()
	s.closing.Store(true)
	_ = s.output.SetReadDeadline(time.Now())
	if err := <-s.copied; err != nil {
		var path *fs.PathError
		if errors.As(err, &path) { // the file's path means nothing to the job's user
			err = path.Err
		}
		return fmt.Errorf("the program's output can't be saved in full: %w", err)
	}
	return nil
}
