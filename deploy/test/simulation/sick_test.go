package simulation

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"starling/node/config"
)

func TestPromise19ASickSiteCostsNoJob(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.b.breakExecutors(builtIn, worker)
		f.b.await(alice, f.b.submit(alice, "--site a,b --array 1-60 -- sim sweep 5s"), "COMPLETED")
		assert.Len(t, f.startsWhere(func(s start) bool { return s.site == "a" }), 60)
		assert.Less(t, len(f.a.attempts()), 90, "b gets few of them")

		pinned := f.a.submit(alice, "--site b -- sim pinned 1s")
		f.eventually("b is shown as sick", func() bool {
			return strings.Contains(f.c.do(alice, "nodes"), "sick executors, 2 of 2: jobs can't be started")
		})
		assert.Regexp(t, `executor\s+is\s+broken`, f.b.do(operator, "executors"))
		var ready struct{ Messages []string }
		assert.NoError(t, f.b.get(operator, "/readyz", &ready))
		assert.Contains(t, strings.Join(ready.Messages, "\n"), "is sick")
		for range 4 {
			f.b.await(alice, f.b.submit(alice, "--no-restart -- sim once 10s"), "COMPLETED")
			f.a.submit(alice, "--site b -- sim also-pinned 1s")
		}

		f.b.breakExecutors()
		f.a.await(alice, pinned, "COMPLETED")
		assert.Equal(t, "b", f.awaitStart("pinned").site)
	})
}

func TestNothingWaitsForASickExecutor(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.breakExecutors(builtIn)
		began := time.Now()
		for range 5 {
			f.a.submit(alice, "--for 1h -- sim short 1s")
		}
		f.awaitStarts("short", 5)
		assert.Less(t, time.Since(began), 15*time.Second)
	})
}

func TestALoneSiteRecoversSoonAfterItsRepair(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.do(operator, "drain --executor %s", worker)
		f.a.breakExecutors(builtIn)
		f.a.await(alice, f.a.submit(alice, "--no-restart -- sim once 1s"), "FAILED")
		for range 2 {
			f.a.submit(alice, "--for 2h -- sim long 1h")
		}
		time.Sleep(5 * time.Minute)
		assert.Less(t, len(f.a.attempts()), 20)
		f.a.breakExecutors()
		repaired := time.Now()
		f.awaitStarts("long", 2)
		assert.Less(t, time.Since(repaired), recoveryTime)
		assert.NotContains(t, f.a.do(operator, "executors"), "sick")
	})
}

func TestAUsersBadInputMakesNoSiteSick(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		id := f.a.submit(alice, "-- sim tour 1s dead-url")
		f.a.await(alice, id, "FAILED")
		f.settle()
		assert.Len(t, f.a.attempts(), 3)
		assert.Regexp(t, `moved\s+from`, f.a.do(alice, "explain %s", id))
		f.a.await(alice, f.a.submit(alice, "--site a --array 1-8 -- sim many 1s dead-url"), "FAILED")
		assert.NotContains(t, f.a.do(operator, "executors"), "sick")
	})
}

// The first machine fails while the second still fetches from a far site, which is no sign that the site is down.
func TestAGangWithABadInputEnds(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		fit := f.b.submit(alice, "--site b -- sim fit 1s")
		f.a.await(alice, fit, "COMPLETED")
		f.delay(f.b, 25*time.Millisecond)
		f.a.await(alice, f.a.submit(alice, "--site a --machines 2 --data session:%s -- sim tour 1s dead-url", fit), "FAILED")
		f.settle()
		assert.Len(t, f.a.attempts(), 1+3)
	})
}

func (f *federation) assertNeverSick() {
	f.t.Helper()
	assert.False(f.t, strings.Contains(f.history.String(), "an executor is sick"), "an executor was sick")
}

