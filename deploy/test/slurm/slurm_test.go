package slurm

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/deploy/test/launch"
	"starling/node/executor/slurm/slurmtest"
)

// patience bounds whatever a test waits for.
const patience = 4 * time.Minute

// site is a node, and an executor on a machine of the cluster.
type site struct {
	*slurmtest.Cluster
	t        *testing.T
	node     *launch.Node
	executor *launch.Process
}

func start(t *testing.T) *site {
	return startOn(t, slurmtest.Start(t), nil, "callsPerMinute=60000")
}

// startOn starts a site whose executor is run by a command, if there is one, and has more keys of executor.slurm.
func startOn(t *testing.T, cluster *slurmtest.Cluster, by []string, keys ...string) *site {
	// What is read here `go test` looks at before it repeats an old result.
	for _, source := range []string{"api", "accounting", "cmd", "consensus", "federation", "node", "scheduling"} {
		_ = filepath.WalkDir(filepath.Join("../../..", source), func(string, fs.DirEntry, error) error { return nil })
	}
	home := t.TempDir()
	require.NoError(t, errors.Join(os.Chmod(filepath.Dir(home), 0o755), os.Chmod(home, 0o777))) // the executor may be another user
	program := filepath.Join(home, "starling")
	require.NoError(t, launch.Build(t.Context(), program))
	s := &site{Cluster: cluster, t: t}
	var err error
	s.node, err = launch.NewNode(program, "jodrell", filepath.Join(home, "node"), "--executors", "")
	require.NoError(t, err)
	data := filepath.Join(home, "executor")
	s.executor = &launch.Process{Program: program, Log: data + ".log", Arguments: []string{
		"executor", "--node", s.node.URL, "--backend", "slurm", "--name", "cluster", "--data", data, "--lease", "10m",
		"--set", "executor.slurm.directory=" + filepath.Join(home, "shared"), "--set", "executor.slurm.config=" + s.Config,
		"--set", "executor.process.bubblewrap=never", // the programs here leave traces on the machine
	}}
	for _, key := range keys {
		s.executor.Arguments = append(s.executor.Arguments, "--set", "executor.slurm."+key)
	}
	if len(by) > 0 {
		s.executor.Env, s.executor.Dir = []string{"HOME=" + home, "XDG_CONFIG_HOME=", "XDG_CACHE_HOME=", "XDG_STATE_HOME="}, home
		s.executor.Program, s.executor.Arguments = by[0], slices.Concat(by[1:], []string{program}, s.executor.Arguments)
	}
	s.start()
	return s
}

// start starts the node and the executor, which end with the test.
func (s *site) start() {
	t := s.t
	t.Cleanup(func() {
		for _, p := range []*launch.Process{s.executor, &s.node.Process} {
			if p.Alive() {
				assert.NoError(t, p.Stop(time.Minute))
			}
			if said := p.Said(); t.Failed() {
				t.Logf("%s:\n%s", p.Log, said[max(0, len(said)-20_000):])
			}
		}
	})
	require.NoError(t, s.node.Start())
	ctx, cancel := context.WithTimeout(t.Context(), patience) // the first build may take longer than that
	defer cancel()
	require.NoError(t, s.node.Ready(ctx))
	s.startExecutor()
	s.Await("Slurm has said what it has", func() bool {
		out, _ := s.command("executors", "-o", "json").Output()
		return regexp.MustCompile(`"cores":\s*[1-9]`).Match(out)
	})
}

// startExecutor starts the executor and waits until the node has taken it.
func (s *site) startExecutor() {
	s.t.Helper()
	registered := func() int { return strings.Count(s.executor.Said(), "msg=registered ") }
	before := registered()
	require.NoError(s.t, s.executor.Start())
	s.Await("the executor is registered", func() bool { return registered() > before })
}

// command is starling as a user types it.
func (s *site) command(args ...string) *exec.Cmd {
	c := exec.CommandContext(s.t.Context(), s.node.Program, args...)
	c.Env = append(os.Environ(), "STARLING_NODE="+s.node.URL, "HOME="+s.t.TempDir())
	return c
}

