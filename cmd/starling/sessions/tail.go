package sessions

import (
	"bytes"
	"io"
)

// tailWriter passes on all that is written, or with a limit only the last lines, when it is flushed.
type tailWriter struct {
	to              io.Writer
	limit           int
	lines           [][]byte
	hasText, inLine bool
}

func (t *tailWriter) Write(p []byte) (int, error) {
	if len(p) > 0 {
		t.hasText, t.inLine = true, p[len(p)-1] != '\n'
	}
	if t.limit == 0 {
		return t.to.Write(p)
	}
	for line := range bytes.Lines(p) {
		if len(t.lines) == 0 || bytes.HasSuffix(t.lines[len(t.lines)-1], []byte("\n")) {
			t.lines = append(t.lines[max(0, len(t.lines)+1-t.limit):], nil)
		}
		last := len(t.lines) - 1
		t.lines[last] = append(t.lines[last], line...)
	}
	return len(p), nil
}

func (t *tailWriter) flush() error {
	if len(t.lines) == 0 {
		return nil
	}
	_, err := t.to.Write(bytes.Join(t.lines, nil))
	return err
}
