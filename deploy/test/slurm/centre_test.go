package slurm

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/node/executor/slurm/slurmtest"
)

// centre has unequal machines in two partitions with different limits.
func centre(t *testing.T, settings ...string) *site {
	t.Parallel()
	c := slurmtest.StartMachines(t, []slurmtest.Machine{{Name: "large", Cores: 8, Memory: 16}, {Name: "small", Cores: 4, Memory: 8, GPUs: 1}},
		append(settings, "PartitionName=long Nodes=large Default=YES MaxTime=12:00:00", "PartitionName=short Nodes=small MaxTime=30")...)
	return startOn(t, c, nil, "partition=long,short", "callsPerMinute=6000")
}

func (s *site) submit(flags, script string) string {
	out, err := s.command(append(strings.Fields("run --detach "+flags), "--", "sh", "-c", script)...).Output()
	require.NoError(s.t, err)
	return strings.TrimSpace(string(out))
}

// says returns what a command prints, in one line.
func (s *site) says(args ...string) string {
	said, _ := s.command(args...).CombinedOutput()
	return strings.Join(strings.Fields(string(said)), " ")
}

func (s *site) startJob(flags, script string) string {
	id := s.submit(flags, "echo ready; "+script)
	s.Await("the program runs", func() bool { return strings.Contains(s.says("logs", id), "ready") })
	return id
}

func (s *site) completesAtFirstTry(id string) {
	require.NoError(s.t, s.command("wait", id).Run(), s.says("explain", id))
	attempts, _ := s.attempts()
	assert.Equal(s.t, 1, attempts)
}

// interruption outlasts the time limit of the jobs below.
const interruption = 20 * time.Second

func TestAPrologTakesNoneOfAJobsTime(t *testing.T) {
	prolog := filepath.Join(t.TempDir(), "prolog")
	require.NoError(t, os.WriteFile(prolog, fmt.Appendf(nil, "#!/bin/sh\n/bin/sleep %g\n", interruption.Seconds()), 0o755))
	s := centre(t, "Prolog="+prolog)
	s.completesAtFirstTry(s.submit("--for 15s", "sleep 2"))
}

func TestASuspensionTakesNoneOfAJobsTime(t *testing.T) {
	s := centre(t)
	killed := s.startJob("--for 10m --no-restart", "sleep 900")
	killedInSlurm := s.Run("squeue", "-h", "-o", "%i")
	extended := s.startJob("--for 12s", "for second in $(seq 16); do sleep 1; done")
	plain := s.startJob("--for 15s", "for second in $(seq 9); do sleep 1; done")
	jobs := strings.Join(strings.Fields(s.Run("squeue", "-h", "-o", "%i")), ",")
	s.Run("scontrol", "suspend", jobs)
	assert.Contains(t, s.says("extend", extended, "5m"), "can run for 5m12s")
	time.Sleep(interruption)
	s.Run("scontrol", "resume", jobs)
	assert.NoError(t, s.command("wait", plain).Run())

	s.Run("scontrol", "suspend", killedInSlurm)
	s.Run("scancel", killedInSlurm) // Slurm kills a suspended job together with its shim
	assert.NoError(t, s.command("wait", extended).Run(), "it was extended while it was suspended")
	assert.Error(t, s.command("wait", killed).Run())
	attempts, _ := s.attempts()
	assert.Equal(t, 3, attempts)

	var minutes, seconds, charged float64
	_, err := fmt.Sscanf(s.Run("squeue", "-h", "-t", "all", "-j", killedInSlurm, "-o", "%M"), "%f:%f", &minutes, &seconds)
	require.NoError(t, err)
	_, attempt, _ := strings.Cut(s.says("history", "-o", "json"), `"session": "`+killed)
	_, amount, _ := strings.Cut(attempt, `"core-seconds", "amount": "`)
	_, err = fmt.Sscanf(amount, "%f", &charged)
	require.NoError(t, err)
	const stopping = 6 // Slurm stops processes two seconds after each suspension, and counts whole seconds
	assert.Less(t, charged, 60*minutes+seconds+stopping)
}

func TestAJobCompletesWhileTheControllerIsDown(t *testing.T) {
	s := centre(t)
	id := s.startJob("--for 15s", "sleep 8")
	s.KillController()
	time.Sleep(interruption)
	s.StartController()
	s.completesAtFirstTry(id)
}

func TestAJobWaitsForTheOnePartitionThatTakesIt(t *testing.T) {
	s := centre(t)
	other := s.Run("sbatch", "--parsable", "--output=/dev/null", "--exclusive", "--time=5", "--wrap", "sleep 900")
	ids := []string{s.submit("--for 1h", "true"), s.submit("--for 5m --cores 6", "true")}
	hasFailed := func() bool { return strings.Contains(s.says("jobs"), "FAILED") }
	require.Never(t, hasFailed, 12*time.Second, time.Second) // Slurm's schedulers give their reasons in turn
	s.Run("scancel", other)
	assert.NoError(t, s.command("wait", ids[0], ids[1]).Run())
}

