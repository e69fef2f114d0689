package simulation

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/node/config"
)

func TestPromise7ASiteThatReturnsStartsNoCancelledJob(t *testing.T) {
	for name, fault := range map[string]struct{ begin, end func(*site) }{
		"paused": {(*site).pause, (*site).resume},
		"killed": {(*site).kill, (*site).start},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 3, func(t *testing.T, f *federation) {
				f.a.submit(operator, "--site a --cores 2 -- sim filler 20s")
				ids := []string{f.a.submit(alice, "--site a --start %s -- sim never 1s", time.Now().Add(25*time.Second).Format(time.RFC3339))}
				f.a.submit(operator, "--site a -- sim filler 20s")
				ids = append(ids, f.a.submit(alice, "--site a --cores 2 -- sim never 1s"))
				f.settle()
				fault.begin(f.a)
				time.Sleep(20 * time.Second)
				for _, id := range ids {
					f.b.do(alice, "cancel %s", id)
				}
				time.Sleep(10 * time.Second)
				fault.end(f.a)

				f.a.awaitQueue()
				assert.Empty(t, f.starts("never"))
			})
		})
	}
}

func TestPromise6ASiteThatIsCutOffWaitsForTheLogOnlyOnce(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.isolate(f.a)
		time.Sleep(time.Minute)
		began := time.Now()
		f.a.await(alice, f.a.submit(alice, "--array 1-10%%1 -- sim scan 1s"), "COMPLETED")
		assert.Less(t, time.Since(began), 25*time.Second)
	})
}

// The array's node is paused while b accepts a run. It learns of the takeover before it gets b's answer.
func TestAStaleArrayCancelsNoRun(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.network.Delay(f.b.addr, f.a.addr, 300*time.Millisecond)
		array := f.a.submit(alice, "--site b --array 1-2 -- sim scan 2m")
		f.awaitStart("scan")
		f.a.pause()
		f.cut(f.a, f.b)
		f.awaitStarts("scan", 2) // by the node that has taken the array over
		f.a.resume()
		time.Sleep(4 * time.Second)
		f.mendLinks()

		f.b.await(alice, array, "COMPLETED")
		assert.Contains(t, f.b.try(alice, "explain %s", array).text(), "moved from a")
		assert.Equal(t, 2, f.b.charges())
	}, func(c *config.Config) { c.Sessions.Takeover = 10 * time.Second })
}

func TestRunsThatAStaleArrayMadeAgainAreHidden(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		array := f.a.submit(alice, "--array 1-8%%4 -- sim scan 20s")
		f.settle()
		f.isolate(f.a)
		f.b.await(alice, array, "COMPLETED")
		f.mendLinks()
		f.settle()

		assert.Equal(t, 8, f.b.charges())
		var runs struct{ Sessions []struct{ Phase string } }
		assert.NoError(t, f.b.get(alice, "/sessions?phase=COMPLETED,CANCELLED&partOf="+array, &runs))
		assert.Len(t, runs.Sessions, 8)
		f.lose(f.a)
		assert.NoError(t, f.b.get(alice, "/sessions?phase=COMPLETED,CANCELLED&partOf="+array, &runs))
		assert.Len(t, runs.Sessions, 8)
	})
}

func TestPromise3RunsThatAreRecordedBeforeTheirArrayCount(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.b.holdOutbox(true)
		array := f.b.submit(alice, "--site a,c --array 1-4%%2 -- sim scan 20s")
		f.awaitStarts("scan", 4)
		f.b.holdOutbox(false)
		f.lose(f.b)

		f.a.await(alice, array, "COMPLETED")
		assert.Len(t, f.starts("scan"), 4)
		assert.Equal(t, 4, f.a.charges())
	})
}

func TestAHeldArrayKnowsItsRunsAfterATakeover(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.b.occupy(time.Minute)
		array := f.a.submit(alice, "--site b --array 1-2 -- sim scan 1s")
		f.a.runOf(array, 2)
		f.a.do(alice, "hold %s", array)
		f.remove(f.a)
		f.eventually("the release", func() bool { return f.b.try(alice, "release %s", array).status == 0 })
		f.b.await(alice, array, "COMPLETED")
	})
}

// unrecordedRuns submits an array at a whose two runs start at b, which dies before the record has them.
func unrecordedRuns(f *federation, flags string) (array string) {
	f.c.occupy(time.Minute)
	f.b.holdOutbox(true)
	array = f.a.submit(alice, "--site b,c --array 1-2 %s -- sim scan 20s", flags)
	f.awaitStarts("scan", 2)
	time.Sleep(time.Second)
	f.b.kill()
	f.b.holdOutbox(false)
	return array
}

