//go:build linux

package slurm

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/node/executor/batch"
	"starling/node/executor/slurm/slurmtest"
)

// One cluster serves all, since its database takes long to make.
func TestLogins(t *testing.T) {
	slurmtest.WithLogins(t, func(t *testing.T) {
		c := slurmtest.StartWithAccounts(t, []slurmtest.Machine{{Name: "a", Cores: 64, Memory: 64}, {Name: "b", Cores: 64, Memory: 64}})
		t.Run("SlurmsFacts", func(t *testing.T) { testFacts(t, c) })
		for name, test := range map[string]func(*centre){
			"Promise8AJobIsItsUsersOwn":                             testOwnJob,
			"Promise4NothingInHerCopyDecidesACharge":                testForgeries,
			"OnlyAnotherUsersCancelIsTheSitesFault":                 testCancels,
			"Promise2AHelperThatIsKilledLosesNothing":               testKilledHelpers,
			"Promise28AMissingDirectoryHoldsUpOnlyItsUsersJobs":     testMissingDirectory,
			"Promise25ACopyThatCannotComeBackStays":                 testOverfullCopy,
			"AShellAndSeveralMachinesWorkInHerCopy":                 testShellAndMachines,
			"Promise4AHelperThatIsStoppedMakesNoJobFree":            testStoppedHelper,
			"Promise8APortIsOnTheJobsOwnMachine":                    testForgedAddress,
			"TheJobOfAWithdrawnLoginIsEndedAndSaysWhereItsFilesLie": testWithdrawnLogin,
			"Promise8ANodeCannotShowAJobMoreThanTheListedStores":    testForeignMounts,
			"Promise4HerOwnRestartIsNotTheSitesFault":               testOwnRestarts,
			"Promise4AnotherUsersJobDecidesNothing":                 testForeignNumber,
			"Promise28SheCannotFillTheExecutorsDisk":                testExecutorsDisk,
			"Promise4AShorterJobLowersNoCharge":                     testSubstitute,
			"Promise28AFullDirectoryHoldsUpOnlyItsUsersJobs":        testFullDirectory,
			"Promise4OnlyTheJobItselfCanBeTheSitesFault":            testCancelledNamesake,
			"Promise8NoOtherProgramCanReplaceAContainersMounts":     testContainersMounts,
			"Promise8NoJobHasTheAccountThatMayUseSudo":              testWithoutLogin,
			"Promise14HerCopyComesBackAsSheHasLeftIt":               testChanges,
		} {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				test(newCentre(t, c))
			})
		}
	})
}

func testFacts(t *testing.T, c *slurmtest.Cluster) {
	ada, ben := slurmtest.Ada(), slurmtest.Ben()
	s := open(t, c, t.TempDir(), func(o *Options) { o.AsUser = &AsUser{} })
	submit := func(l slurmtest.Login, name string, more ...string) submission {
		made := submission{Name: name, Login: l.Name, UID: l.UID, Copy: copyMade, Asked: time.Now()}
		made.ID = c.RunAs(l, "sbatch", append(more, "--parsable", "--job-name="+name, "--mem=1G", "--output=/dev/null", "--wrap", "sleep 600")...)
		made.Answered = time.Now()
		return made
	}
	start := func(l slurmtest.Login, name string) submission {
		job := submit(l, name)
		s.following.add(job)
		c.Await("it has run for a second", func() bool { return duration(c.Run("squeue", "-h", "-j", job.ID, "-o", "%M")) > 0 })
		return job
	}
	phases := func() map[string]batch.Phase {
		all, err := s.List(t.Context())
		require.NoError(t, err)
		phases := map[string]batch.Phase{}
		for name, status := range all {
			phases[name] = status.Phase
		}
		return phases
	}

	t.Run("Promise8NoNameStandsForTheJobOfAnother", func(t *testing.T) {
		adas, bens := start(ada, "of-ada"), start(ben, "of-ben")
		s.following.add(submission{Name: "unsubmitted", Login: ben.Name, UID: ben.UID})
		submit(ada, "unsubmitted", "--hold")
		for _, name := range []string{"mine", "of-ben", strings.Repeat("é", 100), fmt.Sprintf("x\n%s|%d|COMPLETED|||||||None|of-ben", bens.ID, ben.UID)} {
			c.RunAs(ada, "scontrol", "update", "JobId="+adas.ID, "JobName="+name)
			assert.Equal(t, map[string]batch.Phase{"of-ada": batch.Running, "of-ben": batch.Running}, phases(), name)
		}
	})
	t.Run("ANumberThatSlurmHasGivenAgainIsNotFollowed", func(t *testing.T) {
		earlier := submit(ada, "private", "--hold")
		earlier.Name, earlier.Asked, earlier.Answered = "forgotten", time.Now().Add(-time.Minute), time.Now().Add(-time.Minute)
		s.following.add(earlier)
		assert.NotContains(t, phases(), "forgotten")
		_, found, err := s.recordOf(t.Context(), earlier)
		require.NoError(t, err)
		assert.False(t, found)
	})
	t.Run("TheRecordSaysHowLongAJobRanAndWhoCancelledIt", func(t *testing.T) {
		for _, by := range []slurmtest.Login{ada, {Name: "root"}} {
			job := start(ada, "cancelled-by-"+by.Name)
			c.RunAs(by, "scancel", job.ID)
			var ended listed
			c.Await("slurmdbd has its end", func() bool {
				ended, _, _ = s.recordOf(t.Context(), job)
				return ended.state == "CANCELLED"
			})
			assert.Equal(t, new(by.UID), ended.cancelledBy)
			jobs, err := s.jobs(t.Context(), job.Name)
			require.NoError(t, err)
			require.Len(t, jobs, 1)
			assert.Positive(t, ended.elapsed)
			assert.Equal(t, []any{jobs[0].start, jobs[0].elapsed}, []any{ended.start, ended.elapsed}, "squeue and sacct agree")
		}
	})
}

func FuzzListings(f *testing.F) {
	f.Add(fmt.Sprintf("7|0|RUNNING|2027-01-08T16:14:52|2027-01-08T16:14:52|0:02|1:00|node1|main|None|%-63s|/a\nb\n", "name"))
	f.Add("2027-01-08T16:14:52|CANCELLED by 47001|2027-01-08T16:14:52|2|ada\n")
	f.Fuzz(func(t *testing.T, text string) {
		jobs, _ := parseJobs(text)
		for _, j := range jobs {
			assert.LessOrEqual(t, len(j.name), nameWidth)
		}
		parseRecords(text)
	})
}
