//go:build linux

package slurm

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/node/executor/batch"
	"starling/node/executor/slurm/slurmtest"
)

// wrapped is a directory with Slurm's commands, each of which first runs a shell's script and
// notes its call. calls counts those of a command.
func wrapped(t *testing.T, before map[string]string) (dir string, calls func(name string) int) {
	dir = t.TempDir()
	for _, name := range []string{"sbatch", "squeue", "scancel", "sinfo", "scontrol", "srun"} {
		path, err := exec.LookPath(name)
		require.NoError(t, err)
		script := fmt.Sprintf("#!/bin/sh\necho %s >>%s/calls\n%s\nexec %s \"$@\"\n", name, dir, before[name], path)
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(script), 0o755))
	}
	return dir, func(name string) int {
		text, _ := os.ReadFile(filepath.Join(dir, "calls"))
		return strings.Count(string(text), name)
	}
}

func (s *session) isTold(part string) {
	s.t.Helper()
	s.cluster.Await("it is told: "+part, func() bool {
		s.mu.Lock()
		defer s.mu.Unlock()
		return slices.ContainsFunc(s.heard, func(u despatch.Update) bool { return strings.Contains(u.Message, part) })
	})
}

// Slurm's estimate takes each pending job for one that fills a machine, even in the moment before it starts.
func TestJobsThatWereJustSubmittedDelayNobodyOnAnIdleCluster(t *testing.T) {
	c := slurmtest.Start(t, "SchedulerParameters=defer,batch_sched_delay=600,sched_interval=600,sched_min_interval=600000000,bf_interval=-1")
	s := open(t, c, t.TempDir(), nil)
	survey := func() {
		_, err := s.Room(t.Context())
		require.NoError(t, err)
	}
	startsWhenWanted := func() {
		now, wanted := despatch.Shape{Resources: cores(1), WalltimeSeconds: 3600}, time.Now().Add(time.Hour).Truncate(time.Minute)
		assert.WithinDuration(t, time.Now(), s.Estimate(t.Context(), now).Start, time.Minute)
		now.NotBefore = wanted
		assert.WithinDuration(t, wanted, s.Estimate(t.Context(), now).Start, time.Minute)
	}
	survey()
	c.Await("the scheduler has made its first pass, which would start the job", func() bool {
		_, cycles, _ := strings.Cut(c.Run("sdiag"), "Total cycles:")
		return !strings.HasPrefix(strings.TrimSpace(cycles), "0")
	})
	c.Run("sbatch", "--mem=1G", "--time=300", "--output=/dev/null", "--wrap", "sleep 600")
	startsWhenWanted()
	s.Constraint = "[a|b]"
	assert.False(t, s.mayBeMisled(s.last.Load(), despatch.Shape{}), "only Slurm knows which machines have a feature")
	s.Constraint = ""
	survey()
	startsWhenWanted()
	require.NotEmpty(t, c.Run("squeue", "-h", "-t", "PENDING"))
}

