package kubernetes

import (
	"context"
	"net/url"
	"strings"
	"time"

	"starling/node/executor/kubernetes/kube"
)

// kueueGroup is where Kueue's kinds are, of a version that its release decides.
const kueueGroup = "/apis/kueue.x-k8s.io"

// workloads are the conditions of those that wait, by the UIDs of their jobs.
type workloads struct {
	waiting map[string]kube.Condition
	read    time.Time
}

// workloadsTTL is how long they are used: jobs are listed at every change of any of them.
const workloadsTTL = 2 * time.Second

// beyondQuota reports whether a workload needs more than its queue has, even when that is empty. Older
// releases of Kueue say so only in the message, which also tells whether another flavor is just in use.
func beyondQuota(c kube.Condition) bool {
	return (c.Reason == "ExceedsMaxQuota" || strings.Contains(c.Message, "> maximum capacity")) && !strings.Contains(c.Message, "unused quota")
}

// queued tells why jobs wait in Kueue's queues, by their UIDs. Where Kueue doesn't say it, the
// queue's name is all that users hear.
func (s *System) queued(ctx context.Context, jobs map[string]kube.Job) map[string]kube.Condition {
	waiting := false
	for _, job := range jobs {
		waiting = waiting || job.Spec.Suspended
	}
	if !waiting {
		return nil
	}
	if last := s.workloads.Load(); last != nil && time.Since(last.read) < workloadsTTL {
		return last.waiting
	}
	var group struct {
		Preferred struct {
			Version string `json:"version"`
		} `json:"preferredVersion"`
	}
	var found struct {
		Items []kube.Workload `json:"items"`
	}
	err := s.api.Get(ctx, kueueGroup, nil, &group)
	if err == nil {
		err = s.api.Get(ctx, s.api.Path(kueueGroup+"/"+url.PathEscape(group.Preferred.Version), "workloads"), nil, &found)
	}
	if err != nil {
		s.Logger.Debug("Kueue doesn't say why jobs wait", "error", err)
		return nil
	}
	reasons := map[string]kube.Condition{}
	for _, w := range found.Items {
		c := w.Status.Conditions.Find("QuotaReserved")
		if c.Status != "False" {
			continue
		}
		for _, owner := range w.Metadata.Owners {
			reasons[owner.UID] = c
		}
	}
	s.workloads.Store(&workloads{reasons, time.Now()})
	return reasons
}
