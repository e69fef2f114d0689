//go:build linux

package slurm

import (
	"encoding/json/v2"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/node/executor"
	"starling/node/executor/container"
	"starling/node/executor/container/rootless"
	"starling/node/executor/executortest"
	"starling/node/executor/process"
	"starling/node/executor/slurm/slurmtest"
	"starling/node/executor/work"
)

func testStoppedHelper(c *centre) {
	c.backend.Timing.Stuck, c.backend.Timing.Return, c.backend.Timing.Answer = time.Second, time.Second, 20*time.Second
	j := c.run(slurmtest.Ada(), "a", "sleep 2; echo begun | tee result"+untilEnd)
	_, dir := j.awaitOutput()
	c.signalHelpers(syscall.SIGSTOP)
	defer c.signalHelpers(os.Kill)
	j.letEnd(dir)
	c.cluster.Await("its booking is freed", func() bool { return j.hasHeard(func(u despatch.Update) bool { return u.Vacated }) })
	j.awaitMessage("copied back from " + dir)

	j.stop(&executor.StopError{Stop: despatch.Stop{Reason: despatch.StopCancelled}})
	done := <-j.done
	assert.GreaterOrEqual(c, amountOf(done, "core-seconds"), 2*2.0)
	assert.Contains(c, strings.Join(done.Warnings, " "), "they lie in "+dir)
	assert.FileExists(c, dir+"/work/result")
}

func testForgedAddress(c *centre) {
	c.system.Process.Networks = []string{"127.0.0.0/8"}
	program, err := json.Marshal(map[string]any{
		"kind": process.Kind, "command": []string{"/bin/sh", "-c", "echo begun; busybox httpd -f -p $STARLING_HOST:$STARLING_PORT_8000 & :" + untilEnd + "; kill $!"},
		"network": map[string]any{"ports": []any{map[string]any{"internal": map[string]any{"port": 8000}}}},
	})
	require.NoError(c, err)
	j := c.run(slurmtest.Ada(), "a", "", func(d *despatch.Despatch) { d.Sequence[0].Run.Executable = program })
	_, dir := j.awaitOutput()
	leadsTo := func(host string) bool {
		return j.hasHeard(func(u despatch.Update) bool { return u.Connector != nil && strings.Contains(u.Connector.Origin, host) })
	}
	c.cluster.Await("it is reached", func() bool { return leadsTo("//127.0.0.1:") })
	c.cluster.RunAs(j.login, "sed", "-i", "s/127.0.0.1/127.0.0.9/", dir+"/"+process.ListeningFile)
	j.awaitMessage("Slurm knows the job's machine by another address")
	assert.False(c, leadsTo("127.0.0.9"))
	j.letEnd(dir)
	j.requireCompleted()
}

func testWithdrawnLogin(c *centre) {
	c.system.AsUser.Lifetime = 200 * time.Millisecond
	j := c.run(slurmtest.Ada(), "a", "sleep 1; echo begun | tee result; exec sleep 600")
	id, dir := j.awaitOutput()
	c.refuses.Store(true)
	done := <-j.done
	require.NotNil(c, done.Failure)
	assert.Equal(c, "the site has withdrawn the login ada from Starling; the job's files stay in "+dir, done.Failure.Message)
	assert.False(c, done.Failure.Retry)
	assert.Positive(c, amountOf(done, "core-seconds"))
	assert.Equal(c, "CANCELLED", c.cluster.Run("squeue", "-h", "-t", "all", "-j", id, "-o", "%T"))
	assert.FileExists(c, dir+"/work/result")
	room, err := c.system.Room(c.Context())
	require.NoError(c, err)
	assert.Contains(c, strings.Join(room.Faults, " "), "1 of the logins in localUsers can't be used")
}

func testWithoutLogin(c *centre) {
	for _, login := range []string{"", "#0", "../ada"} {
		done := <-c.run(slurmtest.Login{Name: login}, "of-"+strings.Trim(login, "#./"), "true").done
		require.NotNil(c, done.Failure, login)
		assert.Contains(c, done.Failure.Message, "only under their users' logins")
	}
	assert.Empty(c, c.helpers)
}

