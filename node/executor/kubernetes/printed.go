package kubernetes

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net/http"
	"net/url"
	"os"
	"time"

	"starling/node/executor/batch"
	"starling/node/executor/container"
	"starling/node/executor/kubernetes/kube"
	"starling/node/executor/work"
)

// cursor is how much of a pod's log is in our file. Nodes keep the last 10 MiB or so: what was
// copied can't be told by its length, only by its time.
type cursor struct {
	Job  string    `json:"job"`
	Size int64     `json:"size"` // of the file, with all whole lines up to here
	Last time.Time `json:"last"` // when the last of them was printed
	Same int       `json:"same"` // how many lines were, at that time
	Gaps bool      `json:"gaps,omitempty"`
}

// cursorFile keeps the cursor in the attempt's directory.
const cursorFile = "log.json"

// errGaps says that a node has thrown away what it was to keep for us.
var errGaps = errors.New("the program has printed more than the cluster keeps; have it write to a file")

// Collect implements batch.System. What a program prints into files of the claim is there.
func (s *System) Collect(ctx context.Context, order *batch.Job) error {
	e, err := container.Parse(order.Run.Executable)
	if err != nil || apart(order, e) {
		return err
	}
	pod, due := s.quiet.due(order.Name, time.Now())
	if !due {
		return nil
	}
	if pod == nil {
		if pod, err = s.podOf(ctx, order.Name); err != nil || pod == nil {
			return err
		}
	}
	main := pod.Container(mainContainer).State
	if main.Running == nil && main.Terminated == nil {
		return nil
	}
	var at cursor
	if err := order.Dir.Read(cursorFile, &at); err != nil || at.Job != order.Name {
		at = cursor{Job: order.Name, Size: order.Steps.Printed(work.StdoutFile)}
	}
	query := url.Values{"container": {mainContainer}, "timestamps": {"true"}}
	if !at.Last.IsZero() {
		query.Set("sinceTime", at.Last.UTC().Format(time.RFC3339)) // in whole seconds
	}
	log, err := s.api.Read(ctx, s.logPath(pod), query)
	if kube.Is(err, http.StatusNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	defer log.Close()
	file, err := os.OpenFile(order.Dir.Join(work.StdoutFile), os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	defer file.Close()
	if _, err := file.Seek(at.Size, io.SeekStart); err != nil {
		return err
	}
	err = at.copy(file, bufio.NewReader(log))
	err = errors.Join(err, order.Dir.Write(cursorFile, at))
	if written, failed := file.Seek(0, io.SeekCurrent); failed == nil && main.Running != nil {
		s.quiet.note(order.Name, pod, written, time.Now())
	}
	if err == nil && at.Gaps && main.Terminated != nil {
		return errGaps
	}
	return err
}

// logPath is that of what a pod's containers have printed.
func (s *System) logPath(pod *kube.Pod) string {
	return s.pods.Path + "/" + url.PathEscape(pod.Metadata.Name) + "/log"
}

// copy writes what is new in a log, each line of which begins with its time. The last may not
// be whole yet: it is written, and once more the next time.
func (at *cursor) copy(to io.Writer, log *bufio.Reader) error {
	before, seen := *at, 0
	for {
		when, err := readTime(log)
		if err == io.EOF {
			return nil
		}
		if err != nil {
			return err
		}
		old := when.Before(before.Last)
		if when.Equal(before.Last) {
			seen++
			old = seen <= before.Same
		}
		if old {
			if _, _, err := copyLine(io.Discard, log); err != nil {
				return err
			}
			continue
		}
		at.Gaps = at.Gaps || seen == 0 && !before.Last.IsZero() // the last line that we have is gone
		n, whole, err := copyLine(to, log)
		if err != nil || !whole {
			return err
		}
		at.Size += n
		if !when.Equal(at.Last) {
			at.Last, at.Same = when, 0
		}
		at.Same++
	}
}

// readTime reads the time with which a line begins; io.EOF where there is none.
func readTime(log *bufio.Reader) (time.Time, error) {
	text, err := log.ReadSlice(' ')
	if err != nil {
		if err == io.EOF && len(text) > 0 {
			err = io.ErrUnexpectedEOF
		}
		return time.Time{}, err
	}
	return time.Parse(time.RFC3339Nano, string(text[:len(text)-1]))
}

// copyLine copies up to the end of a line, and reports whether that has come.
func copyLine(to io.Writer, log *bufio.Reader) (n int64, whole bool, err error) {
	for {
		part, err := log.ReadSlice('\n')
		if _, err := to.Write(part); err != nil {
			return n, false, err
		}
		n += int64(len(part))
		switch err {
		case nil:
			return n, true, nil
		case io.EOF:
			return n, false, nil
		case bufio.ErrBufferFull:
		default:
			return n, false, err
		}
	}
}
