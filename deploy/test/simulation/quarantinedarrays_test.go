package simulation

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/node/store"
)

// The runs of an array share one request, so a bug that one meets is likely to meet all.
func TestPromise31AnArrayWhoseRunsAllMeetABugEndsNoSiteForEver(t *testing.T) {
	for claim, when := range map[string]trigger{
		"at their start":   onEntering(store.Executing),
		"at their end":     onEntering(store.StageEnded),
		"at every change":  {inTransaction: func(was, is *store.Session) bool { return is.In(store.Active) && !was.In(store.StageOffered) }},
		"in their sending": inWorkAt(store.StageStagingOut),
	} {
		t.Run(claim, func(t *testing.T) {
			simulate(t, 3, func(t *testing.T, f *federation) {
				other := f.a.submit(bob, "--site a --start 5m -- sim other 10s")
				f.plant("bad_", when)
				f.a.do(alice, "run --detach --for 1m --name bad --array 1-40 --output /output=home:results -- sim bad 10s")
				began := time.Now()
				f.supervise("ten minutes", func() bool { return time.Since(began) > 10*time.Minute })
				assert.Equal(t, "COMPLETED", f.a.fate(bob, other))
				for _, s := range f.sites {
					assert.NotContains(t, s.warnings(), "the fault is the node's")
				}
			})
		})
	}
}

func TestPromise31RequestsThatPanicUseUpNoBlame(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.plant("ask", trigger{inTransaction: func(_, _ *store.Session) bool { return true }})
		for range 6 {
			require.NotZero(t, f.a.try(alice, "run --detach --name ask -- sim ask 1s").status)
			f.supervise("the node", func() bool { return true })
		}
		f.plant("bad", onEntering(store.Executing))
		assert.Equal(t, "quarantined", f.a.awaitFate(bob, f.a.submit(bob, "--name bad --start 1m -- sim bad 1s")))
	})
}

func TestTheRunsOfAnArrayAreReleasedWithIt(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		mend := f.plant("bad_", inWorkAt(store.StageStagingOut))
		id := f.a.do(alice, "run --detach --for 1m --name bad --array 1-30 --output /output=home:results -- sim bad 10s")
		require.Equal(t, "quarantined", f.a.awaitFate(alice, id))
		time.Sleep(5 * time.Minute)
		assert.Contains(t, oneLine(f.a.try(alice, "wait %s_30", id).err), "the job is quarantined", "a pending run")
		assert.NotContains(t, f.a.do(alice, "explain %s", id), "starling release")
		mend()
		f.a.do(operator, "release %s", id)
		f.a.do(alice, "wait %s", id)
		assert.Len(t, f.starts("bad"), 30)
	})
}

func TestPromise7AQuarantinedArrayIsCancelledAtAllSites(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		id := f.a.submit(alice, "--name bad --site b --array 1-12 -- sim bad 10m")
		f.eventually("b to be full", func() bool { return len(f.starts("bad")) == 4 })
		f.plant("bad", inWorkAt(store.StageParent|store.StageEnded))
		f.a.do(alice, "hold %s", id)
		f.a.do(alice, "release %s", id)
		require.Equal(t, "quarantined", f.a.awaitFate(alice, id))
		f.a.do(alice, "cancel %s", id)
		time.Sleep(time.Hour)
		assert.Len(t, f.starts("bad"), 4)
	})
}

func TestPromise7AnArrayThatEndsItsNodeAfterItsCancelLeavesNoRun(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		id := f.a.submit(alice, "--name bad --site b --array 1-12 -- sim bad 10m")
		f.eventually("b to be full", func() bool { return len(f.starts("bad")) == 4 })
		f.settle()
		f.isolate(f.a)
		f.a.do(alice, "cancel %s", id)
		f.plant("bad", trigger{inTransaction: func(_, is *store.Session) bool { return is.Array != nil }})
		f.a.kill()
		f.mendLinks()
		f.a.start()
		assert.Equal(t, "CANCELLED", f.a.awaitFate(alice, id))
		assert.EqualValues(t, 3, f.a.exits.Load())
		time.Sleep(time.Hour)
		assert.Empty(t, f.startsWhere(func(s start) bool { return s.end == succeeded }))
	})
}

