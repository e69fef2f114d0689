package simulation

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"starling/federation/identity"
	nodesite "starling/node/site"
)

func TestPromise2ProgramsOutliveTheirNode(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		ids := f.a.occupy(40 * time.Second)
		f.a.kill()
		f.a.start()
		for _, id := range ids {
			f.b.await(operator, id, "COMPLETED")
		}
		require.Len(t, f.starts("filler"), 2)
	})
}

func TestPromise16AJobTakesItsUploadsToAnotherSite(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		id := f.a.submit(alice, "--data %s -- sim fit 30s", f.file("table", "1 2 3"))
		first := f.site(f.awaitStart("fit").site)
		f.settle()
		backup := first.backup()
		first.loseDisk()
		other := f.others(first)[0]
		other.await(alice, id, "COMPLETED")
		first.restore(backup)
		f.settle()

		starts := f.starts("fit")
		require.Len(t, starts, 2)
		require.Equal(t, map[string]string{"table": "1 2 3"}, starts[1].inputs)
		require.Equal(t, starts[1].result(), first.do(alice, "logs %s", id))
	})
}

func TestPromise14AKillDuringStagingLeavesNoPartialInput(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.b.do(operator, "drain --executor %s", worker)
		f.delay(f.b, 200*time.Millisecond)
		id := f.a.submit(alice, "--site b --data %s -- sim fit 1s", f.file("table", "1 2 3"))
		f.b.await(alice, id, "PREPARING")
		f.b.kill()
		f.b.start()
		require.Equal(t, map[string]string{"table": "1 2 3"}, f.awaitStart("fit").inputs)
	})
}

// An array that spins stops the virtual clock.
func TestAnArrayThatIsHeldAfterARefusalRests(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		id := f.a.submit(alice, "--site b --array 1-2%%1 -- sim fit 5s")
		f.awaitStart("fit")
		f.b.do(operator, "drain")
		f.eventually("a refusal", func() bool { return strings.Contains(f.a.quietly(alice, "explain "+id).out, "no run can start") })
		f.a.do(alice, "hold %s", id)
		f.b.do(operator, "resume")
		require.False(t, within(2*time.Minute, func() bool { return len(f.starts("fit")) > 1 }))
		f.a.do(alice, "release %s", id)
		f.a.await(alice, id, "COMPLETED")
	})
}

func TestPromise10AJobOnSeveralMachinesMovesToAnIdleSite(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.a.occupy(time.Hour)
		f.b.do(operator, "drain")
		f.c.do(operator, "drain")
		f.a.submit(alice, "--machines 2 --cores %d -- sim fit 5s", machineCores)
		f.b.do(operator, "resume")
		require.Equal(t, "b", f.awaitStart("fit").site)
	})
}

func TestPromise3AJobIsChargedThoughItsNodesClockWasSetBack(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		id := f.b.submit(alice, "--site b -- sim fit 3s")
		f.b.await(alice, id, "RUNNING")
		f.b.kill()
		f.b.setClock(-20 * time.Second)
		f.b.start()
		f.b.await(alice, id, "COMPLETED")
		f.settle()
		require.NotEmpty(t, f.a.attempts()[0].Charges)
	})
}

func TestARestoredNodeWasNotDownSinceItsBackup(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.b.occupy(time.Hour)
		id := f.b.submit(alice, "--site b -- sim fit 1s")
		f.b.afterBackup(func() { time.Sleep(time.Minute) })
		require.NotContains(t, f.b.do(alice, "explain %s", id), "was down")
	})
}

func TestPromise16AnArrayOutlivesTheNodeThatItsUploadsWereSentTo(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		id := f.c.submit(alice, "--array 1-3%%1 --data %s -- sim fit 20s", f.file("table", "1 2 3"))
		f.awaitStarts("fit", 2)
		f.lose(f.c)
		f.remove(f.c)
		f.a.await(alice, id, "COMPLETED")
		for _, s := range f.starts("fit") {
			require.Equal(t, map[string]string{"table": "1 2 3"}, s.inputs)
		}
	})
}

func TestPromise16TheStepsOfALostEngineEndWithIt(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		id := f.a.do(alice, "run --detach -f %s", f.file("flow.json", workflowRequest("flow", []string{"sim", "flow", "30s"})))
		f.awaitStarts("flow/step", 2)
		f.settle()
		first := f.site(f.starts("flow")[0].site)
		first.powerOff()
		f.others(first)[0].await(alice, id, "COMPLETED")

		engine := f.starts("flow")[1].result()
		require.Len(t, f.startsWhere(func(s start) bool { return s.env["ENGINE"] == engine }), 2)
		require.True(t, within(f.orderTime(), func() bool { return len(f.startsWhere(func(s start) bool { return s.end == "" })) == 0 }))
	}, withEngine)
}

func TestPromise7ACancelledAttemptIsRecordedThoughTheClockWasSetBackBeforeItsStart(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		id := f.b.submit(alice, "--site b -- sim fit 5m linger")
		f.b.await(alice, id, "RUNNING")
		f.b.kill()
		f.b.awaitStopped()
		f.b.setClock(-time.Since(f.awaitStart("fit").began) - lingerTime/2)
		f.b.start()
		f.b.do(alice, "cancel %s", id)
		f.eventually("the attempt's end on record", func() bool { return f.a.attempts()[0].Phase == "ABANDONED" })
	})
}

// Each job has its own node to take it over. The array's can't reach the log, so the lost site is back before that acts.
func TestPromise16AnArrayDoesNotEndBeforeARunThatWasTakenOver(t *testing.T) {
	simulate(t, 5, func(t *testing.T, f *federation) {
		for _, s := range f.others(f.b) {
			s.do(operator, "drain")
		}
		array := f.b.submit(alice, "--array 1-4 -- sim scan 50s")
		f.eventually("all runs to start", func() bool { return len(f.starts("scan")) == 4 })
		for _, s := range f.others(f.b) {
			s.do(operator, "resume")
		}
		f.settle()
		id, err := identity.ParseUUID(array)
		require.NoError(t, err)
		taker := f.site(string(nodesite.Rendezvous(id[:], []identity.NodeName{"a", "c", "d", "e"})))
		f.isolate(f.b)
		time.Sleep(takeover / 2)
		taker.holdOutbox(true)
		time.Sleep(takeover)
		f.mendLinks()
		time.Sleep(5 * time.Second)
		taker.holdOutbox(false)
		f.settle()
		f.a.await(alice, array, "COMPLETED")
		require.Empty(t, f.startsWhere(func(s start) bool { return s.end == "" }))
	})
}
