package kubernetes

import (
	"context"
	"encoding/json/v2"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/node/executor"
	"starling/node/executor/executortest"
	"starling/node/executor/kubernetes/kube"
	"starling/node/executor/kubernetes/kubernetestest"
	"starling/node/executor/work"
)

func TestSeveralMachinesAreAnIndexedJob(t *testing.T) {
	t.Parallel()
	needEngine(t)
	c := kubernetestest.New(t, os.TempDir())
	b := newBackend(t, newSystem(t, c, withAgent, func(o *Options) { o.Machines = true }), t.TempDir())
	defer b.Close()

	run := func(ctx context.Context, name, script string) (despatch.Completion, string) {
		d := executortest.Despatch(name, containing(nil, "/bin/sh", "-c", script))
		d.Gang, d.WalltimeSeconds = &despatch.Gang{Machines: 2}, 3600
		done, err := b.Run(ctx, d, func(despatch.Update) {})
		require.NoError(t, err)
		dir, _ := b.DirOf(d.Session.UUID, d.Attempt)
		out, _ := os.ReadFile(dir.Join(work.StdoutFile))
		b.Settle(d)
		require.Eventually(t, func() bool { return len(c.Left()) == 0 }, 3*testPatience, 10*time.Millisecond, "nothing is left")
		return done, string(out)
	}
	done, out := run(t.Context(), "all", `echo $STARLING_RANK of $STARLING_MACHINES`)
	assert.Equal(t, despatch.Completed, done.Outcome, "%+v", done.Failure)
	assert.ElementsMatch(t, []string{"[0] 0 of 2", "[1] 1 of 2"}, strings.Split(strings.TrimSpace(out), "\n"))

	done, _ = run(t.Context(), "one-fails", `[ $STARLING_RANK = 1 ] && exit 7; exec /program sleep:1000`)
	require.NotNil(t, done.Failure)
	assert.Equal(t, despatch.Failure{Code: 7, Message: "starling: machine 1: the command ended with exit status 7"}, *done.Failure)

	ctx, stop := context.WithCancelCause(t.Context())
	defer stop(nil)
	go func() {
		dir, _ := b.DirOf("session-of-cancelled", 1)
		for out := []byte(nil); strings.Count(string(out), "up") < 2 && ctx.Err() == nil; time.Sleep(10 * time.Millisecond) {
			out, _ = os.ReadFile(dir.Join(work.StdoutFile))
		}
		stop(&executor.StopError{Stop: despatch.Stop{Reason: despatch.StopCancelled}})
	}()
	done, _ = run(ctx, "cancelled", `echo up; exec /program sleep:1000`)
	assert.Equal(t, despatch.Abandoned, done.Outcome)
}

func TestWhichPodSpeaksForSeveralMachines(t *testing.T) {
	const (
		pending = `{}`
		running = `{"containerStatuses": [{"name": "main", "state": {"running": {"startedAt": "2030-01-01T00:00:00Z"}}}]}`
		failed  = `{"phase": "Failed", "containerStatuses": [{"name": "main", "state": {"terminated": {"exitCode": 1, "startedAt": "2030-01-01T00:00:00Z"}}}]}`
		full    = `{"phase": "Failed", "containerStatuses": [{"name": "main", "state": {"terminated": {"exitCode": 137, "reason": "OOMKilled", "startedAt": "2030-01-01T00:00:00Z"}}}]}`
	)
	for _, c := range []struct {
		name           string
		statuses       []string
		tells, decides string // indices; "": none
	}{
		{"it waits for the last pod", []string{running, pending}, "1", "0"},
		{"and for one that isn't made yet", []string{running}, "", "0"},
		{"it runs until the last has ended", []string{failed, running}, "1", "0"},
		{"the one that ran out of memory is the reason", []string{failed, full}, "0", "1"},
	} {
		var pods []kube.Pod
		for i, status := range c.statuses {
			var p kube.Pod
			require.NoError(t, json.Unmarshal([]byte(status), &p.Status))
			p.Metadata.Name = strconv.Itoa(i)
			p.Metadata.Annotations = map[string]string{noteIndex: p.Metadata.Name}
			pods = append(pods, p)
		}
		tells := ""
		if pod, has := telling(&kube.Job{Spec: kube.JobSpec{Mode: "Indexed", Completions: 2}}, pods); has {
			tells = pod.Metadata.Name
		}
		assert.Equal(t, []string{c.tells, c.decides}, []string{tells, deciding(pods).Metadata.Name}, c.name)
	}
}
