package kubernetes

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"k8s.io/client-go/rest"

	"starling/api/despatch"
	"starling/node/executor"
	"starling/node/executor/batch"
	"starling/node/executor/executortest"
	"starling/node/executor/kubernetes/kube"
	"starling/node/executor/kubernetes/kubernetestest"
	"starling/node/executor/work"
)

// submitted is a job of a test's own, which no Backend looks after.
func submitted(t *testing.T, s *System, name string, program []byte) *batch.Job {
	t.Helper()
	area, err := work.Open(work.Options{Root: t.TempDir(), Stager: newStager(t)})
	require.NoError(t, err)
	t.Cleanup(area.Close)
	d := executortest.Despatch(name, program)
	attempt, err := area.Attempt(d, func(despatch.Update) {})
	require.NoError(t, err)
	order := &batch.Job{Name: name, Attempt: attempt, Run: d.Sequence[0].Run, Walltime: time.Hour, Grace: 5 * time.Second}
	require.NoError(t, s.Submit(t.Context(), order))
	return order
}

// becomes waits until a job is as a test wants it.
func becomes(t *testing.T, s *System, name string, want func(batch.Status) bool) (now batch.Status) {
	t.Helper()
	require.Eventually(t, func() bool {
		all, err := s.List(t.Context())
		require.NoError(t, err)
		status, has := all[name]
		now = status
		return has && want(status)
	}, testPatience, 5*time.Millisecond, "%+v", &now)
	return now
}

func in(phase batch.Phase) func(batch.Status) bool {
	return func(s batch.Status) bool { return s.Phase == phase }
}

func says(text string) func(batch.Status) bool {
	return func(s batch.Status) bool { return strings.Contains(s.Reason, text) }
}

// watching has a System watch until the test is over.
func watching(t *testing.T, s *System) {
	t.Helper()
	ctx, done := t.Context(), make(chan struct{})
	go func() {
		defer close(done)
		s.Watch(ctx, func() {})
	}()
	t.Cleanup(func() { <-done })
}

func TestALostAnswerMakesNoSecondJob(t *testing.T) {
	t.Parallel()
	c := kubernetestest.New(t, os.TempDir())
	c.Crowd("0/3 nodes are available: 3 Insufficient cpu.")
	s := newSystem(t, c)
	order := submitted(t, s, "first", containing(nil, "/program", "600", "0"))
	c.LoseAnswers(1)
	order.Name = "second"
	assert.Error(t, s.Submit(t.Context(), order))
	assert.NoError(t, s.Submit(t.Context(), order), "it is ours")
	all, err := s.List(t.Context())
	require.NoError(t, err)
	assert.Len(t, all, 2)
	becomes(t, s, "second", says("no machine in the cluster can run it now: 0/3 nodes are available: 3 Insufficient cpu"))

	c.Answer(http.StatusTooManyRequests)
	assert.ErrorIs(t, s.Submit(t.Context(), order), batch.ErrNotTaken)
	c.Answer(0)
	order.Run = &despatch.Run{Executable: containing(map[string]any{"privileged": true}, "x")}
	assert.ErrorIs(t, s.Submit(t.Context(), order), batch.ErrRefused)
	for _, name := range []string{"first", "second"} {
		require.NoError(t, s.Cancel(t.Context(), name, time.Second))
		require.NoError(t, s.Cancel(t.Context(), name, time.Second), "it is gone")
	}
	assert.Eventually(t, func() bool { return len(c.Left()) == 0 }, testPatience, time.Millisecond, "%v", c.Left())
}

func TestJobsThatGetNoPodSayWhy(t *testing.T) {
	t.Parallel()
	c := kubernetestest.New(t, os.TempDir())
	c.Forbid("exceeded quota: team, requested: limits.cpu=2")
	s := newSystem(t, c)
	watching(t, s)
	submitted(t, s, "a", containing(nil, "x"))
	assert.False(t, becomes(t, s, "a", says("exceeded quota: team")).Hopeless)
}

func TestQueuesOfKueueSuspendJobs(t *testing.T) {
	t.Parallel()
	c := kubernetestest.New(t, os.TempDir())
	s := newSystem(t, c, func(o *Options) { o.Queue = "astro" })
	submitted(t, s, "a", containing(nil, "x"))
	becomes(t, s, "a", says("it is waiting in the queue astro"))
}

