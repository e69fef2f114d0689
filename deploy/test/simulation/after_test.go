package simulation

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"starling/node/config"
)

// pastTakeover is long enough for the others to have taken over all that they will.
func pastTakeover(s *site) time.Duration { return s.config.Sessions.Takeover + 90*time.Second }

func TestPromise18AJobThatWaitsRunsUnderItsOwnId(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		for _, at := range []*site{f.a, f.c} {
			fit, plot := "fit-"+at.name, "plot-"+at.name
			f.a.submit(alice, "--name %s --site %s -- sim %[1]s 20s", fit, f.b.name)
			id := f.a.submit(alice, "--site %s --data session:%s --data %s -- sim %s 5s", at.name, fit, f.file("style", "bold"), plot)
			var runs struct {
				Sessions []struct {
					Meta   struct{ UUID string }
					PartOf string
				}
			}
			require.NoError(t, f.b.get(alice, "/sessions?partOf="+id, &runs))
			require.Empty(t, runs.Sessions)
			require.Contains(t, f.b.do(alice, "sessions %s", id), "when the jobs before it have ended")
			require.Contains(t, f.b.do(alice, "explain %s", id), "it starts when job "+fit)
			printed := f.b.do(alice, "logs --follow %s", id)
			f.b.await(alice, id, "COMPLETED")
			f.settle()

			starts := f.starts(plot)
			require.Len(t, starts, 1)
			require.Contains(t, f.b.do(alice, "history %s", id), "COMPLETED")
			require.Equal(t, []string{id, at.name, printed}, []string{starts[0].id, starts[0].site, starts[0].result()})
			require.ElementsMatch(t, []string{"bold", f.starts(fit)[0].result()}, slices.Collect(maps.Values(starts[0].inputs)))
			require.Contains(t, f.b.do(alice, "explain %s", id), "it had to wait for job "+fit)
			require.NoError(t, f.b.get(alice, "/sessions?partOf="+id, &runs))
			require.Len(t, runs.Sessions, 1, "released clients look for its run")
			require.Equal(t, []string{id, id}, []string{runs.Sessions[0].Meta.UUID, runs.Sessions[0].PartOf})
		}
	})
}

func TestRunFollowsAWaitingJobToTheBestSite(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		first := f.a.submit(alice, "--site %s -- sim fit 20s fail", f.b.name)
		f.a.occupy(30 * time.Minute)
		o := f.a.try(alice, "run --after-any %s -- sim plot 5s", first)
		require.Zero(t, o.status)
		require.Less(t, o.took, time.Minute)
		require.Equal(t, f.starts("plot")[0].result(), o.out)
		require.Contains(t, o.err, "starts anyway")
		require.NotRegexp(t, "moving|moved|leaving", o.err)
	})
}

func TestAJobThatIsNotRunNamesTheJobThatFailed(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		first := f.a.submit(alice, "--name find --site %s -- sim fit 20s fail", f.b.name)
		o := f.a.try(alice, "run --after %s -- sim plot 5s", first)
		require.Equal(t, 1, o.status)
		require.Contains(t, o.err, "not run: find failed")
	})
}

func TestNoRestartStartsNothingTwiceAfterACut(t *testing.T) {
	for name, c := range map[string]struct {
		flags  string
		starts int
	}{"job": {"", 1}, "array": {"--array 1-3%1", 3}} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 3, func(t *testing.T, f *federation) {
				first := f.a.submit(alice, "--site %s -- sim fit 20s", f.a.name)
				id := f.a.submit(alice, "--no-restart --after %s %s -- sim once 5s", first, c.flags)
				f.a.do(alice, "hold %s", id)
				f.a.await(alice, first, "COMPLETED")
				f.settle()
				f.isolate(f.a)
				f.a.do(alice, "release %s", id)
				time.Sleep(pastTakeover(f.a))
				f.b.try(alice, "release %s", id)
				time.Sleep(time.Minute)
				f.mendLinks()
				f.settle()
				f.b.await(alice, id, "COMPLETED")
				require.Len(t, f.starts("once"), c.starts)
			})
		})
	}
}

