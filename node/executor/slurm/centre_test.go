//go:build linux

package slurm

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/node/executor/batch"
	"starling/node/executor/executortest"
	"starling/node/executor/slurm/asuser"
	"starling/node/executor/slurm/slurmtest"
)

// A centre has an executor whose jobs run as Ada or Ben.
type centre struct {
	*testing.T
	cluster *slurmtest.Cluster
	scratch string // has a directory for each login
	system  *System
	backend *batch.Backend

	refuses atomic.Bool // as sudo does a login that has left its group
	mu      sync.Mutex
	helpers []*exec.Cmd
}

func newCentre(t *testing.T, c *slurmtest.Cluster) *centre {
	at := &centre{T: t, cluster: c, scratch: shared(t)}
	require.NoError(t, os.Chmod(at.scratch, 0o755))
	program := filepath.Join(at.scratch, "program") // the test's own lies where only root can read it
	self, err := os.Executable()
	require.NoError(t, err)
	require.NoError(t, exec.Command("cp", self, program).Run())
	logins := map[string]slurmtest.Login{}
	for _, l := range []slurmtest.Login{slurmtest.Ada(), slurmtest.Ben()} {
		logins[l.Name] = l
		require.NoError(t, os.Mkdir(filepath.Join(at.scratch, l.Name), 0o755))
		require.NoError(t, os.Chown(filepath.Join(at.scratch, l.Name), l.UID, l.UID))
	}
	at.system = open(t, c, shared(t), func(o *Options) {
		o.Program, o.Process.Sandbox = program, "off"
		o.Process.Gang.Networks, o.Process.Gang.Open = []string{"192.0.2.0/24"}, true
		o.AsUser = &AsUser{Directory: at.scratch + "/{login}/copies", Pause: 100 * time.Millisecond, Withdrawal: time.Second}
		o.AsUser.Launcher = launcher(func(login string) *exec.Cmd {
			cmd := helperOf(t, program, asuser.Settings{Directory: at.copiesOf(logins[login]), Program: program, Commands: "/usr/bin", Config: c.Config})
			if at.refuses.Load() {
				cmd = exec.Command("sh", "-c", "echo sudo: a password is required >&2; exit 1")
			}
			logins[login].Become(cmd)
			at.mu.Lock()
			defer at.mu.Unlock()
			at.helpers = append(at.helpers, cmd)
			return cmd
		})
	})
	at.backend = backend(t, at.system)
	t.Cleanup(at.backend.Close)
	return at
}

func (c *centre) copiesOf(l slurmtest.Login) string {
	return filepath.Join(c.scratch, l.Name, "copies")
}

// A usersJob is one that a centre runs.
type usersJob struct {
	*centre
	login    slurmtest.Login
	despatch *despatch.Despatch
	done     chan despatch.Completion
	stop     context.CancelCauseFunc

	mu    sync.Mutex
	heard []despatch.Update
}

func (c *centre) run(l slurmtest.Login, ref, script string, changes ...func(*despatch.Despatch)) *usersJob {
	d := executortest.Despatch(ref, executortest.Command("/bin/sh", "-c", script))
	d.Queue.Login, d.HistoryRef = l.Name, c.Name()+ref
	for _, change := range changes {
		change(d)
	}
	j := &usersJob{centre: c, login: l, despatch: d, done: make(chan despatch.Completion, 1)}
	var ctx context.Context
	ctx, j.stop = context.WithCancelCause(context.WithoutCancel(c.Context()))
	go func() {
		done, err := c.backend.Run(ctx, d, func(u despatch.Update) {
			j.mu.Lock()
			defer j.mu.Unlock()
			j.heard = append(j.heard, u)
		})
		assert.NoError(c, err)
		j.done <- done
	}()
	return j
}

// own is the path of a file in the executor's directory of the job.
func (j *usersJob) own(name string) string {
	return filepath.Join(j.system.Root, j.despatch.Session.UUID+".1", name)
}

func (j *usersJob) file(name string) string {
	text, _ := os.ReadFile(j.own(name))
	return string(text)
}

// copies are the user's directories of the job.
func (j *usersJob) copies() []string {
	found, err := filepath.Glob(filepath.Join(j.copiesOf(j.login), j.despatch.Session.UUID+"-1-*"))
	require.NoError(j, err)
	return found
}

// awaitOutput waits until the program has printed, and returns the job's number and its user's copy.
func (j *usersJob) awaitOutput() (id, dir string) {
	j.cluster.Await("the program has printed", func() bool { return j.file("stdout") != "" || len(j.done) > 0 })
	if len(j.done) > 0 {
		j.Fatalf("it has ended: %+v; %s", (<-j.done).Failure, j.file("slurm.log"))
	}
	dir = j.copies()[0]
	return j.system.following.get(filepath.Base(dir)).ID, dir
}

func (j *usersJob) hasHeard(is func(despatch.Update) bool) bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	return slices.ContainsFunc(j.heard, is)
}

func (j *usersJob) awaitMessage(part string) {
	j.cluster.Await("it is told: "+part, func() bool {
		return j.hasHeard(func(u despatch.Update) bool { return strings.Contains(u.Message, part) })
	})
}

func (j *usersJob) requireCompleted() despatch.Completion {
	done := <-j.done
	require.Equal(j, despatch.Completed, done.Outcome, "%+v", done.Failure)
	return done
}

// untilEnd is a script that runs until letEnd.
const untilEnd = "; until test -e end; do sleep 0.1; done"

func (j *usersJob) letEnd(dir string) { j.cluster.RunAs(j.login, "touch", dir+"/work/end") }
