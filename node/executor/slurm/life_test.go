//go:build linux

package slurm

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/node/executor/executortest"
	"starling/node/executor/meter"
	"starling/node/executor/process"
	"starling/node/executor/slurm/slurmtest"
)

// partitions are one for all, and one for short jobs.
var partitions = []string{"PartitionName=main Nodes=node1 Default=YES MaxTime=INFINITE", "PartitionName=short Nodes=node1 MaxTime=10"}

// session is one that a test runs.
type session struct {
	t       *testing.T
	cluster *slurmtest.Cluster
	system  *System
	done    chan despatch.Completion

	mu    sync.Mutex
	heard []despatch.Update
}

// run has a backend of its own run a shell's script.
func run(t *testing.T, c *slurmtest.Cluster, script string, change func(*Options, *despatch.Despatch)) *session {
	t.Helper()
	s := &session{t: t, cluster: c, done: make(chan despatch.Completion, 1)}
	d := executortest.Despatch("a", executortest.Command("/bin/sh", "-c", script))
	d.WalltimeSeconds = 60
	s.system = open(t, c, shared(t), func(o *Options) {
		if change != nil {
			change(o, d)
		}
	})
	b := backend(t, s.system)
	t.Cleanup(b.Close)
	go func() {
		done, err := b.Run(context.WithoutCancel(t.Context()), d, func(u despatch.Update) {
			s.mu.Lock()
			defer s.mu.Unlock()
			s.heard = append(s.heard, u)
		})
		assert.NoError(t, err)
		s.done <- done
	}()
	return s
}

// shared is a directory for sessions.
func shared(t *testing.T) string {
	t.Helper()
	dir, err := os.MkdirTemp("", "sessions")
	require.NoError(t, err)
	t.Cleanup(func() { removeSoon(t, dir) })
	return dir
}

// removeSoon removes a directory in which Podman tidies up for a moment after a job's end.
func removeSoon(t *testing.T, dir string) {
	assert.Eventually(t, func() bool { return os.RemoveAll(dir) == nil }, time.Minute, 10*time.Millisecond)
}

// file is a file of the session's directory; "" while there is none.
func (s *session) file(name string) string {
	text, _ := os.ReadFile(s.system.Root + "/session-of-a.1/" + name)
	return string(text)
}

// job is the number of its job.
func (s *session) job() (id string) {
	s.t.Helper()
	s.cluster.Await("the job is known", func() bool {
		for line := range strings.Lines(s.cluster.Run("squeue", "-h", "-t", "all", "-o", "%i %Z")) {
			if number, dir, _ := strings.Cut(strings.TrimSpace(line), " "); strings.HasPrefix(dir, s.system.Root) {
				id = number
			}
		}
		return id != ""
	})
	return id
}

func (s *session) runs() {
	s.t.Helper()
	s.cluster.Await("the program runs", func() bool { return s.file("stdout") != "" })
}

func TestJobs(t *testing.T) {
	c := slurmtest.Start(t, partitions...)
	t.Run("all", func(t *testing.T) {
		for name, test := range map[string]func(*testing.T, *slurmtest.Cluster){
			"ARequeuedJobRunsNothingTwice":               testRequeue,
			"AJobThatWasRenamedIsStillFollowed":          testRenamed,
			"AnAdministratorMayEndAJobWhichIsTriedAgain": testAdministrator,
			"AProgramThatSlurmStopsFirstIsNotComplete":   testSignalledFirst,
			"WhatNeverPassesByWaitingFailsAtOnce":        testHopeless,
			"AJobWithoutAnExitEndsAtItsLastMeasurement":  testNoExit,
			"GPUsAreTheProgramsOwn":                      testGPUs,
			"ProgramsSeeWhatTheSiteLists":                testVisible,
			"MachinesStandForImages":                     testImages,
			"ThePolicySaysWhereAJobIsSubmitted":          testQueue,
			"AProgramIsReachedWhileItListens":            testPorts,
			"NobodyIsLedToAPortThatAnotherHasTaken":      testStolenPort,
		} {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				test(t, c)
			})
		}
	})
	t.Run("OthersNameTheirDirectoriesAsTheyLike", func(t *testing.T) { testOddDirectories(t, c) })
	t.Run("StartsAreExpectedAsTheyCome", func(t *testing.T) { testExpectedStart(t, c) })
	t.Run("APartitionThatIsNotThereIsNamed", func(t *testing.T) {
		_, err := open(t, c, t.TempDir(), func(o *Options) { o.Partition = "nowhere" }).Room(t.Context())
		assert.ErrorContains(t, err, `no partition "nowhere"`)
	})
}