func TestTheNextLocationOfAnImageIsTried(t *testing.T) {
	t.Parallel()
	needEngine(t)
	c := kubernetestest.New(t, os.TempDir())
	s := newSystem(t, c)
	watching(t, s)
	image := map[string]any{"locations": []string{"nowhere.example/none:1", theImage()}}
	order := submitted(t, s, "a", containing(map[string]any{"image": image}, "/program", "print:$HOME $$ $(STARLING_CORES)", "exit:3"))
	becomes(t, s, "a", in(batch.Ended))
	end, err := s.End(t.Context(), order)
	require.NoError(t, err)
	require.NotNil(t, end.ExitCode)
	assert.Equal(t, 3, *end.ExitCode)
	assert.Equal(t, "$HOME $$ $(STARLING_CORES)", end.Failure.Failure.Message, "the last line tells why, and users' text stays text")

	submitted(t, s, "b", containing(map[string]any{"image": map[string]any{"locations": []string{"nowhere.example/none:1"}}}, "x"))
	assert.False(t, becomes(t, s, "b", says("the image can't be pulled, and will be retried")).Hopeless)
	s.Pulling = time.Nanosecond
	assert.True(t, becomes(t, s, "b", says("the image")).Hopeless)
}

// A kubelet says that such a container began in 1970.
func TestAProgramThatCannotBeStartedTakesNoTime(t *testing.T) {
	t.Parallel()
	s := newSystem(t, kubernetestest.New(t, os.TempDir()))
	image := map[string]any{"locations": []string{kubernetestest.Processes}}
	end := ended(t, s, submitted(t, s, "a", containing(map[string]any{"image": image}, "/no/such/program")))
	assert.Equal(t, new(127), end.ExitCode)
	assert.WithinDuration(t, end.Ended.End, end.Start, 0)
}

// What a program prints while it is asked to end is its user's, too: its pod isn't deleted.
func TestACancelledProgramKeepsWhatItPrints(t *testing.T) {
	t.Parallel()
	needEngine(t)
	c := kubernetestest.New(t, os.TempDir())
	s := newSystem(t, c)
	watching(t, s)
	order := submitted(t, s, "a", containing(nil, "/bin/sh", "-c", "trap 'echo saved; exit 0' TERM; echo ready; while :; do sleep 0.1; done"))
	becomes(t, s, "a", in(batch.Running))
	require.Eventually(t, func() bool {
		job := c.Job("a")
		return job.Spec.ActiveDeadlineSeconds != nil && *job.Spec.ActiveDeadlineSeconds < int64((2*time.Hour).Seconds())
	}, testPatience, time.Millisecond, "the cluster ends it if nobody else does")
	assert.Greater(t, *c.Job("a").Spec.ActiveDeadlineSeconds, seconds(order.Walltime+order.Grace+10*time.Second),
		"but not while a kubelet may still be stopping it: the pod would be deleted, with its log")
	order.Walltime = 5 * time.Hour
	require.NoError(t, s.Extend(t.Context(), order))
	require.Eventually(t, func() bool {
		deadline := time.Duration(*c.Job("a").Spec.ActiveDeadlineSeconds) * time.Second
		return deadline > 5*time.Hour && deadline < 6*time.Hour
	}, testPatience, time.Millisecond)
	awaitLog(t, s, order, "ready\n")
	require.NoError(t, s.Cancel(t.Context(), "a", order.Grace))
	becomes(t, s, "a", in(batch.Ended))
	end, err := s.End(t.Context(), order)
	require.NoError(t, err)
	assert.Equal(t, "ready\nsaved\n", printed(order, work.StdoutFile))
	assert.Equal(t, executor.CodeWalltime, end.Failure.Failure.Code, "the cluster knows no other reason")
	require.NoError(t, s.Remove(t.Context(), "a"))
	require.NoError(t, s.Remove(t.Context(), "a"))
	end, err = s.End(t.Context(), order)
	require.NoError(t, err)
	assert.True(t, end.Failure.Failure.Retry, "nobody knows how it ended")
}

