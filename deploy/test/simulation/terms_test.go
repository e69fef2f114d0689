package simulation

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
)

func TestARerunSaysThatItLacksAnExtension(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		id := f.a.submit(alice, "--for 1m -- sim fit 90s")
		f.a.do(alice, "extend %s 1m", id)
		f.a.await(alice, id, "COMPLETED")
		assert.Contains(t, oneLine(f.a.try(alice, "rerun --detach %s", id).err), "add --for 2m")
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
		var set struct {
			Offers []struct {
				Meta    struct{ UUID string }
				Compute struct{ Cores struct{ Min int } }
			}
		}
		require.NoError(t, json.Unmarshal([]byte(f.a.do(alice, "offers -o json --cores 1:2 --site a,b --start now+2m/PT1H -- sim fit 1s")), &set))
		var id string
		for _, offer := range set.Offers {
			if offer.Compute.Cores.Min == 2 {
				id = offer.Meta.UUID
			}
		}
		f.a.do(alice, "accept %s", id)
		f.only(f.b)
		f.a.await(alice, id, "COMPLETED")
		assert.Regexp(t, `^\[b 2/`, f.bookings("fit"))
	})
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
