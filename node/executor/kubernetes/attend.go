package kubernetes

import (
	"context"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"starling/node/executor/batch"
	"starling/node/executor/kubernetes/kube"
)

// attend does, whenever something has changed, what a job can't say beforehand: it tries the next
// location of an image, and sets the deadline of a program that has begun.
func (s *System) attend(ctx context.Context, news <-chan struct{}) {
	ticker := time.NewTicker(10 * time.Second) // sidecars are stopped after a while in which nothing changes
	defer ticker.Stop()
	for {
		select {
		case <-news:
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
		pods, err := s.pods.All(ctx)
		if err != nil {
			continue
		}
		jobs, err := s.jobs.All(ctx)
		if err != nil {
			continue
		}
		telling := lastOf(jobs, pods)
		for _, pod := range pods {
			job, known := jobs[pod.Metadata.Labels[labelJob]]
			if !known || !pod.Metadata.Deleted.IsZero() {
				continue
			}
			s.stopSidecars(ctx, &pod)
			if image := nextImage(&pod); image != "" {
				containers := []any{map[string]string{"name": mainContainer, "image": image}}
				s.correct(ctx, s.pods.Path, pod.Metadata.Name, map[string]any{"containers": containers})
			}
			if pod.Metadata.Name != telling[job.Metadata.Name].Metadata.Name {
				continue
			}
			if deadline := deadlineOf(&job, &pod); deadline > 0 && deadline != job.Spec.DeadlineSeconds {
				s.correct(ctx, s.jobs.Path, job.Metadata.Name, map[string]any{"activeDeadlineSeconds": deadline})
			}
		}
	}
}

// correct changes the specification of an object. Where that fails, the next change brings it here
// again.
func (s *System) correct(ctx context.Context, path, name string, spec map[string]any) {
	if err := absent(s.api.Patch(ctx, path+"/"+url.PathEscape(name), map[string]any{"spec": spec})); err != nil && ctx.Err() == nil {
		s.Logger.Warn("an object of the cluster can't be changed", "name", name, "error", err)
	}
}

// nextImage is the location to try after one that has failed; "": there is none, or it hasn't.
func nextImage(pod *kube.Pod) string {
	others := strings.Fields(pod.Metadata.Annotations[noteImages])
	waiting := pod.Container(mainContainer).State.Waiting
	main := slices.IndexFunc(pod.Spec.Containers, func(c kube.Container) bool { return c.Name == mainContainer }) // a sidecar may come first
	if len(others) == 0 || main < 0 || waiting == nil || !slices.Contains([]string{waitPullAgain, waitBadImage}, waiting.Reason) {
		return ""
	}
	now := pod.Spec.Containers[main].Image
	if !strings.Contains(waiting.Message, strconv.Quote(now)) { // it tells of the one before
		return ""
	}
	if next := slices.Index(others, now) + 1; next < len(others) {
		return others[next]
	}
	return ""
}

// deadlineOf is when the cluster is to end a program that has begun, in seconds from when it
// had the job; 0: never, or it hasn't.
func deadlineOf(job *kube.Job, pod *kube.Pod) int64 {
	running := pod.Container(mainContainer).State.Running
	most, err := strconv.ParseInt(job.Metadata.Annotations[noteSeconds], 10, 64)
	if running == nil || err != nil || job.Status.Started.IsZero() {
		return 0
	}
	return max(0, seconds(running.Started.Sub(job.Status.Started))) + most
}

// Extend implements batch.Extender. What attends to the job corrects the deadline.
func (s *System) Extend(ctx context.Context, order *batch.Job) error {
	annotation, deadline := any(nil), any(nil)
	if most := runTime(order); most > 0 {
		annotation, deadline = strconv.FormatInt(most, 10), most+seconds(patience)
	}
	return s.api.Patch(ctx, s.path(order.Name), map[string]any{
		"metadata": map[string]any{"annotations": map[string]any{noteSeconds: annotation}},
		"spec":     map[string]any{"activeDeadlineSeconds": deadline},
	})
}
