package worker

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

type metrics struct {
	queued, running          prometheus.Gauge
	calls, failures, seconds prometheus.Counter
}

func newMetrics(name string, registry prometheus.Registerer) metrics {
	m := metrics{
		queued:   prometheus.NewGauge(prometheus.GaugeOpts{Name: "starling_worker_queued", Help: "Background calls that are due, and wait for a limit."}),
		running:  prometheus.NewGauge(prometheus.GaugeOpts{Name: "starling_worker_running", Help: "Background calls in progress."}),
		calls:    prometheus.NewCounter(prometheus.CounterOpts{Name: "starling_worker_calls_total", Help: "Background calls that have ended."}),
		failures: prometheus.NewCounter(prometheus.CounterOpts{Name: "starling_worker_failures_total", Help: "Background calls that failed, and are retried."}),
		seconds:  prometheus.NewCounter(prometheus.CounterOpts{Name: "starling_worker_seconds_total", Help: "Time spent in background calls that have ended."}),
	}
	if registry != nil {
		prometheus.WrapRegistererWith(prometheus.Labels{"worker": name}, registry).MustRegister(m.queued, m.running, m.calls, m.failures, m.seconds)
	}
	return m
}

func (m metrics) measure(call func() error) error {
	m.running.Inc()
	defer m.running.Dec()
	began := time.Now()
	err := call()
	m.seconds.Add(time.Since(began).Seconds())
	m.calls.Inc()
	if err != nil {
		m.failures.Inc()
	}
	return err
}