// assertStartsWithin runs a sound job of a user who has no others.
func (s *site) assertStartsWithin(limit time.Duration) {
	s.f.t.Helper()
	asked := time.Now()
	s.submit(user{User: "dora", Roles: alice.Roles}, "-- sim sound 1s")
	assert.Less(s.f.t, s.f.awaitStart("sound").began.Sub(asked), limit)
}

func TestPromise19MistakesMakeNoSiteSickAndStopNobodyElse(t *testing.T) {
	for name, c := range map[string]struct {
		mistake string
		users   []user
		foreign bool
	}{
		"three users, probes":         {"bad-setup", []user{alice, bob, carol}, false},
		"two users, no probes":        {"bad-setup", []user{alice, bob}, true},
		"a server is down, probes":    {"dead-url", []user{alice, bob, carol}, false},
		"a server is down, no probes": {"dead-url", []user{alice, bob, carol}, true},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 3, func(t *testing.T, f *federation) {
				for _, s := range f.sites {
					s.foreign.Store(c.foreign)
				}
				var arrays []string
				began := time.Now()
				for _, u := range c.users {
					arrays = append(arrays, f.a.submit(u, "--array 1-8 -- sim wrong 1s %s", c.mistake))
				}
				f.eventually("retries", func() bool { return len(f.a.attempts()) > 8*len(arrays) })
				f.a.assertStartsWithin(3 * time.Second)
				for i, u := range c.users {
					f.a.await(u, arrays[i], "FAILED")
				}
				assert.Less(t, time.Since(began), 2*time.Minute)
				f.settle()
				assert.Equal(t, 1+3*8*len(arrays), len(f.a.attempts()))
				f.assertNeverSick()
			})
		})
	}
}

func TestPromise15JobsThatWaitForARetryKeepNoCores(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.do(operator, "drain --executor %s", worker)
		f.a.submit(alice, "--cores %d -- sim wrong 1s dead-url", machineCores)
		f.eventually("the second attempt", func() bool { return len(f.a.attempts()) >= 2 })
		f.a.assertStartsWithin(3 * time.Second)
		asked := time.Now()
		f.a.submit(alice, "-- sim behind 1s")
		assert.Less(t, f.awaitStart("behind").began.Sub(asked), 3*time.Second, "nor from the jobs behind them in the queue")
	})
}

func TestPromise19ARetryWithAnyCodeGoesToAnotherSite(t *testing.T) {
	for name, broken := range map[string][]string{"one of two is broken": {"b"}, "two of three are broken": {"b", "c"}} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 3, func(t *testing.T, f *federation) {
				for _, name := range broken {
					f.site(name).foreign.Store(true)
					f.site(name).breakExecutors(builtIn)
					f.site(name).do(operator, "drain --executor %s", worker)
				}
				f.b.await(alice, f.b.submit(alice, "--site a,%s --array 1-12 -- sim sweep 5s", strings.Join(broken, ",")), "COMPLETED")
				f.assertNeverSick()
			})
		})
	}
}

func TestARetryWithAnyCodeWaitsForAnotherExecutor(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.foreign.Store(true)
		f.a.breakExecutors(worker)
		began := time.Now()
		for range 5 {
			f.a.submit(alice, "--for 1h -- sim short 3s")
		}
		f.awaitStarts("short", 5)
		assert.Less(t, time.Since(began), 15*time.Second)
	})
}

func TestATrialGoesToAJobThatHasNotFailed(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.foreign.Store(true)
		f.a.do(operator, "drain --executor %s", worker)
		for _, u := range []user{alice, bob} {
			for range 10 {
				f.a.submit(u, "-- sim wrong 1s bad-setup")
			}
		}
		last := f.a.submit(carol, "-- sim wrong 1s bad-setup")
		f.eventually("three users' failures to count", func() bool { return strings.Contains(f.a.do(operator, "executors"), "sick") })
		f.eventually("some trials", func() bool { return len(f.a.attempts()) > 25 })
		asked := time.Now()
		f.a.submit(alice, "-- sim sound 1s") // behind all her others
		assert.Less(t, f.awaitStart("sound").began.Sub(asked), 10*time.Second)
		f.a.await(carol, last, "FAILED")
		assert.Less(t, time.Since(asked), 2*time.Minute)
		assert.NotContains(t, f.a.do(operator, "executors"), "sick")
	})
}