func testRequeue(t *testing.T, c *slurmtest.Cluster) {
	s := run(t, c, "echo begun; sleep 600", nil)
	s.runs()
	id := s.job()
	c.Run("scontrol", "update", "JobId="+id, "Requeue=1") // we ask for the contrary
	c.Run("scontrol", "requeue", id)
	done := <-s.done
	require.NotNil(t, done.Failure)
	assert.True(t, done.Failure.Retry, "%+v", done.Failure)
	c.Await("the job is gone", func() bool { return c.Run("squeue", "-h", "-j", id) == "" })
	assert.Equal(t, "begun\n", s.file("stdout"))
}

func testRenamed(t *testing.T, c *slurmtest.Cluster) {
	s := run(t, c, "echo begun; until test -e end; do sleep 0.1; done", nil)
	s.runs()
	c.Run("scontrol", "update", "JobId="+s.job(), "JobName=another")
	jobs, err := s.system.jobs(t.Context(), "another")
	require.NoError(t, err)
	assert.Empty(t, jobs)
	require.NoError(t, os.WriteFile(s.system.Root+"/session-of-a.1/work/end", nil, 0o600))
	assert.Equal(t, despatch.Completed, (<-s.done).Outcome)
}

// The executor may learn of the end much later, as after an outage of the directory.
func testNoExit(t *testing.T, c *slurmtest.Cluster) {
	s := run(t, c, "exec sleep 600", nil)
	dir := s.system.Root + "/session-of-a.1"
	c.Await("the program was measured", func() bool { return meter.Read(dir) != nil })
	require.NoError(t, os.Remove(dir+"/exit.json"))
	require.NoError(t, os.Symlink(os.DevNull, dir+"/exit.json"))
	c.Run("scancel", s.job())
	done := <-s.done
	started := slices.IndexFunc(s.heard, func(u despatch.Update) bool { return u.Type == despatch.ActionStarted && u.Action == "run" })
	require.NotEqual(t, -1, started)
	charged := done.Time.Sub(s.heard[started].Time)
	assert.Positive(t, charged)
	assert.LessOrEqual(t, meter.Seconds(charged), meter.Read(dir).Seconds)
}

func testAdministrator(t *testing.T, c *slurmtest.Cluster) {
	s := run(t, c, "echo begun; exec sleep 600", nil)
	s.runs()
	c.Run("scancel", s.job())
	done := <-s.done
	require.NotNil(t, done.Failure)
	assert.True(t, done.Failure.Retry, "%+v", done.Failure)
	assert.Contains(t, done.Failure.Message, "administrator")
}

// The test sends Slurm's signals itself, since scancel only sometimes reaches the shim that late.
func testSignalledFirst(t *testing.T, c *slurmtest.Cluster) {
	s := run(t, c, "trap 'exit 0' TERM; echo $PPID $$; sleep 600 & wait", func(o *Options, _ *despatch.Despatch) {
		o.Process.Sandbox = "off"
	})
	s.runs()
	var shim, program int
	_, err := fmt.Sscan(s.file("stdout"), &shim, &program)
	require.NoError(t, err)
	require.NoError(t, syscall.Kill(shim, syscall.SIGCONT))
	require.NoError(t, syscall.Kill(program, syscall.SIGTERM))
	require.Eventually(t, func() bool { return syscall.Kill(program, 0) != nil }, time.Minute, 100*time.Millisecond)
	assert.NoError(t, syscall.Kill(shim, syscall.SIGTERM))
	assert.Equal(t, despatch.Abandoned, (<-s.done).Outcome)
}

func testHopeless(t *testing.T, c *slurmtest.Cluster) {
	s := run(t, c, "echo begun", func(o *Options, d *despatch.Despatch) { o.Partition, d.WalltimeSeconds = "short", 3600 })
	done := <-s.done
	require.NotNil(t, done.Failure)
	assert.Regexp(t, "it asks for more (time )?than the site's partition allows per job", done.Failure.Message)
	assert.False(t, done.Failure.Retry)
	assert.Empty(t, s.file("stdout"))
}

// What the site's policy says counts before the configuration.
func testQueue(t *testing.T, c *slurmtest.Cluster) {
	s := run(t, c, "echo begun; exec sleep 600", func(o *Options, d *despatch.Despatch) {
		o.Account, o.QOS, d.Queue = "all", "", despatch.Queue{Partition: "short", Account: "pulsars"}
	})
	s.runs()
	id := s.job()
	assert.Equal(t, "short pulsars", c.Run("squeue", "-h", "-j", id, "-o", "%P %a"))
	c.Run("scancel", id)
	<-s.done
}

func testGPUs(t *testing.T, c *slurmtest.Cluster) {
	s := run(t, c, "echo $CUDA_VISIBLE_DEVICES", func(_ *Options, d *despatch.Despatch) {
		d.Resources.GPUs, d.Attributes = 2, map[string][]string{gpuModel: {"a100"}}
	})
	done := <-s.done
	require.Equal(t, despatch.Completed, done.Outcome, "%+v", done.Failure)
	assert.Equal(t, "0,1\n", s.file("stdout"))
}

