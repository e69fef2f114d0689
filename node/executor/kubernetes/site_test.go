package kubernetes

import (
	"encoding/json/v2"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/node/executor/batch"
	"starling/node/executor/kubernetes/kubernetestest"
)

// scripted is a container that runs a script.
func scripted(script string) []byte {
	return containing(map[string]any{"image": map[string]any{"locations": []string{kubernetestest.Processes}}}, "/bin/sh", "-c", script)
}

func TestOnlyMachinesCountThatTakeOurPods(t *testing.T) {
	t.Parallel()
	c := kubernetestest.New(t, os.TempDir())
	node := func(name, taint, has string) {
		c.Add(t, `{kind: Node, metadata: {name: `+name+`}, spec: {taints: [`+taint+`]}, status: {allocatable: {memory: 8Gi, `+has+`}, conditions: [{type: Ready, status: "True"}]}}`)
	}
	node("worker", `{key: spot, effect: PreferNoSchedule}`, `cpu: "8"`)
	node("master", `{key: node-role.kubernetes.io/control-plane, effect: NoSchedule}`, `cpu: "32"`)
	node("gpus", `{key: nvidia.com/gpu, value: present, effect: NoSchedule}`, `cpu: "16", nvidia.com/gpu: "4"`)
	c.Add(t, `{kind: Pod, metadata: {name: etcd, namespace: theirs}, spec: {nodeName: master, containers: [{name: x, resources: {requests: {cpu: "2"}}}]}}`)
	all, free := capacities(t, newSystem(t, c))
	assert.Equal(t, despatch.Capacity{Cores: 8, Memory: 8}, all)
	assert.Equal(t, all, free[0], "pods on other machines take nothing")

	s := newSystem(t, c, func(o *Options) {
		require.NoError(t, json.Unmarshal([]byte(`{"tolerations": [{"key": "nvidia.com/gpu", "operator": "Exists"}]}`), &o.Pod))
	})
	all, _ = capacities(t, s)
	assert.Equal(t, despatch.Capacity{Cores: 24, Memory: 16, GPUs: 4}, all)
	c.Add(t, `{kind: ResourceQuota, metadata: {name: q}, status: {hard: {cpu: "10", memory: 12Gi}}}`)
	all, _ = capacities(t, s)
	assert.Equal(t, despatch.Capacity{Cores: 10, Memory: 12, GPUs: 4}, all, "what a quota doesn't name it doesn't limit")
	c.Add(t, `{kind: ResourceQuota, metadata: {name: g}, status: {hard: {requests.nvidia.com/gpu: "0"}}}`)
	all, _ = capacities(t, s)
	assert.Zero(t, all.GPUs)
}

func TestPodsKeepToALimitRange(t *testing.T) {
	t.Parallel()
	for _, limits := range []string{
		`min: {ephemeral-storage: 100Mi}`, `maxLimitRequestRatio: {ephemeral-storage: "3"}`, `max: {ephemeral-storage: 500Mi}, maxLimitRequestRatio: {ephemeral-storage: "1"}`,
	} {
		c := kubernetestest.New(t, os.TempDir())
		c.Add(t, `{kind: LimitRange, metadata: {name: l}, spec: {limits: [{type: Container, `+limits+`}, {type: Pod, max: {cpu: "4"}}]}}`)
		s := newSystem(t, c, func(o *Options) { o.Capacity = despatch.Capacity{Cores: 64, Memory: 64} })
		submitted(t, s, "a", scripted("true"))
		status := becomes(t, s, "a", func(s batch.Status) bool { return s.Phase == batch.Ended || s.Hopeless })
		assert.Empty(t, status.Reason, limits)
		room, err := s.Room(t.Context())
		require.NoError(t, err)
		require.Len(t, room.Machines, 1)
		assert.EqualValues(t, 4, room.Machines[0].Cores)
	}
}