func TestAWaitingJobIsTakenOverWithItsHoldAndUploads(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		first := f.a.submit(alice, "--site %s -- sim fit 30s", f.b.name)
		id := f.a.submit(alice, "--after %s --data %s -- sim plot 5s", first, f.file("style", "bold"))
		cancelled := f.a.submit(alice, "--after %s -- sim never 5s", first)
		f.c.do(alice, "hold %s", id)
		f.c.do(alice, "share %s", id)
		f.settle()
		f.a.powerOff()
		f.eventually("the cancel is taken", func() bool { return f.c.try(alice, "cancel %s", cancelled).status == 0 })
		time.Sleep(pastTakeover(f.b))
		require.Empty(t, f.starts("plot"))
		f.c.do(alice, "release %s", id)
		f.c.await(bob, id, "COMPLETED")
		f.a.start()
		f.settle()

		require.Empty(t, f.starts("never"))
		require.Len(t, f.starts("plot"), 1)
		require.Equal(t, map[string]string{"style": "bold"}, f.starts("plot")[0].inputs)
	})
}

func TestAJobThatHasWaitedIsTakenOverWithItsInputs(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.a.submit(alice, "--name fit --site %s -- sim fit 10s", f.a.name)
		id := f.a.submit(alice, "--site %s,%s --data session:fit -- sim plot 1m", f.b.name, f.c.name)
		first := f.awaitStart("plot")
		f.settle()
		f.site(first.site).powerOff()
		f.a.await(alice, id, "COMPLETED")
		f.a.do(alice, "rerun %s", id)

		require.Len(t, f.starts("plot"), 3)
		for _, s := range f.starts("plot") {
			require.Equal(t, map[string]string{"fit/output/result": f.starts("fit")[0].result()}, s.inputs)
		}
	})
}

func TestPromise6WithoutAMajorityAWaitingJobRunsAtItsNodeOrWaits(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		first := f.a.submit(alice, "--site %s -- sim fit 20s", f.a.name)
		anywhere := f.a.submit(alice, "--no-restart --after %s -- sim anywhere 5s", first)
		there := f.a.submit(alice, "--no-restart --after %s --site %s -- sim there 5s", first, f.b.name)
		f.isolate(f.a)
		f.a.await(alice, anywhere, "COMPLETED")
		require.Contains(t, f.a.do(alice, "explain %s", there), "majority")
		time.Sleep(2 * f.a.config.Sessions.Lapse)
		f.mendLinks()
		f.a.await(alice, there, "COMPLETED")
		require.Equal(t, f.b.name, f.starts("there")[0].site)
	}, func(c *config.Config) { c.Sessions.Lapse = 2 * time.Minute })
}

func TestARerunFollowsTheRerunsOfItsOwnPredecessor(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		chain := func(tag string) (fit, plot string) {
			fit = f.a.submit(alice, "--name fit --site %s -- sim fit-%s 20s", f.b.name, tag)
			return fit, f.a.submit(alice, "--name plot --data session:fit -- sim plot-%s 1s", tag)
		}
		fitA, plotA := chain("A")
		f.a.do(alice, "cancel %s", fitA)
		f.a.await(alice, plotA, "FAILED")
		_, plotB := chain("B")
		f.a.await(alice, plotB, "COMPLETED")
		require.NotZero(t, f.c.try(alice, "rerun %s", plotA).status, "its predecessor wasn't run again")

		second := f.c.do(alice, "rerun --detach %s", fitA)
		f.c.do(alice, "cancel %s", second)
		f.c.do(alice, "rerun --detach %s", second)
		chain("C")
		f.c.do(alice, "rerun %s", plotA)
		fits := f.starts("fit-A")
		require.Equal(t, map[string]string{"fit/output/result": fits[len(fits)-1].result()}, f.starts("plot-A")[0].inputs)
	})
}

func TestTheDependantsOfAJobCancelledWhileReleasingFail(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		first := f.a.submit(alice, "--site %s -- sim fit 10s slow-release", f.a.name)
		job := f.b.submit(alice, "--after %s -- sim never 1s", first)
		array := f.c.submit(alice, "--after %s --array 1-2 -- sim never 1s", first)
		f.a.await(alice, first, "RELEASING")
		f.a.do(alice, "cancel %s", first)
		f.b.await(alice, job, "FAILED")
		f.c.await(alice, array, "FAILED")
		require.Empty(t, f.starts("never"))
	})
}

