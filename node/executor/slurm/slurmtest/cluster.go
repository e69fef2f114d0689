//go:build linux

package slurmtest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/stretchr/testify/require"
)

// patience is how long a daemon may take to come up or to end.
const patience = 2 * time.Minute

// T is the test for which a Slurm runs, or whoever else wants one.
type T interface {
	require.TestingT
	Helper()
	Logf(format string, args ...any)
	Skipf(format string, args ...any)
	Failed() bool
	Cleanup(end func())
}

// Cluster is a Slurm that runs.
type Cluster struct {
	// Config is the path of slurm.conf, for commands with SLURM_CONF in their environment.
	Config string

	t          T
	dir        string
	text       string // of slurm.conf, but for the first number of a job
	lives      int    // that the controller has had
	controller *daemon
	sizes      []Machine
	machines   []*daemon
	services   []*daemon // that Slurm needs, in the order of their starts
}

// daemon is one of Slurm's, and a shell that ends it when this process has died.
type daemon struct {
	*exec.Cmd
	guard *exec.Cmd
}

// end sends a signal and waits for the end.
func (d *daemon) end(signal os.Signal) {
	d.guard.Process.Kill()
	d.guard.Wait()
	d.Process.Signal(signal)
	d.Wait()
}

// Start starts a Slurm that ends with the test. Its one machine, node1, has 64 cores, 64 GiB and
// two GPUs, whatever this machine has. More lines go into slurm.conf, such as partitions;
// without any there is the partition "main". Where Slurm isn't installed, the test is skipped.
func Start(t T, lines ...string) *Cluster {
	t.Helper()
	return StartMachines(t, []Machine{{Name: "node1", Cores: 64, Memory: 64, GPUs: 2, Model: "a100"}}, lines...)
}

// StartMachines is like Start, with one slurmd for each machine. They all run on this host, so
// their jobs share its network and host name: $SLURMD_NODENAME tells them apart.
func StartMachines(t T, machines []Machine, lines ...string) *Cluster {
	t.Helper()
	c := newCluster(t, machines)
	c.configure(lines)
	c.startSlurm()
	return c
}

func newCluster(t T, machines []Machine) *Cluster {
	t.Helper()
	Need(t, "slurmctld", "slurmd", "sbatch")
	// Jobs write into the test's directories until they are cancelled. The first call of TempDir registers the removal of
	// them all, and what is registered first is done last.
	if test, is := t.(interface{ TempDir() string }); is {
		test.TempDir()
	}
	// Not t.TempDir, whose name may be longer than a socket's can be.
	dir, err := os.MkdirTemp("", "slurm")
	require.NoError(t, err)
	c := &Cluster{Config: filepath.Join(dir, "slurm.conf"), t: t, dir: dir, sizes: machines}
	t.Cleanup(func() {
		c.stop()
		if t.Failed() {
			logs, _ := filepath.Glob(c.path("*.log"))
			for _, file := range logs {
				c.log(filepath.Base(file))
			}
		}
		os.RemoveAll(dir)
	})
	return c
}

func (c *Cluster) startSlurm() {
	c.t.Helper()
	c.StartController()
	for _, m := range c.sizes {
		c.machines = append(c.machines, c.start(m.Name, slices.Concat(m.Wrapper, []string{find("slurmd"), "-D", "-N", m.Name, "-f", c.Config})...))
	}
	c.AwaitIdle()
}

// AwaitIdle waits until all machines respond, and none has a job.
func (c *Cluster) AwaitIdle() {
	c.t.Helper()
	c.Await("the machines are idle", func() bool {
		out, err := c.Try("sinfo", "--all", "-h", "-N", "-o", "%T")
		return err == nil && out != "" && !slices.ContainsFunc(strings.Fields(out), func(state string) bool { return state != "idle" })
	})
}