func TestUsersReachAProgramAsLongAsItRuns(t *testing.T) {
	t.Parallel()
	needEngine(t)
	c := kubernetestest.New(t, os.TempDir())
	s := newSystem(t, c, func(o *Options) { o.Reachable = true })
	root := t.TempDir()
	b := newBackend(t, s, root)
	defer b.Close()
	ports := map[string]any{"ports": []any{map[string]any{"internal": map[string]any{"port": 8888}, "protocol": "HTTP"}}}
	d := executortest.Despatch("a", containing(map[string]any{"network": ports}, "/program", "await:/output/end"))
	d.Sequence[0].Run.Volumes = []despatch.Volume{{Path: "/output", Mode: despatch.ReadWrite}}
	updates := make(chan despatch.Update, 100)
	done, err := b.Run(t.Context(), d, func(u despatch.Update) {
		updates <- u
		if u.Connector != nil && u.Type == despatch.ConnectorOpened {
			assert.Equal(t, "http://"+kubernetestest.Address+":8888", u.Connector.Origin)
			assert.NoError(t, os.WriteFile(filepath.Join(root, "session-of-a.1/work/output/end"), nil, 0o644))
		}
	})
	require.NoError(t, err)
	assert.Equal(t, despatch.Completed, done.Outcome, "%+v", done.Failure)
	close(updates)
	var order []string
	for u := range updates {
		if u.Connector != nil || u.Type == despatch.ActionCompleted && u.Action == "run" {
			order = append(order, u.Type)
		}
	}
	assert.Equal(t, []string{despatch.ConnectorOpened, despatch.ConnectorClosed, despatch.ActionCompleted}, order)
}

func TestPartsOfTheClaimAreMounted(t *testing.T) {
	s := &System{Options: Options{Claim: "c", Mounted: "/srv/sessions"}}
	for dir, want := range map[string]string{"/srv/sessions/a.1/work/in": "a.1/work/in", "/srv/sessions": ""} {
		_, part, err := s.locate(dir)
		require.NoError(t, err)
		assert.Equal(t, want, part)
	}
	for _, dir := range []string{"/srv", "/srv/other", filepath.Join("/srv/sessions", "..")} {
		_, _, err := s.locate(dir)
		assert.Error(t, err, dir)
	}
}

func TestASiteAddsToPodsAndChangesNothingOfOurs(t *testing.T) {
	o := Options{Access: kube.Access{Config: rest.Config{Host: "http://127.0.0.1:1"}}, Claim: "c", Mounted: "/srv"}
	o.Pod = read[kube.TemplateSpec](t, `{"nodeSelector":{"disk":"fast"},"tolerations":[{"operator":"Exists"}],"priorityClassName":"low"}`)
	s, err := New(o)
	require.NoError(t, err)
	job, err := s.manifest(withRun(order(), containing(nil, "x")), must(t, containing(nil, "x")))
	require.NoError(t, err)
	pod := job.Spec.Template.Spec
	assert.Equal(t, "fast", pod.NodeSelector["disk"])
	assert.Equal(t, "linux", pod.NodeSelector["kubernetes.io/os"])
	assert.Equal(t, `"low"`, string(pod.More["priorityClassName"]))
	o.Pod = read[kube.TemplateSpec](t, `{"securityContext":{"runAsUser":0}}`)
	_, err = New(o)
	assert.ErrorContains(t, err, "securityContext")
}

func TestALocationWithAnotherDigestIsNotRun(t *testing.T) {
	s, err := New(Options{Access: kube.Access{Config: rest.Config{Host: "http://127.0.0.1:1"}}, Claim: "c", Mounted: "/srv"})
	require.NoError(t, err)
	wanted, other := "sha256:"+strings.Repeat("a", 64), "sha256:"+strings.Repeat("b", 64)
	manifest := func(locations ...string) (*kube.Job, error) {
		program := containing(map[string]any{"image": map[string]any{"locations": locations, "digest": wanted}}, "x")
		return s.manifest(withRun(order(), program), must(t, program))
	}
	job, err := manifest("example.org/a@"+other, "example.org/b@"+wanted)
	require.NoError(t, err)
	assert.Equal(t, "example.org/b@"+wanted, job.Spec.Template.Spec.Containers[0].Image)
	_, err = manifest("example.org/a@" + other)
	assert.ErrorContains(t, err, "another digest")
}
