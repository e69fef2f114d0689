//go:build linux

package slurm

import (
	"encoding/json/v2"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/node/executor"
	"starling/node/executor/process"
	"starling/node/executor/slurm/slurmtest"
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
	assert.Contains(c, strings.Join(room.Faults, " "), "sudo refuses 1 of the logins")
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
	home, archive := filepath.Join(c.scratch, "ada"), shared(c.T)
	c.system.AsUser.Readable = []string{archive}
	for name, root := range map[string]string{"unlisted": home, "read-only": archive} {
		j := c.run(slurmtest.Ada(), name, "echo begun", func(d *despatch.Despatch) {
			d.Sequence[0].Run.Volumes = []despatch.Volume{{Path: "/work", Mode: despatch.ReadWrite, Live: &despatch.Live{Root: root}}}
		})
		done := <-j.done
		require.NotNil(c, done.Failure, name)
		assert.Contains(c, done.Failure.Message, "none of this executor's stores")
		assert.Empty(c, j.copies())
	}
}
