package docker

import (
	"bytes"
	"io"
	"strconv"
)

// afterPid reads the first line of the output as a pid, and passes the rest on. If that line is
// something else, it is the engine's error, and is kept in first.
type afterPid struct {
	to    io.Writer
	first bytes.Buffer
	pid   int
	known chan struct{} // closed when pid is set
}

func (w *afterPid) Write(p []byte) (int, error) {
	if w.pid != 0 {
		return w.to.Write(p)
	}
	const maxError = 4 << 10
	if w.first.Len() < maxError {
		w.first.Write(p)
	}
	line, rest, whole := bytes.Cut(w.first.Bytes(), []byte("\n"))
	pid, err := strconv.Atoi(string(bytes.TrimSpace(line)))
	if !whole || err != nil || pid <= 1 {
		return len(p), nil
	}
	w.pid = pid
	close(w.known)
	_, err = w.to.Write(rest)
	return len(p), err
}

// maxTailBytes bounds what a tail keeps. The engine and its pipes hold less than 2 MiB.
const maxTailBytes = 16 << 20

// tail passes output on until the command has ended. Then it keeps the rest for flush, so that a slow
// client doesn't hold up the engine.
type tail struct {
	to    io.Writer
	ended <-chan struct{}
	kept  bytes.Buffer
}

func (t *tail) Write(p []byte) (int, error) {
	t.kept.Write(p)
	select {
	case <-t.ended:
		if t.kept.Len() < maxTailBytes {
			return len(p), nil
		}
	default:
	}
	return len(p), t.flush()
}

func (t *tail) flush() error {
	_, err := t.kept.WriteTo(t.to)
	return err
}

// statusDigits is the width of the exit status after the mark.
const statusDigits = 3

// statusFilter takes a mark and the exit status after it out of the standard error, and passes the rest on.
type statusFilter struct {
	to     io.Writer
	mark   []byte // its first byte occurs in it only once
	unsure []byte // may be the beginning of the mark
	status int
	ended  chan struct{} // closed when status is set
}

func (w *statusFilter) Write(p []byte) (int, error) {
	if w.found() {
		return w.to.Write(p)
	}
	text := append(w.unsure, p...)
	at := bytes.Index(text, w.mark)
	if at < 0 {
		if at = bytes.LastIndexByte(text, w.mark[0]); at < 0 || !bytes.HasPrefix(w.mark, text[at:]) {
			at = len(text)
		}
	}
	text, w.unsure = text[:at], bytes.Clone(text[at:])
	if end := len(w.mark) + statusDigits; len(w.unsure) >= end {
		w.status, _ = strconv.Atoi(string(w.unsure[len(w.mark):end]))
		text, w.unsure = append(text, w.unsure[end:]...), nil
		close(w.ended)
	}
	_, err := w.to.Write(text)
	return len(p), err
}

func (w *statusFilter) found() bool {
	select {
	case <-w.ended:
		return true
	default:
		return false
	}
}
