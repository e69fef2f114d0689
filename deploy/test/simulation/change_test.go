package simulation

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/node/config"
)

// bookings says where each start of a program was, and with how many cores, and GiB of memory and of storage.
func (f *federation) bookings(tag string) (all []string) {
	for _, s := range f.startsWhere(func(s start) bool { return s.tag == tag }) {
		all = append(all, fmt.Sprintf("%s %d/%d/%d", s.site, s.cores, s.booked.Memory, s.booked.Storage))
	}
	return all
}

func TestARerunTakesAnotherSizeTimeAndSite(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		id := f.a.submit(alice, "--site a --for 10s --array 1-2 -e SLURM_CPUS_PER_TASK=1 -e SLURM_MEM_PER_NODE=1024 -- sim fit 1m")
		f.a.await(alice, id, "FAILED")
		assert.Contains(t, f.c.try(alice, "rerun %s --site nowhere", id).err, "no site is called nowhere")
		assert.Equal(t, 2, f.c.try(alice, "rerun %s --memory much", id).status)
		f.c.do(alice, "rerun %s --failed --cores 2 --memory 2 --storage 3 --for 2m --site b", id)
		assert.Equal(t, []string{"a 1/1/1", "a 1/1/1", "b 2/2/3", "b 2/2/3"}, f.bookings("fit"))
		again := f.startsWhere(func(s start) bool { return s.site == "b" })[0]
		assert.Subset(t, again.env, map[string]string{"SLURM_CPUS_PER_TASK": "2", "SLURM_MEM_PER_NODE": "2048"})
	})
}

func TestAJobThatWaitsCanBeChanged(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		first := f.c.submit(alice, "--site c -- sim first 1m")
		f.a.occupy(30 * time.Minute)
		jobs := map[string]string{}
		for tag, flags := range map[string]string{"queued": "", "held": "", "after": "--after " + first, "array": "--array 1-3%2"} {
			jobs[tag] = f.a.submit(alice, "--site a --for 5s %s -- sim %s 20s", flags, tag)
		}
		follower := f.c.submit(alice, "--site c --after %s -- sim follower 1s", jobs["queued"])
		f.c.do(alice, "hold %s", jobs["held"])
		for _, id := range jobs {
			assert.Contains(t, f.c.try(alice, "change %s --cores 99 --site b", id).err, "no site would")
			assert.Contains(t, f.c.try(operator, "change %s --cores 2", id).err, "only its owner")
			f.c.do(alice, "change %s --cores 2 --storage 3 --for 1m", id)
			f.c.do(alice, "change %s --memory 2 --site b", id)
		}
		f.c.await(alice, follower, "COMPLETED")
		assert.Empty(t, f.bookings("held"))
		f.c.do(alice, "release %s", jobs["held"])
		for tag, id := range jobs {
			f.c.await(alice, id, "COMPLETED")
			assert.Equal(t, []string{"b 2/2/3"}, slices.Compact(f.bookings(tag)), tag)
		}
		assert.Contains(t, f.a.do(alice, "explain %s", jobs["queued"]), "changed")
		f.a.do(alice, "rerun %s", jobs["queued"])
		assert.Equal(t, []string{"b 2/2/3", "b 2/2/3"}, f.bookings("queued"))
	})
}

func TestAQueuedJobIsNotInTheWayOfItsOwnChange(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		var id string
		for range 2 { // the second is beyond her share, so it has no reservation
			id = f.a.submit(alice, "--start now+10m --cores %d --for 1h -- sim fit 1s", machineCores)
		}
		assert.Contains(t, f.a.do(alice, "jobs %s", id), "estimated")
		f.a.do(alice, "change %s --site a --for 2h", id)
		f.a.await(alice, id, "COMPLETED")
	})
}

func TestAChangeOutlivesItsSite(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.a.occupy(10 * time.Minute)
		f.c.do(alice, "cp %s home:sky", f.file("sky", "M33"))
		id := f.a.submit(alice, "--site a --data %s --data home@c:sky -- sim fit 5s", f.file("table", "M31"))
		f.a.do(alice, "hold %s", id)
		f.a.do(alice, "change %s --memory 2 --site a,b", id)
		time.Sleep(20 * time.Second)
		f.a.kill()
		time.Sleep(2 * takeover)
		f.c.do(alice, "release %s", id)
		f.c.await(alice, id, "COMPLETED")
		assert.Regexp(t, `^\[b 1/2/\d\]$`, f.bookings("fit"))
	})
}