func TestAJobGetsAllTheTimeOfAPartitionAndNoMore(t *testing.T) {
	s := centre(t)
	s.Run("sbatch", "--output=/dev/null", "--exclusive", "--time=600", "--wrap", "sleep 900") // fills the long partition
	id := s.submit("--for 30m", "echo ran")
	assert.Eventually(t, func() bool { return s.says("logs", id) == "ran" }, time.Minute, time.Second)

	const limit = "at most 30m in the partition short"
	assert.Contains(t, s.says("offers", "--gpus", "1", "--for", "1h", "--", "true"), limit)
	running := s.startJob("--gpus 1 --for 10m", "sleep 900")
	assert.Contains(t, s.says("extend", running, "20m"), "can run for 30m")
	assert.Equal(t, "30:00", s.Run("squeue", "-h", "-t", "running", "-p", "short", "-o", "%l"))
	assert.Contains(t, s.says("extend", running, "1h"), limit)
	waiting := s.submit("--gpus 1 --for 30m", "true")
	assert.Contains(t, s.says("extend", waiting, "1h"), limit)
	assert.Contains(t, s.says("change", waiting, "--for", "2h"), limit)
}

func TestAPendingJobThatIsExtendedLeavesTheShorterPartition(t *testing.T) {
	s := centre(t)
	for _, partition := range []string{"long", "short"} {
		s.Run("sbatch", "--output=/dev/null", "--exclusive", "--time=20", "--partition="+partition, "--wrap", "sleep 900")
	}
	id := s.submit("--for 10m", "true")
	pending := func() string { return s.Run("squeue", "-h", "-t", "pending", "-o", "%P %l") }
	s.Await("Slurm has the job", func() bool { return strings.HasSuffix(pending(), " 11:00") })
	said := s.says("extend", id, "1h")
	assert.Equal(t, "long 1:11:00", pending(), said)
}

func TestADrainedMachineIsNamedAsTheCauseOfANo(t *testing.T) {
	s := centre(t)
	second := s.submit("--for 2h --after "+s.startJob("--for 10m", "sleep 900"), "true")
	s.Run("scontrol", "update", "NodeName=large", "State=DRAIN", "Reason=test")
	require.NoError(t, s.executor.Stop(time.Minute)) // spares the wait for its next survey
	s.startExecutor()
	assert.Contains(t, s.says("offers", "--cores", "6", "--", "true"), "out of service")
	assert.Contains(t, s.says("offers", "--for", "1h", "--", "true"), "out of service")
	assert.NotContains(t, s.says("offers", "--for", "13h", "--", "true"), "out of service")

	for _, accepted := range [][]string{{"change", second, "--for", "50m"}, {"extend", second, "10m"}} {
		said, err := s.command(accepted...).CombinedOutput()
		assert.NoError(t, err, "an accepted job waits for the machine: %s", said)
	}
	assert.Error(t, s.command("change", second, "--for", "13h").Run())
}

func TestAJobFailsOfWhichSlurmKillsAStepForMemory(t *testing.T) {
	s := centre(t, slurmtest.MemoryLimits(t)...)
	id := s.submit("--memory 1", "tail /dev/zero; echo done")
	assert.Error(t, s.command("wait", id).Run())
	assert.Contains(t, s.says("explain", id), "more than its 1 GiB")
}

func twoDedicatedMachines(t *testing.T) *site {
	t.Parallel()
	c := slurmtest.StartMachines(t, []slurmtest.Machine{{Name: "one", Cores: 4, Memory: 8}, {Name: "two", Cores: 4, Memory: 8}},
		"PartitionName=main Nodes=ALL Default=YES LLN=YES") // which spreads the jobs
	return startOn(t, c, nil, "dedicated=true", "callsPerMinute=6000")
}

func TestScatteredCoresAreNotPromised(t *testing.T) {
	s := twoDedicatedMachines(t)
	for range 2 {
		s.startJob("--cores 3 --for 1h", "sleep 900")
	}
	assert.NotContains(t, s.says("offers", "--cores", "2", "--", "true"), "reserved")
	assert.EventuallyWithT(t, func(t *assert.CollectT) {
		assert.Greater(t, time.Until(s.offered(t, 2, time.Hour)), 50*time.Minute)
	}, 30*time.Second, time.Second)
}

func TestAnUrgentJobClearsOneMachine(t *testing.T) {
	s := twoDedicatedMachines(t)
	for range 4 {
		s.startJob("--cores 2 --priority low", "sleep 900")
	}
	id := s.submit("--cores 4 --priority urgent", "echo urgent")
	assert.Eventually(t, func() bool { return s.says("logs", id) == "urgent" }, 90*time.Second, time.Second)
}