func TestAnArraySteersAwayFromAMachineWhereItsRunsFailAtOnce(t *testing.T) {
	for name, c := range map[string]struct {
		sites     int
		unmounted []string
	}{"to another executor": {1, []string{worker}}, "to another site": {3, []string{builtIn, worker}}} {
		t.Run(name, func(t *testing.T) {
			simulate(t, c.sites, func(t *testing.T, f *federation) {
				for _, name := range c.unmounted {
					f.a.unmounted.Store(name, true)
				}
				at := f.sites[c.sites-1]
				at.await(alice, at.submit(alice, "--array 1-50 -- sim sweep 2s"), "FAILED")
				assert.Equal(t, 50, len(f.starts("sweep")), "an exit status is never retried")
				// Three failures show it, and one more run may have started by then.
				assert.LessOrEqual(t, len(f.startsWhere(func(s start) bool { return s.end == failed })), 4*len(c.unmounted))
				f.assertNeverSick()

				f.a.unmounted.Clear()
				asked := time.Now()
				f.a.submit(alice, "--site a --array 1-4 -- sim other 1m")
				f.awaitStarts("other", 4)
				assert.Less(t, time.Since(asked), 5*time.Second, "another array uses all machines")
			})
		})
	}
}

func TestAnArrayThatFailsEverywhereEndsSoon(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		began := time.Now()
		f.a.await(alice, f.a.submit(alice, "--array 1-50 -- sim typo 0s fail"), "FAILED")
		assert.Less(t, time.Since(began), 30*time.Second)
	})
}

func TestARepairedExecutorGetsATrialIfOnlyFailedJobsWait(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.submit(bob, "--cores %d --for 2h -- sim filler 1h", machineCores)
		f.awaitStart("filler")
		f.a.breakExecutors(builtIn, worker)
		f.a.submit(alice, "-- sim victim 1s")
		f.eventually("a sick executor", func() bool { return strings.Contains(f.a.do(operator, "executors"), "sick") })
		f.a.breakExecutors()
		assert.True(t, within(recoveryTime, func() bool { return len(f.starts("victim")) > 0 }))
	})
}

func TestRunsFromBeforeAMountWasLostDoNotVouchForTheMachine(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		for i := range 8 { // so that the runs end one by one
			f.a.submit(bob, "-- sim filler %ds", 2+2*i)
		}
		id := f.a.submit(alice, "--array 1-40 -- sim sweep 20s")
		f.awaitStarts("sweep", 8)
		f.a.unmounted.Store(worker, true)
		within(50*time.Second, func() bool { return len(f.starts("sweep")) == 40 })
		assert.LessOrEqual(t, len(f.startsWhere(func(s start) bool { return s.end == failed })), 4)
		f.a.try(alice, "cancel %s", id)
	}, func(c *config.Config) { c.Capacity.Cores = 4 })
}

func TestAnArrayThatAvoidsAMachineLeavesItToItsOwnersOtherJobs(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.unmounted.Store(worker, true)
		id := f.a.submit(alice, "--array 1-400 -- sim sweep 5m")
		f.awaitStarts("sweep", 40+3)
		f.settle()
		f.a.unmounted.Clear()
		f.a.submit(alice, "--array 1-60 -- sim other 1s")
		assert.True(t, within(15*time.Second, func() bool { return len(f.starts("other")) == 60 }))
		f.a.do(alice, "cancel %s", id)
	}, func(c *config.Config) { c.Capacity = config.Capacity{Cores: 40, Memory: 100, Storage: 100} })
}

