package simulation

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/node/config"
)

func (s *site) remove(lost *site) {
	s.f.eventually(lost.name+" to be removed", func() bool { return s.try(operator, "nodes remove %s", lost.name).status == 0 })
}

func TestAHungNodeCanBeRemovedWithALongHeartbeat(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		leader, _, hung := f.roles()
		hung.pause()
		leader.remove(hung)
	}, func(c *config.Config) { c.Federation.Heartbeat = 3 * time.Second })
}

func TestPromise17ARemovedSitesMoneyChangesOnlyByTwo(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.a.do(operator, "allocate user:carol 10 core-hours --reason test")
		f.a.await(carol, f.a.submit(carol, "--site a -- sim fit 30s"), "COMPLETED")
		ref := f.a.attempts()[0].HistoryRef
		f.a.pause()
		f.b.remove(f.a)
		standing := func() budget {
			return list[budget](f.b, operator, "/budgets?limited=true&consistency=strong", "budgets")[0]
		}
		for _, order := range []string{"correct " + ref + " core-hours=0.005", "discount " + ref + " --all", "allocate user:carol 1000 core-hours"} {
			before := standing()
			for range 2 {
				first := f.b.try(operator, "%s --reason mine", order)
				assert.Equal(t, 1, first.status)
				assert.Contains(t, first.err, "a has left the federation")
			}
			assert.Equal(t, before, standing())
			assert.Contains(t, f.b.do(operator, "approvals"), "olga at b")
			f.c.do(operator, "%s --reason agreed", order)
			assert.NotEqual(t, before, standing())
		}
		f.a.resume()
		f.settle()
		f.b.do(operator, "allocate user:carol 1 core-hours --reason back")
	})
}

func TestPromise17ATakeoverWaitsForASecondSite(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		leader, witness, lost := f.roles()
		leader.occupy(20 * time.Second)
		witness.occupy(20 * time.Second)
		id := lost.submit(alice, "-- sim fit 30s")
		require.Equal(t, lost.name, f.awaitStart("fit").site)
		f.settle()
		witness.holdOutbox(true)
		lost.powerOff()
		time.Sleep(2 * takeover)
		assert.Len(t, f.starts("fit"), 1)
		assert.Contains(t, leader.try(alice, "cancel %s", id).err, "no second site")

		witness.holdOutbox(false)
		leader.await(alice, id, "COMPLETED")
	})
}

func TestARemovalOutlivesTheNodeWhereItWasTyped(t *testing.T) {
	simulate(t, 4, func(t *testing.T, f *federation) {
		lost := f.sites[3]
		ids := lost.occupy(time.Minute)
		f.settle()
		lost.loseDisk()
		f.b.remove(lost)
		time.Sleep(100 * time.Millisecond)
		f.b.kill()
		for _, id := range ids {
			f.c.await(operator, id, "FAILED")
		}
	})
}

func TestAJobThatCannotMoveFailsSoonAfterALateRemoval(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		id := f.c.submit(alice, "--site c --no-restart -- sim fit 1m")
		f.settle()
		f.c.loseDisk()
		time.Sleep(4 * time.Minute)
		f.b.remove(f.c)
		assert.True(t, within(5*time.Second, func() bool { return f.a.phase(alice, id) == "FAILED" }))
	})
}

func TestPromise7AThirdSiteCancelsAJobThatIsMoving(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		from, third, to := f.roles()
		from.occupy(10 * time.Minute)
		to.do(operator, "drain")
		id := from.submit(alice, "--site %s,%s -- sim fit 10m", from.name, to.name)
		f.settle()
		to.holdOutbox(true)
		to.do(operator, "resume")
		f.eventually("the move", func() bool { return strings.Contains(third.quietly(alice, "explain "+id).out, "is moving") })
		third.do(alice, "cancel %s", id)
		to.holdOutbox(false)
		from.await(alice, id, "CANCELLED")
	})
}

// Promise 9. The job may well have ended.
func TestAJobAtAnUnreachableSiteIsNotCalledUnfinished(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.a.do(operator, "drain")
		f.c.do(operator, "drain")
		id, fixed := f.a.submit(alice, "%s -- sim fit 20s", f.inProject()), f.a.submit(alice, "%s --site b -- sim plot 20s", f.inProject())
		f.a.await(alice, id, "RUNNING")
		f.settle()
		f.isolate(f.b)
		f.b.await(alice, id, "COMPLETED")
		require.Regexp(t, "it isn't known whether job .* has ended: b is unreachable", f.a.try(alice, "sync %s", id).err)
		require.Regexp(t, "is at b, which is unreachable", f.a.try(alice, "sync %s", fixed).err)
	})
}

func TestPromise9ARunThatCannotBeFoundNamesTheSiteThatIsMissing(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.a.occupy(time.Hour)
		f.c.occupy(time.Hour)
		f.b.holdOutbox(true)
		id := f.a.submit(alice, "--array 1 -- sim fit 5m")
		f.awaitStart("fit")
		f.cut(f.c, f.b)
		require.Contains(t, f.c.try(alice, "hold %s_1", id).err, "the jobs of b are missing")
		f.b.holdOutbox(false)
	})
}

// Promise 9. An engine that is told NO may send its step again, and both would run.
func TestAStepWhoseAcceptanceIsUnknownIsNotCalledRefused(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.c.do(operator, "drain")
		f.b.occupy(time.Hour)
		f.a.stopWorker()
		f.a.config.Capacity.Cores = 1
		f.a.start()
		f.settle()
		const oneWay = 300 * time.Millisecond
		f.delay(f.b, oneWay)
		request := `{"compute": {"kind": "simple-compute", "cores": {"min": 2}}, ` + workflowRequest("flow", []string{"sim", "flow", "30s"})[1:]
		f.a.do(alice, "run --detach -f %s", f.file("flow.json", request))
		f.awaitStart("flow") // on the only machine of a that has two cores, so its steps can only wait at b
		offersAtB := func() int {
			var offers struct{ Sessions []any }
			require.NoError(t, f.b.get(alice, "/sessions?here=true&parts=true&phase=OFFERED,REJECTED", &offers))
			return len(offers.Sessions)
		}
		before := offersAtB()
		f.eventually("an offer for the step", func() bool { return offersAtB() > before })
		time.Sleep(oneWay) // the offer arrives, but not its acceptance
		f.isolate(f.b)
		f.eventually("the step's answer", func() bool { return f.starts("flow")[0].refusal != "" })
		require.Contains(t, f.history.String(), "so it is unknown whether job")
	}, withEngine)
}

// The nodes ask for each other ever more rarely, and this partition ends just after they have.
func TestSitesMeetSoonAfterALongPartition(t *testing.T) {
	simulate(t, 2, func(t *testing.T, f *federation) {
		f.isolate(f.b)
		time.Sleep(76 * time.Second)
		f.mendLinks()
		assert.True(t, within(recoveryTime/2, func() bool { return f.a.knowsAll() && f.b.knowsAll() }))
	})
}

func TestAJobIsNotLostAtASiteThatIsStillRejoining(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.a.do(operator, "leave --force")
		f.a.stop()
		time.Sleep(time.Minute)
		f.a.start()
		first := f.a.submit(alice, "--site a -- sim first 20s")
		f.eventually("c to find the job", func() bool { return f.c.phase(alice, first) != "" })
		f.c.await(alice, f.c.submit(alice, "--after %s -- sim second 1s", first), "COMPLETED")
	})
}
