package offers

import (
	"slices"

	"starling/api/ivoa"
	"starling/node/broker/booking"
	"starling/node/strikes"
	"starling/node/verdict"
	"starling/scheduling"
	"starling/scheduling/placement"
)

// The kinds of the warning on an offer of a sick executor. The ranking reads them there and not in the site's digest,
// which is older and doesn't know the job.
const (
	messageSick  = "urn:starling:message:sick"       // the offer is a last resort, also if an array avoids it or its results lack room
	messageTrial = "urn:starling:message:sick-trial" // the executor is ready for a trial job
)

func hasMessage(messages []ivoa.Message, kind string) bool {
	return slices.ContainsFunc(messages, func(m ivoa.Message) bool { return m.Kind == kind })
}

// avoids reports whether the request is for a run of an array that avoids an executor.
func (at search) avoids(e *booking.Executor) bool {
	return e.Pool.Steering.Avoids(at.array, at.tx.Now())
}

// lookAtHealthy looks for offers of healthy executors, and at the sick or avoided ones only if there is none.
func (at search) lookAtHealthy(demand scheduling.Demand) found {
	if at.ArrayWorks {
		for _, p := range at.pools {
			p.Steering.WorksElsewhere(at.array)
		}
	}
	shunned := func(e *booking.Executor) bool { return e.Shunned(at.NoRestart, at.tx.Now()) || at.avoids(e) }
	if !slices.ContainsFunc(at.able, shunned) {
		return at.look(demand)
	}
	healthy := at
	healthy.candidates, healthy.pools, healthy.able = nil, nil, nil
	for i, e := range at.able {
		if !shunned(e) {
			healthy.candidates = append(healthy.candidates, at.candidates[i])
			healthy.pools, healthy.able = append(healthy.pools, at.pools[i]), append(healthy.able, e)
		}
	}
	if len(healthy.able) > 0 {
		if seen := healthy.look(demand); len(seen.sessions) > 0 {
			seen.refusals = nil // their indices are those of the shorter list
			return seen
		}
	}
	return at.look(demand)
}

// withoutSick drops the choices of sick executors and their options, unless there is no other.
func withoutSick[T any](choices []T, options []placement.Option, sick func(T) bool) (kept []T, keptOptions []placement.Option) {
	for i, c := range choices {
		if !sick(c) {
			kept, keptOptions = append(kept, c), append(keptOptions, options[i])
		}
	}
	if len(kept) == 0 {
		return choices, options
	}
	return kept, keptOptions
}

func (c choice) sick() bool {
	if c.own != nil {
		return hasMessage(c.own.Messages, messageSick)
	}
	return hasMessage(c.foreign.Meta.Messages, messageSick)
}

// temporaryValue marks an objection to all jobs that ends when the site is well again.
const temporaryValue = "temporary"

// checkHealth objects if the site can't record or store what would run.
func (q *Inquiry) checkHealth() {
	unwell := func(template string) {
		q.object(verdict.SiteDown, ivoa.NewMessage(q.svc.Now().Time(), ivoa.LevelError, ivoa.MessageResourceLimit, template,
			"site", string(q.svc.Name), temporaryValue, "true"))
	}
	if q.svc.Record.Err() != nil {
		unwell("{site} takes no new work: it can't write the record of history and accounts. Its operators have been alerted")
	}
	parent := strikes.Suspect{Job: q.Part.Of, Family: strikes.Family{User: q.asker.User}}
	if !q.Part.Of.IsZero() && q.svc.IsStruckOut(parent) { // its own site may have had no panic
		unwell("{site} takes no more runs or steps of this job today, because of a bug in Starling. Its operators can see it in its log")
	}
	if q.svc.DiskNearlyFull() != nil {
		unwell("{site} takes no new jobs: its disk is nearly full. Use another site, or try again later")
	}
}
