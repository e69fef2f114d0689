package kubernetes

import (
	"net/http"
	"os"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/node/executor/kubernetes/kube"
	"starling/node/executor/kubernetes/kubernetestest"
)

// capacities are the cores, GiB of memory and GPUs of a cluster, and what is free of them.
func capacities(t *testing.T, s *System) (all despatch.Capacity, free []despatch.Capacity) {
	t.Helper()
	room, err := s.Room(t.Context())
	require.NoError(t, err)
	for _, level := range room.Expected {
		level.Free.Storage = 0
		free = append(free, level.Free)
	}
	room.Capacity.Storage = 0
	return room.Capacity, free
}

func TestTheRoomIsWhatMachinesHaveAndOthersLeave(t *testing.T) {
	t.Parallel()
	c := kubernetestest.New(t, os.TempDir())
	s := newSystem(t, c)
	_, err := s.Room(t.Context())
	assert.ErrorIs(t, err, errNoRoom)

	const ready = `, conditions: [{type: Ready, status: "True"}]}}`
	c.Add(t, `{kind: Node, metadata: {name: a, labels: {nvidia.com/gpu.product: NVIDIA-A100-SXM4-40GB}}, status: {allocatable: {cpu: 15900m, memory: 64Gi, nvidia.com/gpu: "4"}`+ready)
	c.Add(t, `{kind: Node, metadata: {name: b}, status: {allocatable: {cpu: "8", memory: 33000000Ki}`+ready)
	c.Add(t, `{kind: Node, metadata: {name: closed}, spec: {unschedulable: true}, status: {allocatable: {cpu: "99", memory: 99Gi}`+ready)
	c.Add(t, `{kind: Node, metadata: {name: down}, status: {allocatable: {cpu: "99", memory: 99Gi}}}`)
	pod := func(name, more, cpu string) {
		c.Add(t, `{kind: Pod, metadata: {name: `+name+`, namespace: theirs`+more+`}, spec: {nodeName: a, containers: [{name: x, resources: {requests: {cpu: `+cpu+`, memory: 1Gi}}}]}}`)
	}
	pod("service", "", "500m")
	pod("job", `, ownerReferences: [{kind: Job, name: j, uid: u, apiVersion: batch/v1}]`, `"6"`)
	all, free := capacities(t, s)
	assert.Equal(t, despatch.Capacity{Cores: 23, Memory: 95, GPUs: 4}, all)
	assert.Equal(t, []despatch.Capacity{{Cores: 16, Memory: 93, GPUs: 4}, {Cores: 22, Memory: 94, GPUs: 4}}, free, "now, and when jobs have ended")
	room, err := s.Room(t.Context())
	require.NoError(t, err)
	assert.Equal(t, map[string][]string{despatch.AttributeGPUModel: {"NVIDIA A100 SXM4 40GB"}}, room.Attributes)
	assert.Equal(t, []string{"NVIDIA-A100-SXM4-40GB"}, labelsOf(room.Attributes[despatch.AttributeGPUModel]))

	c.Add(t, `{kind: Pod, metadata: {name: network, namespace: theirs, ownerReferences: [{kind: DaemonSet, name: d, uid: u, apiVersion: apps/v1}]}, `+
		`spec: {nodeName: b, containers: [{name: x, resources: {requests: {cpu: 100m}}}]}}`)
	machines := func() []despatch.Capacity {
		room, err := s.Room(t.Context())
		require.NoError(t, err)
		for i := range room.Machines {
			room.Machines[i].Storage = 0
		}
		return room.Machines
	}
	assert.ElementsMatch(t, []despatch.Capacity{{Cores: 15, Memory: 64, GPUs: 4}, {Cores: 7, Memory: 31}}, machines(), "what each has for one session")
	s.Pod.NodeSelector = map[string]string{"nvidia.com/gpu.product": "NVIDIA-A100-SXM4-40GB"}
	assert.Equal(t, []despatch.Capacity{{Cores: 15, Memory: 64, GPUs: 4}}, machines())

	c.Add(t, `{kind: ResourceQuota, metadata: {name: q}, status: {hard: {requests.cpu: "10", limits.cpu: "12", memory: 40Gi}}}`)
	all, _ = capacities(t, s)
	assert.Equal(t, despatch.Capacity{Cores: 10, Memory: 40, GPUs: 4}, all, "a quota counts before machines")

	s.Capacity, s.Dedicated = despatch.Capacity{Cores: 4}, true
	all, free = capacities(t, s)
	assert.Equal(t, despatch.Capacity{Cores: 4, Memory: 40, GPUs: 4}, all)
	assert.Empty(t, free, "nobody else uses what is dedicated to sessions")
	c.Answer(http.StatusForbidden)
	_, err = s.Room(t.Context())
	assert.ErrorIs(t, err, errNoRoom)
	s.Capacity, s.Dedicated = despatch.Capacity{Cores: 4, Memory: 8}, false
	all, free = capacities(t, s)
	assert.Equal(t, despatch.Capacity{Cores: 4, Memory: 8}, all)
	assert.Equal(t, []despatch.Capacity{all}, free, "nobody knows what others use")
}

func TestOnlyQuotasCountWhoseScopesHaveOurPods(t *testing.T) {
	t.Parallel()
	const class = `scopeSelector: {matchExpressions: [{scopeName: PriorityClass, operator: `
	for spec, cores := range map[string]int64{
		`scopes: [Terminating]`:                   48,
		`scopes: [NotTerminating, NotBestEffort]`: 2,
		class + `In, values: [high]}]}`:           48,
		class + `In, values: [low]}]}`:            2,
		class + `NotIn, values: [low]}]}`:         48,
		class + `Exists}]}`:                       2,
		class + `DoesNotExist}]}`:                 48,
	} {
		c := kubernetestest.New(t, os.TempDir())
		c.Add(t, `{kind: ResourceQuota, metadata: {name: all}, status: {hard: {cpu: "48", memory: 96Gi}}}`)
		c.Add(t, `{kind: ResourceQuota, metadata: {name: some}, spec: {`+spec+`}, status: {hard: {cpu: "2"}}}`)
		all, _ := capacities(t, newSystem(t, c, func(o *Options) { o.Pod = read[kube.TemplateSpec](t, `{"priorityClassName":"low"}`) }))
		assert.Equal(t, cores, all.Cores, spec)
	}
}
