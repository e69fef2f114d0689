package kubernetes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"starling/api/despatch"
	"starling/node/executor/batch"
	"starling/node/executor/kubernetes/kube"
)

// turnover is when the jobs of others are expected to have ended: no cluster tells it.
const turnover = time.Hour

// errNoRoom says what to do where nothing tells how much room there is.
var errNoRoom = errors.New("the cluster's capacity for jobs is unknown: set executor.kubernetes.capacity, give the namespace a quota of CPU and memory, or let the service account list nodes and pods")

// Room implements batch.System: the quota of the namespace or else all machines, and of that
// what the configuration allows. Others use it, too, unless it is dedicated to sessions.
func (s *System) Room(ctx context.Context) (batch.Room, error) {
	nodes, _, err := kube.List[kube.Node](ctx, s.api, kube.Core+"/nodes", nil)
	if err != nil && !kube.Is(err, http.StatusForbidden) {
		return batch.Room{}, err
	}
	quotas, _, err := kube.List[kube.Quota](ctx, s.api, s.api.Path(kube.Core, "resourcequotas"), nil)
	if err != nil && !kube.Is(err, http.StatusForbidden) {
		return batch.Room{}, err
	}
	bounds, err := s.readBounds(ctx)
	if err != nil {
		return batch.Room{}, err
	}
	away := slices.DeleteFunc(slices.Clone(nodes), func(n kube.Node) bool { return !s.isOutOfService(n) })
	nodes = slices.DeleteFunc(nodes, func(n kube.Node) bool { return !s.takesOurPods(n) })
	all, where := s.allowed(quotas, nodes), s.pods.Path
	if all == (amount{}) {
		all, where = s.allocatable(nodes), kube.Core+"/pods"
	}
	told := all != (amount{})
	if !told {
		all = amount{float64(s.Capacity.Cores), float64(s.Capacity.Memory), float64(s.Capacity.GPUs)}
	}
	room := batch.Room{Capacity: s.capacity(all), Machines: s.machines(nodes, nil, bounds, all), Attributes: s.attributes(nodes)}
	if room.Capacity.Cores == 0 || room.Capacity.Memory == 0 {
		return batch.Room{}, errNoRoom
	}
	if len(away) > 0 {
		room.Away = s.machines(away, nil, bounds, all)
	}
	if s.Dedicated {
		return room, nil
	}
	now := time.Now().UTC()
	room.Expected = []despatch.Level{{From: now, Free: room.Capacity}}
	if !told {
		return room, nil
	}
	pods, _, err := kube.List[kube.Pod](ctx, s.api, where, url.Values{"fieldSelector": {"status.phase!=Succeeded,status.phase!=Failed"}})
	if kube.Is(err, http.StatusForbidden) {
		return room, nil
	}
	if err != nil {
		return room, fmt.Errorf("determine the cluster's usage by other workloads: %w", err)
	}
	room.Machines = s.machines(nodes, pods, bounds, all)
	if where != s.pods.Path { // a quota counts pods wherever they are
		ours := map[string]bool{"": true}
		for _, n := range nodes {
			ours[n.Metadata.Name] = true
		}
		pods = slices.DeleteFunc(pods, func(p kube.Pod) bool { return !ours[p.Spec.Node] })
	}
	passing, staying := s.others(pods)
	room.Expected = []despatch.Level{
		{From: now, Free: s.capacity(all.minus(staying).minus(passing))},
		{From: now.Add(turnover), Free: s.capacity(all.minus(staying))},
	}
	return room, nil
}

// allocatable is what the machines have for pods that take new ones.
func (s *System) allocatable(nodes []kube.Node) (sum amount) {
	for _, n := range nodes {
		sum = sum.plus(s.amountOf(n.Status.Allocatable).whole()) // no session has parts of two
	}
	return sum
}

// takesOurPods reports whether the scheduler would put a session on a machine.
func (s *System) takesOurPods(n kube.Node) bool {
	for label, value := range s.Pod.NodeSelector {
		if n.Metadata.Labels[label] != value {
			return false
		}
	}
	return !n.Spec.Closed && n.Status.Conditions.True("Ready") && !slices.ContainsFunc(n.Spec.Taints, func(t kube.Taint) bool { return t.Repels(s.tolerations) })
}

