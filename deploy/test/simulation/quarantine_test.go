package simulation

import (
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/ivoa"
	"starling/node/store"
)

// A faultyJob is a kind of job, and a bug that it meets on its way.
type faultyJob struct {
	claim string
	// flags have GATE for a job that ends after a while.
	flags   string
	trigger trigger
	fate    string
	exits   int64
}

func faultyJobs() []faultyJob {
	secondRun := func(was, is *store.Session) bool {
		return was.In(store.StageOffered) && store.Accepted(is) && is.Part.Name == "2"
	}
	counted := func(_, is *store.Session) bool { return is.Array != nil && is.Array.Completed > 0 }
	var isDeferred atomic.Bool // the offers that price a submission come before
	offerToPlace := func(_, is *store.Session) bool {
		isDeferred.CompareAndSwap(false, is.In(store.StageDeferred))
		return is.In(store.StageOffered) && isDeferred.Load()
	}
	return []faultyJob{
		{"an array's work", "--array 1-3%1", inWorkAt(store.StageParent), "quarantined", 0},
		{"a follower's work", "--after GATE", inWorkAt(store.StageDeferred), "quarantined", 0},
		{"the sending of results", "--output /output=home:results", inWorkAt(store.StageStagingOut), "quarantined", 0},
		{"the acceptance of a run", "--array 1-3%1", trigger{inTransaction: secondRun}, "quarantined", 2},
		{"the placing of a follower", "--after GATE", onEntering(store.Waiting), "quarantined", 2},
		{"the offer for a follower", "--after GATE", trigger{inTransaction: offerToPlace}, "quarantined", 2},
		{"the start of a job", "--after GATE", onEntering(store.Executing), "quarantined", 2},
		{"the count of a run", "--array 1-3%1", trigger{inTransaction: counted}, "FAILED", 3},
		{"the end of a job", "", onEntering(store.StageEnded), "FAILED", 3},
		{"every change of a running job", "", onEveryChangeIn(store.Executing, ivoa.SessionRunning), "FAILED", 3},
	}
}

func (s *site) submitFaulty(u user, j faultyJob, name string) outcome {
	flags := j.flags
	if strings.Contains(flags, "GATE") {
		gate := s.try(u, "run --detach --site %s --for 1m -- sim gate 10s", s.name)
		if gate.status != 0 {
			return gate
		}
		flags = strings.ReplaceAll(flags, "GATE", gate.out)
	}
	return s.try(u, "run --detach --site %s --for 1m --name %s %s -- sim %[2]s 10s", s.name, name, flags)
}

func (s *site) metrics(t *testing.T) string {
	text, err := s.api(s.token(operator)).Expect(t.Context(), http.StatusOK, http.MethodGet, "/metrics", nil)
	require.NoError(t, err)
	return string(text)
}

func TestPromise31AFaultInOneJobStaysInThatJob(t *testing.T) {
	for _, j := range faultyJobs() {
		t.Run(j.claim, func(t *testing.T) {
			simulate(t, 3, func(t *testing.T, f *federation) {
				others := []string{
					f.a.submit(bob, "--site a -- sim long 2m"),
					f.a.submit(bob, "--site a --array 1-4%%1 -- sim run 20s"),
				}
				others = append(others, f.a.submit(bob, "--site a --after %s -- sim follower 1s", others[0]))
				mend := f.plant("bad", j.trigger)
				bad := f.a.submitFaulty(alice, j, "bad")
				require.Zero(t, bad.status, bad.err)

				require.Equal(t, j.fate, f.a.awaitFate(alice, bad.out))
				for _, id := range others {
					assert.Equal(t, "COMPLETED", f.b.awaitFate(bob, id))
				}
				assert.Equal(t, []int64{j.exits, 0, 0}, []int64{f.a.exits.Load(), f.b.exits.Load(), f.c.exits.Load()})
				waited := f.b.try(alice, "wait %s", bad.out)
				assert.NotZero(t, waited.status)
				assert.Contains(t, oneLine(f.b.do(alice, "explain %s", bad.out)), "a bug in Starling")

				mend()
				if j.fate == "quarantined" {
					assert.Contains(t, oneLine(waited.err), "the job is quarantined")
					f.b.refusesWith(alice, "ask an operator", "release %s", bad.out)
					f.a.do(operator, "release %s", bad.out)
					f.b.do(alice, "wait %s", bad.out)
				}
				f.requireNothingOpen()
			}, withCorePrice)
		})
	}
}

