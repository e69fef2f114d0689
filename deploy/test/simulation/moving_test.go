package simulation

import (
	"testing"
	"time"

	"starling/node/config"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// aFollower returns a site that doesn't lead the log.
func (f *federation) aFollower() *site {
	var log struct{ Leader string }
	require.NoError(f.t, f.a.get(operator, "/federation/log", &log))
	return f.others(f.site(log.Leader))[0]
}

func TestPromise18AJobBetweenTwoSitesKeepsItsNameAndTakesOrders(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		from := f.aFollower()
		to := f.others(from)[0]
		to.await(alice, to.submit(alice, "--name fit -- sim older 1s"), "COMPLETED")
		from.occupy(time.Hour)
		to.do(operator, "drain")
		id := from.submit(alice, "--name fit --site %s,%s -- sim newer 1m", from.name, to.name)
		f.settle()
		from.holdOutbox(true)
		to.do(operator, "resume")
		f.eventually("the job to leave", func() bool { return matches("it is leaving", to.quietly(alice, "explain "+id).text()) })

		for _, s := range f.sites {
			require.Contains(t, s.do(alice, "sessions fit"), id, "at %s", s.name)
		}
		time.AfterFunc(time.Second, func() { from.holdOutbox(false) })
		to.do(alice, "share %s", id)
		to.await(bob, id, "COMPLETED")
	})
}

func TestPromise10AJobThatWasTakenOverReturnsToItsIdleSite(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.b.occupy(time.Hour)
		id := f.a.submit(alice, "--site a,b -- sim fit 30s")
		f.settle()
		f.a.powerOff()
		f.eventually("the takeover", func() bool { return f.siteOf(id) == f.b })
		f.a.start()
		f.c.await(alice, id, "COMPLETED")
		require.Equal(t, "a", f.starts("fit")[1].site)
	})
}

func TestPromise10AJobThatIsCancelledOnItsWayBlocksNoSite(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		to, from, _ := f.roles()
		from.occupy(10 * time.Minute)
		to.do(operator, "drain")
		id := from.submit(alice, "--site %s,%s -- sim fit 10m", from.name, to.name)
		f.settle()
		from.holdOutbox(true)
		to.do(operator, "resume")
		time.Sleep(5 * time.Second) // the move is in the outbox
		from.try(alice, "cancel %s", id)
		from.holdOutbox(false)
		from.await(alice, id, "CANCELLED")
		asked := time.Now()
		to.submit(bob, "--site %s --cores %d --machines 2 -- sim wide 1s", to.name, machineCores)
		require.Less(t, f.awaitStart("wide").began.Sub(asked), maxIdle)
	})
}

func TestPromise6ASiteWithoutTheRecordKeepsItsWaitingJobs(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		to, from, _ := f.roles()
		from.occupy(2 * time.Minute)
		to.do(operator, "drain")
		id := from.submit(alice, "--site %s,%s -- sim fit 1s", from.name, to.name)
		f.settle()
		for _, other := range f.others(from) { // it can still ask them for offers
			f.cut(other, from)
		}
		time.Sleep(30 * time.Second)
		to.do(operator, "resume")
		time.Sleep(15 * time.Second)
		asked := time.Now()
		to.submit(bob, "--site %s --cores %d --machines 2 -- sim wide 1s", to.name, machineCores)
		assert.Less(t, f.awaitStart("wide").began.Sub(asked), time.Second, "no offer is held for a move that can't be made")
		from.await(alice, id, "COMPLETED")
	})
}

func TestPromise10TheReservationOfAGangMovesUpWhenTheJobsBeforeItEnd(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.submit(carol, "--for 5m -- sim first 4m")
		id := f.a.submit(alice, "--machines 2 --cores 2 --for 3h -- sim wide 1s")
		time.Sleep(time.Minute)
		f.a.submit(operator, "--priority urgent --for 2h -- sim second 3m")
		f.a.awaitExplanation(alice, id, "now reserved")
		assert.True(t, within(5*time.Minute, func() bool { return len(f.starts("wide")) > 0 }))
	})
}

func TestPromise10AGangLeavesASiteWhoseClockIsBehind(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.a.kill()
		f.a.setClock(-maxSkew)
		f.a.start()
		f.settle()
		f.a.occupy(time.Hour)
		f.b.submit(carol, "--site b --for 2h -- sim first 2m")
		f.c.occupy(3 * time.Hour)
		id := f.a.submit(alice, "--machines 2 --cores 2 -- sim wide 1s")
		require.Equal(t, f.a, f.siteOf(id))
		assert.True(t, within(5*time.Minute, func() bool { return len(f.starts("wide")) > 0 }))
	})
}

func noWideJobsUntil(timeOfDay string) func(*config.Config) {
	return withRules(config.PolicyRule{Name: "hours", When: `cores.min >= 2.0 && offer.timeOfDay >= "00:06" && offer.timeOfDay < "` + timeOfDay + `"`, Then: "deny"})
}

func TestPromise10AGangKeepsItsReservationThroughForbiddenHours(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.submit(carol, "--for 5m -- sim first 4m")
		id := f.a.submit(alice, "--machines 2 --cores 2 --for 3h -- sim wide 1s")
		time.Sleep(time.Minute)
		f.a.submit(operator, "--priority urgent --for 70m -- sim second 7m")
		f.a.awaitExplanation(alice, id, "now reserved")
		f.a.submit(bob, "--for 5h -- sim rival 4h")
		time.Sleep(75 * time.Minute)
		assert.NotEmpty(t, f.starts("wide"))
	}, noWideJobsUntil("00:50"))
}

func TestPromise26AQueuedJobKeepsABanOfLessThanAnHour(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		time.Sleep(8 * time.Minute)
		f.a.submit(alice, "--machines 2 --cores 2 -- sim wide 1s")
		time.Sleep(50 * time.Minute)
		assert.Empty(t, f.starts("wide"))
		assert.True(t, within(5*time.Minute, func() bool { return len(f.starts("wide")) > 0 }))
	}, noWideJobsUntil("01:00"))
}

func TestPromise26ADelayedJobKeepsABanOfLessThanAnHour(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.submit(carol, "--machines 2 --cores 2 --for 3m -- sim first 2m")
		f.awaitStart("first")
		f.a.submit(alice, "--cores 2 --for 1m -- sim wide 1s")
		f.a.do(operator, "drain")
		time.Sleep(10 * time.Minute)
		f.a.do(operator, "resume")
		time.Sleep(time.Minute)
		assert.Empty(t, f.starts("wide"))
	}, noWideJobsUntil("00:50"))
}
