package slurm

import (
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/deploy/test/manual"
)

// follow types a command of the manual, for Slurm's job of an id.
func (s *site) follow(begins, id string) string {
	typed, err := manual.Command("configure/slurm.md", begins)
	require.NoError(s.t, err)
	shell := exec.CommandContext(s.t.Context(), "sh", "-c", strings.NewReplacer("1234", id, "starling ", s.node.Program+" ").Replace(typed))
	shell.Env = append(os.Environ(), "SLURM_CONF="+s.Config, "STARLING_NODE="+s.node.URL, "HOME="+s.t.TempDir())
	said, err := shell.CombinedOutput()
	require.NoError(s.t, err, "%s: %s", typed, said)
	return string(said)
}

func TestAnOperatorGetsFromSlurmsIDToAJobAndItsOwner(t *testing.T) {
	s := start(t)
	job := s.startJob("--name imaging --proposal P-7", "sleep 900")
	id := strings.TrimSpace(s.Run("squeue", "--noheader", "--format=%i"))
	assert.Regexp(t, id+` .*user=\S+ proposal=P-7 job=`+job, s.follow("squeue --format", id))
	assert.Contains(t, s.follow("starling explain $(squeue", id), "imaging")
}

func TestHealthSaysThatAllMachinesAreDrained(t *testing.T) {
	s := start(t)
	s.Run("scontrol", "update", "NodeName=ALL", "State=DRAIN", "Reason=test")
	require.NoError(t, s.executor.Stop(time.Minute)) // spares the wait for its next survey
	s.startExecutor()
	assert.Contains(t, s.says("health"), "drained or down")
}
