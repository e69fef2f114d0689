package simulation

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"starling/api/despatch"
)

// withOneCore leaves a site one core, at its worker.
func (s *site) withOneCore() {
	s.useOnly(worker)
	s.reregister(func(r *despatch.Registration) { r.Capacity.Cores = 1 })
}

func TestPromise10AChangeKeepsAReservedStart(t *testing.T) {
	for change, want := range map[string]string{"--for 2m": "a 1/1/1", "--memory 2": "a 1/2/1"} {
		t.Run(change, func(t *testing.T) {
			simulate(t, 1, func(t *testing.T, f *federation) {
				f.a.withOneCore()
				due := time.Now().Add(time.Minute)
				id := f.a.submit(alice, "--start now+1m --for 10m -- sim mine 1s")
				f.a.submit(bob, "--for 10m -- sim other 9m")
				f.a.do(alice, "change %s %s", id, change)
				f.a.await(alice, id, "COMPLETED")
				assert.WithinDuration(t, due, f.awaitStart("mine").began, 2*time.Second)
				assert.Equal(t, []string{want}, f.bookings("mine"))
			})
		})
	}
}

func TestAChangeKeepsAJobsTurn(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.b.occupy(time.Hour)
		f.c.occupy(time.Hour)
		f.a.withOneCore()
		f.a.submit(bob, "--for 1m -- sim first 30s")
		ends := f.awaitStart("first").began.Add(30 * time.Second)
		id := f.a.submit(alice, "--for 10m -e SLURM_MEM_PER_NODE=1024 -- sim mine 1s")
		f.a.submit(alice, "--for 10m -- sim later 9m")
		f.delay(f.b, 800*time.Millisecond) // a job that is placed anew waits for b's answer
		time.Sleep(time.Until(ends.Add(-2 * time.Second)))
		f.a.do(alice, "change %s --for 1m --memory 2", id)
		f.a.await(alice, id, "COMPLETED")
		assert.Equal(t, "2048", f.awaitStart("mine").env["SLURM_MEM_PER_NODE"])
		assert.True(t, f.awaitStart("mine").began.Before(f.awaitStart("later").began))
	})
}

func TestAChangeTakesTodaysTariffAndANewHold(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.do(operator, "allocate proposal:P-1 700 EUR --reason test")
		id := f.a.submit(alice, "--start now+5m --for 10m --max-cost 650 -- sim fit 10s")
		f.a.reconfigure(perSecond(map[string]string{"a": "2 EUR"}))
		f.a.refusesWith(alice, "more than 650", "change %s --for 330s", id)
		f.a.do(alice, "change %s --for 5m", id)
		f.a.do(alice, "change %s --for 1m", id)
		f.eventually("the new hold", func() bool { return list[budget](f.a, operator, "/budgets?limited=true", "budgets")[0].Held == "120" })
		f.a.await(alice, id, "COMPLETED")
		assert.InDelta(t, 20, f.a.billed(id)["EUR"], 0.5)
	}, perSecond(nil))
}

func TestPromise4NoOtherJobGetsTheMoneyOfOneThatIsChanged(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.do(operator, "allocate user:carol 130 EUR --reason test")
		id := f.a.submit(carol, "--start now+1m/PT1H --for 100s -- sim fit 10s")
		f.a.do(carol, "hold %s", id)
		for _, seconds := range []int{125, 60} {
			f.a.do(carol, "change %s --for %ds", id, seconds)
			f.a.refusesWith(carol, "can't pay", "run --detach --for %ds -- sim other 1s", 131-seconds)
		}
		f.a.await(carol, f.a.submit(carol, "--for 70s -- sim other 1s"), "COMPLETED")
		f.a.do(carol, "release %s", id)
		f.a.await(carol, id, "COMPLETED")
	}, perSecond(nil))
}

func TestWorkWithoutASiteMayWaitForFundsThatOnlyHoldsTake(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.do(operator, "allocate proposal:P-1 100 EUR --reason test")
		first := f.a.submit(alice, "--for 1m -- sim first 10s")
		second := f.a.submit(alice, "--for 1m --after %s -- sim second 1s", first)
		f.a.refusesWith(alice, "can't pay", "run --detach --for 2m --after %s -- sim never 1s", first)
		f.a.await(alice, second, "COMPLETED")

		f.a.do(operator, "allocate user:carol 125 EUR --reason test")
		array := f.a.submit(carol, "--array 1-5 --start now+1m/PT1H --for 1m -- sim run 1s")
		f.a.awaitExplanation(carol, array, "can't pay")
		f.a.do(carol, "change %s --for 20s", array)
		f.a.await(carol, array, "COMPLETED")
	}, perSecond(nil))
}

func TestAJobThatWaitsForFundsNamesNoPredecessors(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.do(operator, "allocate proposal:P-1 100 EUR --reason test")
		id := f.a.submit(alice, "--for 1m --retry-with-more 1 -- sim fit 90s")
		f.a.awaitExplanation(alice, id, "can't pay")
		shown := oneLine(f.a.try(alice, "jobs %s", id).text())
		assert.NotContains(t, shown, "jobs before it")
		assert.Contains(t, shown, "the limit is raised")
	}, perSecond(nil))
}
