package dispatch

import (
	"slices"
	"strconv"

	"starling/accounting"
	"starling/api/despatch"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/store"
)

// The usage of an attempt in progress is in memory only: after a restart, the executor's next report has all of it
// again. When the attempt ends, its totals are stored with the session and its samples with the attempt.

func checkUsage(u *despatch.Usage) error {
	if err := u.Check(); err != nil {
		return &problem.Problem{Code: problem.CodeInvalid, Field: "/usage", Detail: err.Error()}
	}
	return nil
}

// WithUsage replaces sessions whose attempt is in progress by copies that have its usage, with the samples.
func (svc *Service) WithUsage(sessions []*store.Session) {
	running := func(s *store.Session) bool { return !s.Attempt.Ref.IsZero() && !s.Attempt.Ended }
	if !slices.ContainsFunc(sessions, running) {
		return
	}
	svc.Engine.Decide(func(tx *engine.Tx) {
		for i, s := range sessions {
			if a := svc.state(tx).attempts[s.Attempt.Ref]; a != nil && a.usage != nil {
				current := *s
				current.Attempt.Usage, sessions[i] = a.usage, &current
			}
		}
	})
}

// finalUsage is the best that is known of an attempt that its executor has completed.
func (a *Attempt) finalUsage(s *store.Session, c despatch.Completion) *despatch.Usage {
	switch {
	case c.Usage != nil:
		return c.Usage
	case a.usage != nil || s.Plan.Machines > 1:
		return a.usage
	}
	// Executors that know nothing of usage may report CPU time among their resources.
	cpu, booked := amountOf(c, accounting.CPUSeconds), amountOf(c, accounting.CoreSeconds)
	if cpu == nil || booked == nil || s.Plan.Cores == 0 {
		return nil
	}
	if usage := (&despatch.Usage{Seconds: *booked / float64(s.Plan.Cores), CPUSeconds: cpu}); usage.Check() == nil {
		return usage
	}
	return nil
}

// amountOf is a completion's resource in seconds; nil if it has none.
func amountOf(c despatch.Completion, name accounting.Resource) *float64 {
	for _, r := range c.Resources {
		if amount, err := strconv.ParseFloat(string(r.Amount), 64); err == nil && r.Name == string(name) && r.Unit == "s" {
			return &amount
		}
	}
	return nil
}

// totalUsage is the attempt's usage without the samples.
func (a *Attempt) totalUsage() *despatch.Usage {
	if a.usage == nil {
		return nil
	}
	totals := *a.usage
	totals.Samples = nil
	return &totals
}

func (a *Attempt) samples() []despatch.Sample {
	if a.usage == nil {
		return nil
	}
	return a.usage.Samples
}

// keepSamples stores the samples of an attempt that ends without a completion.
func (a *Attempt) keepSamples(tx *engine.Tx) {
	ref, samples := a.Ref, a.samples()
	if len(samples) == 0 {
		return
	}
	tx.Store(func(disk *store.Tx) error {
		kept, known, err := disk.Attempt(ref)
		if err != nil || !known { // an error here would fail everybody's writes
			return nil
		}
		kept.Samples = samples
		return disk.PutAttempt(ref, kept)
	})
}
