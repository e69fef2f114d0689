//go:build linux

package slurm

import (
	"context"
	"encoding/json/v2"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/node/executor"
	"starling/node/executor/batch"
	"starling/node/executor/slurm/asuser"
	"starling/node/executor/slurm/slurmtest"
)

// helperCommand has the test's own program serve as a helper, with its settings in the next argument.
const helperCommand = "as-user"

func serveAsUser(settings string) int {
	var s asuser.Settings
	err := json.Unmarshal([]byte(settings), &s)
	if err == nil {
		err = asuser.Serve(0, s)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return 0
}

func helperOf(t testing.TB, program string, settings asuser.Settings) *exec.Cmd {
	text, err := json.Marshal(settings)
	require.NoError(t, err)
	return exec.Command(program, helperCommand, string(text))
}

func TestSuiteWithTwoDirectories(t *testing.T) {
	c := slurmtest.Start(t)
	testSuite(t, c, false, twoDirectories(t, c, filepath.Join(shared(t), "copies")))
}

// twoDirectories has jobs run in copies, and under the test's own login.
func twoDirectories(t *testing.T, c *slurmtest.Cluster, copies string) func(*Options) {
	self, err := os.Executable()
	require.NoError(t, err)
	// Here the user is Slurm's own, whom a helper refuses.
	commands, _ := wrapped(t, map[string]string{"scontrol": `echo "SlurmUser = slurm(64030)"; exit`})
	return func(o *Options) {
		settings := asuser.Settings{Directory: copies, Program: o.Program, Commands: commands, Config: c.Config, Variables: []string{"PATH=" + os.Getenv("PATH")}}
		o.AsUser = &AsUser{Directory: copies, Launcher: launcher(func(string) *exec.Cmd { return helperOf(t, self, settings) })}
	}
}

// launcher starts helpers without sudo, and for any user.
type launcher func(login string) *exec.Cmd

func (l launcher) Command(login string) *exec.Cmd         { return l(login) }
func (launcher) CheckUser(string, int) error              { return nil }
func (launcher) Faults(context.Context, Options) []string { return nil }

// underOwnLogin stands for a node's map, where a test's despatches name no login.
type underOwnLogin struct {
	*batch.Backend
	login string
}

func (b underOwnLogin) Run(ctx context.Context, d *despatch.Despatch, report executor.Reporter) (despatch.Completion, error) {
	mapped := *d
	mapped.Queue.Login = b.login
	if run := d.Sequence[0].Run; run != nil {
		for _, v := range run.Volumes {
			if v.Live != nil { // as if its operator had listed it. An empty store would be taken for one that isn't mounted
				b.System.(*System).AsUser.Writable = []string{v.Live.Root}
				_ = os.Mkdir(filepath.Join(v.Live.Root, "lost+found"), 0o700)
			}
		}
	}
	return b.Backend.Run(ctx, &mapped, report)
}

func mapped(t testing.TB, b *batch.Backend) executor.Backend {
	if b.System.(*System).AsUser == nil {
		return b
	}
	return underOwnLogin{b, me(t)}
}
