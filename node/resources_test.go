package node

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/node/broker/booking"
	"starling/node/site"
)

// gauges reads all gauges, by their name and the value of their label, if they have one.
func gauges(t *testing.T, registry *prometheus.Registry) map[string]float64 {
	t.Helper()
	families, err := registry.Gather()
	require.NoError(t, err)
	values := map[string]float64{}
	for _, f := range families {
		for _, m := range f.Metric {
			name := f.GetName()
			for _, label := range m.GetLabel() {
				name += " " + label.GetValue()
			}
			if m.GetGauge() != nil {
				values[name] = m.GetGauge().GetValue()
			}
		}
	}
	return values
}

// The node's own executor has 8 cores, 16 GiB of memory and 100 GiB of storage, and one that was lent 4, 8 and 10.
func TestMetricsTellWhatTheExecutorsHave(t *testing.T) {
	inTime(t, func(t *testing.T) {
		registry := prometheus.NewRegistry()
		w := newWorld(t, func(o *site.Options) { o.Metrics = registry })
		cores := func() [3]float64 {
			g := gauges(t, registry)
			return [3]float64{g["starling_site_cores free"], g["starling_site_cores booked"], g["starling_site_cores used"]}
		}
		assert.Equal(t, [3]float64{8, 0, 0}, cores())
		w.lend(func(r *despatch.Registration) { r.Capacity.GPUs = 2 })
		assert.Equal(t, [3]float64{12, 0, 0}, cores())

		s := w.accepted(alice, request(8)) // fits into the node's own alone
		assert.Equal(t, [3]float64{4, 8, 0}, cores())
		d := w.takeWork()
		assert.Equal(t, [3]float64{4, 0, 8}, cores())
		g := gauges(t, registry)
		assert.Equal(t, []float64{23 << 30, 1 << 30, 110 << 30, 2}, []float64{
			g["starling_site_memory_bytes free"], g["starling_site_memory_bytes used"], g["starling_site_storage_bytes free"], g["starling_site_gpus free"],
		})
		_, err := w.complete(d, completion(d, despatch.Completed))
		require.NoError(t, err)
		assert.Equal(t, [3]float64{12, 0, 0}, cores(), "after %s", s.UUID())

		time.Sleep(2 * booking.AliveFor.Duration())
		synctest.Wait()
		assert.Equal(t, [3]float64{}, cores(), "nobody is there")
	})
}

func TestMetricsTellOfWorkThatNobodyCanDo(t *testing.T) {
	inTime(t, func(t *testing.T) {
		registry := prometheus.NewRegistry()
		w := newWorld(t, func(o *site.Options) { o.Metrics = registry })
		w.accepted(alice, request(1))
		synctest.Wait()
		g := gauges(t, registry)
		assert.Equal(t, []float64{1, 0}, []float64{g["starling_sessions_due"], g["starling_sessions_stranded"]})

		time.Sleep(2 * booking.AliveFor.Duration())
		synctest.Wait()
		assert.Equal(t, 1.0, gauges(t, registry)["starling_sessions_stranded"], "the executor is lost")
		w.register()
		assert.Zero(t, gauges(t, registry)["starling_sessions_stranded"], "it is back")
	})
}
