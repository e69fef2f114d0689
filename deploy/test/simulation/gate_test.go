package simulation

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"starling/node/config"
)

func TestPromise4JobsThatAreRequeuedTogetherKeepAHardLimit(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.do(operator, "allocate user:carol 570 EUR --reason test")
		f.a.submit(carol, "--array 1-8 --start now+20s --requeue --for 1m -- sim long 1h saves")
		time.Sleep(5 * time.Minute)
		assert.Len(t, f.starts("long"), 9, "what is left pays for one more")
		hard := list[budget](f.a, operator, "/budgets?limited=true", "budgets")[0]
		assert.Contains(t, []string{"", "0"}, hard.Overrun)
	}, perSecond(nil), func(c *config.Config) { c.Capacity.Cores, c.Capacity.Memory = 8, 64 })
}

func TestPromise26NoAttemptStartsAfterItsAllocationHasEnded(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.do(operator, "allocate proposal:P-1 1000 EUR --end %s --reason test", time.Now().Add(40*time.Second).UTC().Format(time.RFC3339))
		held := f.a.submit(alice, "--start now+10s/PT1H --for 10s -- sim held 1s")
		f.a.do(alice, "hold %s", held)
		retried := f.a.submit(alice, "--for 1m -- sim retried 50s flaky")
		time.Sleep(2 * time.Minute)
		f.a.do(alice, "release %s", held)
		for _, id := range []string{held, retried} {
			f.a.awaitExplanation(alice, id, "starts outside that period")
		}
		assert.Empty(t, f.starts("held"))
		assert.Len(t, f.starts("retried"), 1)
	}, func(c *config.Config) { perSecond(nil)(c); c.Sessions.Lapse = time.Hour })
}

func TestPromise26AReleasedJobMeetsItsQuota(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		held := f.a.submit(alice, "--start now+10s/PT1H --for 1m -- sim held 50s")
		f.a.do(alice, "hold %s", held)
		time.Sleep(10 * time.Minute)
		f.a.submit(alice, "--for 1m -- sim other 50s")
		f.a.do(alice, "release %s", held)
		f.a.awaitExplanation(alice, held, "core hours")
		assert.Empty(t, f.starts("held"))
		f.a.await(alice, held, "COMPLETED")
	}, withQuota(config.Quota{CoreHours: new(0.025), Period: 5 * time.Minute}))
}

func TestPromise6AtACutOffSiteARetryGoesOnAndARequeueWaitsForFunds(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		ids := map[string]string{}
		for _, u := range []user{{User: "flaky"}, {User: "yields"}} {
			f.a.do(operator, "allocate user:%s 130 EUR --reason test", u.User) // too little for an allowance beyond the hold
			ids[u.User] = f.c.submit(u, "--site c --requeue --for 1m -- sim %s 50s %[1]s", u.User)
			f.awaitStart(u.User)
		}
		f.isolate(f.c)
		f.c.await(operator, ids["flaky"], "COMPLETED")
		assert.Len(t, f.starts("yields"), 1)
		f.mendLinks()
		f.c.await(operator, ids["yields"], "COMPLETED")
	}, perSecond(nil))
}

func TestPromise4ARetryHoldsWhatWasGivenBackOfItsFailure(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.do(operator, "allocate user:carol 65 EUR --reason test")
		id := f.a.submit(carol, "--for 1m --max-cost 60 -- sim fit 55s flaky")
		f.eventually("the retry", func() bool { return len(f.starts("fit")) == 2 })
		f.a.refusesWith(carol, "can't pay", "run --detach --for 50s -- sim other 45s")
		f.a.await(carol, id, "COMPLETED")
	}, perSecond(nil))
}

func TestPromise6AChangeAtACutOffSiteKeepsAHoldThatIsEnough(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.a.do(operator, "allocate user:carol 130 EUR --reason test") // too little for an allowance beyond the hold
		id := f.c.submit(carol, "--site c --start now+3m --for 2m -- sim fit 10s")
		f.settle()
		f.isolate(f.c)
		time.Sleep(time.Minute)
		f.c.do(carol, "change %s --for 1m", id)
		f.c.await(carol, id, "COMPLETED")
		f.mendLinks()
		f.settle()
		assert.Equal(t, "0", list[budget](f.a, operator, "/budgets?limited=true&consistency=strong", "budgets")[0].Held)
	}, perSecond(nil))
}

func TestPromise6AChangeThatACutOffSiteCannotPayLeavesTheJobAsItWas(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.a.do(operator, "allocate user:carol 200 EUR --reason test") // too little for an allowance beyond the hold
		id := f.c.submit(carol, "--site c --start now+3m --for 2m -- sim fit 10s")
		f.settle()
		f.isolate(f.c)
		time.Sleep(time.Minute)
		f.c.refusesWith(carol, "can't reach the federation's record", "change %s --for 3m", id)
		f.c.await(carol, id, "COMPLETED")
	}, perSecond(nil))
}
