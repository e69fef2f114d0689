package simulation

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/node/config"
)

// delayedPastCheapMinutes submits a job with a cost limit at midnight, and holds the job until 01:00.
func delayedPastCheapMinutes(t *testing.T, f *federation) string {
	f.a.useOnly(worker)
	var minute struct{ Costs []struct{ Max float64 } }
	require.NoError(t, f.a.get(alice, "/sessions/"+f.a.submit(alice, "--for 1m -- sim probe 1s"), &minute))
	blocker := f.a.submit(alice, "--for 5m --cores 2 -- sim blocker 4m")
	f.a.await(alice, blocker, "RUNNING")
	id := f.a.submit(alice, "--for 1m --max-cost %g -- sim scan 20s", 2*minute.Costs[0].Max)
	f.a.do(alice, "hold %s", id)
	time.Sleep(time.Hour)
	f.a.do(alice, "release %s", id)
	return id
}

func TestADelayedJobWaitsForAPriceWithinItsCostLimit(t *testing.T) {
	for name, tariff := range map[string]func(*config.Config){
		"band": func(c *config.Config) { c.Tariff.Daily = []config.Daily{{From: "00:30", To: "04:00", Factor: "10"}} },
		"expression": func(c *config.Config) {
			c.Tariff.Discounts = []config.Discount{{Name: "day", Amount: `timeOfDay < "00:30" || timeOfDay >= "04:00" ? 0.9 * charge : 0.0`}}
		},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 1, func(t *testing.T, f *federation) {
				id := delayedPastCheapMinutes(t, f)
				time.Sleep(150 * time.Minute)
				require.Empty(t, f.starts("scan"))
				assert.Contains(t, oneLine(f.a.do(alice, "explain %s", id)), "Wait for a lower price")
				time.Sleep(30 * time.Minute)
				f.a.await(alice, id, "COMPLETED")
			}, tariff)
		})
	}
}

func TestAJobFailsIfItsPriceWillNotFallToItsCostLimit(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		id := delayedPastCheapMinutes(t, f)
		time.Sleep(125 * time.Minute)
		f.a.await(alice, id, "FAILED")
		assert.Empty(t, f.starts("scan"))
		assert.Contains(t, oneLine(f.a.do(alice, "explain %s", id)), "with a higher limit")
	}, func(c *config.Config) {
		c.Tariff.Discounts = []config.Discount{{Name: "opening", Percent: "90", Until: config.Moment(time.Now().Add(30 * time.Minute).UTC().Format(time.RFC3339))}}
	})
}
