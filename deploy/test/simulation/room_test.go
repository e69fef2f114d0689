package simulation

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/node/config"
)

// resultBytes is what results take of the node's disk.
func (s *site) resultBytes() (bytes int64) {
	for _, dir := range []string{"work", "files", "shared"} {
		_ = filepath.WalkDir(filepath.Join(s.config.Data, dir), func(_ string, e fs.DirEntry, err error) error {
			if err != nil || e.IsDir() {
				return nil
			}
			if info, err := e.Info(); err == nil {
				bytes += info.Size()
			}
			return nil
		})
	}
	return bytes
}

// resultsKiB is what the node says that a user's results take.
func (s *site) resultsKiB(u user) int64 {
	var stores struct{ Results struct{ UsedBytes int64 } }
	require.NoError(s.f.t, s.get(u, "/stores", &stores))
	return stores.Results.UsedBytes >> 10
}

func (s *site) warnings() string {
	var ready struct{ Messages []string }
	require.NoError(s.f.t, s.get(operator, "/readyz", &ready))
	return strings.Join(ready.Messages, "\n")
}

// produce runs a job at the site that writes so many KiB.
func (s *site) produce(u user, kib int) string {
	s.f.t.Helper()
	id := s.submit(u, "--site %s -- sim make 1s writes=%d", s.name, kib)
	s.await(u, id, "COMPLETED")
	return id
}

func (s *site) awaitExplanation(u user, id, text string) {
	s.f.t.Helper()
	s.f.eventually("explain says: "+text, func() bool {
		return strings.Contains(strings.Join(strings.Fields(s.quietly(u, "explain "+id).out), " "), text)
	})
}

// useOnly drains the other executor.
func (s *site) useOnly(executor string) {
	s.do(operator, "drain --executor %s", map[string]string{builtIn: worker, worker: builtIn}[executor])
}

func smallUploads(c *config.Config) { c.Uploads.Space = 1000 << 10 }

// forBothExecutors runs a test with results that stay in the area of the first site, and with results that are sent to it.
func forBothExecutors(t *testing.T, size int, test func(t *testing.T, f *federation, executor string), edits ...func(*config.Config)) {
	for _, executor := range []string{builtIn, worker} {
		t.Run(executor, func(t *testing.T) {
			simulate(t, size, func(t *testing.T, f *federation) {
				f.a.useOnly(executor)
				test(t, f, executor)
			}, edits...)
		})
	}
}

func TestPromise22OneUsersResultsStopOnlyHerOwnJobs(t *testing.T) {
	forBothExecutors(t, 1, func(t *testing.T, f *federation, executor string) {
		if executor == builtIn {
			f.a.diskSize.Store(1000 << 10)
			time.Sleep(2 * time.Minute)
		}
		first := f.a.produce(alice, 780)
		offered := f.a.try(alice, "run --detach --output /output --storage 1 -- sim second 1s writes=300")
		require.Zero(t, offered.status, offered.err)
		second := offered.out
		assert.Regexp(t, `your\s+results\s+already\s+use\s+780`, offered.err)
		f.a.awaitExplanation(alice, second, "it waits for room for its results")
		assert.Contains(t, f.a.do(alice, "queue"), "room for results")
		assert.Contains(t, f.a.warnings(), "1 job waits for room")
		f.a.produce(carol, 100)

		f.a.kill()
		f.a.start()
		f.eventually("the job waits again", func() bool { return strings.Contains(f.a.warnings(), "1 job waits for room") })
		assert.EqualValues(t, 780, f.a.resultsKiB(alice))
		assert.Regexp(t, `session: +read, delete +100`, f.a.do(carol, "ls --stores"))
		assert.Empty(t, f.starts("second"))

		f.a.do(alice, "rm -r session:%s", first)
		f.a.await(alice, second, "COMPLETED")
		assert.EqualValues(t, 300, f.a.resultsKiB(alice))
		assert.Less(t, f.a.resultBytes(), int64(450<<10))
		assert.NotContains(t, f.a.warnings(), "room")
	}, smallUploads)
}

func TestPromise22RunsTakeTurnsWithTheRoomThatTheyBook(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.useOnly(worker)
		array := f.a.submit(alice, "--array 1-6 --storage 2 -- sim scan 10s")
		f.a.await(alice, array, "COMPLETED")
		starts := f.starts("scan")
		require.Len(t, starts, 6)
		for i := 1; i < len(starts); i++ {
			assert.WithinRange(t, starts[i].began, starts[i-1].ended, starts[i-1].ended.Add(2*time.Second))
		}
		scratch := f.a.try(alice, "run --storage 50 -- sim scratch 1s")
		assert.Zero(t, scratch.status, scratch.err)
		assert.Contains(t, scratch.err, "less room for results")
	}, func(c *config.Config) { c.Uploads.Space = 4 * config.GiB })
}

