package simulation

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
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
