package kubernetes

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"time"
)

// cursor says how much of a pod's log has been copied. A kubelet serves only the file since the last rotation, and
// its timestamps don't always rise. So the position is neither an offset nor a time, but a line: the anchor.
type cursor struct {
	Job   string `json:"job"`
	Size  int64  `json:"size"` // of our file
	Lines int64  `json:"lines,omitzero"`

	Last    time.Time `json:"last"`             // the anchor's timestamp
	Same    int       `json:"same"`             // how many lines in a row have it, up to the anchor
	Partial int64     `json:"partial,omitzero"` // bytes copied of an anchor whose end hasn't come
	Long    bool      `json:"long,omitzero"`    // the anchor came in parts, so it may go on in the next file
	Final   bool      `json:"final,omitzero"`   // the anchor is known to end its file

	First  time.Time `json:"first,omitzero"`  // the first line's timestamp
	Newest time.Time `json:"newest,omitzero"` // the highest one
	Gap    bool      `json:"gaps,omitempty"`  // the anchor was missing once, with what may have come after it

	reached bool // the present request has got as far as the anchor
}

const (
	// entryBytes is where containerd splits long lines.
	entryBytes = 16 << 10
	// stampShape is a timestamp in a log, with 0 for any digit.
	stampShape = "0000-00-00T00:00:00.000000000Z "
	// secondShape is how it begins in any time zone.
	secondShape = "0000-00-00T00:00:00"
)

// rotatedBefore reports whether a log lacks all that was copied, given its first timestamp, or zero if it is empty.
func (at *cursor) rotatedBefore(head time.Time) bool {
	return head.IsZero() || head.After(at.Last) && head.After(at.Newest)
}

// copy writes what comes after the anchor.
func (at *cursor) copy(to io.Writer, from io.Reader) error {
	log := bufio.NewReaderSize(from, entryBytes)
	at.reached = false
	when, err := nextStamp(log)
	switch {
	case err != nil && err != io.EOF, at.Last.IsZero():
	case at.rotatedBefore(when):
		at.Gap = at.Gap || !at.Final
	default:
		if err = at.seek(to, log, when); err == nil {
			when, err = readStamp(log)
		}
	}
	for err == nil {
		if err = readLine(log, at.newLine(to, when)); err == nil {
			when, err = readStamp(log)
		}
	}
	if err == io.EOF {
		return nil
	}
	return err
}

// seek reads past the anchor, and writes what is new of it. when is the timestamp that was just read.
func (at *cursor) seek(to io.Writer, log *bufio.Reader, when time.Time) error {
	for same := 0; ; {
		if same++; !when.Equal(at.Last) {
			same = 0
		}
		if same == at.Same {
			break
		}
		err := readLine(log, func([]byte) error { return nil })
		if err == nil {
			when, err = nextStamp(log)
		}
		if err == io.EOF {
			return errors.New("the pod's log ends before the last line that was read from it")
		}
		if err != nil {
			return err
		}
	}
	skip := at.Partial
	at.reached = true
	return readLine(log, func(part []byte) error {
		old := min(skip, int64(len(part)))
		if skip -= old; at.Partial == 0 || old == int64(len(part)) {
			return nil
		}
		return at.write(to, part[old:])
	})
}

// newLine returns the writer of a line's parts. The line becomes the anchor with its first part.
func (at *cursor) newLine(to io.Writer, when time.Time) func([]byte) error {
	next := *at
	if !when.Equal(at.Last) {
		next.Last, next.Same = when, 0
	}
	if at.Last.IsZero() {
		next.First = when
	}
	if when.After(at.Newest) {
		next.Newest = when
	}
	next.Same, next.Lines, next.Partial = next.Same+1, next.Lines+1, 0
	return func(part []byte) error {
		err := next.write(to, part)
		*at = next
		return err
	}
}

func (at *cursor) write(to io.Writer, part []byte) error {
	at.Size += int64(len(part))
	at.Long, at.Final, at.reached = at.Partial > 0 || part[len(part)-1] != '\n', false, true
	if at.Partial += int64(len(part)); part[len(part)-1] == '\n' {
		at.Partial = 0
	}
	_, err := to.Write(part)
	return err
}

// nextStamp reads the timestamp of the next line that has one. If sinceTime falls within a long line, a kubelet sends
// the rest of that line without any. Such a line precedes the anchor, so it has been copied.
func nextStamp(log *bufio.Reader) (time.Time, error) {
	var skipped string
	for {
		stamped, err := begins(log, secondShape)
		switch {
		case stamped:
			return readStamp(log)
		case err == io.EOF && skipped != "": // a kubelet writes its errors into the log
			return time.Time{}, fmt.Errorf("the kubelet says %.200q", skipped)
		case err == io.EOF:
			return readStamp(log)
		case err != nil:
			return time.Time{}, err
		}
		if err := readLine(log, func(part []byte) error { skipped = string(part); return nil }); err != nil && err != io.EOF {
			return time.Time{}, err
		}
	}
}

// readStamp reads the timestamp with which a line begins; io.EOF if there is no more line.
func readStamp(log *bufio.Reader) (time.Time, error) {
	text, err := log.ReadSlice(' ')
	if err == io.EOF && len(text) > 0 {
		err = io.ErrUnexpectedEOF
	}
	if err != nil {
		return time.Time{}, err
	}
	word := string(text)
	when, err := time.Parse(time.RFC3339Nano, word[:len(word)-1])
	if err != nil { // a kubelet writes its errors into the log
		rest, _ := log.Peek(log.Buffered())
		return when, fmt.Errorf("the kubelet says %.200q", word+string(rest))
	}
	return when, nil
}

// readLine passes on the rest of a line, in parts that aren't empty; io.EOF if the line has no end.
func readLine(log *bufio.Reader, use func(part []byte) error) error {
	for {
		part, err := log.ReadSlice('\n')
		if len(part) > 0 {
			if err := use(part); err != nil {
				return err
			}
		}
		if err != bufio.ErrBufferFull {
			return err
		}
		if err := skipStamp(log); err != nil {
			return err
		}
	}
}

// skipStamp drops the timestamp that kubelets before 1.26 put before every entry of a long line.
func skipStamp(log *bufio.Reader) error {
	stamped, err := begins(log, stampShape)
	if stamped {
		_, err = log.Discard(len(stampShape))
	}
	if err == io.EOF {
		return nil
	}
	return err
}

// begins reports whether the next bytes have a shape. It waits for no more of them than it needs.
func begins(log *bufio.Reader, shape string) (bool, error) {
	for i, want := range []byte(shape) {
		text, err := log.Peek(i + 1)
		if err != nil || text[i] != want && (want != '0' || text[i] < '0' || text[i] > '9') {
			return false, err
		}
	}
	return true, nil
}