func TestPromise22SmallJobsDoNotKeepALargeOneFromItsRoom(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.useOnly(worker)
		f.a.submit(alice, "--storage 3 -- sim first 5s") // so that no two end together
		f.a.submit(alice, "--array 1-40 --storage 3 -- sim scan 10s")
		f.awaitStart("scan")
		f.a.await(carol, f.a.submit(carol, "--storage 7 -- sim large 1s"), "COMPLETED")
		assert.Less(t, len(f.starts("scan")), 10)
	}, func(c *config.Config) { c.Uploads.Space = 9 * config.GiB })
}

func TestPromise22AJobWithoutRoomGoesWhereThereIsSome(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.a.useOnly(worker)
		f.a.produce(alice, 780)
		f.a.await(alice, f.a.submit(alice, "--storage 1 -- sim elsewhere 1s"), "COMPLETED")
		assert.NotEqual(t, "a", f.awaitStart("elsewhere").site)

		pinned := f.a.submit(alice, "--storage 1 --site a -- sim pinned 1s")
		f.b.do(operator, "drain")
		f.c.do(operator, "drain")
		free := f.a.submit(alice, "--storage 1 -- sim free 1s")
		f.a.awaitExplanation(alice, free, "it waits for room")
		f.b.do(operator, "resume")
		assert.Equal(t, "b", f.awaitStart("free").site)

		f.a.do(operator, "resume --executor %s", builtIn)
		f.a.await(alice, pinned, "COMPLETED")
		assert.Equal(t, builtIn, f.awaitStart("pinned").executor)
	}, smallUploads)
}

func TestPromise22ResultsBeyondThePromiseWaitAndSaySo(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.useOnly(worker)
		first := f.a.produce(alice, 500)
		second := f.a.submit(alice, "-- sim second 1s writes=600")
		f.a.awaitExplanation(alice, second, "no room for more of its results")
		assert.Contains(t, f.a.warnings(), "more results to send")
		f.a.produce(carol, 10)
		f.a.do(alice, "rm -r session:%s", first)
		f.a.await(alice, second, "COMPLETED")
		assert.Len(t, f.starts("second"), 1)
		f.a.do(alice, "rm -r session:%s", second)

		refused := f.a.try(alice, "run --data %s:rw -- sim flag 1s", f.file("vis", strings.Repeat("x", 900<<10)))
		assert.NotZero(t, refused.status)
		assert.Contains(t, refused.text(), "can't keep the results")
		huge := f.a.submit(alice, "-- sim huge 1s writes=1100")
		f.a.await(alice, huge, "FAILED")
		f.a.awaitExplanation(alice, huge, "uploads.space")
	}, smallUploads)
}

func TestPromise22DeletedResultsLeaveLogsAndProvenance(t *testing.T) {
	forBothExecutors(t, 3, func(t *testing.T, f *federation, _ string) {
		id := f.a.produce(alice, 100)
		f.a.do(alice, "share %s", id)
		reader := f.a.submit(alice, "--data session:%s -- sim plot 1s", id)
		f.a.await(alice, reader, "COMPLETED")
		f.settle()
		assert.Contains(t, f.b.try(alice, "rm session:%s", id).err, "-r deletes")
		assert.Contains(t, f.b.try(alice, "rm -r session:%s/output", id).err, "deletes all of them")
		assert.Contains(t, f.b.try(bob, "rm -r session:%s", id).err, "only its owner")
		assert.NotZero(t, f.b.try(carol, "rm -r session:%s", id).status)
		f.b.do(alice, "files %s --get output/image -d %s", id, f.path("got"))

		for range 2 {
			f.b.do(alice, "rm -r session:%s", id)
		}
		assert.Less(t, f.a.resultBytes(), int64(50<<10))
		for _, line := range []string{"files " + id, "ls session:" + id, "run --data session:" + id + " -- sim late 1s", "rerun " + reader} {
			o := f.c.try(alice, "%s", line)
			assert.NotZero(t, o.status, line)
			assert.Regexp(t, `were\s+deleted\s+by\s+alice`, o.text(), line)
		}
		assert.Equal(t, f.awaitStart("make").result(), f.c.do(alice, "logs %s", id))
		assert.Contains(t, f.c.do(alice, "provenance %s -o json", id), "output/image")
		assert.Contains(t, f.a.do(operator, "audit --action delete -o json"), id)

		f.a.kill()
		f.a.start()
		again := f.a.do(alice, "rerun --detach --failed %s", id)
		f.a.await(alice, again, "COMPLETED")
		f.a.await(alice, f.a.do(alice, "rerun --detach %s", again), "COMPLETED")
		assert.EqualValues(t, 200, f.a.resultsKiB(alice))
		f.a.do(operator, "rm -r session:%s", again)
		assert.EqualValues(t, 100, f.a.resultsKiB(alice))
	})
}

