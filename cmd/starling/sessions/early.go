package sessions

import (
	"bytes"
	"errors"
	"io"

	"starling/api/client"
	"starling/cmd/starling/internal/cli"
	"starling/node/data/transfer"
)

// What is small is fetched for many jobs at a time, before their turn, and reported when that comes. What is large
// waits for its turn, and then has the link and the progress line to itself.

// The sizes up to which results and outputs are fetched early, in bytes.
const (
	maxEarlyResults = transfer.WindowShare
	maxEarlyOutput  = 1 << 20
)

var errNotEarly = errors.New("it waits for its turn")

// needsItsTurn reports whether early work must be done again. It may have failed only beside the others: on a busy link,
// a user gets few transfers at a time.
func needsItsTurn(err error) bool { return err != nil && !client.NotFound(err) }

// earlyWork is the outcome of something that was tried before its turn.
type earlyWork struct {
	notes bytes.Buffer // for the standard error
	err   error
}

// tryEarly calls work with an app that keeps what it says. Work may return errNotEarly.
func tryEarly(a *cli.App, work func(*cli.App) error) *earlyWork {
	e := new(earlyWork)
	e.err = work(a.WithNotes(&e.notes, 0))
	return e
}

// finish reports on the work, or does it now.
func (e *earlyWork) finish(a *cli.App, now func() error) error {
	if needsItsTurn(e.err) {
		return now()
	}
	_, _ = e.notes.WriteTo(a.Err) // nobody is left to tell
	return e.err
}

// earlyOutput is content that was read before its turn.
type earlyOutput struct {
	content []byte
	err     error
}

func readEarly(read func(io.Writer) error) *earlyOutput {
	o := new(earlyOutput)
	o.err = read(o)
	return o
}

// Write implements io.Writer.
func (o *earlyOutput) Write(p []byte) (int, error) {
	if len(o.content)+len(p) > maxEarlyOutput {
		return 0, errNotEarly
	}
	o.content = append(o.content, p...)
	return len(p), nil
}

// copyTo writes the content, and returns the error that it ended with. If it was too long or has failed, it is read again.
func (o *earlyOutput) copyTo(w io.Writer, read func(io.Writer) error) error {
	if needsItsTurn(o.err) {
		return read(w)
	}
	if _, err := w.Write(o.content); err != nil {
		return err
	}
	return o.err
}
