package kubernetes

import (
	"encoding/json/v2"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/node/executor/kubernetes/kube"
	"starling/node/executor/kubernetes/kubernetestest"
)

func TestPromise26ACordonedMachineIsExpectedBack(t *testing.T) {
	t.Parallel()
	c := kubernetestest.New(t, os.TempDir())
	add := func(name, spec, cores, ready string) {
		c.Add(t, `{kind: Node, metadata: {name: `+name+`}, spec: {`+spec+`}, status: {allocatable: {cpu: "`+cores+`", memory: 8Gi}, `+
			`conditions: [{type: Ready, status: "`+ready+`"}]}}`)
	}
	add("small", "", "4", "True")
	add("cordoned", "unschedulable: true, taints: [{key: node.kubernetes.io/unschedulable, effect: NoSchedule}]", "16", "True")
	add("down", "taints: [{key: node.kubernetes.io/unreachable, effect: NoExecute}]", "32", "Unknown")
	add("theirs", "taints: [{key: team, effect: NoSchedule}]", "64", "Unknown")
	room, err := newSystem(t, c).Room(t.Context())
	require.NoError(t, err)
	var away []int64
	for _, size := range room.Away {
		away = append(away, size.Cores)
	}
	assert.ElementsMatch(t, []int64{16, 32}, away)
	assert.EqualValues(t, 4, room.Capacity.Cores)
}

func TestPromise28AVolumeThatCannotBePreparedIsWaitedFor(t *testing.T) {
	j := judge{now: time.Now(), pulling: time.Minute}
	pod := &kube.Pod{Status: kube.PodStatus{Started: j.now}}
	assert.False(t, j.starting(pod, waitBadConfig, `failed to prepare subPath for volumeMount "claim" of container "main"`).Hopeless)
}

func TestTheNextImageIsTriedBehindASidecar(t *testing.T) {
	var pod kube.Pod
	require.NoError(t, json.Unmarshal([]byte(`{"metadata": {"annotations": {"starling/other-images": "b"}},
		"spec": {"containers": [{"name": "proxy", "image": "mesh"}, {"name": "main", "image": "a"}]},
		"status": {"containerStatuses": [{"name": "main", "state": {"waiting": {"reason": "ImagePullBackOff", "message": "\"a\""}}}]}}`), &pod))
	assert.Equal(t, "b", nextImage(&pod))
}

func TestALateCancelKeepsThePodOfAProgramThatHasSucceeded(t *testing.T) {
	t.Parallel()
	c := kubernetestest.New(t, os.TempDir())
	c.Add(t, `{kind: Pod, metadata: {name: p, namespace: starling, labels: {starling/job: j}}, spec: {nodeName: elsewhere}, `+
		`status: {phase: Succeeded, containerStatuses: [{name: main, state: {terminated: {exitCode: 0}}}]}}`)
	s := newSystem(t, c)
	require.NoError(t, s.Cancel(t.Context(), "j", time.Minute))
	pod, err := s.podOf(t.Context(), "j")
	require.NoError(t, err)
	require.NotNil(t, pod)
	assert.Zero(t, pod.Metadata.Deleted)
}
