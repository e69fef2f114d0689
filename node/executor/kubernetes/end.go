package kubernetes

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"starling/api/despatch"
	"starling/node/executor"
	"starling/node/executor/batch"
	"starling/node/executor/container"
	"starling/node/executor/kubernetes/kube"
	"starling/node/executor/meter"
	"starling/node/executor/work"
)

// End implements batch.System.
func (s *System) End(ctx context.Context, order *batch.Job) (batch.End, error) {
	var job kube.Job
	err := s.api.Get(ctx, s.path(order.Name), nil, &job)
	if kube.Is(err, http.StatusNotFound) {
		return batch.End{Failure: lost("its job was deleted from the cluster")}, nil
	}
	if err != nil {
		return batch.End{}, err
	}
	pods, err := s.podsOf(ctx, order.Name)
	if err != nil {
		return batch.End{}, err
	}
	pod := deciding(pods)
	end := endOf(order, &job, pod)
	if pod != nil && pod.Container(mainContainer).ImageID != "" {
		order.Dir.NoteImage(pod.Container(mainContainer).ImageID)
	}
	for _, p := range pods {
		if !end.Start.IsZero() && startOf(p).After(end.Start) { // waiting for the last pod costs nothing
			end.Start = startOf(p)
		}
	}
	if end.Failure == nil && end.ExitCode != nil && *end.ExitCode != 0 {
		end.Failure = s.complaint(ctx, order, pod, *end.ExitCode)
	}
	end.Usage = meter.Read(string(order.Dir))
	succeeded := end.Failure == nil && end.ExitCode != nil && *end.ExitCode == 0
	switch {
	case succeeded && pod == nil:
		if e, err := container.Parse(order.Run.Executable); err == nil && !s.apart(order, e) {
			end.Failure = work.Failure(executor.CodeResults, false, errors.New("the end of the output may be missing: "+deletedPod))
		}
	case succeeded:
		end.Failure = work.Failure(executor.CodeResults, false, s.finishOutput(ctx, order, pod, logTimeout))
	case pod != nil && startOf(*pod).Unix() > 0:
		_ = s.finishOutput(ctx, order, pod, 0) // it has failed already
	}
	return end, nil
}

// lost is the failure of a program that may do better on another machine.
func lost(why string) *despatch.Completion {
	return work.Failure(executor.CodeLost, true, errors.New("the program was lost: "+why))
}

// endOf judges how a job ended, or was cut off.
func endOf(order *batch.Job, job *kube.Job, pod *kube.Pod) (end batch.End) {
	switch {
	case job.Spec.Suspended:
		end.Failure = lost("the cluster has suspended its job")
		return end
	case job.Status.Conditions.Find(kube.JobFailed).Reason == reasonDeadline, job.Status.Conditions.Find(kube.JobFailing).Reason == reasonDeadline:
		end.Failure = late()
		return end
	case pod == nil && job.Status.Conditions.True(kube.JobComplete):
		end.Start, end.Ended.End, end.ExitCode = job.Status.Started, job.Status.Completed, new(int)
		return end
	case pod == nil:
		end.Failure = lost(deletedPod)
		return end
	}
	if pod.Metadata.Annotations[noteLingered] != "" && pod.Status.Reason == reasonDeadline {
		pod.Status.Reason = ""
	}
	why := strings.TrimSpace(pod.Status.Reason + " " + pod.Status.Message)
	t := pod.Container(mainContainer).State.Terminated
	if t == nil && overLimit(pod) { // older kubelets drop the containers from the status of a pod that they evict
		end.Failure = outOfStorage(order, pod)
		return end
	}
	if t == nil {
		end.Failure = lost(fmt.Sprintf("machine %s didn't report how the program ended: %s", pod.Spec.Node, why))
		return end
	}
	end.Start, end.Ended.End = t.Started, t.Finished
	if t.Started.Unix() <= 0 { // it couldn't be started
		end.Start = t.Finished
	}
	disrupted := pod.Status.Conditions.Find("DisruptionTarget")
	switch {
	case t.Reason == "OOMKilled": // also where it went on without a part of itself
		end.Failure = order.OutOfMemory()
	case overLimit(pod):
		end.Failure = outOfStorage(order, pod)
	case pod.Status.Reason == reasonDeadline:
		end.Failure = late()
	case disrupted.Status == "True":
		end.Failure = lost(fmt.Sprintf("machine %s had to evict the job's pod: %s", pod.Spec.Node, disrupted.Message))
	case pod.Status.Reason != "", t.Reason == "ContainerStatusUnknown":
		end.Failure = lost(fmt.Sprintf("machine %s terminated the job's pod: %s", pod.Spec.Node, strings.TrimSpace(why+" "+t.Message)))
	case interrupted(pod, t):
		end.Failure = lost(deletedPod)
	case t.Reason == "StartError", t.Reason == "ContainerCannotRun":
		code := startCode(t)
		end.ExitCode, end.Failure = &code, work.Failure(code, false, fmt.Errorf("the program can't be started: %s", t.Message))
	default:
		end.ExitCode = &t.ExitCode
	}
	return end
}