func TestTheEndOfAQuarantineLiftsNoOtherHold(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		mend := f.plant("bad", inWorkAt(store.Unplaced))
		first := f.a.submit(alice, "--start 1m -- sim first 1s")
		before := f.a.submit(alice, "--name bad --after %s -- sim before 1s", first)
		f.a.do(alice, "hold %s", before)
		during := f.a.submit(alice, "--name bad --after %s -- sim during 1s", first)
		array := f.a.submit(alice, "--name bad --array 1-2 --after %s -- sim run 1s", first)
		f.a.do(alice, "hold %s_2", array)
		all := []string{before, during, array}
		for _, id := range all {
			require.Equal(t, "quarantined", f.a.awaitFate(alice, id))
		}
		f.a.do(alice, "hold %s", during)
		mend()
		released := f.a.do(operator, "release %s", strings.Join(all, " "))
		assert.Equal(t, 2, strings.Count(oneLine(released), "is still held"), released)
		time.Sleep(10 * time.Minute)
		assert.Equal(t, []int{0, 0, 1}, []int{len(f.starts("before")), len(f.starts("during")), len(f.starts("run"))})

		f.a.do(alice, "release %s", strings.Join(all, " "))
		f.a.do(alice, "wait %s", strings.Join(all, " "))
	})
}

func TestNoRunIsRepeatedThatOutlivesItsFailedArray(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		mend := f.plant("bad", trigger{inTransaction: func(_, is *store.Session) bool { return is.Array != nil && is.Array.Completed > 0 }})
		id := f.a.submit(alice, "--name bad --array 1-30 -- sim bad 5m")
		require.Equal(t, "FAILED", f.a.awaitFate(alice, id))
		mend()
		f.a.refusesWith(alice, "hasn't ended", "rerun --detach --failed %s", id)
		time.Sleep(time.Hour)
		f.a.await(alice, f.a.do(alice, "rerun --detach --failed %s", id), "RUNNING")
		time.Sleep(time.Hour)
		assert.Len(t, f.starts("bad"), 30)
	})
}

// restartFor restarts nodes for a while, or until they have exited too often, and returns how often they have.
func (f *federation) restartFor(d time.Duration) (exits int64) {
	for began := time.Now(); time.Since(began) < d && exits < 10*maxExits; time.Sleep(time.Second) {
		exits = 0
		for _, s := range f.sites {
			if s.hasExited() {
				s.kill()
				s.start()
			}
			exits += s.exits.Load()
		}
	}
	return exits
}

func TestPromise31RunsThatAreTakenOverShareTheirStrikes(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.only(f.a)
		time.Sleep(15 * time.Second)
		f.a.do(alice, "run --detach --for 20m --name bad --array 1-12 -- sim bad 10m")
		time.Sleep(30 * time.Second)
		f.settle()
		f.a.powerOff()
		f.b.do(operator, "resume")
		f.c.do(operator, "resume")
		mend := f.plant("bad_", trigger{inTransaction: func(_, _ *store.Session) bool { return true }})
		assert.LessOrEqual(t, f.restartFor(10*time.Minute), int64(2*maxExits))
		mend()
		f.supervise("the nodes", func() bool { return true })
	})
}

func TestPromise7ACancelledArrayStopsItsRunsAndEndsThoughItsWorkPanics(t *testing.T) {
	for name, isQuarantined := range map[string]bool{"from its end on": false, "in quarantine": true} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 3, func(t *testing.T, f *federation) {
				id := f.a.submit(alice, "--name bad --site b --array 1-12 -- sim bad 10m")
				f.eventually("b to be full", func() bool { return len(f.starts("bad")) == 4 })
				time.Sleep(20 * time.Second)
				f.plant("bad", trigger{inWork: func(s *store.Session) bool {
					return s.Array != nil && s.Live() && (isQuarantined || s.In(store.StageEnded))
				}})
				if isQuarantined {
					f.a.do(alice, "hold %s", id) // which gives it work
					f.a.do(alice, "release %s", id)
					require.Equal(t, "quarantined", f.a.awaitFate(alice, id))
				}
				f.a.do(alice, "cancel %s", id)
				time.Sleep(time.Hour)
				assert.Len(t, f.starts("bad"), 4)
				assert.Less(t, f.a.try(alice, "wait %s", id).took, time.Minute)
				assert.NotContains(t, f.a.do(alice, "jobs %s", id), "is quarantined")
			})
		})
	}
}