func TestAJobThatRunsOutIsTriedAgainWithMore(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		id := f.c.submit(alice, "--site a --retry-with-more 3 --for 20s -- sim both 30s needs=3")
		f.c.do(alice, "run --data session:%s -- sim follower 1s", id)
		assert.Equal(t, []string{"a 1/1/1", "a 1/1/1", "a 1/2/1", "a 1/4/1"}, f.bookings("both"))

		f.c.do(alice, "run --array 1-2 --retry-with-more 1 -- sim runs 1s needs=2")
		assert.Len(t, f.bookings("runs"), 4)

		f.b.occupy(10 * time.Second)
		followed := f.c.try(alice, "run --site a,b --output /output --retry-with-more 1 --memory 4 -- sim large 20s needs=5")
		assert.Zero(t, followed.status)
		assert.Contains(t, followed.err, "attempt 1 ran out of memory")
		assert.Equal(t, []string{"a 1/4/1", "b 1/8/1"}, f.bookings("large"), "only b has that much")

		for flags, why := range map[string]string{
			"1 -- sim x 1s needs=3":            "--retry-with-more 1 is used up",
			"2 --memory 8 -- sim x 1s needs=9": "ran out of memory, and no site will accept it with more",
			"2 -- sim broken 1s fail":          "exit",
		} {
			o := f.c.try(alice, "run --retry-with-more %s", flags)
			assert.NotZero(t, o.status)
			assert.Contains(t, o.err, why)
		}
		assert.Len(t, f.bookings("broken"), 1)

		// A minute costs 0.00037. Four would fit by themselves, but not after the first three.
		assert.NotZero(t, f.c.try(alice, "run --retry-with-more 5 --for 1m --max-cost 0.002 -- sim dear 1h").status)
		assert.Len(t, f.bookings("dear"), 2)
	}, func(c *config.Config) {
		if c.Capacity.Memory = 4; c.Name == "b" {
			c.Capacity.Memory = 8
		}
	})
}

func TestARetryWithMoreWaitsWhileTheDiskOfItsSiteIsNearlyFull(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		id := f.a.submit(alice, "--site b --retry-with-more 1 -- sim fit 20s needs=2")
		f.awaitStart("fit")
		f.b.diskLow.Store(true)
		time.Sleep(2 * time.Minute)
		f.b.diskLow.Store(false)
		f.a.await(alice, id, "COMPLETED")
	})
}

func TestARetryWithMoreWaitsForTheSiteOfItsInput(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		first := f.b.submit(alice, "--site c -- sim first 5s")
		id := f.b.submit(alice, "--site b --data session:%s --retry-with-more 1 -- sim second 1m needs=2", first)
		f.awaitStart("second")
		f.lose(f.c)
		time.Sleep(90 * time.Second)
		assert.Equal(t, "WAITING", f.b.phase(alice, id))
		f.c.start()
		f.b.await(alice, id, "COMPLETED")
	})
}

func TestReleasingAnArrayReleasesARunThatWasChangedWhileHeld(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.a.occupy(time.Minute)
		id := f.a.submit(alice, "--site a --array 1-2 -- sim fit 1s")
		f.settle()
		f.a.do(alice, "hold %s", id)
		f.a.do(alice, "change %s --memory 2", id)
		f.a.do(alice, "release %s", id)
		f.a.await(alice, id, "COMPLETED")
	})
}

func TestARetryWithMoreWaitsWhileItsSiteIsCutOffFromTheLedger(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.a.do(operator, "allocate user:carol 1 core-hours --reason test")
		id := f.b.submit(carol, "--site b --retry-with-more 1 --for 10m -- sim fit 11m")
		f.awaitStart("fit")
		f.isolate(f.b)
		time.Sleep(20 * time.Minute)
		assert.Equal(t, "WAITING", f.b.phase(carol, id))
		f.mendLinks()
		f.b.await(carol, id, "COMPLETED")
	})
}

func TestPromise14AChangeOfAnArrayFailsIfItMissesARunThatIsBeingSubmitted(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.b.occupy(10 * time.Minute)
		f.delay(f.b, 800*time.Millisecond)
		f.cut(f.b, f.c)
		id := f.a.submit(alice, "--site b --array 7-7 -- sim fit 1s")
		time.Sleep(100 * time.Millisecond) // the run is on its way to b, which can't ask c
		missed := f.a.try(alice, "change %s --site c", id)
		assert.Equal(t, 1, missed.status)
		assert.Contains(t, oneLine(missed.err), "the array was changed, but not all of its runs")

		f.mendLinks()
		f.settle()
		f.a.do(alice, "change %s --site c", id)
		f.a.await(alice, id, "COMPLETED")
		assert.Equal(t, []string{"c 1/1/1"}, f.bookings("fit"))
	})
}

func TestPromise14AHoldOfAnArrayFailsIfItMissesARunThatIsBeingSubmitted(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.b.occupy(10 * time.Minute)
		f.delay(f.b, 800*time.Millisecond)
		id := f.a.submit(alice, "--site b --array 7-7 -- sim fit 1s")
		time.Sleep(100 * time.Millisecond) // the run is on its way to b
		status := make(chan int, 1)
		go func() { status <- f.a.try(alice, "hold %s", id).status }()
		f.eventually("b has taken the run, and the hold is on its way", func() bool {
			var known struct{ Nodes []struct{ Queue int } }
			return f.b.get(operator, "/federation/nodes", &known) == nil && slices.ContainsFunc(known.Nodes, func(n struct{ Queue int }) bool { return n.Queue > 0 })
		})
		f.b.fillDisk(true)
		assert.Equal(t, 1, <-status)

		f.b.fillDisk(false)
		f.settle()
		f.a.do(alice, "hold %s", id)
		time.Sleep(20 * time.Minute)
		assert.Empty(t, f.starts("fit"))
		f.a.do(alice, "release %s", id)
		f.a.await(alice, id, "COMPLETED")
	})
}