func testForeignMounts(c *centre) {
	home, archive, project := filepath.Join(c.scratch, "ada"), shared(c.T), shared(c.T)
	c.system.AsUser.Readable, c.system.AsUser.Writable = []string{archive, project}, []string{project}
	for name, change := range map[string]func(*despatch.Despatch){
		"unlisted": withLive(despatch.Live{Root: home}), "read-only": withLive(despatch.Live{Root: archive}),
		"measured": withLive(despatch.Live{Root: project, Limit: 1}),
		"first-step": func(d *despatch.Despatch) {
			withSecondStep(d)
			withLive(despatch.Live{Root: home})(d)
		},
	} {
		j := c.run(slurmtest.Ada(), name, "echo begun", change)
		done := <-j.done
		require.NotNil(c, done.Failure, name)
		assert.Contains(c, done.Failure.Message, "none of this executor's stores", name)
		assert.Empty(c, j.copies())
	}
}

func withLive(live despatch.Live) func(*despatch.Despatch) {
	return func(d *despatch.Despatch) {
		d.Sequence[0].Run.Volumes = []despatch.Volume{{Path: "/work", Mode: despatch.ReadWrite, Live: &live}}
	}
}

func withSecondStep(d *despatch.Despatch) {
	d.Sequence[0].Run.Step = 1
	second := despatch.Action{ID: "second", Kind: despatch.ActionRun, Run: &despatch.Run{Step: 2, Executable: executortest.Command("true")}}
	d.Sequence = slices.Insert(d.Sequence, 1, second)
}

func testOwnRestarts(c *centre) {
	ada := slurmtest.Ada()
	for name, command := range map[string]string{
		"requeue":  "scontrol update JobId=$0 Requeue=1; scontrol requeue $0",
		"cancel":   "scontrol update JobId=$0 Requeue=1; scontrol requeue $0; scancel $0",
		"namesake": "sbatch --hold --mem=1G --output=/dev/null --job-name=${1##*/} --wrap true; touch $1/work/end",
	} {
		j := c.run(ada, name, "sleep 3; echo begun"+untilEnd+"; exit 3")
		id, dir := j.awaitOutput()
		c.cluster.RunAs(ada, "sh", "-ec", command, id, dir)
		done := <-j.done
		require.NotNil(c, done.Failure, name)
		assert.True(c, isProgramsFault(&done), "%s: %+v", name, done.Failure)
		assert.GreaterOrEqual(c, amountOf(done, "core-seconds"), 2*2.0, name)
	}
}

// Her helper answers with the number of a job that Ben has cancelled.
func testForeignNumber(c *centre) {
	ada, ben := slurmtest.Ada(), slurmtest.Ben()
	j := c.run(ada, "a", "sleep 3; echo begun; exec sleep 600")
	id, dir := j.awaitOutput()
	noted := c.system.following.get(filepath.Base(dir))
	noted.ID, noted.Answered = c.cluster.RunAs(ben, "sbatch", "--hold", "--parsable", "--mem=1G", "--output=/dev/null", "--wrap", "true"), time.Now()
	c.system.following.add(noted)
	c.cluster.RunAs(ben, "scancel", noted.ID)
	c.cluster.RunAs(ada, "scancel", id)
	done := <-j.done
	require.NotNil(c, done.Failure)
	assert.True(c, isProgramsFault(&done), "%+v", done.Failure)
	assert.GreaterOrEqual(c, amountOf(done, "core-seconds"), 2*2.0)
}

func testCancelledNamesake(c *centre) {
	ada := slurmtest.Ada()
	other := c.cluster.RunAs(ada, "sbatch", "--parsable", "--mem=1G", "--output=/dev/null", "--wrap", "sleep 600")
	c.cluster.Await("it has a lead", func() bool { return duration(c.cluster.Run("squeue", "-h", "-j", other, "-o", "%M")) >= 2*time.Second })
	j := c.run(ada, "a", "echo begun"+untilEnd+"; exit 3")
	_, dir := j.awaitOutput()
	c.cluster.RunAs(ada, "scontrol", "update", "JobId="+other, "JobName="+filepath.Base(dir))
	j.letEnd(dir)
	c.cluster.Await("the program has ended", func() bool { return process.Exit(work.Dir(dir)) != nil })
	c.cluster.Run("scancel", other)
	done := <-j.done
	require.NotNil(c, done.Failure)
	assert.True(c, isProgramsFault(&done), "%+v", done.Failure)
}

