package simulation

import (
	"context"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.etcd.io/bbolt"

	"starling/cmd/starling/daemon"
	"starling/node/config"
	"starling/node/store"
	"starling/scheduling"
)

// runAt runs a job to its end at one site, without tying it to that site.
func (s *site) runAt(u user, options string) string {
	s.f.t.Helper()
	for _, other := range s.f.others(s) {
		other.do(operator, "drain")
		defer other.do(operator, "resume")
	}
	id := s.submit(u, "%s", options)
	s.try(u, "wait %s", id)
	return id
}

// requestCopies counts the copies of a user's requests at all living sites.
func (f *federation) requestCopies(u user) (n int) {
	for _, s := range f.up() {
		data := filepath.Join(f.t.TempDir(), "data")
		s.copyData(data)
		require.NoError(f.t, store.Settle(daemon.SessionsPath(data)))
		db, err := bbolt.Open(daemon.SessionsPath(data), 0o600, &bbolt.Options{ReadOnly: true})
		require.NoError(f.t, err)
		require.NoError(f.t, db.View(func(tx *bbolt.Tx) error {
			n += len(store.Of(tx).RequestCopies(u.User, scheduling.Forever))
			return nil
		}))
		require.NoError(f.t, db.Close())
	}
	return n
}

func (f *federation) awaitRequestCopies(u user, n int) {
	f.t.Helper()
	f.eventually("the copies of "+u.User+"'s requests", func() bool {
		time.Sleep(5 * time.Second) // counting is slow
		return f.requestCopies(u) == n
	})
}

func TestANameMeansTheNewerJobAlsoAtARemovedSite(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.a.runAt(alice, "--name fit -- sim old 1s")
		newer := f.b.runAt(alice, "--name fit -- sim new 1s")
		f.remove(f.b)
		for _, line := range []string{"logs fit", "run --data session:fit -- sim plot 1s"} {
			o := f.a.try(alice, "%s", line)
			assert.Equal(t, 1, o.status, line)
			assert.Regexp(t, newer+".* were lost with b", o.text())
		}
	})
}

func TestPromise8TheRecordShowsAnEndedJobToThoseWhoSawIt(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		shared, private := f.a.runAt(alice, "-- sim fit 1s fail"), f.a.runAt(alice, "--share -- sim fit 1s")
		f.a.do(alice, "share %s", shared)
		f.a.do(alice, "unshare %s", private)
		f.lose(f.a)
		assert.Regexp(t, "FAILED.*exit status 1", f.b.try(alice, "sessions %s", shared).text())
		for _, s := range f.up() {
			assert.Equal(t, "FAILED", s.phase(bob, shared))
			assert.ErrorContains(t, s.get(bob, "/sessions/"+shared+"/submission", nil), "403")
			for _, path := range []string{"", "/stdout", "/files", "/explanation", "/submission", "/submission?copy=true"} {
				assert.ErrorContains(t, s.get(bob, "/sessions/"+private+path, nil), "404 Not Found")
				assert.ErrorContains(t, s.get(carol, "/sessions/"+shared+path, nil), "404 Not Found")
			}
			assert.NotContains(t, s.do(bob, "sessions --proposal P-1 -o json"), private)
			assert.NotContains(t, s.do(carol, "sessions -o json"), shared)
		}
	})
}

