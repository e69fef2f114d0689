package kubernetes

import (
	"context"
	"slices"
	"time"

	"starling/node/executor/kubernetes/kube"
)

// A service mesh adds a container to every pod. Unless that is one of Kubernetes' own sidecars, it
// goes on when the program has ended, and so does the pod.

// noteLingered marks a pod whose deadline was set to end such containers, not the program.
const noteLingered = "starling/sidecars-stopped"

// lingers reports whether only others' containers keep a pod from ending. After a failure they get
// the pod's grace first: the kubelet may be evicting it, and says so only when all have stopped.
func lingers(pod *kube.Pod, now time.Time) bool {
	main := pod.Container(mainContainer).State.Terminated
	if main == nil || pod.Ended() || !slices.ContainsFunc(pod.Status.Containers, func(c kube.ContainerStatus) bool { return c.State.Terminated == nil }) {
		return false
	}
	return main.ExitCode == 0 || now.Sub(main.Finished) > time.Duration(pod.Spec.GraceSeconds+1)*time.Second
}

// stopSidecars ends a pod that lingers, so that it frees its machine and keeps its log.
func (s *System) stopSidecars(ctx context.Context, pod *kube.Pod) {
	if !lingers(pod, time.Now()) || pod.Spec.DeadlineSeconds == 1 {
		return
	}
	err := absent(s.api.Patch(ctx, s.podPath(pod), map[string]any{
		"metadata": map[string]any{"annotations": map[string]any{noteLingered: "true"}},
		"spec":     map[string]any{"activeDeadlineSeconds": 1},
	}))
	if err != nil && ctx.Err() == nil {
		s.Logger.Warn("the sidecars of a program that has ended can't be stopped", "pod", pod.Metadata.Name, "error", err)
	}
}
