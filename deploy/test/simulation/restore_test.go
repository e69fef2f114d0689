package simulation

import (
	"regexp"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/node/config"
)

// afterBackup backs a site up, lets the test go on, and then restores the site on a new disk.
func (s *site) afterBackup(goOn func()) {
	s.f.settle()
	backup := s.backup()
	goOn()
	s.f.settle()
	s.loseDisk()
	s.restore(backup)
	s.f.settle()
}

// charges counts the attempts of Alice that are on record as completed.
func (s *site) charges() (n int) {
	s.f.settle()
	var history struct{ History []struct{ Phase string } }
	require.NoError(s.f.t, s.get(alice, "/history?limit=500", &history))
	for _, attempt := range history.History {
		if attempt.Phase == "COMPLETED" {
			n++
		}
	}
	return n
}

// awaitQueue returns when Alice's earlier jobs at the site have had their turn.
func (s *site) awaitQueue() {
	s.await(alice, s.submit(alice, "--site %s --cores %d -- sim last 1m", s.name, machineCores), "COMPLETED")
}

func (f *federation) awaitStarts(tag string, n int) {
	f.t.Helper()
	f.eventually("more starts of "+tag, func() bool { return len(f.starts(tag)) >= n })
}

func TestPromise3AFinishedArrayStaysFinishedAfterARestore(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		array := f.a.submit(alice, "--array 1-6%%2 -- sim scan 10s")
		f.a.afterBackup(func() { f.a.await(alice, array, "COMPLETED") })

		assert.Equal(t, "COMPLETED", f.b.phase(alice, array))
		f.a.awaitQueue()
		assert.Len(t, f.starts("scan"), 6)
		assert.Equal(t, 6+1, f.b.charges())
	})
}

func TestAHalfDoneArrayGoesOnAfterARestore(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		array := f.a.submit(alice, "--array 1-10%%2 -- sim scan 10s")
		f.a.afterBackup(func() { f.awaitStarts("scan", 6) })

		f.b.await(alice, array, "COMPLETED")
		assert.Len(t, f.startsWhere(func(s start) bool { return s.end == succeeded }), 10)
		assert.Equal(t, 10, f.b.charges())
	})
}

func TestPromise7CancelledJobsStayCancelledAfterARestore(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.a.occupy(time.Minute)
		first := f.b.submit(alice, "--site b -- sim first 1m")
		ids := []string{
			f.a.submit(alice, "--site a -- sim never 1s"),
			f.a.submit(alice, "--site a --array 1-3%%1 -- sim never 1s"),
			f.a.submit(alice, "--after %s -- sim never 1s", first),
		}
		f.a.afterBackup(func() {
			for _, id := range ids {
				f.a.do(alice, "cancel %s", id)
			}
		})

		f.a.awaitQueue()
		assert.Empty(t, f.starts("never"))
		for _, id := range ids {
			assert.Equal(t, "CANCELLED", f.b.phase(alice, id))
		}
	})
}

func TestOnlyJobsThatMayRestartDoAfterARestore(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.a.occupy(30 * time.Second)
		first := f.b.submit(alice, "--site b -- sim first 30s")
		var once, twice []string
		for _, flags := range []string{"", "--after " + first} {
			once = append(once, f.a.submit(alice, "--site a --no-restart %s -- sim once 1m", flags))
			twice = append(twice, f.a.submit(alice, "--site a %s -- sim twice 1m", flags))
		}
		f.a.afterBackup(func() { f.awaitStarts("once", 2); f.awaitStarts("twice", 2) })

		for i := range once {
			f.b.await(alice, once[i], "FAILED")
			assert.Contains(t, f.b.try(alice, "explain %s", once[i]).text(), "must not run twice")
			f.b.await(alice, twice[i], "COMPLETED")
		}
		assert.Len(t, f.starts("once"), 2)
		assert.Equal(t, 1+2, f.b.charges())
	})
}

func TestHoldsAndSharingSurviveARestore(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		done, shown := f.a.submit(alice, "--site a --share -- sim fit 1s"), f.a.submit(alice, "--site a -- sim fit 1s")
		f.a.await(alice, done, "COMPLETED")
		f.a.await(alice, shown, "COMPLETED")
		f.a.do(alice, "share %s", shown)
		f.a.occupy(time.Minute)
		released := f.a.submit(alice, "--site a --share -- sim released 1s")
		array := f.a.submit(alice, "--site a --array 1-2 -- sim released 1s")
		held := f.a.submit(alice, "--site a -- sim held 1s")
		f.a.do(alice, "hold %s %s", released, array)
		f.a.afterBackup(func() {
			f.a.do(alice, "release %s %s", released, array)
			f.a.do(alice, "hold %s", held)
			f.a.do(alice, "unshare %s %s", released, done)
		})

		assert.Empty(t, f.b.phase(bob, released))
		assert.Empty(t, f.b.phase(bob, done))
		assert.Equal(t, "COMPLETED", f.b.phase(bob, shown))
		f.b.await(alice, released, "COMPLETED")
		f.b.await(alice, array, "COMPLETED")
		f.a.awaitQueue()
		assert.Empty(t, f.starts("held"))
	})
}

