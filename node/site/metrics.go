package site

import (
	"errors"

	"github.com/prometheus/client_golang/prometheus"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/fanout"
	"starling/node/store"
	"starling/scheduling"
)

// counts is what a broker counts.
type counts struct {
	phases      *prometheus.GaugeVec
	requests    *prometheus.CounterVec
	answers     *prometheus.HistogramVec
	outcomes    *prometheus.CounterVec
	reports     prometheus.Counter
	Unpriced    prometheus.Counter
	Preemptions *prometheus.CounterVec
	Unnoted     prometheus.Counter
	denials     *prometheus.CounterVec
	FailedRules *prometheus.CounterVec
	lateness    prometheus.Histogram
	ran         prometheus.Histogram
	panics      prometheus.Counter
}

// newCounts makes the metrics and registers them, if there is a registry. Rules are those
// of the site's policy.
func newCounts(registry prometheus.Registerer, rules []string) *counts {
	m := &counts{
		phases: prometheus.NewGaugeVec(prometheus.GaugeOpts{
			Name: "starling_sessions", Help: "Live sessions by phase.",
		}, []string{"phase"}),
		requests: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "starling_requests_total", Help: "Requests for offers by the answer.",
		}, []string{"result"}),
		answers: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name: "starling_peer_answer_seconds", Help: "How long other nodes took that were asked for offers, by what came of it: yes, no, slow, unreachable, refused, broken, wrong, left (by who asked).",
			Buckets: prometheus.ExponentialBuckets(0.001, 2, 13),
		}, []string{"outcome"}),
		outcomes: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "starling_attempts_total", Help: "Attempts that have ended by their outcome.",
		}, []string{"outcome"}),
		reports: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "starling_updates_total", Help: "Updates of executors that were taken.",
		}),
		Unpriced: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "starling_unpriced_attempts_total", Help: "Attempts of which a cost model could not be evaluated, so that something was not charged.",
		}),
		Preemptions: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "starling_preemptions_total", Help: "Attempts that were stopped for an urgent job, by their own priority.",
		}, []string{"priority"}),
		denials: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "starling_policy_denials_total", Help: "Requests, offers and accepts that the site's policy denied, by the rule or quota.",
		}, []string{"rule"}),
		FailedRules: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "starling_policy_failures_total", Help: "Evaluations of rules of the site's policy that failed, which denies what they were to judge.",
		}, []string{"rule"}),
		Unnoted: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "starling_audit_uncounted_total", Help: "Refusals and looks at others' things that are not in the audit trail, since there were too many different ones within a minute.",
		}),
		lateness: prometheus.NewHistogram(prometheus.HistogramOpts{
			Name: "starling_despatch_lateness_seconds", Help: "How long after its start a session was despatched.",
			Buckets: prometheus.ExponentialBuckets(0.001, 4, 10),
		}),
		ran: prometheus.NewHistogram(prometheus.HistogramOpts{
			Name: "starling_attempt_seconds", Help: "How long attempts took from despatch to their end.",
			Buckets: prometheus.ExponentialBuckets(0.01, 4, 12),
		}),
		panics: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "starling_panics_total", Help: "Panics in background work from which the node has recovered.",
		}),
	}
	m.prepare(rules)
	if registry != nil {
		registry.MustRegister(m.phases, m.requests, m.answers, m.outcomes, m.reports, m.Unpriced, m.Unnoted, m.Preemptions, m.denials, m.FailedRules, m.lateness, m.ran, m.panics)
	}
	return m
}

// prepare sets to none what may be counted: the first of a kind would not be seen to
// be more than none, if its count began with it.
func (m *counts) prepare(rules []string) {
	for _, result := range []ivoa.Result{ivoa.Yes, ivoa.No} {
		m.requests.WithLabelValues(string(result))
	}
	for _, outcome := range []string{string(despatch.Completed), string(despatch.Partial), string(despatch.Failed), string(despatch.Abandoned), OutcomeStalled} {
		m.outcomes.WithLabelValues(outcome)
	}
	for _, outcome := range []string{"yes", "no", string(fanout.Slow), string(fanout.Unreachable), string(fanout.Refused), string(fanout.Broken), string(fanout.Wrong), string(fanout.Left)} {
		m.answers.WithLabelValues(outcome)
	}
	for _, p := range []scheduling.Priority{scheduling.Low, scheduling.Normal} {
		m.Preemptions.WithLabelValues(p.String())
	}
	m.PrepareRules(rules)
}

// PrepareRules does likewise for the rules of a policy.
func (m *counts) PrepareRules(rules []string) {
	for _, rule := range rules {
		m.FailedRules.WithLabelValues(rule)
	}
}

// OutcomeStalled is that of attempts whose executor was lost.
const OutcomeStalled = "STALLED"

// Recount begins to count live sessions anew.
func (m *counts) Recount() {
	m.phases.Reset()
	for _, phase := range append(store.ActivePhases(), ivoa.SessionOffered) {
		m.phases.WithLabelValues(string(phase))
	}
}

// Moved counts a live session from one phase to another; "" is none.
func (m *counts) Moved(from, to ivoa.SessionPhase) {
	if from != "" && !store.Terminal(from) {
		m.phases.WithLabelValues(string(from)).Dec()
	}
	if !store.Terminal(to) {
		m.phases.WithLabelValues(string(to)).Inc()
	}
}

func (m *counts) Asked(yes bool) {
	result := string(ivoa.No)
	if yes {
		result = string(ivoa.Yes)
	}
	m.requests.WithLabelValues(result).Inc()
}

// Answered counts what came of asking another node.
func (m *counts) Answered(a fanout.Answer) {
	outcome := "yes"
	var fault *fanout.Fault
	switch {
	case errors.As(a.Err, &fault):
		outcome = string(fault.Kind)
	case len(a.Offers) == 0:
		outcome = "no"
	}
	m.answers.WithLabelValues(outcome).Observe(a.Took.Seconds())
}

// Denied counts what a rule or a quota of the policy has denied.
func (m *counts) Denied(rule string) { m.denials.WithLabelValues(rule).Inc() }

func (m *counts) Updates(n int) { m.reports.Add(float64(n)) }

func (m *counts) Despatched(late scheduling.Span) {
	m.lateness.Observe(max(0, late).Duration().Seconds())
}

func (m *counts) Completed(outcome string, took scheduling.Span) {
	m.outcomes.WithLabelValues(outcome).Inc()
	m.ran.Observe(took.Duration().Seconds())
}