func TestTheDependantOfAJobThatNeverReachedTheRecordEnds(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.c.holdOutbox(true)
		first := f.c.submit(alice, "--site %s -- sim fit 10m", f.c.name)
		strict := f.a.submit(alice, "--after %s -- sim never 1s", first)
		anyhow := f.a.submit(alice, "--after-any %s -- sim report 1s", first)
		f.c.powerOff()
		f.remove(f.c)
		f.a.await(alice, strict, "FAILED")
		f.a.await(alice, anyhow, "COMPLETED")
		require.Contains(t, f.a.do(alice, "explain %s", strict), "is lost")
	})
}

func TestARerunFollowsAPredecessorWhoseResultsWereLost(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		fit := f.a.submit(alice, "--name fit --site %s,%s -- sim fit 10s", f.b.name, f.c.name)
		plot := f.a.submit(alice, "--data session:fit -- sim plot 1s")
		f.a.do(alice, "hold %s", plot)
		f.a.await(alice, fit, "COMPLETED")
		f.settle()
		lost := f.site(f.starts("fit")[0].site)
		f.lose(lost)
		f.remove(lost)
		f.a.do(alice, "release %s", plot)
		f.a.await(alice, plot, "FAILED")
		f.a.do(alice, "rerun %s", fit)
		f.a.do(alice, "rerun %s", plot)
		require.Equal(t, map[string]string{"fit/output/result": f.starts("fit")[1].result()}, f.starts("plot")[0].inputs)
	})
}

func TestARestoreStartsNoWaitingJobAgain(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		first := f.a.submit(alice, "--site %s -- sim fit 20s", f.c.name)
		done := f.a.submit(alice, "--after %s --site %s -- sim done 1s", first, f.a.name)
		moved := f.a.submit(alice, "--after %s --site %s -- sim moved 1m", first, f.b.name)
		running := f.a.submit(alice, "--after %s --site %s --no-restart -- sim running 10m", first, f.a.name)
		waiting := f.a.submit(alice, "--after %s -- sim waiting 1s", moved)
		backup := f.a.backup()
		f.a.await(alice, done, "COMPLETED")
		f.awaitStart("moved")
		f.awaitStart("running")
		f.settle()
		f.a.loseDisk()
		f.a.restore(backup)
		f.settle()
		f.a.await(alice, waiting, "COMPLETED")
		f.a.await(alice, running, "FAILED")
		f.a.await(alice, done, "COMPLETED")
		for _, tag := range []string{"done", "moved", "running", "waiting"} {
			require.Len(t, f.starts(tag), 1, tag)
		}
	})
}

func TestAWaitingJobKeepsItsExtension(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		first := f.a.submit(alice, "--site c -- sim fit 3m")
		var ids []string
		for _, site := range []string{"a", "b"} {
			ids = append(ids, f.a.submit(alice, "--after %s --site %s --for 1m -- sim plot 3m", first, site))
		}
		f.a.afterBackup(func() {
			for _, id := range ids {
				require.Contains(t, f.c.try(alice, "extend %s 9000h", id).text(), "no site would run")
				f.c.do(alice, "extend %s 3m", id)
			}
		})
		for _, id := range ids {
			f.c.await(alice, id, "COMPLETED")
			require.Contains(t, f.c.do(alice, "sessions %s -o json", id), "PT4M")
		}
	})
}

func TestAWaitingJobKeepsItsPlaceAtTheFront(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		fillers := f.a.occupy(time.Hour)
		first := f.a.submit(alice, "--site c -- sim fit 20s")
		const queued = 10 // the first have reservations, which come before the queue
		for range queued {
			f.a.submit(alice, "--site a --cores %d -- sim earlier 5s", machineCores)
		}
		f.b.do(operator, "front %s", f.a.submit(alice, "--after %s --site a --cores %d -- sim later 1m", first, machineCores))
		time.Sleep(time.Minute)
		f.a.do(operator, "cancel %s", fillers[0])
		f.awaitStart("later")
		require.Less(t, len(f.starts("earlier")), queued)
	})
}
