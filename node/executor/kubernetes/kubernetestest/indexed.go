package kubernetestest

import (
	"context"
	"slices"
	"strconv"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"
	batch "k8s.io/api/batch/v1"
	core "k8s.io/api/core/v1"
	networking "k8s.io/api/networking/v1"
	"k8s.io/apimachinery/pkg/labels"
)

const policies = "networkpolicies"

// setDefaults fills in what an API server adds to a job of one pod.
func setDefaults(made object) {
	if job, is := made.(*batch.Job); is && job.Spec.CompletionMode == nil {
		job.Spec.CompletionMode = new(batch.NonIndexedCompletion)
		job.Spec.Completions, job.Spec.Parallelism = new(int32(1)), new(int32(1))
	}
}

func isIndexed(job *batch.Job) bool {
	return job.Spec.CompletionMode != nil && *job.Spec.CompletionMode == batch.IndexedCompletion
}

// reconcileIndexed is reconcile for an Indexed Job without retries: its first failure deletes the pods that still run.
// It returns how the job has ended, if it has.
func (c *Cluster) reconcileIndexed(job *batch.Job, its []*core.Pod) (end batch.JobConditionType) {
	count := func(phase core.PodPhase) int {
		return len(slices.DeleteFunc(slices.Clone(its), func(p *core.Pod) bool { return p.Status.Phase != phase }))
	}
	switch wanted := int(*job.Spec.Completions); {
	case job.Status.Active == 0:
		for index := range wanted {
			one := job.DeepCopy()
			pod := &one.Spec.Template
			pod.Annotations = labels.Merge(pod.Annotations, labels.Set{batch.JobCompletionIndexAnnotation: strconv.Itoa(index)})
			pod.Spec.Containers[0].Env = append(pod.Spec.Containers[0].Env, core.EnvVar{Name: "JOB_COMPLETION_INDEX", Value: strconv.Itoa(index)})
			c.makePod(one)
		}
	case count(core.PodSucceeded) == wanted:
		return batch.JobComplete
	case count(core.PodFailed) > 0 || len(its) < wanted:
		if count(core.PodFailed)+count(core.PodSucceeded) == len(its) {
			return batch.JobFailed
		}
		for _, pod := range its {
			if pod.Status.Phase != core.PodFailed && pod.Status.Phase != core.PodSucceeded {
				c.deletePod(pod.Name, -1)
			}
		}
	}
	return ""
}

// networkOf is the network of a pod's container. It has none, unless a NetworkPolicy lets the pods that it selects
// reach each other: these share one.
func (c *Cluster) networkOf(ctx context.Context, pod *core.Pod) (container.NetworkMode, error) {
	selects := func(peers []networking.NetworkPolicyPeer) bool {
		return len(peers) == 1 && peers[0].PodSelector != nil && labels.SelectorFromSet(peers[0].PodSelector.MatchLabels).Matches(labels.Set(pod.Labels))
	}
	all, _, _ := c.store.all(policies)
	for _, o := range all {
		spec := o.(*networking.NetworkPolicy).Spec
		if !selects([]networking.NetworkPolicyPeer{{PodSelector: &spec.PodSelector}}) ||
			len(spec.Ingress) != 1 || !selects(spec.Ingress[0].From) || len(spec.Egress) != 1 || !selects(spec.Egress[0].To) {
			continue
		}
		name := "kubernetestest-" + string(o.GetUID())
		c.networking.Lock()
		defer c.networking.Unlock()
		if !slices.Contains(c.networks, name) {
			if _, err := c.engine.NetworkCreate(ctx, name, client.NetworkCreateOptions{Internal: true}); err != nil {
				return "", err
			}
			c.networks = append(c.networks, name)
		}
		return container.NetworkMode(name), nil
	}
	return "none", nil
}

// removeNetworks is for when no container is left.
func (c *Cluster) removeNetworks() {
	for _, name := range c.networks {
		_, _ = c.engine.NetworkRemove(context.Background(), name, client.NetworkRemoveOptions{})
	}
}
