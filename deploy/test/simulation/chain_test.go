package simulation

import (
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"starling/node/config"
)

// inProject are the flags of a job that adds its tag to the file vis of a directory.
func (f *federation) inProject() string {
	return "--env APPEND=vis --workdir " + filepath.Dir(f.file("project/vis", "raw"))
}

func TestAChainTakesItsDirectoryFromSiteToSiteAndHome(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		project := f.inProject()
		flag := f.a.submit(alice, "%s --site %s -- sim flag 20s", project, f.b.name)
		split := f.c.submit(alice, "%s --after %s --array 1-6 --cores 2 -- sim split 20s fail=2", project, flag)
		never := f.a.submit(alice, "%s --after %s -- sim never 1s", project, split)
		image := f.b.submit(alice, "%s --after-any %s --site %s -- sim image 5s", project, never, f.c.name)
		f.a.await(alice, image, "COMPLETED")
		want := map[string]string{"vis": "raw flag"}
		for i := range 6 {
			want[fmt.Sprint("vis", i+1)] = "split"
		}
		require.Equal(t, want, f.starts("image")[0].workdir)
		f.a.do(alice, "sync --failed %s", image)
		want["vis"] += " image"
		require.Equal(t, want, readTree(f.path("project")))
	})
}

func TestAChainStaysAtItsSiteUntilThatIsBusy(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		project, want := f.inProject(), "raw first"
		last := f.a.submit(alice, "%s --site %s -- sim first 20s", project, f.c.name)
		for range 10 {
			last, want = f.a.submit(alice, "%s --after %s -- sim step 1s", project, last), want+" step"
		}
		f.a.await(alice, last, "COMPLETED")
		for _, s := range f.starts("step") {
			require.Equal(t, f.c.name, s.site)
		}
		f.c.occupy(time.Hour)
		f.a.do(alice, "run %s --after %s -- sim elsewhere 1s", project, last)
		require.Equal(t, want, f.starts("elsewhere")[0].workdir["vis"])
	})
}

func TestARerunInheritsFromTheRerunOfItsPredecessor(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		project := f.inProject()
		flag := f.a.submit(alice, "%s -- sim flag 1s", project)
		solve := f.a.submit(alice, "%s --after %s -- sim solve 30s", project, flag)
		image := f.a.submit(alice, "%s --after %s -- sim image 1s", project, solve)
		f.a.await(alice, solve, "RUNNING")
		f.a.do(alice, "cancel %s", solve)
		f.a.await(alice, image, "FAILED")
		f.file("project/config", "mended")
		f.b.do(alice, "rerun --detach %s", solve)
		f.c.do(alice, "run %s --after %s --sync -- sim plot 1s", project, f.b.do(alice, "rerun --detach %s", image))
		require.Equal(t, map[string]string{"vis": "raw flag solve", "config": "mended"}, f.starts("image")[0].workdir)
		require.Equal(t, "raw flag solve image plot", readTree(f.path("project"))["vis"])
	})
}

func TestAStepAfterACancelledOneWaitsForTheStepBeforeThat(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		project := f.inProject()
		solve := f.a.submit(alice, "%s --after %s -- sim solve 1s", project, f.a.submit(alice, "%s -- sim flag 1m", project))
		f.a.do(alice, "cancel %s", solve)
		f.b.await(alice, f.b.submit(alice, "%s --after-any %s -- sim report 1s", project, solve), "COMPLETED")
		require.Equal(t, "raw flag", f.starts("report")[0].workdir["vis"])
	})
}

// The cancelled job names b as the site at which it would probably have run.
func TestAStepFollowsACancelledOneThatWasMeantForAnotherSite(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		project := f.inProject()
		flag := f.a.submit(alice, "%s -- sim flag 20s", project)
		solve := f.a.submit(alice, "%s --site b --after %s -- sim solve 1s", project, flag)
		f.a.do(alice, "cancel %s", solve)
		f.a.await(alice, flag, "COMPLETED")
		f.a.await(alice, f.a.submit(alice, "%s --after-any %s -- sim report 1s", project, solve), "COMPLETED")
		require.Equal(t, "raw flag", f.starts("report")[0].workdir["vis"])
	})
}

func TestAStepFollowsOneThatNeverStartedAtASiteThatIsLost(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		project := f.inProject()
		f.b.occupy(time.Hour)
		solve := f.a.submit(alice, "%s --site b -- sim solve 1s", project)
		other := f.a.submit(alice, "--site a -- sim other 2m")
		report := f.a.submit(alice, "%s --site a --after-any %s,%s -- sim report 1s", project, solve, other)
		f.a.do(alice, "cancel %s", solve)
		f.settle()
		f.b.loseDisk()
		f.b.start()
		f.a.await(alice, report, "COMPLETED")
	})
}

func TestAStepWaitsForALongStepBeforeOneThatIsCancelledLater(t *testing.T) {
	for name, flags := range map[string]string{"a job": "", "an array": "--array 1"} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 3, func(t *testing.T, f *federation) {
				project := f.inProject()
				solve := f.a.submit(alice, "%s --after %s -- sim solve 1s", project, f.a.submit(alice, "%s -- sim flag 5m", project))
				report := f.a.submit(alice, "%s %s --after-any %s -- sim report 1s", project, flags, solve)
				f.a.do(alice, "cancel %s", solve)
				f.a.await(alice, report, "COMPLETED")
				require.Equal(t, "raw flag", f.starts("report")[0].workdir["vis"])
			}, func(c *config.Config) { c.Sessions.Lapse = 2 * time.Minute })
		})
	}
}

func TestAStepWaitsForItsDirectoryBehindAJobThatHasNone(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		project := f.inProject()
		solve := f.a.submit(alice, "%s --after %s -- sim solve 1s", project, f.a.submit(alice, "%s -- sim flag 5m", project))
		f.a.do(alice, "cancel %s", solve)
		mail := f.a.submit(alice, "--after-any %s -- sim mail 1s", solve)
		f.a.await(alice, mail, "COMPLETED")
		f.a.await(alice, f.a.submit(alice, "%s --after %s -- sim report 1s", project, mail), "COMPLETED")
		require.Equal(t, "raw flag", f.starts("report")[0].workdir["vis"])
	})
}