// Promises 2 and 3: each session ends well, and once, though Slurm's controller and the executor are
// killed while more of them run and wait than the cluster has cores. A controller that was killed has
// forgotten its last jobs, and ends them: only these programs may run again, as attempts of their own.
// The sessions have booked ten minutes: a busy machine needs more than one for a job that takes a moment.
func TestPromise2SessionsOutliveTheControllerAndTheExecutor(t *testing.T) {
	s := start(t)
	const many = 100
	traces := filepath.Join(t.TempDir(), "traces")
	begun := func() []string {
		text, _ := os.ReadFile(traces)
		return strings.Fields(string(text))
	}
	run := s.command("run", "--array", "1-"+strconv.Itoa(many), "--for", "10m", "--", "sh", "-c", "echo $STARLING_ARRAY_INDEX >>"+traces+"; sleep 0.1")
	said := &strings.Builder{}
	run.Stdout, run.Stderr = said, said
	require.NoError(t, run.Start())
	s.Await("some have begun", func() bool { return len(begun()) > many/10 })
	s.KillController()
	s.StartController()
	before := len(begun())
	s.Await("more have begun", func() bool {
		s.Resume()
		return len(begun()) > before+many/10
	})
	s.executor.Kill()
	s.startExecutor()
	ended := make(chan error, 1)
	go func() { ended <- run.Wait() }()
	var err error
	require.Eventually(t, func() bool {
		s.Resume()
		select {
		case err = <-ended:
			return true
		default:
			return false
		}
	}, patience, 100*time.Millisecond, "the runs have ended")
	if err != nil {
		for _, failed := range regexp.MustCompile(`FAILED, job (\S+)`).FindAllStringSubmatch(said.String(), 5) {
			out, _ := s.command("explain", failed[1]).CombinedOutput()
			t.Log(string(out))
		}
		require.NoError(t, err, said)
	}
	attempts, completed := s.attempts()
	assert.Len(t, completed, many, "sessions that ended well")
	for session, times := range completed {
		assert.Equal(t, 1, times, "how often %s ended well", session)
	}
	indexes := begun()
	assert.LessOrEqual(t, len(indexes), attempts, "programs that ran, and attempts")
	slices.Sort(indexes)
	assert.Len(t, slices.Compact(indexes), many)
}

// Promise 15: the queue stays with the node, so Slurm's order of arrival doesn't decide.
func TestPromise15SlurmGetsOnlyWhatCanStartSoon(t *testing.T) {
	s := start(t)
	cores := strings.TrimSpace(s.Run("sinfo", "-h", "-o", "%c"))
	release := filepath.Join(t.TempDir(), "release")
	submit := func(flags ...string) string {
		args := append([]string{"run", "--detach", "--cores", cores, "--for", "1h"}, flags...)
		out, err := s.command(append(args, "--", "sh", "-c", "until [ -e "+release+" ]; do sleep 0.1; done")...).Output()
		require.NoError(t, err)
		return strings.TrimSpace(string(out))
	}
	jobs := func(state string) int { return len(strings.Fields(s.Run("squeue", "-h", "-t", state, "-o", "%i"))) }
	submit()
	s.Await("the first job runs", func() bool { return jobs("RUNNING") == 1 })
	var queued []string
	for range 4 {
		queued = append(queued, submit())
	}
	said, err := s.command("explain", queued[3]).CombinedOutput()
	require.NoError(t, err)
	assert.Contains(t, string(said), "3 jobs are ahead of yours")
	assert.Zero(t, jobs("PENDING"))

	require.NoError(t, os.WriteFile(release, nil, 0o600))
	said, err = s.command(append([]string{"wait"}, queued...)...).CombinedOutput()
	require.NoError(t, err, "%s", said)
}

// attempts counts all attempts on record, and for each session those that were completed.
func (s *site) attempts() (all int, completed map[string]int) {
	s.t.Helper()
	out, err := s.command("history", "-o", "jsonl").Output()
	require.NoError(s.t, err)
	completed = map[string]int{}
	for line := range strings.Lines(string(out)) {
		var attempt struct{ Session, Phase string }
		require.NoError(s.t, json.Unmarshal([]byte(line), &attempt))
		if all++; attempt.Phase == "COMPLETED" {
			completed[attempt.Session]++
		}
	}
	return all, completed
}