// Need skips a test where a program of Debian isn't installed.
func Need(t T, names ...string) {
	t.Helper()
	for _, name := range names {
		if _, err := exec.LookPath(find(name)); err != nil {
			t.Skipf("%s is not installed; make verify installs it", name)
		}
	}
}

// find is the path of a program.
func find(name string) string {
	path, err := exec.LookPath(name)
	if err != nil {
		return "/usr/sbin/" + name // many a PATH is without
	}
	return path
}

// start starts a daemon, which logs to the file LABEL.log.
func (c *Cluster) start(label string, command ...string) *daemon {
	c.t.Helper()
	log, err := os.OpenFile(filepath.Join(c.dir, label+".log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	require.NoError(c.t, err)
	defer log.Close()
	cmd := exec.Command(command[0], command[1:]...)
	cmd.Stdout, cmd.Stderr = log, log
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // Ctrl-C is the test's
	require.NoError(c.t, cmd.Start())
	guard := exec.Command("/bin/sh", "-c", fmt.Sprintf("read nothing; kill %d", cmd.Process.Pid))
	guard.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	_, err = guard.StdinPipe() // which closes with this process
	require.NoError(c.t, err)
	require.NoError(c.t, guard.Start())
	return &daemon{cmd, guard}
}

// StartController starts the controller again after KillController.
func (c *Cluster) StartController() {
	c.t.Helper()
	// A controller that was killed has forgotten its last jobs. If it gave their numbers to others,
	// the machine would be drained ("Duplicate jobid") until somebody resumes it.
	const jobs = 10_000 // of a life
	c.write("slurm.conf", fmt.Sprintf("%sFirstJobId=%d\n", c.text, 1+jobs*c.lives))
	c.lives++
	c.controller = c.start("slurmctld", find("slurmctld"), "-D", "-f", c.Config)
	c.Await("the controller answers", func() bool {
		_, err := c.Try("scontrol", "ping")
		return err == nil
	})
}

// KillController kills the controller, as a crash does. Jobs go on, but for those that it has
// heard of in the last seconds: it keeps its state now and then.
func (c *Cluster) KillController() {
	c.t.Helper()
	c.controller.end(os.Kill)
}

// Resume does as an administrator whose machine is drained: a controller that was killed may start
// jobs which run already, and then uses the machine no more ("Duplicate jobid").
func (c *Cluster) Resume() {
	if drained, err := c.Try("sinfo", "--all", "-h", "--states=drain", "-o", "%N"); err == nil && drained != "" {
		_, _ = c.Try("scontrol", "update", "NodeName="+drained, "State=RESUME")
	}
}

// Daemons are the processes of Slurm itself.
func (c *Cluster) Daemons() []int {
	pids := []int{c.controller.Process.Pid}
	for _, d := range c.machines {
		pids = append(pids, d.Process.Pid)
	}
	return pids
}

// Try runs one of Slurm's commands and returns what it prints.
func (c *Cluster) Try(name string, args ...string) (string, error) {
	return c.output(exec.Command(name, args...))
}

func (c *Cluster) output(cmd *exec.Cmd) (string, error) {
	cmd.Env = append(os.Environ(), "SLURM_CONF="+c.Config)
	out, err := cmd.CombinedOutput()
	return strings.TrimSpace(string(out)), err
}

// Run runs one of Slurm's commands, which must succeed.
func (c *Cluster) Run(name string, args ...string) string {
	c.t.Helper()
	out, err := c.Try(name, args...)
	require.NoError(c.t, err, "%s %v: %s", name, args, out)
	return out
}

// Await waits until something is true.
func (c *Cluster) Await(what string, is func() bool) {
	c.t.Helper()
	require.Eventually(c.t, is, patience, 20*time.Millisecond, what)
}

func (c *Cluster) log(name string) {
	text, _ := os.ReadFile(filepath.Join(c.dir, name))
	const most = 4000
	c.t.Logf("%s:\n%s", name, text[max(0, len(text)-most):])
}
