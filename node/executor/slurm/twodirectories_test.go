//go:build linux

package slurm

import (
	"encoding/json/v2"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"starling/api/despatch"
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

// helperOf is the command of a helper whose copies lie in a directory.
func helperOf(t testing.TB, c *slurmtest.Cluster, program, dir string, options ...string) *exec.Cmd {
	sbatch, err := exec.LookPath("sbatch")
	require.NoError(t, err)
	settings, err := json.Marshal(asuser.Settings{Directory: dir, Program: program, Commands: filepath.Dir(sbatch), Config: c.Config, Options: options})
	require.NoError(t, err)
	cmd := exec.Command(program, helperCommand, string(settings))
	cmd.Stderr = os.Stderr
	return cmd
}

func TestSuiteWithTwoDirectories(t *testing.T) {
	c, copies := slurmtest.Start(t), filepath.Join(shared(t), "copies")
	testSuite(t, c, false, func(o *Options) {
		o.AsUser = &AsUser{
			LoginOf: func(despatch.Queue) string { return me(t) },
			Command: func(string) *exec.Cmd { return helperOf(t, c, o.Program, copies) },
		}
	})
}