func TestPromise22ResultsThatAJobNeedsAreNotDeleted(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		id := f.a.produce(alice, 10)
		f.a.do(alice, "share %s", id)
		gate := f.a.submit(alice, "--site c -- sim gate 50m")
		assert.Contains(t, f.b.try(alice, "rm -r session:%s", gate).err, "wait until it has ended")
		for _, options := range []string{"--site a --start now+1h", "--site b --start now+1h", "--after " + gate, "--array 1-3 --after " + gate} {
			reader := f.b.submit(alice, "%s --data session:%s -- sim plot 1s", options, id)
			assert.Contains(t, f.c.try(alice, "rm -r session:%s", id).err, reader+" needs", options)
			f.b.do(alice, "cancel %s", reader)
			f.settle()
		}
		reader := f.b.submit(bob, "--site b --start now+1h --data session:%s -- sim plot 1s", id)
		f.settle()
		f.b.kill()
		f.a.refusesWith(alice, "a job of another user needs", "rm -r session:%s", id)
		f.a.refusesWith(operator, reader+" needs", "rm -r session:%s", id)
		f.b.start()
		f.settle()
		f.b.do(bob, "cancel %s", reader)
		f.settle()
		f.a.do(alice, "rm -r session:%s", id)
	})
}

func TestPromise22TheResultsOfAnArrayAreDeletedAtAllSites(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		array := f.a.submit(alice, "--array 1-12 -- sim scan 20s writes=100")
		f.a.await(alice, array, "COMPLETED")
		f.settle()
		total := func() int64 { return f.a.resultsKiB(alice) + f.b.resultsKiB(alice) + f.c.resultsKiB(alice) }
		require.Less(t, f.a.resultsKiB(alice), int64(1200))
		f.b.do(alice, "rm -r session:%s_3", array)
		assert.InDelta(t, 1100, total(), 10)
		f.b.do(alice, "files %s_4", array)
		f.b.do(alice, "rm -r session:%s", array)
		assert.InDelta(t, 0, total(), 10)
		assert.Contains(t, f.c.try(alice, "files %s", array).err, "were deleted")
		f.c.do(alice, "logs %s", array)
	})
}

// ageResults has all results at the site expire after a time.
func (s *site) ageResults(left time.Duration) {
	for _, area := range []string{"work", "files"} {
		dirs, err := filepath.Glob(filepath.Join(s.config.Data, area, "*"))
		require.NoError(s.f.t, err)
		for _, dir := range dirs { // they have the real time, which is months ahead. Executors keep them for a week
			made := time.Now().Add(left - s.config.Uploads.Retention)
			require.NoError(s.f.t, os.Chtimes(dir, made, made))
		}
	}
}

func TestPromise22ResultsDoNotExpireUnderAReader(t *testing.T) {
	forBothExecutors(t, 3, func(t *testing.T, f *federation, _ string) {
		near, far, awaited := f.a.produce(alice, 100), f.a.produce(alice, 100), f.a.produce(alice, 100)
		f.a.produce(alice, 100)
		readers := []string{
			f.a.submit(alice, "--site a --start now+62m --data session:%s -- sim plot 1s", near),
			f.b.submit(alice, "--site b --start now+62m --data session:%s -- sim plot 1s", far),
		}
		readers = append(readers, f.c.submit(alice, "--after %s --data session:%s -- sim plot 1s", readers[1], awaited))
		f.a.ageResults(30 * time.Minute)
		time.Sleep(62 * time.Minute)
		for _, id := range readers {
			f.a.await(alice, id, "COMPLETED")
		}
		f.eventually("only the results that nobody reads have expired", func() bool { return f.a.resultsKiB(alice)/100 == 3 })
	})
}

