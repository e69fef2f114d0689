package node

import (
	"github.com/prometheus/client_golang/prometheus"
	"maps"
	"slices"

	"starling/federation/identity"
	"starling/node/broker/booking"
	"starling/node/engine"
	"starling/scheduling"
)

// bytesPerGiB: metrics are in base units.
const bytesPerGiB = 1 << 30

// resourceGauges tell what the site's executors have, and who has it now. They read one state, so that the parts add up.
type resourceGauges struct {
	broker  *Broker
	amounts []amountGauge
}

type amountGauge struct {
	desc *prometheus.Desc
	of   func(scheduling.Resources) int64
	unit float64
}

func newResourceGauges(b *Broker) *resourceGauges {
	gauge := func(name, what string, unit float64, of func(scheduling.Resources) int64) amountGauge {
		return amountGauge{prometheus.NewDesc(name, what+
			" of the executors that are alive and work now: used by what runs, booked for sessions and offers beside that, or free.",
			[]string{"state"}, nil), of, unit}
	}
	return &resourceGauges{b, []amountGauge{
		gauge("starling_site_cores", "Cores", 1, func(r scheduling.Resources) int64 { return r.Cores }),
		gauge("starling_site_memory_bytes", "Memory", bytesPerGiB, func(r scheduling.Resources) int64 { return r.Memory }),
		gauge("starling_site_storage_bytes", "Storage", bytesPerGiB, func(r scheduling.Resources) int64 { return r.Storage }),
		gauge("starling_site_gpus", "GPUs", 1, func(r scheduling.Resources) int64 { return r.GPUs }),
	}}
}

// Describe and Collect implement prometheus.Collector.
func (g *resourceGauges) Describe(descs chan<- *prometheus.Desc) {
	for _, a := range g.amounts {
		descs <- a.desc
	}
}

func (g *resourceGauges) Collect(metrics chan<- prometheus.Metric) {
	var free, booked, used scheduling.Resources
	g.broker.site.Engine.Decide(func(tx *engine.Tx) { // what waits for the reader must not be in here
		for _, p := range g.broker.booking.Pools(tx) {
			if alive(p, tx.Now()) {
				f, b, u := shares(p, tx.Now())
				free, booked, used = free.Add(f), booked.Add(b), used.Add(u)
			}
		}
	})
	for _, a := range g.amounts {
		for state, r := range map[string]scheduling.Resources{"free": free, "booked": booked, "used": used} {
			metrics <- prometheus.MustNewConstMetric(a.desc, prometheus.GaugeValue, float64(a.of(r))*a.unit, state)
		}
	}
}

func alive(p *booking.Pool, now scheduling.Instant) bool {
	for _, e := range p.Executors {
		if e.Alive(now) {
			return true
		}
	}
	return false
}

// shares parts what a pool has now. What overruns its booking is used all the same, and isn't free.
func shares(p *booking.Pool, now scheduling.Instant) (free, booked, used scheduling.Resources) {
	capacity := scheduling.Resources{}
	if p.Working(now) {
		capacity = p.Timeline.Capacity()
	}
	used = p.Running
	taken := capacity.Sub(p.Timeline.Free(now)).Max(used)
	return capacity.Sub(taken).Max(scheduling.Resources{}), taken.Sub(used), used
}

// stranded counts the sessions that are due and that no executor of their pool which is alive could run.
func stranded(pools map[identity.UUID]*booking.Pool, now scheduling.Instant) (n int) {
	for _, p := range pools {
		if p.Booked.Due == 0 {
			continue
		}
		for _, class := range p.Booked.Classes {
			if class.Due() > 0 && !able(p, class.Sample, now) {
				n += class.Due()
			}
		}
	}
	return n
}

// strandedInQueue counts the queued sessions that no executor which is alive could run.
func strandedInQueue(tx *engine.Tx, svc *booking.Service) (n int) {
	pools := slices.Collect(maps.Values(svc.Pools(tx)))
	for _, class := range svc.Scheduler(tx).QueuedClasses(tx.Now()) {
		if !slices.ContainsFunc(pools, func(p *booking.Pool) bool { return able(p, class.Sample, tx.Now()) }) {
			n += class.All
		}
	}
	return n
}

func able(p *booking.Pool, j *scheduling.Job, now scheduling.Instant) bool {
	for _, e := range p.Executors {
		if e.Alive(now) && e.CanRun(j) {
			return true
		}
	}
	return false
}
