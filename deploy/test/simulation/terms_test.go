package simulation

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"starling/api/despatch"
	"starling/node/config"
)

func TestARerunSaysThatItLacksAnExtension(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		id := f.a.submit(alice, "--for 1m -- sim fit 90s")
		f.a.do(alice, "extend %s 1m", id)
		f.a.await(alice, id, "COMPLETED")
		assert.Contains(t, oneLine(f.a.try(alice, "rerun --detach %s", id).err), "extended to 2m")
		assert.NotContains(t, oneLine(f.a.try(alice, "rerun --detach --for 2m %s", id).err), "extended")
	})
}

func TestAJobWithAStartTimeWaitsForTheResultsThatItReads(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		first := f.a.submit(alice, "-- sim first 5m")
		f.a.await(alice, f.a.submit(alice, "--start now+10s --data session:%s -- sim second 1s", first), "COMPLETED")
	})
}

func TestTheSizeOfAChosenOfferIsKeptInAMove(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.only(f.a)
		id := f.a.submit(alice, "--pick 2 --cores 1:2 -- sim fit 30s")
		f.awaitStart("fit")
		f.b.withOneCore()
		f.b.do(operator, "resume")
		f.a.do(operator, "drain --stop")
		assert.False(t, within(5*time.Minute, func() bool { return len(f.bookings("fit")) > 1 }), "it runs on one core")
		f.c.do(operator, "resume")
		f.a.await(alice, id, "COMPLETED")
		assert.Equal(t, []string{"a 2/1/1", "c 2/1/1"}, f.bookings("fit"))
	}, func(c *config.Config) { c.Capacity.Cores = 16 })
}

func TestAJobThatStartedOnTimeRunsAgainAfterADrainWithoutACheckpoint(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.useOnly(worker)
		f.a.reregister(func(r *despatch.Registration) { r.Checkpoints = false })
		id := f.a.submit(alice, "--start now+10s --for 10m -- sim solve 5m")
		time.Sleep(3 * time.Minute)
		f.a.do(operator, "drain --stop --to 2m")
		f.a.await(alice, id, "COMPLETED")
	})
}

func TestPromise13TheLatestStartBindsAJobThatWaitsForAnother(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		first := f.a.submit(alice, "--for 20m -- sim first 10m")
		late := f.a.submit(alice, "--start now+1m/PT3M --data session:%s -- sim late 1s", first)
		time.Sleep(11 * time.Minute)
		f.a.await(alice, late, "FAILED")
		assert.Empty(t, f.starts("late"))
	})
}