// overLimit reports whether a pod was evicted for its own use of storage, and not because its machine had no room.
func overLimit(pod *kube.Pod) bool {
	return pod.Status.Reason == "Evicted" && strings.Contains(pod.Status.Message, "limit")
}

func outOfStorage(order *batch.Job, pod *kube.Pod) *despatch.Completion {
	return work.Failure(executor.CodeSpace, false, fmt.Errorf("the job used more than its %d GiB of storage; book more with --storage (Kubernetes said: %s)", order.Storage()>>30, pod.Status.Message))
}

// interrupted reports whether a pod's deletion ended its program, which may have saved its state and exited with 0.
// When the kubelet confirms a deletion, the pod loses its grace and the time of the request, so nothing shows that the program was first.
func interrupted(pod *kube.Pod, t *kube.Terminated) bool {
	m := pod.Metadata
	endedBefore := m.DeletionGrace > 0 && t.Finished.Before(m.Deleted.Add(-time.Duration(m.DeletionGrace)*time.Second))
	return !m.Deleted.IsZero() && (t.ExitCode != 0 || !endedBefore)
}

const deletedPod = "its pod was deleted from the cluster"

// reasonDeadline is that of a job or a pod that has had its time.
const reasonDeadline = "DeadlineExceeded"

func late() *despatch.Completion {
	return work.Failure(executor.CodeWalltime, false, errors.New("stopped at its time limit by the cluster"))
}

// startCode is the exit status that a shell gives a program that can't be started.
func startCode(t *kube.Terminated) int {
	const notFound, notExecutable = 127, 126
	switch {
	case strings.Contains(t.Message, "no such file"), strings.Contains(t.Message, "not found"):
		return notFound
	case strings.Contains(t.Message, "permission denied"):
		return notExecutable
	}
	return t.ExitCode
}

// maxLine bounds the line that becomes a failure's message.
const maxLine = "1000"

// complaint is the failure of a program by the last line of its standard error, or else of its log; nil if there is none.
func (s *System) complaint(ctx context.Context, order *batch.Job, pod *kube.Pod, code int) *despatch.Completion {
	if line := order.LastLine(); line != "" && mounts(pod, stderrPath) {
		return work.Failure(code, false, errors.New(line))
	}
	log, err := s.api.Read(ctx, s.podPath(pod)+"/log", url.Values{"container": {mainContainer}, "tailLines": {"1"}, "limitBytes": {maxLine}})
	if err != nil {
		return nil
	}
	defer log.Close()
	text, _ := io.ReadAll(log)
	line := strings.ToValidUTF8(strings.TrimSpace(string(text)), "\uFFFD")
	if line == "" {
		return nil
	}
	return work.Failure(code, false, errors.New(line))
}
