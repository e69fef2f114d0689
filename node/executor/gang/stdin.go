//go:build linux

package gang

import (
	"cmp"
	"context"
	"errors"
	"io"
	"os"
	"time"

	"golang.org/x/sys/unix"

	"starling/federation/backoff"
)

// A command on another machine gets its caller's standard input, one chunk for each request. The caller only peeks at the
// first chunk, and consumes nothing until the command has begun to read. Otherwise the first command in
// `while read host; do starling-rsh $host ...; done` would swallow the rest of the list, as ssh does.

const (
	peekBytes  = 4 << 10 // every pipe holds this much
	chunkBytes = 256 << 10
)

// sendInput answers the requests for input. An empty chunk is its end.
func sendInput(to *link, from *os.File, requests <-chan struct{}) error {
	chunk, peeked, first := make([]byte, chunkBytes), 0, true
	for range requests {
		var n int
		var err error
		if first {
			n, err = peek(int(from.Fd()), chunk[:peekBytes])
			peeked, first = n, false
		} else {
			_, skipErr := io.ReadFull(from, chunk[:peeked])
			n, err = from.Read(chunk)
			peeked, err = 0, cmp.Or(skipErr, err)
		}
		if err != nil && !errors.Is(err, io.EOF) {
			return err
		}
		_ = to.send(message{Kind: stdin, Data: chunk[:n]}) // copyOutput reports a lost link
	}
	return nil
}

// peek waits for input, and copies its beginning without consuming it. A terminal counts as empty.
func peek(fd int, into []byte) (n int, err error) {
	var stat unix.Stat_t
	if err := unix.Fstat(fd, &stat); err != nil {
		return 0, err
	}
	for {
		switch stat.Mode & unix.S_IFMT {
		case unix.S_IFIFO:
			n, err = peekPipe(fd, into)
		case unix.S_IFSOCK:
			n, _, err = unix.Recvfrom(fd, into, unix.MSG_PEEK)
		default:
			offset, _ := unix.Seek(fd, 0, io.SeekCurrent) // Pread fails too
			n, err = unix.Pread(fd, into, max(offset, 0))
		}
		switch err {
		case unix.EAGAIN, unix.EINTR:
			_, _ = unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, -1)
		case unix.ESPIPE, unix.EBADF: // nohup leaves an input that can't be read
			return 0, nil
		default:
			return n, err
		}
	}
}

func peekPipe(fd int, into []byte) (int, error) {
	r, w, err := os.Pipe()
	if err != nil {
		return 0, err
	}
	defer r.Close()
	defer w.Close()
	n, err := unix.Tee(fd, int(w.Fd()), len(into), 0)
	if err != nil {
		return 0, err
	}
	return io.ReadFull(r, into[:n])
}

// feed asks the caller for input, and writes it to a command's pipe. It closes the pipe only at the input's end, so
// that the command doesn't take a part for the whole.
func feed(ctx context.Context, pipe *os.File, caller *link, chunks <-chan []byte) {
	for first := true; ctx.Err() == nil && caller.send(message{Kind: stdin}) == nil; first = false {
		var chunk []byte
		select {
		case chunk = <-chunks:
		case <-ctx.Done():
			return
		}
		if len(chunk) == 0 {
			pipe.Close()
			return
		}
		if _, err := pipe.Write(chunk); err != nil { // the command has ended
			return
		}
		pauses := backoff.Backoff{Min: time.Millisecond, Max: 200 * time.Millisecond}
		for first && ctx.Err() == nil && unread(pipe) == len(chunk) {
			pauses.Wait(ctx)
		}
	}
}
