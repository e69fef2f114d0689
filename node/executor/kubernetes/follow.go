package kubernetes

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net/url"
	"os"
	"strconv"
	"time"

	"starling/federation/backoff"
	"starling/node/executor"
	"starling/node/executor/batch"
	"starling/node/executor/kubernetes/kube"
	"starling/node/executor/work"
)

const (
	// cursorFile keeps the cursor in the attempt's directory.
	cursorFile = "log.json"
	// rotationPeriod is how often a kubelet looks for logs to rotate.
	rotationPeriod = 10 * time.Second
	// quietTimeout is how long a log is silent before it may be stuck. It must be noticed before the next rotation.
	quietTimeout = 4 * time.Second
	// minRotatedBytes is a tenth of the size at which kubelets rotate by default.
	minRotatedBytes = 1 << 20
	// maxDisorder is how much older than the anchor a later line may be.
	maxDisorder = 10 * time.Second
	// maxOverlap is how much newer a rotated file's last line may be than the next file's first. 8 ms were seen.
	maxOverlap = 100 * time.Millisecond
)

// errQuiet ends a request from which nothing more is expected.
var errQuiet = errors.New("the log has gone quiet")

// podLog copies a pod's log into a file of its attempt.
type podLog struct {
	api  *kube.Client
	path string
	dir  work.Dir
	file string

	at, saved cursor
	received  time.Time // when the kubelet last sent anything
	unreached time.Time // the first timestamp of the present file, if the follower was last seen in an older file
	overtaken bool      // such a file was rotated away
}

// logOf continues where the cursor was saved. If the program's streams are in the claim, the log has only what its
// entrypoint and the agent have printed. That is appended to standard error, so read it only after the end.
func (s *System) logOf(order *batch.Job, pod *kube.Pod) *podLog {
	l := &podLog{api: s.api, path: s.podPath(pod) + "/log", dir: order.Dir, file: work.StdoutFile}
	start := order.Steps.Printed(l.file)
	if mounts(pod, stdoutPath) {
		l.file = work.StderrFile
		if info, err := os.Stat(l.dir.Join(l.file)); err == nil {
			start = info.Size()
		}
	}
	if err := l.dir.Read(cursorFile, &l.at); err != nil || l.at.Job != order.Name {
		l.at = cursor{Job: order.Name, Size: start}
	}
	l.saved = l.at
	return l
}

// follow copies the log until running is done and the kubelet has sent the rest, which may be in a rotated file
// that no later request would reach.
func (l *podLog) follow(running context.Context) {
	ctx := executor.Life(running)
	ended := func() bool { return running.Err() != nil }
	for retry := (backoff.Backoff{Min: time.Second, Max: rotationPeriod}); !ended(); {
		size := l.at.Size
		err := l.read(ctx, true, func(quiet bool) bool { return quiet && ended() || l.stuck(ctx, quiet) })
		if !l.unreached.IsZero() {
			_, _ = l.checkProgress(ctx) // End reports a kubelet that stays away
			_ = l.save()                // and a directory that fails
		}
		l.at.Gap = l.at.Gap || l.overtaken
		if l.at.Size > size {
			retry.Reset()
		}
		if !errors.Is(err, errQuiet) { // End reports a failure that lasts
			l.at.Final = l.at.Final && err == nil
			retry.Wait(running)
		}
	}
	if l.at.Final && ctx.Err() == nil { // End comes at once
		_ = l.dir.Write(cursorFile, l.at) // or it reports a gap
	}
}

// stuck reports whether the file that is being followed may have been rotated away: older kubelets stay with it.
// Only a large log that has grown lately costs a request.
func (l *podLog) stuck(ctx context.Context, quiet bool) bool {
	if l.at.Size+l.at.Lines*int64(len(stampShape)) < minRotatedBytes || time.Since(l.received) > 3*rotationPeriod {
		return false
	}
	head, err := l.checkProgress(ctx)
	if err != nil || !quiet || !l.at.rotatedBefore(head) {
		return false
	}
	if l.at.reached && (head.IsZero() || !l.at.Long) { // a follower that is silent has sent all of its file
		l.at.Final = true
	}
	return true
}

// checkProgress returns the log's head, and notes if the follower has fallen two files behind. A kubelet then skips
// the file between them, without a sign.
func (l *podLog) checkProgress(ctx context.Context) (time.Time, error) {
	head, err := l.head(ctx)
	if err != nil {
		return head, err
	}
	l.overtaken = l.overtaken || !l.unreached.IsZero() && !head.Equal(l.unreached)
	l.unreached = head
	if head.Equal(l.at.First) || head.Equal(l.at.Newest) || l.at.Newest.After(head.Add(maxOverlap)) {
		l.unreached = time.Time{}
	}
	return head, nil
}

// head returns the first timestamp of the log's present file; zero if that is empty.
func (l *podLog) head(ctx context.Context) (time.Time, error) {
	ctx, cancel := context.WithTimeout(ctx, rotationPeriod)
	defer cancel()
	body, err := l.api.Read(ctx, l.path, url.Values{"container": {mainContainer}, "timestamps": {"true"}, "limitBytes": {maxLine}})
	if err != nil {
		return time.Time{}, err
	}
	defer body.Close()
	when, err := readStamp(bufio.NewReader(body))
	if err == io.EOF {
		err = nil
	}
	return when, err
}

// read copies what is new with one request. At each tick, giveUp is asked whether to return errQuiet.
func (l *podLog) read(ctx context.Context, follow bool, giveUp func(quiet bool) bool) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	query := url.Values{"container": {mainContainer}, "timestamps": {"true"}, "follow": {strconv.FormatBool(follow)}}
	if !l.at.Last.IsZero() {
		query.Set("sinceTime", l.at.Last.Add(-maxDisorder).UTC().Format(time.RFC3339))
	}
	body, err := l.api.Read(ctx, l.path, query)
	if err != nil {
		return err
	}
	defer body.Close()
	file, err := os.OpenFile(l.dir.Join(l.file), os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	defer file.Close()
	out := bufio.NewWriterSize(io.NewOffsetWriter(file, l.at.Size), entryBytes)
	ticker := time.NewTicker(quietTimeout)
	defer ticker.Stop()
	in := readerFunc(func(p []byte) (int, error) {
		if err := out.Flush(); err != nil {
			return 0, err
		}
		return l.await(ticker.C, giveUp, cancel, func() (int, error) { return body.Read(p) })
	})
	err = l.at.copy(out, in)
	if err := out.Flush(); err != nil {
		l.at = l.saved
		return err
	}
	return errors.Join(err, l.save())
}

// await waits for a read, which interrupt can end. At each tick it saves the cursor.
func (l *podLog) await(ticks <-chan time.Time, giveUp func(quiet bool) bool, interrupt func(), read func() (int, error)) (n int, err error) {
	done, began := make(chan struct{}), time.Now()
	go func() { defer close(done); n, err = read() }()
	for {
		select {
		case <-done:
			l.received = time.Now()
			return n, err
		case <-ticks:
			_ = l.save() // tried again at the next
			if giveUp(time.Since(began) > quietTimeout/2) {
				interrupt()
				<-done
				return n, errQuiet
			}
		}
	}
}

func (l *podLog) save() error {
	at := l.at
	at.Gap = at.Gap || l.overtaken
	at.Final = false // while nobody follows the next file, that too may be rotated away
	if at == l.saved {
		return nil
	}
	err := l.dir.Write(cursorFile, at)
	if err == nil {
		l.saved = at
	}
	return err
}

type readerFunc func([]byte) (int, error)

func (f readerFunc) Read(p []byte) (int, error) { return f(p) }