func testImages(t *testing.T, c *slurmtest.Cluster) {
	s := run(t, c, "", func(o *Options, d *despatch.Despatch) {
		o.Process.Images = []string{"python:3.*"}
		d.Sequence[0].Run.Executable = []byte(`{"kind": "` + process.KindContainer + `", "image": {"locations": ["python:3.11"]},
			"entrypoint": "/bin/sh", "command": ["-c", "pwd; id -un"], "workdir": "/somewhere/new"}`)
	})
	done := <-s.done
	require.Equal(t, despatch.Completed, done.Outcome, "%+v", done.Failure)
	assert.Contains(t, s.file("stdout"), "/somewhere/new\n")
}

func testVisible(t *testing.T, c *slurmtest.Cluster) {
	apps, err := os.MkdirTemp("/var/tmp", "apps") // programs have a /tmp of their own
	require.NoError(t, err)
	defer os.RemoveAll(apps)
	require.NoError(t, os.WriteFile(apps+"/module", []byte("loaded\n"), 0o644))
	s := run(t, c, `cat "$MODULEPATH/module"; touch "$MODULEPATH/new" || echo read-only`, func(o *Options, _ *despatch.Despatch) {
		o.Process.Sandbox, o.Process.Visible, o.Process.Environment = process.SandboxRequired, []string{"/nowhere", apps}, map[string]string{"MODULEPATH": apps}
	})
	<-s.done
	assert.Equal(t, "loaded\nread-only\n", s.file("stdout"), s.file("stderr"))
}

// What others call things keeps nobody from knowing what is free.
func testOddDirectories(t *testing.T, c *slurmtest.Cluster) {
	c.Await("the machine is idle", func() bool { return c.Run("sinfo", "-h", "-p", "main", "-o", "%T") == "idle" })
	dir := t.TempDir() + "/a|b\nRUNNING"
	require.NoError(t, os.Mkdir(dir, 0o700))
	other := c.Run("sbatch", "--parsable", "--chdir="+dir, "--cpus-per-task=4", "--mem=1G", "--time=5", "--output=/dev/null", "--wrap", "sleep 600")
	defer c.Run("scancel", other)
	c.Await("it runs", func() bool { return c.Run("squeue", "-h", "-j", other, "-o", "%T") == "RUNNING" })
	room, err := open(t, c, t.TempDir(), nil).Room(t.Context())
	require.NoError(t, err)
	assert.EqualValues(t, 60, room.Expected[0].Free.Cores)
	assert.EqualValues(t, 64, room.Expected[len(room.Expected)-1].Free.Cores)
}

// Where others have all cores, nothing is free before they end, and a session hears why it
// waits and until when.
func testExpectedStart(t *testing.T, c *slurmtest.Cluster) {
	const moved = time.Minute
	c.Await("the machine is idle", func() bool { return c.Run("sinfo", "-h", "-p", "main", "-o", "%T") == "idle" })
	idle, err := open(t, c, t.TempDir(), nil).Room(t.Context())
	require.NoError(t, err)
	assert.Equal(t, despatch.Capacity{Cores: 64, Memory: 64, Storage: 100, GPUs: 2}, idle.Capacity)
	assert.Equal(t, []despatch.Capacity{idle.Capacity}, idle.Machines)
	assert.Equal(t, map[string][]string{gpuModel: {"a100"}}, idle.Attributes)
	require.Len(t, idle.Expected, 1)
	assert.Equal(t, idle.Capacity, idle.Expected[0].Free)

	c.Run("scontrol", "update", "PartitionName=main", "MaxCPUsPerNode=16")
	part, err := open(t, c, t.TempDir(), nil).Room(t.Context())
	require.NoError(t, err)
	assert.EqualValues(t, 16, part.Machines[0].Cores)
	c.Run("scontrol", "update", "PartitionName=main", "MaxCPUsPerNode=UNLIMITED")

	other := c.Run("sbatch", "--parsable", "--cpus-per-task=64", "--mem=1G", "--time=5", "--output=/dev/null", "--wrap", "sleep 600")
	c.Await("it runs", func() bool { return c.Run("squeue", "-h", "-j", other, "-o", "%T") == "RUNNING" })
	end := time.Now().Add(5 * time.Minute)
	busy, err := open(t, c, t.TempDir(), nil).Room(t.Context())
	require.NoError(t, err)
	assert.Zero(t, busy.Expected[0].Free.Cores)
	last := busy.Expected[len(busy.Expected)-1]
	assert.EqualValues(t, 64, last.Free.Cores)
	assert.WithinDuration(t, end, last.From, moved)

	s := run(t, c, "echo begun", nil)
	c.Await("it is told when it begins", func() bool {
		s.mu.Lock()
		defer s.mu.Unlock()
		return slices.ContainsFunc(s.heard, func(u despatch.Update) bool {
			return u.Message == "the cluster's machines are busy" && u.Start.Sub(end).Abs() < moved
		})
	})
	c.Run("scancel", other)
	assert.Equal(t, despatch.Completed, (<-s.done).Outcome)
}