func TestAClusterAsSitesConfigureIt(t *testing.T) {
	slurmtest.Need(t, "sbatch")
	// Before any goroutine forks, which would keep a script open for writing.
	blind, _ := wrapped(t, map[string]string{"squeue": `case "$*" in *--me*) exit;; esac`})
	counted, calls := wrapped(t, nil)
	c := slurmtest.StartMachines(t, []slurmtest.Machine{
		{Name: "a", Cores: 40, Memory: 64}, {Name: "b", Cores: 40, Memory: 64, GPUs: 4}, {Name: "ht", Cores: 8, Threads: 2, Memory: 16},
	}, "SelectTypeParameters=CR_Core_Memory",
		"PartitionName=main Nodes=a,b Default=YES MaxTime=60", "PartitionName=ht Nodes=ht", "PartitionName=whole Nodes=a,b OverSubscribe=EXCLUSIVE")
	room := func(t *testing.T, change func(*Options)) (*System, batch.Room) {
		s := open(t, c, t.TempDir(), change)
		room, err := s.Room(t.Context())
		require.NoError(t, err)
		return s, room
	}
	other := func(t *testing.T, args ...string) string {
		id := c.Run("sbatch", append(args, "--parsable", "--mem=1G", "--output=/dev/null", "--wrap", "sleep 600")...)
		t.Cleanup(func() { c.Run("scancel", id) })
		return id
	}
	await := func(id, format, want string) {
		c.Await("job "+id+" is "+want, func() bool { return strings.Contains(c.Run("squeue", "-h", "-j", id, "-o", format), want) })
	}
	hour := func(n int64) despatch.Shape { return despatch.Shape{Resources: cores(n), WalltimeSeconds: 3600} }
	subtest := func(name string, test func(*testing.T)) {
		c.AwaitIdle()
		t.Run(name, test)
	}

	subtest("ThreadsAreNoCores", func(t *testing.T) {
		_, whole := room(t, func(o *Options) { o.Partition = "ht" })
		_, threads := room(t, func(o *Options) { o.Partition, o.Threads = "ht", true })
		assert.Equal(t, []int64{8, 16}, []int64{whole.Capacity.Cores, threads.Capacity.Cores})
		s := run(t, c, "true", func(o *Options, d *despatch.Despatch) { o.Partition, d.Resources.Cores = "ht", 3 })
		require.Equal(t, despatch.Completed, (<-s.done).Outcome)
		assert.Equal(t, "6", c.Run("squeue", "-h", "-t", "all", "-j", s.job(), "-o", "%C"))
	})
	subtest("AReservationHasOnlyItsCores", func(t *testing.T) {
		c.Run("scontrol", "create", "reservation", "ReservationName=ours", "StartTime=now", "Duration=300", "Users="+me(t), "Nodes=a,b", "CoreCnt=4,12")
		defer c.Run("scontrol", "delete", "ReservationName=ours")
		_, inside := room(t, func(o *Options) { o.Reservation = "ours" })
		assert.EqualValues(t, 16, inside.Capacity.Cores)
		require.Len(t, inside.Windows, 1)
		assert.Equal(t, 5*time.Hour, inside.Windows[0].End.Sub(inside.Windows[0].Start))
		_, outside := room(t, nil)
		assert.EqualValues(t, 64, outside.Expected[0].Free.Cores)
		assert.EqualValues(t, 4, outside.Expected[0].Free.GPUs)
	})
	subtest("AnExclusivePartitionGivesWholeMachines", func(t *testing.T) {
		await(other(t, "--time=30"), "%T", "RUNNING")
		_, whole := room(t, func(o *Options) { o.Partition, o.Dedicated = "whole", true })
		assert.EqualValues(t, 40, whole.Expected[0].Free.Cores)
	})
	subtest("AllRunsOfOthersArraysCount", func(t *testing.T) {
		id := other(t, "--array=1-22", "--cpus-per-task=40", "--time=60")
		await(id, "%i %r", "_[3-22] Resources")
		s, _ := room(t, nil)
		assert.WithinDuration(t, time.Now().Add(11*time.Hour), s.Estimate(t.Context(), hour(1)).Start, 20*time.Minute)
	})
	subtest("JobsThatWaitForOthersDelayNobody", func(t *testing.T) {
		await(other(t, "--cpus-per-task=40", "--time=60", "--begin=now+5hours"), "%r", "BeginTime")
		s, _ := room(t, nil)
		assert.WithinDuration(t, time.Now(), s.Estimate(t.Context(), hour(1)).Start, 10*time.Minute)
	})
	subtest("ADrainedPartitionIsWaitedFor", func(t *testing.T) {
		c.Run("scontrol", "update", "PartitionName=main", "State=DRAIN")
		s := run(t, c, "true", func(_ *Options, d *despatch.Despatch) { d.WalltimeSeconds = 3600 })
		s.isTold("Required partition not available")
		assert.Zero(t, s.system.Estimate(t.Context(), hour(1)))
		c.Run("scontrol", "update", "PartitionName=main", "State=UP")
		require.Equal(t, despatch.Completed, (<-s.done).Outcome)
		assert.Equal(t, "1:00:00", c.Run("squeue", "-h", "-t", "all", "-j", s.job(), "-o", "%l"), "the partition's limit can be had")
	})
	subtest("AJobThatCannotBeFoundIsCancelled", func(t *testing.T) {
		s := run(t, c, "exec sleep 600", func(o *Options, d *despatch.Despatch) {
			o.Commands, o.Arguments = blind, []string{"--hold"}
		})
		done := <-s.done
		require.NotNil(t, done.Failure)
		assert.Equal(t, "CANCELLED", c.Run("squeue", "-h", "-t", "all", "-j", s.job(), "-o", "%T"))
	})
	subtest("CancelsAreBatched", func(t *testing.T) {
		const many = 60
		for n := range many {
			other(t, "--hold", fmt.Sprint("--job-name=many", n))
		}
		s := open(t, c, t.TempDir(), func(o *Options) { o.Commands, o.CallsPerMinute = counted, 120 })
		s.calls.AllowN(time.Now(), s.calls.Burst()) // as it is after many submissions
		var all sync.WaitGroup
		for n := range many {
			all.Go(func() { assert.NoError(t, s.Cancel(t.Context(), fmt.Sprint("many", n), 0)) })
		}
		all.Wait()
		assert.Empty(t, c.Run("squeue", "-h"))
		assert.Less(t, calls("squeue")+calls("scancel"), many/2)
	})
}

func me(t testing.TB) string {
	u, err := user.Current()
	require.NoError(t, err)
	return u.Username
}

func TestNoMinuteHasMoreCallsThanTheLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		limiter, calls := newLimiter(DefaultCallsPerMinute), 0
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		for limiter.Wait(ctx) == nil {
			calls++
		}
		assert.InDelta(t, DefaultCallsPerMinute-1, calls, 1)
	})
}
