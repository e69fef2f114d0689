package slurm

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/ivoa"
	"starling/node/executor/slurm/slurmtest"
)

// as is a command that runs another as a user from whom Slurm hides things, as it doesn't from root.
// Who isn't root can't be another.
func as(user string, command ...string) []string {
	if os.Getuid() != 0 {
		return command
	}
	return append([]string{"setpriv", "--reuid=" + user, "--regid=nogroup", "--clear-groups", "--pdeathsig=KILL"}, command...)
}

// The users of the cluster.
const (
	starling  = "nobody"
	colleague = "daemon"
)

// sharedCluster has machines of several sizes, of which Starling uses a hidden partition. Another user's jobs leave 14
// cores free, but no more than 6 on one machine, and all machines go into maintenance in four hours.
func sharedCluster(t *testing.T, settings ...string) *site {
	c := slurmtest.StartMachines(t, []slurmtest.Machine{
		{Name: "big1", Cores: 16, Memory: 64}, {Name: "big2", Cores: 16, Memory: 64}, {Name: "small", Cores: 4, Memory: 16, GPUs: 4}, {Name: "theirs", Cores: 32, Memory: 64},
	}, append(settings, "PartitionName=main Nodes=ALL Default=YES", "PartitionName=astro Nodes=big[1-2],small Hidden=YES MaxTime=12:00:00")...)
	for _, job := range [][]string{{"big1", "10", "120"}, {"big2", "10", "180"}, {"small", "2", "30"}} {
		command := as(colleague, "sbatch", "--chdir=/", "--output=/dev/null", "--mem=1G", "-w", job[0], "-c", job[1], "-t", job[2], "--wrap", "sleep 3600")
		c.Run(command[0], command[1:]...)
	}
	c.Await("the other user's jobs run", func() bool { return len(strings.Fields(c.Run("squeue", "-h", "-t", "RUNNING", "-o", "%i"))) == 3 })
	c.Run("scontrol", "create", "reservation", "ReservationName=repairs", "StartTime=now+4hours", "Duration=270", "Users=root", "Nodes=ALL", "Flags=maint")
	return startOn(t, c, as(starling), "partition=astro", "callsPerMinute=6000")
}

// slurmSays is when Slurm itself expects a job to start.
func (s *site) slurmSays(cores int, walltime time.Duration) time.Time {
	s.t.Helper()
	command := append([]string{"TZ=UTC"}, as(starling, "sbatch", "--test-only", "-p", "astro", "--mem=1G", "-c", fmt.Sprint(cores), "-t", fmt.Sprint(walltime.Minutes()), "--wrap", "true")...)
	said := s.Run("env", command...)
	at, err := time.Parse("2006-01-02T15:04:05", regexp.MustCompile(`\d{4}-\S+`).FindString(said))
	require.NoError(s.t, err, said)
	return at
}

// offered is when the best offer starts.
func (s *site) offered(t require.TestingT, cores int, walltime time.Duration) time.Time {
	out, err := s.command("offers", "-o", "json", "--cores", fmt.Sprint(cores), "--memory", "1", "--for", walltime.String(), "--", "true").Output()
	require.NoError(t, err, "%s", out)
	var set struct {
		Offers []struct {
			Schedule struct{ Available struct{ Start string } }
		}
	}
	require.NoError(t, json.Unmarshal(out, &set))
	require.NotEmpty(t, set.Offers)
	start, err := ivoa.ParseInterval(set.Offers[0].Schedule.Available.Start)
	require.NoError(t, err)
	return start.Start
}

func TestOffersAgreeWithSlurm(t *testing.T) {
	for name, settings := range map[string][]string{"OthersAreSeen": nil, "OthersArePrivate": {"PrivateData=jobs,reservations"}} {
		t.Run(name, func(t *testing.T) {
			began := time.Now()
			s := sharedCluster(t, settings...)
			for _, c := range []struct {
				why            string
				cores          int
				walltime, wait time.Duration
			}{
				{"a machine has room", 6, time.Hour, 0},
				{"the free cores are scattered", 12, time.Hour, 2 * time.Hour},
				{"it wouldn't end before the maintenance", 1, 5 * time.Hour, 510 * time.Minute},
				{"the partition's limit", 16, 12 * time.Hour, 510 * time.Minute},
			} {
				require.WithinDuration(t, began.Add(c.wait), s.slurmSays(c.cores, c.walltime), 50*time.Minute, c.why)
				// On a busy machine the first estimate may come too late for the offer.
				require.EventuallyWithT(t, func(t *assert.CollectT) {
					before, offered, after := s.slurmSays(c.cores, c.walltime), s.offered(t, c.cores, c.walltime), s.slurmSays(c.cores, c.walltime)
					assert.WithinRange(t, offered, before.Add(-time.Minute), after.Add(time.Minute), c.why)
				}, patience, 100*time.Millisecond)
			}
			for flags, why := range map[string]string{"--for 20h": "a job here gets at most 12h", "--cores 17": "no machine here has more than 16"} {
				said, err := s.command(slices.Concat([]string{"offers"}, strings.Fields(flags), []string{"--", "true"})...).CombinedOutput()
				assert.Error(t, err)
				assert.Contains(t, strings.Join(strings.Fields(string(said)), " "), why)
			}
			s.runsOnceWhenItsTurnComes()
		})
	}
}

// runsOnceWhenItsTurnComes has a session wait in the hidden partition for the other user's jobs.
func (s *site) runsOnceWhenItsTurnComes() {
	t := s.t
	traces := filepath.Join(filepath.Dir(s.node.Program), "traces")
	out, err := s.command("run", "--detach", "--cores", "16", "--for", "1h", "--", "sh", "-c", "echo ran >>"+traces).Output()
	require.NoError(t, err)
	id := strings.TrimSpace(string(out))
	reasons := regexp.MustCompile(`machines are busy|machines that it needs|ahead of it in the cluster`) // Slurm's schedulers differ
	s.Await("the executor sees why the job waits", func() bool {
		said, _ := s.command("explain", id).Output()
		return reasons.MatchString(strings.Join(strings.Fields(string(said)), " "))
	})
	s.Run("scancel", "--partition=main")
	said, err := s.command("wait", id).CombinedOutput()
	require.NoError(t, err, "%s", said)
	text, err := os.ReadFile(traces)
	require.NoError(t, err)
	assert.Equal(t, "ran\n", string(text))
	attempts, _ := s.attempts()
	assert.Equal(t, 1, attempts)
}