// Apptainer mounts by names, which another machine or job could replace with links.
func testContainersMounts(c *centre) {
	project := shared(c.T)
	require.NoError(c, errors.Join(os.Chmod(project, 0o777), os.WriteFile(project+"/own.sif", nil, 0o644)))
	c.system.AsUser.Writable, c.system.Process.Containers = []string{project}, rootless.Apptainer
	for reason, change := range map[string]func(*despatch.Despatch){
		"several machines": func(d *despatch.Despatch) { d.Gang = &despatch.Gang{Machines: 2} },
		"from a store": func(d *despatch.Despatch) {
			withLive(despatch.Live{Root: project})(d)
			d.Sequence[0].Run.Volumes[0].Path = ivoa.ImageDirectory
		},
	} {
		done := <-c.run(slurmtest.Ada(), strings.ReplaceAll(reason, " ", "-"), "", change, func(d *despatch.Despatch) {
			d.Sequence[0].Run.Executable = fmt.Appendf(nil, `{"kind": %q, "image": {"locations": ["file://%s/own.sif"]}}`, container.Kind, ivoa.ImageDirectory)
		}).done
		require.NotNil(c, done.Failure)
		assert.Contains(c, done.Failure.Message, reason)
	}
}

// A second job takes the name and number of her running job. If it is cancelled while held, slurmdbd records no start time.
func testSubstitute(c *centre) {
	ada := slurmtest.Ada()
	for name, option := range map[string]string{"short": "--begin=now", "held": "--hold"} {
		j := c.run(ada, name, "echo begun; exec sleep 600")
		id, dir := j.awaitOutput()
		defer c.cluster.RunAs(ada, "scancel", id)
		noted := c.system.following.get(filepath.Base(dir))
		c.cluster.Await("it has been seen to run for 5 s", func() bool { return c.system.following.historyOf(noted.Name).longest >= 5*time.Second })
		running, err := c.system.jobs(c.Context(), noted.Name)
		require.NoError(c, err)
		require.Len(c, running, 1)
		noted.ID = c.cluster.RunAs(ada, "sbatch", option, "--parsable", "--mem=1G", "--output=/dev/null", "--job-name="+noted.Name, "--wrap", "sleep 1")
		c.cluster.Await("slurmdbd has recorded it", func() bool { return c.cluster.Run("sacct", "--allusers", "--noheader", "--jobs="+noted.ID) != "" })
		c.system.following.add(noted)
		c.cluster.RunAs(ada, "scontrol", "update", "JobId="+id, "JobName=renamed")
		done := <-j.done
		seconds := amountOf(done, "core-seconds") / 2
		assert.GreaterOrEqual(c, seconds, 5.0, name)
		assert.InDelta(c, done.Time.Sub(running[0].start).Seconds(), seconds, 0.001, "%s: it counts from Slurm's start", name)
	}
}

func testExecutorsDisk(c *centre) {
	const booked = 1 << 30
	j := c.run(slurmtest.Ada(), "a", "echo begun"+untilEnd, func(d *despatch.Despatch) { d.Sequence = d.Sequence[:1] })
	_, dir := j.awaitOutput()
	// The executor's own files stand for what it has been sent already.
	require.NoError(c, os.WriteFile(j.own("work/cut"), nil, 0o600))
	require.NoError(c, os.Truncate(j.own("stdout"), booked))
	c.cluster.RunAs(j.login, "sh", "-ec", "cd "+dir+"; truncate -s 200M stderr; touch work/result")
	require.NoError(c, os.Truncate(j.own("work/cut"), 2*booked))
	done := <-j.done
	require.NotNil(c, done.Failure)
	assert.Equal(c, executor.CodeSpace, done.Failure.Code)
	assert.LessOrEqual(c, len(j.file("stderr")), despatch.StorageMargin+1, "both streams have one budget")
	assert.NoFileExists(c, j.own("work/result"))
	assert.FileExists(c, dir+"/work/result")
}