func TestPromise14AChangeOfAnArrayFailsIfItMissesARunThatWaits(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.fillBatch(true)
		id := f.a.submit(alice, "--no-restart --array 1 -- sim fit 1s")
		f.a.awaitBatchQueue(id + "_1")
		f.a.refusesWith(alice, "not all of its runs", "change %s --memory 2", id)
	})
}

// submitToFarSite returns an array whose only run is on its way to b, where it has to wait.
func (f *federation) submitToFarSite() (id string) {
	f.b.occupy(4 * time.Minute)
	f.delay(f.b, 200*time.Millisecond)
	return f.a.submit(alice, "--site b --array 7-7 -- sim fit 1s")
}

// awaitRunClosely returns within 10 ms after a run of Alice's has reached a phase here.
func (s *site) awaitRunClosely(phase string) {
	for began := time.Now(); len(s.documents(alice, "here=true&parts=true&phase="+phase)) == 0; time.Sleep(10 * time.Millisecond) {
		require.Less(s.f.t, time.Since(began), 5*time.Second, "no run is %s at %s", phase, s.name)
	}
	s.f.note("a run is %s at %s", phase, s.name)
}

func TestPromise14ACommandReachesARunWhoseAcceptanceIsUnconfirmed(t *testing.T) {
	for command, bookings := range map[string][]string{"hold %s": nil, "change %s --site c": {"c 1/1/1"}} {
		// The offer is back 200 ms after it is made. Then the request to accept it takes as long, and so does the answer.
		for lost, cut := range map[string]struct {
			phase string
			after time.Duration
		}{"request": {"OFFERED", 300 * time.Millisecond}, "answer": {"ACCEPTED", 100 * time.Millisecond}} {
			t.Run(command+", "+lost+" lost", func(t *testing.T) {
				simulate(t, 3, func(t *testing.T, f *federation) {
					id := f.submitToFarSite()
					f.b.awaitRunClosely(cut.phase)
					time.Sleep(cut.after)
					f.cut(f.a, f.b)
					f.cut(f.b, f.a)
					time.Sleep(5 * time.Second)
					first := f.a.try(alice, command, id)
					f.mendLinks()
					f.settle()
					if first.status != 0 {
						assert.Contains(t, oneLine(first.err), "run 7")
						f.a.do(alice, command, id)
					}
					time.Sleep(5 * time.Minute)
					assert.Equal(t, bookings, f.bookings("fit"))
				}, func(c *config.Config) { c.Sessions.Takeover = time.Hour })
			})
		}
	}
}

func TestAnArrayTakesCommandsWhileALostRunWaitsToBeSubmittedAgain(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		leader, lost, other := f.roles()
		fillsQuota := other.submit(alice, "--site %s -- sim filler 50m", other.name)
		f.settle()
		lost.holdOutbox(true)
		array := leader.submit(alice, "--array 1-1 --site %s,%s -- sim fit 30s", lost.name, other.name)
		f.awaitStart("fit")
		lost.loseDisk()
		leader.remove(lost)
		leader.awaitExplanation(alice, array, "is lost")

		for _, command := range []string{"hold", "change --memory 2", "release"} {
			o := leader.try(alice, "%s %s", command, array)
			assert.Zero(t, o.status, o.err)
		}
		other.do(alice, "cancel %s", fillsQuota)
		leader.await(alice, array, "COMPLETED")
		assert.EqualValues(t, 2, f.starts("fit")[1].booked.Memory)
	}, withQuota(config.Quota{Sessions: new(int64(1))}))
}

func TestAnOperatorsHoldLocksARunThatIsBeingSubmitted(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		id := f.submitToFarSite()
		time.Sleep(100 * time.Millisecond)
		f.a.do(operator, "hold %s", id)
		f.a.refusesWith(alice, "an operator has held the job", "release %s_7", id)
	})
}

func TestAChangedJobFailsWhenItsLatestStartPasses(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		retried := f.a.submit(alice, "--start now/PT1M --for 3m --retry-with-more 1 -- sim retried 4m")
		id := f.a.submit(alice, "--start now+1m/PT1M -- sim late 1s")
		f.a.do(alice, "hold %s", id)
		f.a.do(alice, "change %s --memory 2", id)
		f.a.await(alice, id, "FAILED")
		f.a.awaitExplanation(alice, id, "missed the latest start")
		f.a.await(alice, retried, "COMPLETED")
	})
}