// requireNothingOpen waits until no program runs, and checks that no money is held and no attempt is open.
func (f *federation) requireNothingOpen() {
	f.t.Helper()
	f.eventually("all programs to end", func() bool { return len(f.startsWhere(func(s start) bool { return s.end == "" })) == 0 })
	time.Sleep(10 * time.Second)
	f.settle()
	budgets := list[budget](f.a, operator, "/budgets", "budgets")
	require.NotEmpty(f.t, budgets)
	for _, b := range budgets {
		assert.Empty(f.t, strings.Trim(b.Held, "0."), "held: %+v", b)
	}
	for _, a := range f.a.attempts() {
		assert.Contains(f.t, []string{"COMPLETED", "FAILED", "ABANDONED", "STALLED"}, a.Phase)
	}
}

func TestAnOperatorSeesAQuarantinedJobUntilItIsCancelled(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.plant("bad", inWorkAt(store.StageParent))
		id := f.a.submit(alice, "--name bad --array 1-3 -- sim bad 1s")
		require.Equal(t, "quarantined", f.a.awaitFate(alice, id))
		time.Sleep(10 * time.Minute)
		assert.Regexp(t, `starling_panics_total\S* 2\n`, f.a.metrics(t), "its work is skipped")

		f.a.kill()
		f.a.start()
		assert.Regexp(t, `starling_sessions_quarantined\S* 1\n`, f.a.metrics(t))
		assert.Contains(t, f.a.warnings(), "starling release "+id)
		f.a.refusesWith(alice, "quarantined", "change %s --cores 2", id)

		f.a.do(operator, "release %s", id)
		require.Equal(t, "quarantined", f.a.awaitFate(alice, id))
		assert.Regexp(t, `starling_panics_total\S* 2\n`, f.a.metrics(t), "a release clears the strikes")

		f.a.do(alice, "cancel %s", id)
		assert.Equal(t, "CANCELLED", f.a.fate(alice, id))
		assert.Regexp(t, `starling_sessions_quarantined\S* 0\n`, f.a.metrics(t))
		assert.NotContains(t, f.a.warnings(), "quarantined")
	})
}

func TestPromise31NoSiteTakesAQuarantinedJobOver(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		mend := f.plant("bad", inWorkAt(store.StageParent))
		table := f.file("table", "rows")
		released := f.a.submit(alice, "--name bad --array 1-2 --data %s -- sim released 1s", table)
		stays := f.a.submit(alice, "--name bad --array 1-2 -- sim stays 1s")
		require.Equal(t, "quarantined", f.b.awaitFate(alice, released))
		require.Equal(t, "quarantined", f.b.awaitFate(alice, stays))
		mend()
		assert.Equal(t, 2, f.copiesOf(alice, "rows"), "the record goes on naming the keepers of its upload")

		f.a.kill()
		time.Sleep(3 * takeover)
		assert.Equal(t, "quarantined", f.b.fate(alice, stays))
		f.a.start()
		f.settle()
		assert.Empty(t, f.starts("stays"))

		f.a.do(operator, "drain --reason test")
		f.b.do(operator, "drain --reason test")
		f.c.do(operator, "drain --reason test")
		f.a.do(operator, "release %s", released)
		f.settle()
		f.a.loseDisk()
		f.b.do(operator, "resume")
		f.b.await(alice, released, "COMPLETED")
		f.b.removeLost(f.a)
		f.b.await(alice, stays, "FAILED")
		assert.Contains(t, oneLine(f.b.do(alice, "explain %s", stays)), "quarantined")
	})
}

func TestPromise31AJobThatEndsEachSiteThatAdoptsItFailsAtTheFirst(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		gate := f.b.submit(alice, "--site b -- sim gate 10m")
		id := f.a.submit(alice, "--name bad --array 1-2 --after %s -- sim bad 1s", gate)
		f.settle()
		f.a.powerOff()
		f.plant("bad", trigger{inTransaction: func(_, _ *store.Session) bool { return true }})

		assert.Equal(t, "FAILED", f.b.awaitFate(alice, id))
		assert.EqualValues(t, 2, f.b.exits.Load()+f.c.exits.Load())
		assert.Contains(t, oneLine(f.c.do(alice, "explain %s", id)), "a bug in Starling")
		f.c.await(alice, gate, "COMPLETED")
	})
}

