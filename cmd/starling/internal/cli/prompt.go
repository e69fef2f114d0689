package cli

import (
	"context"
	"io"
	"os"

	"golang.org/x/term"
)

// Interruptible returns a reader that gives up at Ctrl-C.
func Interruptible(ctx context.Context, in io.Reader) io.Reader { return interruptible{ctx, in} }

// A read from a terminal can't be cancelled, so the last read stays behind until the program exits.
type interruptible struct {
	ctx context.Context
	in  io.Reader
}

func (r interruptible) Read(p []byte) (int, error) {
	var n int
	buffer, done := make([]byte, len(p)), make(chan error, 1)
	go func() {
		var err error
		n, err = r.in.Read(buffer)
		done <- err
	}()
	select {
	case err := <-done:
		return copy(p, buffer[:n]), err
	case <-r.ctx.Done():
		return 0, r.ctx.Err()
	}
}

// AtTerminal reports whether a person can be asked.
func AtTerminal(in io.Reader) bool {
	file, real := in.(*os.File)
	return real && term.IsTerminal(int(file.Fd()))
}