func TestAGangThatNeedsASickExecutorRunsAfterItsRepair(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.breakExecutors(worker)
		id := f.a.submit(alice, "--machines 2 -- sim fit 10s")
		f.eventually("a sick executor", func() bool { return strings.Contains(f.a.do(operator, "executors"), "sick") })
		f.a.breakExecutors()
		f.a.await(alice, id, "COMPLETED")
	})
}

// Promise 10. One healthy machine is no other place for a job that needs two.
func TestAGangWithoutRestartsIsTheTrialOfAnExecutorThatItNeeds(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.breakExecutors(worker)
		first := f.a.submit(bob, "--machines 2 -- sim first 10s")
		f.eventually("a sick executor", func() bool { return strings.Contains(f.a.do(operator, "executors"), "sick") })
		f.a.do(bob, "cancel %s", first)
		f.a.breakExecutors()
		f.a.submit(alice, "--machines 2 --no-restart -- sim fit 10s")
		assert.True(t, within(time.Minute, func() bool { return len(f.starts("fit")) > 0 }))
	})
}

func TestAJobThatIsAtFaultEndsSoonBesideBusyMachines(t *testing.T) {
	for name, busy := range map[string]string{"of its site": "a", "of other sites": "bbcc"} {
		t.Run(name, func(t *testing.T) {
			simulate(t, min(len(busy), 3), func(t *testing.T, f *federation) {
				for _, site := range busy {
					f.a.submit(bob, "--site %c --cores %d --for 5h -- sim filler 4h", site, machineCores)
				}
				f.awaitStarts("filler", len(busy))
				began := time.Now()
				f.a.await(alice, f.a.submit(alice, "-- sim wrong 1s bad-setup"), "FAILED")
				assert.Less(t, time.Since(began), 2*time.Minute)
			})
		})
	}
}

func TestARunKeepsItsVetoWhenItsArrayLeavesTheSite(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.b.do(operator, "drain")
		f.settle()
		f.a.do(operator, "drain --executor %s", worker)
		f.a.unmounted.Store(builtIn, true)
		f.a.submit(alice, "--site a,b --array 1-4 -- sim sweep 1s veto=1")
		f.awaitStarts("sweep", 3)
		f.b.do(operator, "resume")
		assert.False(t, within(30*time.Second, func() bool { return len(f.a.attempts()) > 4 }))
	})
}

func TestARetryKeepsItsPauseWhenItMoves(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		began := time.Now()
		id := f.a.submit(alice, "-- sim tour 1s dead-url")
		f.a.await(alice, id, "FAILED")
		assert.InDelta(t, 5+20, time.Since(began).Seconds(), 2)
		assert.Regexp(t, `moved\s+from`, f.a.do(alice, "explain %s", id))
	})
}

func TestPromise10AnArrayThatWorksNowhereDoesNotWaitForBusyMachines(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.submit(bob, "--cores %d --for 5h -- sim filler 4h", machineCores)
		f.awaitStart("filler")
		began := time.Now()
		f.a.await(alice, f.a.submit(alice, "--array 1-20 -- sim typo 0s fail"), "FAILED")
		assert.Less(t, time.Since(began), 90*time.Second)
	})
}

func TestAnArrayThatWorksAtAnotherSiteKeepsAvoidingAMachine(t *testing.T) {
	for _, length := range []string{"20s", "30m"} {
		t.Run(length, func(t *testing.T) {
			simulate(t, 3, func(t *testing.T, f *federation) {
				f.a.do(operator, "drain --executor %s", worker)
				f.a.unmounted.Store(builtIn, true)
				f.c.submit(alice, "--site a,b --array 1-60 -- sim sweep %s", length)
				// Up to four runs show the fault, and as many that it is still there after a minute.
				assert.False(t, within(3*time.Minute, func() bool { return len(f.startsWhere(func(s start) bool { return s.end == failed })) > 8 }))
				assert.GreaterOrEqual(t, len(f.starts("sweep")), 4+3)
			})
		})
	}
}