func TestPromise31AnArrayWhoseRunsEndOtherSitesGoesOnWithoutThem(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.plant("bad", trigger{inTransaction: func(was, is *store.Session) bool {
			return is.Part.Name == "2" && was.In(store.StageOffered) && store.Accepted(is)
		}})
		id := f.a.submit(alice, "--name bad --site b --array 1-2%%1 -- sim bad 1s")
		f.supervise("b to refuse the array", func() bool {
			return strings.Contains(oneLine(f.a.quietly(alice, "explain "+id).out), "takes no more runs or steps of this job")
		})
		assert.EqualValues(t, 2, f.b.exits.Load())
		f.a.await(bob, f.a.submit(bob, "--site b -- sim other 1s"), "COMPLETED")
	})
}

func TestPromise31AnArrayGoesOnBesideAQuarantinedRun(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		id, mend := f.arrayWithQuarantinedRun()
		assert.EqualValues(t, 2, f.a.exits.Load())
		assert.Contains(t, oneLine(f.a.try(alice, "wait %s", id).err), "the job is quarantined")
		mend()
		f.a.do(operator, "release %s", id)
		f.a.do(alice, "wait %s", id)
	})
}

func TestARunningAttemptGoesOnInQuarantineButNoOtherFollows(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		completes := f.a.submit(alice, "--name completes -- sim completes 5m")
		retried := f.a.submit(alice, "--name retried --retries 1 -- sim retried 5m fail-once")
		for name, id := range map[string]string{"completes": completes, "retried": retried} {
			f.a.await(alice, id, "RUNNING")
			mend := f.plant(name, trigger{inTransaction: func(_, is *store.Session) bool { return is.Quarantine == nil }})
			f.a.kill()
			f.a.start()
			f.supervise("the node to start", func() bool { return true })
			mend()
			assert.Equal(t, "RUNNING", f.a.fate(alice, id))
		}
		assert.Regexp(t, `starling_sessions_quarantined\S* 2\n`, f.a.metrics(t))

		assert.Equal(t, "COMPLETED", f.a.awaitFate(alice, completes))
		assert.Equal(t, "quarantined", f.a.awaitFate(alice, retried))
		time.Sleep(10 * time.Minute)
		assert.Len(t, f.starts("retried"), 1)
		f.a.do(operator, "release %s", retried)
		f.a.await(alice, retried, "COMPLETED")
	})
}

func TestAFullDiskNeitherEndsNorPreventsAQuarantine(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		mend := f.plant("bad", inWorkAt(store.StageDeferred))
		first := f.a.submit(alice, "--start 1h -- sim first 1s")
		before := f.a.submit(alice, "--name bad --after %s -- sim before 1s", first)
		require.Equal(t, "quarantined", f.a.awaitFate(alice, before))
		during := f.a.submit(alice, "--name bad --after %s -- sim during 1s", first)
		f.a.fillDisk(true)
		time.Sleep(time.Minute)
		f.a.fillDisk(false)
		assert.Equal(t, "quarantined", f.a.awaitFate(alice, during))
		assert.Equal(t, "quarantined", f.a.fate(alice, before))
		assert.Equal(t, 2, strings.Count(f.history.String(), `panicked; please report this bug" session=`+before))
		mend()
	})
}

func TestWhenManyJobsPanicTheFaultIsTheNodes(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		mend := f.plant("bad", inWorkAt(store.StageParent))
		var ids []string
		for range 6 {
			ids = append(ids, f.a.submit(alice, "--name bad --array 1-2 -- sim bad 1s"))
			time.Sleep(10 * time.Second)
		}
		assert.Regexp(t, `starling_sessions_quarantined\S* 5\n`, f.a.metrics(t))
		assert.Contains(t, f.a.warnings(), "the fault is the node's")
		mend()
		f.a.await(alice, ids[5], "COMPLETED")
	})
}
