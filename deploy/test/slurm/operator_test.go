package slurm

import (
	"errors"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/deploy/test/launch"
	"starling/deploy/test/manual"
	"starling/node/executor/slurm/slurmtest"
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
	job := s.startJob("--proposal P-7", "sleep 900")
	id := strings.TrimSpace(s.Run("squeue", "--noheader", "--format=%i"))
	assert.Regexp(t, id+` .*user=\S+ proposal=P-7 job=`+job, s.follow("squeue --format", id))
	assert.Contains(t, s.follow("starling explain $(squeue", id), job+" at jodrell: RUNNING")
}

func TestHealthSaysThatAllMachinesAreDrained(t *testing.T) {
	s := start(t)
	s.Run("scontrol", "update", "NodeName=ALL", "State=DRAIN", "Reason=test")
	require.NoError(t, s.executor.Stop(time.Minute)) // spares the wait for its next survey
	s.startExecutor()
	assert.Contains(t, s.says("health"), "drained or down")
}

func TestTheExecutorThatInitConfiguresRunsJobsInSlurm(t *testing.T) {
	home := t.TempDir()
	program, etc, shared := home+"/starling", home+"/etc", home+"/shared"
	require.NoError(t, errors.Join(launch.Build(t.Context(), program), os.Mkdir(shared, 0o700)))
	node, err := launch.NewNode(program, "jodrell", home+"/node", "--executors", "", "--set", "shared.directory="+shared)
	require.NoError(t, err)
	s := &site{Cluster: slurmtest.Start(t), t: t, node: node}
	said := s.says("init", "--dir", etc, "--name", "jodrell", "--url", "localhost", "--issuer", "https://127.0.0.1:1/", "--slurm", "--shared", shared)
	require.Contains(t, said, "with the same uid")
	environment, err := os.ReadFile(etc + "/executor.env")
	require.NoError(t, err)
	s.executor = &launch.Process{ // as its unit starts it
		Program: "sh", Log: home + "/executor.log", Env: append(strings.Fields(string(environment)), "SLURM_CONF="+s.Config),
		Arguments: []string{"-c", `exec "$0" executor --backend $BACKEND "$@"`, program, "--config", etc + "/executor.yaml", "--data", home + "/executor", "--node", node.URL},
	}
	require.NoError(t, errors.Join(node.Start(), node.Ready(t.Context())))
	defer func() { assert.NoError(t, errors.Join(s.executor.Stop(time.Minute), node.Stop(time.Minute))) }()
	s.startExecutor()
	s.Await("the site makes offers", func() bool { return s.command("offers", "--", "true").Run() == nil })
	s.completesAtFirstTry(s.submit("--for 10m", "true"))
	assert.Contains(t, s.Run("squeue", "--states=all", "--format=%T"), "COMPLET")
}