func TestASidecarKeepsNoSessionRunning(t *testing.T) {
	t.Parallel()
	c := kubernetestest.New(t, os.TempDir())
	c.Mesh()
	s := newSystem(t, c)
	watching(t, s)
	order := submitted(t, s, "a", scripted("true"))
	becomes(t, s, "a", in(batch.Ended))
	require.Eventually(t, func() bool { return len(c.Job("a").Status.Conditions) > 0 }, testPatience, 5*time.Millisecond, "the sidecar is stopped")
	end, err := s.End(t.Context(), order)
	require.NoError(t, err)
	assert.Nil(t, end.Failure)
	assert.Equal(t, new(int), end.ExitCode)

	without := newSystem(t, c, func(o *Options) {
		o.Annotations, o.Labels = map[string]string{"sidecar.istio.io/inject": "false"}, map[string]string{"team": "astro"}
	})
	submitted(t, without, "b", scripted("exit 3"))
	becomes(t, without, "b", in(batch.Ended))
	pod, err := without.podOf(t.Context(), "b")
	require.NoError(t, err)
	assert.Len(t, pod.Spec.Containers, 1)
	assert.Equal(t, "astro", pod.Metadata.Labels["team"])
}

func TestWhatTheClusterNeverAdmitsFailsAtOnce(t *testing.T) {
	t.Parallel()
	c := kubernetestest.New(t, os.TempDir())
	s := newSystem(t, c, func(o *Options) { o.Queue = "astro" })
	const (
		tooLarge = "couldn't assign flavors to pod set main: insufficient quota for cpu in flavor a, previously considered podsets requests (0) + current podset request (9) > maximum capacity (8)"
		inUse    = "insufficient unused quota for cpu in flavor b, 2 more needed"
	)
	var order *batch.Job
	for name, w := range map[string]struct {
		reason, message string
		hopeless        bool
	}{"new": {"ExceedsMaxQuota", tooLarge, true}, "old": {"Pending", tooLarge, true}, "either": {"ExceedsMaxQuota", tooLarge + ", " + inUse, false}} {
		order = submitted(t, s, name, scripted("true"))
		c.Add(t, `{kind: Workload, apiVersion: kueue.x-k8s.io/v1beta2, metadata: {name: `+name+`, namespace: starling, ownerReferences: [{kind: Job, uid: "`+string(c.Job(name).UID)+`"}]},`+
			`status: {conditions: [{type: QuotaReserved, status: "False", reason: `+w.reason+`, message: "`+w.message+`"}]}}`)
		assert.Equal(t, w.hopeless, becomes(t, s, name, says("maximum capacity")).Hopeless, name)
	}
	c.Deny("images must come from registry.example.org")
	order.Name = "denied"
	err := s.Submit(t.Context(), order)
	assert.ErrorIs(t, err, batch.ErrRefused)
	assert.ErrorContains(t, err, "images must come from")

	c.Deny("")
	c.Forbid(`admission webhook "policy.example.org" denied the request: no`)
	direct := newSystem(t, c)
	submitted(t, direct, "pod", scripted("true"))
	assert.True(t, becomes(t, direct, "pod", says("denied the request")).Hopeless)
}

func TestAJobForKueueNamesEphemeralStorageOnlyUnderALimitRange(t *testing.T) {
	t.Parallel()
	s := newSystem(t, kubernetestest.New(t, os.TempDir()), func(o *Options) { o.Queue = "astro" })
	assert.NotContains(t, s.resources(order()).Requests, ephemeral)
	assert.NotContains(t, s.resources(order()).Limits, ephemeral)
	s.bounds.Store(&bounds{maxDisk: 1 << 40})
	assert.Contains(t, s.resources(order()).Limits, ephemeral)
}

func TestAContainerCannotChooseItsGPUs(t *testing.T) {
	t.Parallel()
	s := newSystem(t, kubernetestest.New(t, os.TempDir()))
	greedy := containing(map[string]any{"environment": map[string]string{"NVIDIA_VISIBLE_DEVICES": "all"}}, "x")
	for gpus, want := range map[int64][]string{0: {"void"}, 1: nil} {
		job := withRun(order(), greedy)
		job.Despatch.Resources.GPUs = gpus
		pod, err := s.pod(job, must(t, greedy), "image")
		require.NoError(t, err)
		var got []string
		for _, v := range pod.Containers[0].Env {
			if v.Name == "NVIDIA_VISIBLE_DEVICES" {
				got = append(got, v.Value)
			}
		}
		assert.Equal(t, want, got)
	}
}
