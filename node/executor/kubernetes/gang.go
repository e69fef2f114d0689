package kubernetes

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path"
	"runtime"
	"slices"
	"time"

	"starling/node/executor/batch"
	"starling/node/executor/container"
	"starling/node/executor/gang"
	"starling/node/executor/kubernetes/kube"
	"starling/node/executor/podagent"
	"starling/node/executor/work"
)

// A session on several machines is an Indexed Job with a pod for each. Starling's own program, from the claim, is the
// agent in each container. A NetworkPolicy lets these pods reach each other, and keeps other sessions out.

const (
	// noteIndex is the annotation with a pod's index.
	noteIndex = "batch.kubernetes.io/job-completion-index"
	// gangDir is the directory of the attempt that all its pods share, and its name in streamsDir.
	gangDir  = "machines"
	specFile = "spec.json"
)

// withGangAgent has the agent start the program, and leaves in the claim what it needs.
func (s *System) withGangAgent(order *batch.Job, e *container.Executable) error {
	if !s.Machines {
		return errors.New("this site doesn't run jobs on several machines")
	}
	if arch := e.Image.Platform.Complete().Architecture; arch != runtime.GOARCH {
		return fmt.Errorf("this site runs images for %s on several machines, not for %s", runtime.GOARCH, arch)
	}
	g, shared, file := *order.Despatch.Gang, path.Join(streamsDir, gangDir), order.Dir.Join(gangDir, specFile)
	if err := gang.PrepareMeeting(order.Dir.Join(gangDir), g.Machines); err != nil {
		return err
	}
	if _, err := os.Stat(file); err != nil { // else the pods may have read it: an answer was lost
		g.Key = gang.NewKey()
		spec := gang.SpecOf(&g, order.Despatch.Resources, order.Grace)
		spec.Tmp, spec.Pods = "/tmp", &gang.Pods{Count: g.Machines, Meeting: shared}
		if err := errors.Join(spec.Write(file), os.Chmod(file, 0o644)); err != nil { // the image may have a user of its own
			return err
		}
	}
	argv := work.Strings(e.Command)
	if e.Entrypoint != "" {
		argv = append([]string{string(e.Entrypoint)}, argv...)
	}
	e.Command = nil
	for _, word := range gang.Agent(podagent.Path, path.Join(shared, specFile), argv) {
		e.Command = append(e.Command, work.Text(word))
	}
	if e.Entrypoint != "" {
		e.Entrypoint, e.Command = e.Command[0], e.Command[1:]
	}
	return nil
}

// index makes a job one of several pods.
func (s *System) index(job *kube.Job, order *batch.Job) error {
	job.Spec.Mode, job.Spec.Completions, job.Spec.Parallelism = kube.Indexed, order.Despatch.Machines(), order.Despatch.Machines()
	pod := &job.Spec.Template.Spec.PodSpec
	return s.bind(pod, &pod.Containers[0], order.Dir.Join(gangDir), path.Join(streamsDir, gangDir), true)
}

func (s *System) policies() string {
	return s.api.Path("/apis/networking.k8s.io/v1", "networkpolicies")
}

// isolate makes the NetworkPolicy of a job. It comes before the job, so that no pod ever runs without it.
func (s *System) isolate(ctx context.Context, job *kube.Job) error {
	own := map[string]any{"matchLabels": map[string]string{labelJob: job.Metadata.Name}}
	peers := []any{map[string]any{"podSelector": own}}
	err := s.api.Create(ctx, s.policies(), map[string]any{
		"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy",
		"metadata": kube.Metadata{Name: job.Metadata.Name, Labels: map[string]string{labelSession: job.Metadata.Labels[labelSession]}},
		"spec": map[string]any{
			"podSelector": own, "policyTypes": []string{"Ingress", "Egress"},
			"ingress": []any{map[string]any{"from": peers}}, "egress": []any{map[string]any{"to": peers}},
		},
	})
	switch {
	case err == nil || kube.Is(err, http.StatusConflict):
		return nil
	case kube.Is(err, http.StatusForbidden, http.StatusNotFound, http.StatusBadRequest, http.StatusUnprocessableEntity):
		return refusal{fmt.Errorf("the session's machines can't be isolated; the site must let its executor create and delete networkpolicies: %w", err)}
	}
	return errors.Join(err, batch.ErrNotTaken)
}

// removePolicy removes that of a job, if it has one.
func (s *System) removePolicy(ctx context.Context, name string) error {
	if !s.Machines {
		return nil
	}
	if err := s.api.Delete(ctx, s.policies()+"/"+url.PathEscape(name), nil); !kube.Is(err, http.StatusForbidden) { // then none was made
		return absent(err)
	}
	return nil
}

func isIndexed(p kube.Pod) bool { return p.Metadata.Annotations[noteIndex] != "" }

// startOf is when a pod's program began; zero if it hasn't.
func startOf(p kube.Pod) time.Time {
	switch state := p.Container(mainContainer).State; {
	case state.Running != nil:
		return state.Running.Started
	case state.Terminated != nil:
		return state.Terminated.Started
	}
	return time.Time{}
}

func startedLast(pods []kube.Pod) kube.Pod {
	return slices.MaxFunc(pods, func(a, b kube.Pod) int { return startOf(a).Compare(startOf(b)) })
}

// telling returns the pod whose state is that of a job. Several machines wait until the last has started, and run
// until the last has ended.
func telling(job *kube.Job, pods []kube.Pod) (pod kube.Pod, has bool) {
	if len(pods) == 0 {
		return pod, false
	}
	if job.Spec.Mode != kube.Indexed {
		return slices.MaxFunc(pods, older), true
	}
	pods = slices.SortedFunc(slices.Values(pods), older)
	over := func(p kube.Pod) bool { return p.Ended() || p.Container(mainContainer).State.Terminated != nil }
	if !slices.ContainsFunc(pods, over) && !job.Status.Conditions.True(kube.JobFailing) {
		if i := slices.IndexFunc(pods, func(p kube.Pod) bool { return startOf(p).IsZero() }); i >= 0 {
			return pods[i], true
		}
		return startedLast(pods), len(pods) >= job.Spec.Completions
	}
	if i := slices.IndexFunc(pods, func(p kube.Pod) bool { return p.Container(mainContainer).State.Running != nil }); i >= 0 {
		return pods[i], true
	}
	return pods[max(0, slices.IndexFunc(pods, over))], true
}

// deciding returns the pod whose end is that of a job; nil if it is gone. That is machine 0, unless the cluster has
// ended another: machine 0 then only knows that it is missing.
func deciding(pods []kube.Pod) *kube.Pod {
	if len(pods) == 0 {
		return nil
	}
	if !isIndexed(pods[0]) {
		return new(slices.MaxFunc(pods, older))
	}
	first := slices.IndexFunc(pods, func(p kube.Pod) bool { return p.Metadata.Annotations[noteIndex] == "0" })
	ended := slices.IndexFunc(pods, func(p kube.Pod) bool {
		t := p.Container(mainContainer).State.Terminated
		return p.Status.Reason != "" || p.Status.Conditions.True("DisruptionTarget") || t != nil && (t.Reason == "OOMKilled" || t.ExitCode != 0 && p.Metadata.Deleted.IsZero() && p.Metadata.Annotations[noteIndex] != "0")
	})
	switch {
	case first >= 0 && (ended < 0 || succeeded(pods[first])):
		return &pods[first]
	case ended >= 0:
		return &pods[ended]
	}
	return nil
}

func succeeded(p kube.Pod) bool {
	t := p.Container(mainContainer).State.Terminated
	return t != nil && t.ExitCode == 0
}
