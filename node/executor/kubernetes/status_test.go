package kubernetes

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/node/executor"
	"starling/node/executor/batch"
	"starling/node/executor/container"
	"starling/node/executor/kubernetes/kube"
	"starling/node/executor/work"
)

// read reads an object as the cluster writes it.
func read[T any](t *testing.T, text string) (object T) {
	t.Helper()
	require.NoError(t, json.Unmarshal([]byte(text), &object), text)
	return object
}

func TestUsersHearInPlainWordsWhyAJobWaits(t *testing.T) {
	now := time.Date(2026, 8, 14, 10, 0, 0, 0, time.UTC)
	waiting := func(since, reason, message string) string {
		return `{"status":{"startTime":"` + since + `","containerStatuses":[{"name":"main","state":{"waiting":{"reason":"` + reason + `","message":"` + message + `"}}}]}}`
	}
	const early, late = "2026-08-14T09:59:00Z", "2026-08-14T09:00:00Z"
	for name, c := range map[string]struct {
		job, pod, warning string
		want              batch.Status
	}{
		"no machine": {
			pod:  `{"status":{"conditions":[{"type":"PodScheduled","status":"False","reason":"Unschedulable","message":"0/3 nodes are available: 3 Insufficient cpu. preemption: 0/3 nodes are available: 3 No preemption victims found for incoming pod."}]}}`,
			want: batch.Status{Reason: "no machine in the cluster can run it now: 0/3 nodes are available: 3 Insufficient cpu"},
		},
		"bad image":       {pod: waiting(early, "InvalidImageName", "A:B"), want: batch.Status{Reason: "the image can't be pulled: A:B", Hopeless: true}},
		"image not there": {pod: waiting(early, "ErrImagePull", "not found"), want: batch.Status{Reason: "the image can't be pulled, and will be retried: not found"}},
		"image for long":  {pod: waiting(late, "ImagePullBackOff", "not found"), want: batch.Status{Reason: "the image can't be pulled after trying for 10m: not found", Hopeless: true}},
		"root":            {pod: waiting(early, "CreateContainerConfigError", "container has runAsNonRoot and image will run as root"), want: batch.Status{Reason: "its container can't be created: container has runAsNonRoot and image will run as root", Hopeless: true}},
		"slow volume":     {pod: waiting(early, "ContainerCreating", ""), warning: "FailedMount: timed out", want: batch.Status{Reason: "its container is being created; the last problem was FailedMount: timed out"}},
		"quota":           {warning: "FailedCreate: exceeded quota: team", want: batch.Status{Reason: "the cluster doesn't admit its pod: FailedCreate: exceeded quota: team"}},
		"security":        {warning: `FailedCreate: violates PodSecurity "restricted"`, want: batch.Status{Reason: `the cluster doesn't admit its pod: FailedCreate: violates PodSecurity "restricted"`, Hopeless: true}},
		"suspended":       {job: `"suspend":true`, want: batch.Status{Reason: "somebody has suspended the job"}},
		"on a machine that is gone": {
			pod:  `{"metadata":{"deletionTimestamp":"2026-08-14T09:55:00Z"},"status":{"phase":"Running","containerStatuses":[{"name":"main","state":{"running":{"startedAt":"2026-08-14T09:00:00Z"}}}]}}`,
			want: batch.Status{Phase: batch.Ended},
		},
		"running": {
			pod:  `{"status":{"containerStatuses":[{"name":"main","state":{"running":{"startedAt":"2026-08-14T09:59:00Z"}}}]}}`,
			want: batch.Status{Phase: batch.Running, Start: now.Add(-time.Minute)},
		},
	} {
		t.Run(name, func(t *testing.T) {
			job := read[kube.Job](t, `{"metadata":{"name":"j"},"spec":{`+c.job+`}}`)
			its := judge{now: now, pulling: 10 * time.Minute, pods: map[string]kube.Pod{}, warnings: map[string]string{"j": c.warning, "p": c.warning}}
			if c.pod != "" {
				pod := read[kube.Pod](t, c.pod)
				pod.Metadata.Name = "p"
				its.pods["j"] = pod
			}
			assert.Equal(t, c.want, its.status(&job))
		})
	}
	queued := read[kube.Job](t, `{"metadata":{"name":"j","uid":"u","labels":{"kueue.x-k8s.io/queue-name":"astro"}},"spec":{"suspend":true}}`)
	its := judge{queued: map[string]kube.Condition{"u": {Message: "insufficient quota for cpu"}}}
	assert.Equal(t, "it is waiting in the queue astro: insufficient quota for cpu", its.status(&queued).Reason)
}