func TestExplainSaysThatANodeHasLostItsStore(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.b.do(operator, "drain")
		fixed, movable := f.a.submit(alice, "--site a -- sim fit 1m"), f.a.submit(alice, "--site a,b -- sim fit 1m")
		f.awaitStarts("fit", 2)
		f.settle()
		f.a.loseDisk()
		f.a.start()
		f.c.await(alice, fixed, "FAILED")
		f.c.await(alice, movable, "COMPLETED")

		for _, id := range []string{fixed, movable} {
			said := f.c.try(alice, "explain %s", id).text()
			assert.Contains(t, said, "a has lost its store")
			assert.NotRegexp(t, "never accepted|from a to a", said)
		}
	})
}

func TestPromise14ARestoredNodeSaysWhichResultsAreLost(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		running := f.a.submit(alice, "--site a -- sim fit 20s")
		offered := regexp.MustCompile(`[0-9a-f-]{36}`).FindString(f.a.do(alice, "offers --site a -- sim fit 1s"))
		f.a.afterBackup(func() {
			f.a.do(alice, "accept %s", offered)
			f.a.await(alice, running, "COMPLETED")
		})

		for _, id := range []string{running, offered} {
			assert.Contains(t, f.b.do(alice, "sessions --phase COMPLETED -o json"), id)
			assert.Equal(t, "COMPLETED", f.b.phase(alice, id))
			for _, line := range []string{"logs %s", "run --detach --data session:%s -- sim plot 1s"} {
				o := f.b.try(alice, line, id)
				assert.NotZero(t, o.status, line)
				assert.Contains(t, o.text(), "were lost", line)
			}
		}
	})
}

func TestJobsOfAClosedPeriodStayEndedAfterARestore(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		array := f.a.submit(alice, "--site a --array 1-2%%1 -- sim scan 10s")
		f.a.afterBackup(func() {
			f.a.await(alice, array, "COMPLETED")
			f.settle()
			f.a.do(operator, "close 2026A --early")
			f.b.do(operator, "close 2026A --early")
			f.eventually("the closing", func() bool { return f.b.charges() == 0 })
		})

		time.Sleep(2 * f.a.config.Sessions.Lease)
		assert.Len(t, f.starts("scan"), 2)
	})
}

func TestAnOutcomeExpiresWithItsJob(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		id := f.a.submit(alice, "--site a -- sim fit 1s")
		f.a.await(alice, id, "COMPLETED")
		f.eventually("the job to expire", func() bool { return f.b.phase(alice, id) == "" })
		f.lose(f.a)
		assert.Empty(t, f.b.phase(alice, id))
	}, func(c *config.Config) { c.Retention.Sessions = time.Minute })
}

// The record has the cancel, but not the end of the attempt, which settles the hold.
func TestARestoreReleasesTheHoldOfAJobThatWasStillStopping(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		job := f.b.submit(alice, "--site b -- sim fit 10m linger")
		f.b.await(alice, job, "RUNNING")
		backup := f.b.backup()
		f.b.do(alice, "cancel %s", job)
		time.Sleep(lingerTime / 2)
		f.b.loseDisk()
		f.b.restore(backup)
		f.b.start()
		f.b.await(alice, job, "CANCELLED")
		time.Sleep(recoveryTime)

		assert.Contains(t, f.a.do(alice, "history %s", job), "STALLED")
		(&scenario{federation: f}).checkRecord()
	})
}

// Promise 14. Before an upgrade is finalised, the record has no outcome that would say so.
func TestARestoredSiteSaysThatResultsAreLostBeforeAnUpgradeIsFinalised(t *testing.T) {
	simulateWithLog(t, olderLog, 3, func(t *testing.T, f *federation) {
		id := f.a.submit(alice, "--site b -- sim fit 30s")
		f.a.await(alice, id, "RUNNING")
		f.b.afterBackup(func() { f.a.await(alice, id, "COMPLETED") })
		f.b.await(alice, id, "COMPLETED")
		o := f.a.try(alice, "files %s --download %s", id, f.path("results"))
		require.NotZero(t, o.status)
		require.Contains(t, o.err, "were lost when b was restored")
	})
}

func TestPromise9ARequestThatARestoreHasLostIsNotCalledUnreachable(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		var id string
		f.a.afterBackup(func() { id = f.a.submit(alice, "--site a -- sim fit 10m") })
		f.b.await(alice, id, "FAILED")
		f.settle()
		f.b.refusesWith(alice, "was lost with its site", "rerun --detach %s", id)
	})
}
