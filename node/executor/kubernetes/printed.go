package kubernetes

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"time"

	"starling/federation/backoff"
	"starling/node/executor/batch"
	"starling/node/executor/kubernetes/kube"
	"starling/node/executor/podagent"
	"starling/node/executor/work"
)

// Collect implements batch.System. Observe and End do the work.
func (s *System) Collect(context.Context, *batch.Job) error { return nil }

// Observe implements batch.Observer.
func (s *System) Observe(ctx context.Context, order *batch.Job) {
	pod, _ := s.podOf(ctx, order.Name)
	for retry := (backoff.Backoff{Min: time.Second, Max: time.Minute}); pod == nil; pod, _ = s.podOf(ctx, order.Name) {
		if !retry.Wait(ctx) {
			return
		}
	}
	var tasks sync.WaitGroup
	defer tasks.Wait()
	if mounts(pod, podagent.Path) {
		tasks.Go(func() { s.measure(ctx, order, pod) })
	}
	if !mounts(pod, stdoutPath) {
		s.logOf(order, pod).follow(ctx)
	}
}

// logTimeout is how long the log of a program that has succeeded is asked for.
const logTimeout = 30 * time.Second

// finishOutput copies the rest of the log of a program that has ended. It returns an error if output is missing, and
// says so in the job's standard error. A kubelet that doesn't answer is asked again for as long as timeout.
func (s *System) finishOutput(ctx context.Context, order *batch.Job, pod *kube.Pod, timeout time.Duration) error {
	l := s.logOf(order, pod)
	if mounts(pod, stdoutPath) {
		if err := l.read(ctx, false, func(quiet bool) bool { return quiet }); err != nil {
			order.Report.Log(order.State.Action, "anything that the image's entrypoint printed is missing: "+err.Error())
		}
		return nil
	}
	advice := "Write long output to a file"
	if mounts(pod, podagent.Path) {
		advice = "To keep all output, run the command with sh -c"
	}
	rotated, err := l.finish(ctx, timeout)
	var cut error
	if l.at.Size >= minCutBytes {
		if runtime := s.cuttingRuntime(ctx, pod); runtime != "" {
			cut = fmt.Errorf("the end of the output may be missing: %s can drop what a program prints just before it exits. %s", runtime, advice)
		}
	}
	switch {
	case err != nil:
		err = fmt.Errorf("the end of the output may be missing: the pod's log can't be read: %w", err)
	case cut != nil && l.at.Partial > 0 && l.at.Size%minCutBytes == 0: // whole output hardly ever ends like that
		err = cut
	case rotated && !l.at.Gap: // a kubelet drops what reaches the old file after it has opened the new, and nothing shows it
		return warn(order, "Kubernetes rotated the log. It was read throughout, but lines printed at that moment can be missing. "+advice)
	case rotated:
		err = errors.New("the output may be incomplete: the program printed more than Kubernetes keeps in a log. " + advice)
	case cut != nil:
		return warn(order, cut.Error())
	default:
		return nil
	}
	return errors.Join(err, warn(order, err.Error()))
}

// finish reads to the end, and reports whether the log was ever rotated.
func (l *podLog) finish(ctx context.Context, timeout time.Duration) (rotated bool, err error) {
	deadline := time.Now().Add(timeout)
	for retry := (backoff.Backoff{Min: 100 * time.Millisecond, Max: quietTimeout}); ; {
		err = l.read(ctx, false, func(bool) bool { return false })
		if rotated = l.at.Gap; err == nil && !l.at.First.IsZero() {
			var head time.Time
			head, err = l.head(ctx)
			rotated = !head.Equal(l.at.First)
		}
		if err == nil || kube.Is(err, http.StatusNotFound, http.StatusForbidden) || time.Now().After(deadline) || !retry.Wait(ctx) {
			return rotated, err
		}
	}
}

// warn writes a line to the standard error of a program that has none of its own.
func warn(order *batch.Job, text string) error {
	stderr, err := order.Printing(work.StderrFile)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintln(stderr, "starling:", text)
	return errors.Join(err, stderr.Close())
}
