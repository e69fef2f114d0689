package node

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/api/ivoa"
)

// A cluster has more than any of its machines: what none of them holds is refused at once, and what
// is booked follows when they change.
func TestASessionIsNoLargerThanAMachineOfTheCluster(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := onlyLent(t)
		cluster := func(machines ...despatch.Capacity) func(*despatch.Registration) {
			return func(r *despatch.Registration) {
				r.Elsewhere, r.Capacity, r.Machines = true, despatch.Capacity{Cores: 640, Memory: 2560, Storage: 100}, machines
			}
		}
		small, large := despatch.Capacity{Cores: 32, Memory: 256, Storage: 100}, despatch.Capacity{Cores: 64, Memory: 256, Storage: 100}
		w.lend(cluster(large, small))
		refused := func(want string) {
			set := w.ask(alice, request(100))
			require.Equal(t, ivoa.No, set.Result)
			assert.Equal(t, want, set.Meta.Messages[0].Text)
		}
		refused("test: cores: 100 needed, but no machine here has more than 64")
		_, told := w.Digest()
		assert.Equal(t, []despatch.Capacity{large, small}, told.Machines, "others needn't ask")
		most := int64(100)
		offered := int64(0)
		for _, o := range w.ask(alice, request(2, func(r *ivoa.ExecutionRequest) { r.Compute.(*ivoa.SimpleComputeResource).Cores.Max = &most })).Offers {
			offered = max(offered, *o.Compute.(*ivoa.SimpleComputeResource).Cores.Min)
		}
		assert.EqualValues(t, 64, offered)

		later := func(r *ivoa.ExecutionRequest) {
			r.Schedule.Requested.Start = ivoa.FormatInstant(w.site.Now().Time().Add(10*time.Minute)) + "/PT1H"
		}
		s, fits := w.accepted(alice, request(64, later)), w.accepted(alice, request(32, later))
		e := w.lend(cluster(small))
		refused("test: cores: 100 needed, but no machine here has more than 32")
		messages := w.session(s).Meta.Messages
		assert.Contains(t, messages[len(messages)-1].Text, "no executor of test has 64 cores")
		w.options.BuiltIn = []string{"none"}
		w.crash()
		refused("test: cores: 100 needed, but no machine here has more than 32")
		time.Sleep(11 * time.Minute)
		w.lend(cluster(small))
		d := w.pollFor(e)
		require.NotNil(t, d)
		assert.Equal(t, fits.UUID(), d.Session.UUID)
		assert.Nil(t, w.pollFor(e), "no machine holds the other")
		w.lend(cluster(large))
		d = w.pollFor(e)
		require.NotNil(t, d, "it is back")
		assert.Equal(t, s.UUID(), d.Session.UUID)
	})
}