func TestARunThatItsLostSiteNeverRecordedIsMadeAgain(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.a.await(alice, unrecordedRuns(f, ""), "COMPLETED")
		f.b.start()
		f.b.awaitQueue()
		assert.Equal(t, 2+1, f.a.charges())
	})
}

func TestARunThatItsSiteHasForgottenIsMadeAgain(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		array := unrecordedRuns(f, "")
		f.b.loseDisk()
		f.b.start()
		f.a.await(alice, array, "COMPLETED")
		assert.Equal(t, 2, f.a.charges())
	})
}

func TestAnUnrecordedRunThatMustNotRestartFailsWhenItsSiteIsRemoved(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		array := unrecordedRuns(f, "--no-restart")
		time.Sleep(3 * takeover)
		assert.Equal(t, "RUNNING", f.a.phase(alice, array))
		f.a.do(operator, "nodes remove b")
		f.a.await(alice, array, "FAILED")
		assert.Len(t, f.starts("scan"), 2)
	})
}

func TestAnArrayGivesUpTheOfferOfALostSite(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.c.occupy(time.Minute)
		f.delay(f.b, 50*time.Millisecond)
		array := f.a.submit(alice, "--site b,c --array 1-2 -- sim scan 20s")
		time.Sleep(175 * time.Millisecond) // b has made its offer, and hasn't answered the accept
		f.b.powerOff()
		f.a.await(alice, array, "COMPLETED")
	})
}

func TestAnArrayFailsIfARunWasCancelledWhileItsSiteWasCutOff(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		array := f.a.submit(alice, "--site a --array 1-2 -- sim scan 10s")
		f.b.await(alice, array+"_2", "RUNNING")
		f.settle()
		f.isolate(f.a)
		time.Sleep(25 * time.Second)
		f.b.do(alice, "cancel %s_2", array)
		f.a.await(alice, array, "COMPLETED")
		f.mendLinks()
		f.eventually("the record to win", func() bool { return f.a.phase(alice, array) == "FAILED" })
		assert.Contains(t, f.a.do(alice, "sessions %s", array), "1 failed")

		f.a.await(alice, f.a.do(alice, "rerun --detach --failed %s", array), "COMPLETED")
		assert.Len(t, f.starts("scan"), 3)
	})
}

// Promise 18.
func TestARunThatACutOffSiteSubmittedTooLateWasCancelledWithItsArray(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		array := f.a.submit(alice, "--site a --array 1-9%%1 -- sim scan 20s")
		f.b.await(alice, array+"_1", "RUNNING")
		f.settle()
		f.isolate(f.a)
		time.Sleep(25 * time.Second)
		f.b.do(alice, "cancel %s", array)
		f.a.await(alice, array+"_3", "RUNNING")
		f.mendLinks()
		f.a.await(alice, array, "CANCELLED")
		f.a.awaitQueue()
		f.settle()

		for _, n := range []*site{f.a, f.b} {
			assert.Equal(t, "CANCELLED", n.phase(alice, array+"_3"))
			for _, command := range []string{"hold %s", "cancel %s", "run --detach --after %s -- sim plot 1s"} {
				late, pending := n.try(alice, command, array+"_3"), n.try(alice, command, array+"_9")
				assert.Equal(t, pending.status, late.status, command)
				assert.Equal(t, strings.ReplaceAll(pending.err, "_9", "_3"), late.err, command)
			}
		}
	})
}

// Promise 18. The record of the reader's node doesn't have the move.
func TestAJobReadsTheResultsOfOneThatHasMovedThoughItsNodeIsBehind(t *testing.T) {
	simulate(t, 5, func(t *testing.T, f *federation) {
		leader, behind, first := f.roles()
		second := f.others(leader, behind, first)[0]
		f.cut(leader, behind)
		fit := first.submit(alice, "--site %s --after %s -- sim fit 20s", second.name, first.submit(alice, "-- sim flag 20s"))
		plot := behind.submit(alice, "--site %s --data session:%s:/input/fit -- sim plot 1s", second.name, fit)
		first.await(alice, fit, "COMPLETED")
		time.Sleep(30 * time.Second)
		f.mendLinks()
		behind.await(alice, plot, "COMPLETED")
		require.Equal(t, []string{f.starts("fit")[0].result()}, resultsIn(f.starts("plot")[0].inputs, "fit/"))
	})
}