func TestAJobHasEndedWhenTheClusterSaysSo(t *testing.T) {
	for text, ended := range map[string]bool{
		`{"type":"Complete","status":"True"}`:           true,
		`{"type":"Failed","status":"True"}`:             true,
		`{"type":"FailureTarget","status":"True"}`:      false,
		`{"type":"SuccessCriteriaMet","status":"True"}`: false,
		`{"type":"Failed","status":"False"}`:            false,
	} {
		job := read[kube.Job](t, `{"status":{"conditions":[`+text+`]}}`)
		assert.Equal(t, ended, job.Ended(), text)
	}
}

// order is a job with 2 GiB of memory and 5 GiB of storage.
func order() *batch.Job {
	d := &despatch.Despatch{Resources: despatch.Capacity{Cores: 2, Memory: 2, Storage: 5}, Session: despatch.SessionRef{UUID: "s"}}
	return &batch.Job{Name: "j", Attempt: &work.Attempt{Area: &work.Area{}, Despatch: d, State: &work.State{}}, Grace: 30 * time.Second}
}

func TestEndingsAreJudgedRight(t *testing.T) {
	const complete, failed = `{"type":"Complete","status":"True"}`, `{"type":"Failed","status":"True","reason":"BackoffLimitExceeded"}`
	ended := func(container, more string) string {
		return `{"spec":{"nodeName":"n1"},"status":{` + more + `"containerStatuses":[{"name":"main","state":{"terminated":{` + container + `}}}]}}`
	}
	for name, c := range map[string]struct {
		job, pod string
		exit     int // -1: none
		code     int // of the failure; 0: none
		retry    bool
		says     string
	}{
		"well":                       {job: complete, pod: ended(`"exitCode":0,"reason":"Completed"`, "")},
		"badly":                      {job: failed, pod: ended(`"exitCode":3,"reason":"Error"`, ""), exit: 3},
		"well, and the pod is gone":  {job: complete},
		"badly, and the pod is gone": {job: failed, exit: -1, code: executor.CodeLost, retry: true, says: "deleted"},
		"out of memory":              {job: failed, pod: ended(`"exitCode":137,"reason":"OOMKilled"`, ""), exit: -1, code: 137, says: "2 GiB of memory; book more"},
		"a child out of memory":      {job: complete, pod: ended(`"exitCode":0,"reason":"OOMKilled"`, ""), exit: -1, code: 137, says: "book more"},
		"too much on the disk":       {job: failed, pod: ended(`"exitCode":137,"reason":"Error"`, `"reason":"Evicted","message":"Pod ephemeral local storage usage exceeds the total limit of containers 5Gi.",`), exit: -1, code: executor.CodeSpace, says: "5 GiB of storage; book more"},
		"too much in memory":         {job: failed, pod: ended(`"exitCode":137,"reason":"Error"`, `"reason":"Evicted","message":"Usage of EmptyDir volume \"memory\" exceeds the limit \"2Gi\".",`), exit: -1, code: executor.CodeSpace, says: "book more"},
		"a machine without room":     {job: failed, pod: ended(`"exitCode":137,"reason":"Error"`, `"reason":"Evicted","message":"The node was low on resource: memory.",`), exit: -1, code: executor.CodeLost, retry: true, says: "low on resource"},
		"preempted":                  {job: failed, pod: ended(`"exitCode":143,"reason":"Error"`, `"conditions":[{"type":"DisruptionTarget","status":"True","reason":"PreemptionByScheduler","message":"preempting to accommodate a higher priority pod"}],`), exit: -1, code: executor.CodeLost, retry: true, says: "higher priority"},
		"nobody knows":               {job: failed, pod: ended(`"exitCode":137,"reason":"ContainerStatusUnknown","message":"The container could not be located"`, ""), exit: -1, code: executor.CodeLost, retry: true, says: "could not be located"},
		"not admitted":               {job: failed, pod: `{"spec":{"nodeName":"n1"},"status":{"reason":"UnexpectedAdmissionError","message":"no GPU is healthy"}}`, exit: -1, code: executor.CodeLost, retry: true, says: "no GPU is healthy"},
		"the pod's time is over":     {job: failed, pod: ended(`"exitCode":143,"reason":"Error"`, `"reason":"DeadlineExceeded",`), exit: -1, code: executor.CodeWalltime, says: "time limit"},
		"the job's time is over, and the pod ends": {job: `{"type":"FailureTarget","status":"True","reason":"DeadlineExceeded"}`, pod: ended(`"exitCode":143,"reason":"Error"`, ""), exit: -1, code: executor.CodeWalltime, says: "time limit"},
		"deleted, saves and exits with 0":          {pod: `{"metadata":{"deletionTimestamp":"2026-08-14T09:59:40Z","deletionGracePeriodSeconds":30},` + ended(`"exitCode":0,"finishedAt":"2026-08-14T09:59:12Z"`, "")[1:], exit: -1, code: executor.CodeLost, retry: true, says: "deleted"},
		"deleted, and redated at its end":          {pod: `{"metadata":{"deletionTimestamp":"2026-08-14T09:59:13Z","deletionGracePeriodSeconds":0},` + ended(`"exitCode":0,"finishedAt":"2026-08-14T09:59:12Z"`, "")[1:], exit: -1, code: executor.CodeLost, retry: true, says: "deleted"},
		"deleted after its end":                    {pod: `{"metadata":{"deletionTimestamp":"2026-08-14T09:59:40Z","deletionGracePeriodSeconds":30},` + ended(`"exitCode":0,"finishedAt":"2026-08-14T09:59:05Z"`, "")[1:]},
		"evicted, without containers":              {job: failed, pod: `{"status":{"phase":"Failed","reason":"Evicted","message":"Pod ephemeral local storage usage exceeds the total limit of containers 5Gi. "}}`, exit: -1, code: executor.CodeSpace, says: "book more"},
		"deleted by somebody":                      {pod: `{"metadata":{"deletionTimestamp":"2026-08-14T09:59:00Z"},` + ended(`"exitCode":143,"reason":"Error"`, "")[1:], exit: -1, code: executor.CodeLost, retry: true, says: "deleted"},
		"the job's time is over":                   {job: `{"type":"Failed","status":"True","reason":"DeadlineExceeded"}`, exit: -1, code: executor.CodeWalltime, says: "time limit"},
		"no such program":                          {job: failed, pod: ended(`"exitCode":128,"reason":"StartError","message":"exec: \"x\": stat x: no such file or directory","startedAt":"1970-01-01T00:00:00Z","finishedAt":"2026-08-14T09:00:00Z"`, ""), exit: 127, code: 127, says: "can't be started"},
		"no program":                               {job: failed, pod: ended(`"exitCode":128,"reason":"StartError","message":"exec: \"x\": permission denied"`, ""), exit: 126, code: 126, says: "can't be started"},
	} {
		t.Run(name, func(t *testing.T) {
			job := read[kube.Job](t, `{"status":{"conditions":[`+c.job+`]}}`)
			var pod *kube.Pod
			if c.pod != "" {
				its := read[kube.Pod](t, c.pod)
				pod = &its
			}
			end := endOf(order(), &job, pod)
			if c.exit < 0 {
				assert.Nil(t, end.ExitCode)
			} else if assert.NotNil(t, end.ExitCode) {
				assert.Equal(t, c.exit, *end.ExitCode)
			}
			assert.False(t, !end.Start.IsZero() && end.Start.Year() < 2000, "a container that can't be started began in 1970")
			if c.code == 0 {
				assert.Nil(t, end.Failure)
				return
			}
			require.NotNil(t, end.Failure)
			assert.Equal(t, c.code, end.Failure.Failure.Code)
			assert.Equal(t, c.retry, end.Failure.Failure.Retry)
			assert.Contains(t, end.Failure.Failure.Message, c.says)
		})
	}
}

// withRun gives an order its program.
func withRun(order *batch.Job, program jsontext.Value) *batch.Job {
	order.Run = &despatch.Run{Executable: program}
	return order
}

func must(t *testing.T, program jsontext.Value) *container.Executable {
	t.Helper()
	e, err := container.Parse(program)
	require.NoError(t, err)
	return e
}

func TestAJobThatIsSuspendedWhileItRunsIsLost(t *testing.T) {
	job := read[kube.Job](t, `{"spec":{"suspend":true}}`)
	pod := read[kube.Pod](t, `{"status":{"phase":"Failed","containerStatuses":[{"name":"main","state":{"terminated":{"exitCode":143}}}]}}`)
	assert.True(t, endOf(order(), &job, &pod).Failure.Failure.Retry)
}
