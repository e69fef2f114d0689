package node

import (
	"github.com/prometheus/client_golang/prometheus"

	"starling/node/engine"
	"starling/scheduling"
)

// registerGauges registers metrics that say how the node is when they are read.
func (b *Broker) registerGauges(registry prometheus.Registerer) {
	gauge := func(name, help string, value func(*engine.Tx) float64) prometheus.Collector {
		return prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: name, Help: help}, func() (n float64) {
			b.site.Engine.Decide(func(tx *engine.Tx) { n = value(tx) })
			return n
		})
	}
	executors := func(state string, counts func(alive bool) bool) prometheus.Collector {
		return prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "starling_executors", Help: "Registered executors: alive, and lost, which were not heard of for 90 s.",
			ConstLabels: prometheus.Labels{"state": state},
		}, func() (n float64) {
			b.site.Engine.Decide(func(tx *engine.Tx) {
				for _, e := range b.booking.Executors(tx) {
					if counts(e.Alive(tx.Now())) {
						n++
					}
				}
			})
			return n
		})
	}
	queued := func(p scheduling.Priority) prometheus.Collector {
		return prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "starling_sessions_queued", Help: "Sessions that wait in the queue, without a slot, by priority.",
			ConstLabels: prometheus.Labels{"priority": p.String()},
		}, func() (n float64) {
			b.site.Engine.Decide(func(tx *engine.Tx) { n = float64(b.booking.Scheduler(tx).Queued(p)) })
			return n
		})
	}
	registry.MustRegister(
		gauge("starling_open_offer_sets", "Offer sets whose slots are held.", func(tx *engine.Tx) float64 { return float64(len(b.booking.OpenSets(tx))) }),
		gauge("starling_attempts_running", "Attempts in progress.", func(tx *engine.Tx) float64 { return float64(len(b.Dispatch.Attempts(tx))) }),
		gauge("starling_agenda_events", "Timers that are pending.", func(tx *engine.Tx) float64 { return float64(tx.Timers()) }),
		gauge("starling_sessions_due", "Sessions that are due and wait for an executor.", func(tx *engine.Tx) float64 {
			n := 0
			for _, p := range b.booking.Pools(tx) {
				n += p.Booked.Due
			}
			return float64(n)
		}),
		gauge("starling_sessions_stranded", "Sessions that are due or queued, and that no executor which is alive can run.", func(tx *engine.Tx) float64 {
			return float64(stranded(b.booking.Pools(tx), tx.Now()) + strandedInQueue(tx, b.booking))
		}),
		queued(scheduling.Low), queued(scheduling.Normal), queued(scheduling.Urgent),
		gauge("starling_sessions_held", "Sessions that don't start until they are released.", func(tx *engine.Tx) float64 { return float64(b.booking.Scheduler(tx).HeldJobs()) }),
		gauge("starling_executors_sick", "Executors that fail their jobs, and get only trial jobs.", func(tx *engine.Tx) (n float64) {
			for _, e := range b.booking.Executors(tx) {
				if e.Sick(tx.Now()) {
					n++
				}
			}
			return n
		}),
		gauge("starling_shared_directory_outages", "Processes that can't use the shared directory: the node, and its executors.", func(tx *engine.Tx) (n float64) {
			if b.site.SharedOutage() != "" {
				n++
			}
			for _, e := range b.booking.Executors(tx) {
				if r := e.Registration; (r.Outage != "" || r.Shared != nil && r.Shared.Outage != "") && e.Alive(tx.Now()) {
					n++
				}
			}
			return n
		}),
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "starling_sessions_quarantined", Help: "Sessions whose work has panicked twice, and that wait for an operator.",
		}, func() float64 { return float64(len(b.site.Quarantined())) }),
		newResourceGauges(b),
		executors("alive", func(alive bool) bool { return alive }),
		executors("lost", func(alive bool) bool { return !alive }),
		gauge("starling_clock_seconds", "The time by which this node decides, in Unix seconds: the wall clock of its start, carried on.", func(tx *engine.Tx) float64 { return float64(tx.Now()) / 1000 }),
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "starling_event_readers", Help: "Readers of sessions' events.",
		}, func() float64 { return float64(b.site.Hub.Count()) }),
	)
}