// isOutOfService reports whether a machine would take our pods if it weren't cordoned or unhealthy.
func (s *System) isOutOfService(n kube.Node) bool {
	well := n
	well.Spec.Closed, well.Status.Conditions = false, kube.Conditions{{Type: "Ready", Status: "True"}}
	well.Spec.Taints = slices.DeleteFunc(slices.Clone(n.Spec.Taints), func(t kube.Taint) bool { return strings.HasPrefix(t.Key, "node.kubernetes.io/") })
	return s.takesOurPods(well) && !s.takesOurPods(n)
}

// machines are the sizes of those that sessions may go to, less what the pods of daemon sets have:
// each machine has one of every set, which never makes room. A limit range may make them smaller.
func (s *System) machines(nodes []kube.Node, pods []kube.Pod, b *bounds, whole amount) (all []despatch.Capacity) {
	daemons := map[string]amount{}
	for _, p := range pods {
		if slices.ContainsFunc(p.Metadata.Owners, func(o kube.Owner) bool { return o.Kind == "DaemonSet" }) {
			daemons[p.Spec.Node] = daemons[p.Spec.Node].plus(s.requested(p))
		}
	}
	var sizes []amount
	for _, n := range nodes {
		sizes = append(sizes, s.amountOf(n.Status.Allocatable).minus(daemons[n.Metadata.Name]))
	}
	if len(nodes) == 0 && b.most != (amount{}) {
		sizes = []amount{whole}
	}
	for _, size := range sizes {
		most := b.most.within(size)
		all = append(all, s.capacity(amount{min(size.cores, most.cores), min(size.memory, most.memory), min(size.gpus, most.gpus)}))
	}
	return all
}

// allowed is what quotas allow our pods; nothing where they don't limit both cores and memory.
// GPUs that they don't limit are those of the machines, or of the configuration.
func (s *System) allowed(quotas []kube.Quota, nodes []kube.Node) amount {
	least := kube.Resources{}
	class := strings.Trim(string(s.Pod.More["priorityClassName"]), `"`) // a DNS name has no escapes
	for _, q := range quotas {
		if !q.Spec.Counts(class) {
			continue
		}
		for name, hard := range q.Status.Hard {
			name = strings.TrimPrefix(strings.TrimPrefix(name, "requests."), "limits.")
			if before, has := least[name]; !has || hard.Value() < before.Value() {
				least[name] = hard
			}
		}
	}
	if least["cpu"] == "" || least["memory"] == "" {
		return amount{}
	}
	all := s.amountOf(least)
	if least[s.GPU] == "" {
		all.gpus = cmp.Or(s.allocatable(nodes).gpus, float64(s.Capacity.GPUs))
	}
	return all
}

// others is what pods have that aren't sessions: those of jobs, and those that stay.
func (s *System) others(pods []kube.Pod) (passing, staying amount) {
	for _, p := range pods {
		if p.Metadata.Labels[labelSession] != "" && p.Metadata.Namespace == s.api.Namespace {
			continue
		}
		sum := &staying
		if p.Spec.DeadlineSeconds > 0 || slices.ContainsFunc(p.Metadata.Owners, func(o kube.Owner) bool { return o.Kind == "Job" }) {
			sum = &passing
		}
		*sum = sum.plus(s.requested(p))
	}
	return passing, staying
}

// requested is what a pod has of its machine.
func (s *System) requested(p kube.Pod) (sum amount) {
	for _, c := range p.Spec.Containers {
		sum = sum.plus(s.amountOf(c.Resources.Requests))
	}
	return sum
}

// attributes are what requests can ask of the machines: the models of their GPUs.
func (s *System) attributes(nodes []kube.Node) map[string][]string {
	var models []string
	for _, n := range nodes {
		if label := n.Metadata.Labels[s.GPULabel]; label != "" {
			models = append(models, strings.ReplaceAll(label, "-", " "))
		}
	}
	if len(models) == 0 {
		return nil
	}
	slices.Sort(models)
	return map[string][]string{despatch.AttributeGPUModel: slices.Compact(models)}
}

// labelsOf are the values of the nodes' label for models as attributes has them: labels have no
// spaces.
func labelsOf(models []string) []string {
	labels := make([]string, len(models))
	for n, model := range models {
		labels[n] = strings.ReplaceAll(model, " ", "-")
	}
	return labels
}