func TestRerunOfFailedRunsTakesThoseAtALostSite(t *testing.T) {
	for name, arrayAt := range map[string]string{"the array's node lives": "a", "the array's node is lost": "b"} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 3, func(t *testing.T, f *federation) {
				array := f.site(arrayAt).submit(alice, "--name scan --site a,b --cores 2 --array 1-4 -- sim scan 20s")
				f.c.await(alice, array, "COMPLETED")
				atB := len(f.startsWhere(func(s start) bool { return s.site == "b" }))
				require.Equal(t, 2, atB)
				f.lose(f.b)
				f.c.do(alice, "wait scan")
				logs := f.c.try(alice, "logs scan")
				assert.Equal(t, 1, logs.status)
				assert.Regexp(t, `scan\[.*scan\[.*only 2 of 4 runs`, logs.text())
				assert.Equal(t, 1, f.c.try(alice, "files scan --download %s", f.path("results")).status)
				assert.Contains(t, f.c.try(alice, "run --data session:scan -- sim merge 1s").text(), "--failed` makes them again")

				f.c.do(alice, "rerun scan --failed")
				require.Len(t, f.starts("scan"), 4+atB)
				var results []string
				for _, s := range f.startsWhere(func(s start) bool { return s.site == "a" }) {
					results = append(results, s.result())
				}
				f.c.do(alice, "run --data session:scan -- sim merge 1s")
				f.b.start()
				f.settle()
				f.c.do(alice, "run --data session:scan -- sim merge 1s")
				for _, merge := range f.starts("merge") {
					assert.ElementsMatch(t, results, slices.Collect(maps.Values(merge.inputs)), "the runs that were replaced don't return with their site")
				}
			})
		})
	}
}

func TestARerunGetsTheSecondCopyOfAnUpload(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		id := f.a.runAt(alice, "--data "+f.file("table", "1 2 3")+" -- sim fit 3s")
		require.NoError(t, os.Remove(f.path("table")))
		f.remove(f.a)
		f.b.do(alice, "rerun %s", id)
		assert.Equal(t, map[string]string{"table": "1 2 3"}, f.starts("fit")[1].inputs)
	})
}

func TestAJobThatWasCancelledAtALostSiteRunsAgain(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		id := f.a.submit(alice, "-- sim fit 10m")
		f.lose(f.site(f.awaitStart("fit").site))
		f.up()[0].do(alice, "cancel %s", id)
		f.awaitRequestCopies(alice, 1)
		for _, s := range f.up() {
			s.await(alice, s.do(alice, "rerun --detach %s", id), "RUNNING")
		}
	})
}

func TestAJobThatEndedAfterTheBackupIsFoundAndRunsAgain(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.b.runAt(alice, "--name fit -- sim old 1s")
		backup := f.b.backup()
		id := f.b.runAt(alice, "--name fit -- sim new 1s")
		f.awaitRequestCopies(alice, 2)
		f.b.loseDisk()
		f.b.restore(backup)
		f.settle()
		for _, s := range f.sites {
			assert.Contains(t, s.do(alice, "wait fit"), id)
			assert.Regexp(t, "results.* were lost with b", s.try(alice, "logs fit").text())
		}
		for _, s := range f.sites {
			s.do(alice, "rerun --failed %s", id)
		}
	})
}

func TestTheCopyOfARequestIsErasedOrExpires(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		id := f.a.runAt(alice, "-- sim fit 1s")
		f.a.runAt(carol, "-- sim fit 1s")
		f.awaitRequestCopies(carol, 1)
		f.lose(f.a)
		f.b.try(operator, "erase carol --yes")
		f.c.do(user{User: "otto", Roles: operator.Roles}, "erase carol --yes")
		f.awaitRequestCopies(carol, 0)
		require.Equal(t, 1, f.requestCopies(alice))

		f.awaitRequestCopies(alice, 0)
		assert.Contains(t, f.b.try(alice, "rerun %s", id).text(), "has expired: try later, or submit it again")
		f.b.do(alice, "wait %s", id)
	}, func(c *config.Config) {
		c.Uploads.Retention, c.Executor.Process.OutputRetention = time.Minute, time.Minute
	})
}