func TestPromise22ResultsThatAreBeingSentAreNotDeleted(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		id := f.a.do(alice, "run --detach --site a --output /output=home@b:fit/ -- sim fit 10s")
		f.b.kill()
		f.a.await(alice, id, "RELEASING")
		f.eventually("rm says why it refuses", func() bool {
			return strings.Contains(f.a.try(alice, "rm -r session:%s", id).err, "still being saved or sent")
		})
		f.b.start()
		f.a.await(alice, id, "COMPLETED")
		f.a.do(alice, "rm -r session:%s", id)
		assert.Equal(t, f.awaitStart("fit").result(), f.a.do(alice, "cp home@b:fit/result -"))
	})
}

func TestPromise22ARestoredNodeCountsWhatItsDisksHave(t *testing.T) {
	forBothExecutors(t, 3, func(t *testing.T, f *federation, _ string) {
		f.a.produce(alice, 200)
		deleted := f.a.produce(alice, 100)
		f.a.afterBackup(func() { f.a.do(alice, "rm -r session:%s", deleted) })
		f.a.produce(alice, 400)
		assert.InDelta(t, f.a.resultBytes()>>10, f.a.resultsKiB(alice), 50)
	})
}

func TestPromise22ARestartPromisesARunningJobNoMoreThanThereIs(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.useOnly(worker)
		f.a.submit(alice, "--storage 8 -- sim scratch 30m")
		f.awaitStart("scratch")
		f.a.kill()
		f.a.start()
		f.a.submit(carol, "-- sim small 1s")
		f.awaitStart("small")
		assert.Empty(t, f.starts("scratch")[0].end)
	}, func(c *config.Config) { c.Uploads.Space = 4 * config.GiB })
}

// Its user can't delete them, and they don't expire while it waits.
func TestPromise22AJobDoesNotWaitForTheRoomOfItsOwnInputs(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.useOnly(worker)
		first := f.a.produce(alice, 450)
		f.a.refusesWith(alice, "uploads.space", "run --detach --data session:%s:rw -- sim copy 1s", first)
	}, smallUploads)
}

func TestPromise22AJobThatBooksMoreThanItsInputsLeaveIsPromisedAPart(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.useOnly(worker)
		first := f.a.produce(alice, 40<<10)
		o := f.a.try(alice, "run --detach --storage 2 --data session:%s/output/result -- sim second 1s", first)
		assert.Contains(t, oneLine(o.err), "has less room for results than the job requests")
		f.a.await(alice, o.out, "COMPLETED")
	}, func(c *config.Config) { c.Uploads.Space = (2048 + 16 + 20) << 20 / 80 * 100 })
}

func TestPromise22RoomIsSetAsideOnlyForStorageThatWasAskedFor(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.useOnly(worker)
		f.a.reregister(func(r *despatch.Registration) { r.Capacity = despatch.Capacity{Cores: 20, Memory: 20, Storage: 100} })
		f.file("project/fit.sh", "fit")
		f.a.submit(alice, "--array 1-20 --workdir %s --data %s -- sim fit 1h", f.path("project"), f.file("model", "1 2 3"))
		f.eventually("all runs at once", func() bool { return len(f.starts("fit")) == 20 })
	}, func(c *config.Config) { c.Uploads.Space = 4 * config.GiB })
}

func TestPromise22OneGiBThatWasAskedForIsAPromise(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.useOnly(worker)
		f.file("project/fit.sh", "fit")
		f.a.do(alice, "run --detach --array 1-2 --storage 1 --workdir %s -- sim fit 1h", f.path("project"))
		f.eventually("the second run waits", func() bool { return strings.Contains(f.a.warnings(), "1 job waits for room") })
	}, func(c *config.Config) { c.Uploads.Space = 2 * config.GiB })
}

func TestPromise22AJobThatAsksForNoStorageStartsWhileThereIsRoom(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.useOnly(worker)
		f.a.produce(alice, 8100)
		f.a.produce(alice, 1)
	}, func(c *config.Config) { c.Uploads.Space = 10_000 << 10 })
}

func TestPromise22AResultThatIsTooLargeTakesNoRoom(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.useOnly(worker)
		f.a.await(alice, f.a.submit(alice, "-- sim large 1s writes=15000"), "FAILED")
		f.a.produce(carol, 1000)
	}, func(c *config.Config) { c.Uploads.Space = 10_000 << 10 })
}

func TestPromise22AGangWithoutStorageIsPromisedNothing(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.diskSize.Store(1000 << 10)
		time.Sleep(2 * time.Minute)
		single := f.a.try(alice, "run --output /output -- sim single 1s")
		require.NotContains(t, oneLine(single.err), "less room for results")
		gang := f.a.try(alice, "run --machines 2 --output /output -- sim gang 1s")
		require.Zero(t, gang.status, gang.err)
		assert.NotContains(t, oneLine(gang.err), "less room for results")
	}, smallUploads)
}
