package simulation

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func (f *federation) indicesStarted(tag string) (indices []string) {
	for _, s := range f.starts(tag) {
		indices = append(indices, s.index)
	}
	return indices
}

func TestPromise18ARunIsHeldCancelledAndAwaitedBeforeItsTurn(t *testing.T) {
	for name, fault := range map[string]func(f *federation, orders func()){
		"all is well": func(_ *federation, orders func()) { orders() },
		"takeover":    func(f *federation, orders func()) { orders(); f.lose(f.a); time.Sleep(pastTakeover(f.b)) },
		"restore":     func(f *federation, orders func()) { f.a.afterBackup(orders) },
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 3, func(t *testing.T, f *federation) {
				array := f.a.submit(alice, "--name scan --site b,c --array 10-50:10%%1 -- sim scan 20s")
				var reader, never string
				fault(f, func() {
					reader = f.c.submit(alice, "--site c --data session:scan_20 -- sim reader 1s")
					never = f.c.submit(alice, "--after scan_40 -- sim never 1s")
					assert.Equal(t, array+"_20 is held", f.b.do(alice, "hold scan_20"))
					f.c.do(alice, "cancel %s_40", array)
				})
				f.b.do(alice, "wait scan_50")
				f.b.await(alice, never, "FAILED")
				assert.Equal(t, "CANCELLED", f.c.phase(alice, array+"_40"))
				assert.Equal(t, "WAITING", f.c.phase(alice, array+"_20"))

				f.c.do(alice, "release scan_20")
				f.b.await(alice, reader, "COMPLETED")
				f.b.await(alice, array, "FAILED")
				assert.Equal(t, "COMPLETED", f.c.phase(alice, array+"_20"))
				assert.Equal(t, map[string]string{"scan_20/output/result": f.starts("scan")[3].result()}, f.starts("reader")[0].inputs)

				again := f.c.do(alice, "rerun --detach --failed scan")
				f.b.await(alice, again, "COMPLETED")
				assert.Equal(t, "COMPLETED", f.b.phase(alice, again+"_10"), "a run that the rerun has kept")
				assert.Equal(t, []string{"10", "30", "50", "20", "40"}, f.indicesStarted("scan"))
			})
		})
	}
}

func TestAHeldArrayFindsAllItsRunsAfterATakeover(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		first := f.a.submit(alice, "--site b -- sim first 20s")
		array := f.a.submit(alice, "--after %s --site b --array 1-3%%2 -- sim scan 50m", first)
		f.a.do(alice, "hold %s_1", array)
		f.awaitStarts("scan", 2)
		f.a.do(alice, "release %s_1", array) // so the record lacks the first run, and has later ones
		f.a.do(alice, "hold %s", array)
		f.lose(f.a)
		time.Sleep(pastTakeover(f.b))

		f.c.do(alice, "cancel %s", array)
		f.c.await(alice, array+"_3", "CANCELLED")
		assert.Contains(t, f.c.try(alice, "wait %s_1", array).out, "CANCELLED")
	})
}

func TestAnArraySaysWhichRunsAreHeld(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.a.submit(alice, "--name scan --array 10-13%%1 -- sim scan 20s")
		f.b.do(alice, "hold scan_11 scan_12")
		f.b.do(alice, "wait scan_13")
		assert.Contains(t, f.c.do(alice, "sessions scan"), "held: 11-12")
		assert.Contains(t, f.c.do(alice, "explain scan"), "held runs: 11-12")
		assert.NotContains(t, f.c.try(alice, "explain scan_11").out, "\n\n")
		f.b.do(alice, "cancel scan")
		assert.NotContains(t, f.c.do(alice, "sessions scan"), "held")
	})
}

func TestFollowingARunFromBeforeItsTurn(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.a.submit(alice, "--name scan --site b --array 1-5%%1 -- sim scan 20s")
		assert.Contains(t, f.c.do(alice, "logs --follow scan_2"), "scan[2]")
		assert.Contains(t, f.c.do(alice, "watch --tail scan_5"), "scan[5]")
	})
}

func TestARunThatIsGivenUpEndsThoseWhoWaitForIt(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		first := f.a.submit(alice, "-- sim first 20s fail")
		array := f.a.submit(alice, "--after %s --array 1-3 -- sim never 1s", first)
		strict := f.b.submit(alice, "--after %s_2 -- sim never 1s", array)
		anyhow := f.b.submit(alice, "--after-any %s_2 -- sim report 1s", array)
		assert.Contains(t, f.c.try(alice, "wait %s_2", array).out, "FAILED")
		f.c.await(alice, strict, "FAILED")
		f.c.await(alice, anyhow, "COMPLETED")

		advice := "`starling rerun " + array + " --failed`"
		assert.Contains(t, f.c.try(alice, "rerun %s_2", array).text(), advice)
		assert.Contains(t, f.c.try(alice, "run --after %s_2 -- sim never 1s", array).text(), advice)
	})
}

func TestPromise8APendingRunIsItsOwners(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		array := f.a.submit(alice, "--share --array 1-3%%1 -- sim scan 10m")
		f.awaitStart("scan")
		f.b.do(operator, "hold %s_2", array)
		f.b.do(alice, "hold %s_3", array)
		for _, at := range []*site{f.a, f.b} {
			for _, path := range []string{"_1", "_2", "_2/events", "_2/explanation"} {
				require.ErrorContains(t, at.get(carol, "/sessions/"+array+path, nil), "404")
			}
			require.ErrorContains(t, at.get(alice, "/sessions/"+array+"_4", nil), "has no run 4")
			require.ErrorContains(t, at.get(alice, "/sessions/"+array+"_x", nil), "400")
			assert.Equal(t, "WAITING", at.phase(bob, array+"_2"))
			assert.Contains(t, at.try(bob, "cancel %s_2", array).text(), "only its owner")
			assert.Contains(t, at.try(alice, "release %s_2", array).text(), "only an operator")
		}
		f.b.do(alice, "release %s", array)
		var shown struct {
			Array struct{ Pending, Held string }
		}
		require.NoError(t, f.c.get(alice, "/sessions/"+array, &shown))
		assert.Equal(t, []string{"2-3", "2"}, []string{shown.Array.Pending, shown.Array.Held})
	})
}

func TestPromise10HeldRunsDoNotStopTheirArray(t *testing.T) {
	for _, at := range []string{"a", "b"} {
		t.Run(at, func(t *testing.T) {
			simulate(t, 3, func(t *testing.T, f *federation) {
				f.site(at).occupy(time.Minute)
				id := f.a.submit(alice, "--site %s --array 1-14 -- sim scan 1s", at)
				f.settle()
				for i := range 8 {
					f.a.do(alice, "hold %s_%d", id, i+1)
				}
				require.True(t, within(2*time.Minute, func() bool { return len(f.starts("scan")) == 6 }))
				f.a.do(alice, "release %s", id)
				f.a.await(alice, id, "COMPLETED")
			})
		})
	}
}