func TestATaskThatEndedAtALostSiteKeepsItsState(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		const tasks = "/ga4gh/tes/v1/tasks"
		var task struct{ ID, State string }
		require.NoError(t, f.a.call(context.Background(), f.a.token(alice), http.MethodPost, tasks, `{"executors": [{"image": "sim", "command": ["sim", "step", "1s"]}]}`, &task))
		f.a.await(alice, task.ID, "COMPLETED")
		f.lose(f.siteOf(task.ID))
		require.NoError(t, f.up()[0].get(alice, tasks+"/"+task.ID, &task))
		assert.Equal(t, "COMPLETE", task.State)
		assert.NoError(t, f.up()[0].get(alice, tasks+"?view=BASIC", &task))
		assert.NoError(t, f.up()[0].get(alice, tasks+"/"+task.ID+"?view=FULL", &task))
	})
}

func TestAnArrayGoesOnWhenOneOfItsSitesIsRemoved(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		first := f.a.submit(alice, "--site a -- sim first 40s")
		array, job := f.a.submit(alice, "--site a,b --after %s --array 1-2 -- sim scan 1s", first), f.a.submit(alice, "--site a,b --after %s -- sim fit 1s", first)
		f.remove(f.b)
		f.a.await(alice, array, "COMPLETED")
		f.a.await(alice, job, "COMPLETED")
	})
}

func TestWaitGetsTheRecordsAnswerAsSoonAsASiteIsMissed(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		id := f.b.runAt(alice, "-- sim fit 1s")
		f.settle()
		f.b.pause()
		o := f.a.try(alice, "wait %s", id)
		assert.Zero(t, o.status)
		assert.Less(t, o.took, 20*time.Second)
	})
}

func TestAnArrayWhoseSiteHasLostItCanStillBeFollowed(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.c.storeSets("x.ms", "y.ms")
		dir := filepath.Dir(f.file("project/notes", "text"))
		flag := f.b.submit(alice, "--site c --workdir %s --each home@c:raw -- sim flag 1s", dir)
		f.b.await(alice, flag, "COMPLETED")
		f.awaitRequestCopies(alice, 1)
		f.b.loseDisk()
		f.b.start()
		f.settle()
		time.Sleep(recoveryTime)
		for _, s := range f.up() {
			image := s.submit(alice, "--site c --workdir %s --after-each %s -- sim image 1s", dir, flag)
			s.await(alice, image, "COMPLETED")
		}
		assert.Len(t, f.starts("image"), 6)
	})
}

func TestPromise9AJobThatWasGivenSupersededResultsSaysSo(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.c.do(operator, "drain")
		fit := f.b.submit(alice, "--site b,c -- sim fit 20s")
		f.awaitStart("fit")
		f.c.do(operator, "resume")
		f.settle()
		f.isolate(f.b)
		f.b.await(alice, fit, "COMPLETED")
		f.b.occupy(3 * takeover)
		plot := f.b.submit(alice, "--site b --data session:%s -- sim plot 1s", fit)
		f.eventually("the takeover", func() bool { return len(f.starts("fit")) == 2 })
		f.mendLinks()
		f.b.await(alice, plot, "FAILED")
		assert.Regexp(t, `has\s+ended\s+at\s+c,\s+so`, f.b.do(alice, "explain %s", plot))
	})
}

func TestPromise18AJobWaitsUntilASiteHasDroppedItsSupersededRuns(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.c.do(operator, "drain")
		fit := f.a.submit(alice, "--site b,c --array 1-2%%1 -- sim fit 20s")
		sum := f.a.submit(alice, "--site a --data session:%s -- sim sum 1s", fit)
		f.eventually("the second run", func() bool { return len(f.starts("fit")) == 2 })
		f.c.do(operator, "resume")
		f.settle()
		f.isolate(f.b)
		f.a.await(alice, fit, "COMPLETED")
		require.Len(t, f.starts("fit"), 3)

		f.b.fillDisk(true) // it answers before it has acted on the takeover
		f.mendLinks()
		time.Sleep(time.Minute)
		f.b.fillDisk(false)
		f.a.await(alice, sum, "COMPLETED")
		assert.Equal(t, f.starts("fit")[2].result(), f.starts("sum")[0].inputs[fit+"/2/output/result"])
	})
}
