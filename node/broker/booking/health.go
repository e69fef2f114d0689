package booking

import (
	"fmt"
	"slices"

	"starling/node/engine"
	"starling/node/store"
	"starling/scheduling"
)

// Fault is why an attempt failed at an executor.
type Fault struct {
	Cause  string // for everybody
	Detail string // the executor's message, which may name a user's files
}

// Shunned reports whether a job should go elsewhere if it can: the executor is sick, and the job can't be its trial.
func (e *Executor) Shunned(noRestart bool, now scheduling.Instant) bool {
	return e.Health.Sick(now) && (noRestart || !e.Health.Admits(now))
}

// leavesToOthers reports whether a sick executor leaves a job to healthy ones. Jobs that have too few stay booked
// with it, so they keep their order and don't time out.
func (e *Executor) leavesToOthers(j *scheduling.Job) bool {
	if e.Fault == (Fault{}) { // the common case needs no clock
		return false
	}
	now := e.Pool.svc.Now()
	if !e.Shunned(j.Spec.(*spec).noRestart, now) {
		return false
	}
	var healthy []*scheduling.Pool
	for _, other := range e.all {
		if other.healthyFor(j, now) && !slices.Contains(healthy, other.Pool.Pool) {
			healthy = append(healthy, other.Pool.Pool)
		}
	}
	return scheduling.HaveMachinesFor(healthy, j)
}

func (e *Executor) healthyFor(j *scheduling.Job, now scheduling.Instant) bool {
	return !e.Health.Sick(now) && e.Available(now) && e.Pool.Working(now) && e.UnableToRun(j) == "" &&
		(e.Pool.MaxDuration == 0 || j.Duration-j.Overhead <= e.Pool.MaxDuration)
}

// HealthChanged rebooks the jobs of an executor whose breaker has changed, and again when its pause is over.
func (svc *Service) HealthChanged(tx *engine.Tx, e *Executor) {
	review := func(tx *engine.Tx) {
		if svc.state(tx).executors[e.ID] == e {
			svc.Vacate(tx, e.Pool, "its executor is sick")
			svc.ExecutorsChanged(tx)
			e.Pool.Free(tx)
			svc.due(tx, e.Pool)
		}
	}
	tx.At(tx.Now(), review) // the caller may be in the middle of a scheduling cycle
	if !e.Health.Admits(tx.Now()) {
		tx.At(e.Health.Resume(), review)
	}
}

// admitted returns the indices of the polls that may get a job: at most one of each sick executor.
func admitted(polls []*Executor, now scheduling.Instant) (indices []int) {
	for i, e := range polls {
		if e.Health.Admits(now) && !(e.Health.Sick(now) && slices.Contains(polls[:i], e)) {
			indices = append(indices, i)
		}
	}
	return indices
}

// trialWait is how long a sick executor keeps its trial for a job that hasn't failed. That job may not be ready to start.
const trialWait = 5 * scheduling.Second

// keepTrialFree takes jobs that have failed out of the way of one that hasn't, whose trial would say more.
func (svc *Service) keepTrialFree(tx *engine.Tx, e *Executor) {
	until := e.Health.Resume().Add(trialWait)
	if tx.Now() >= until || !e.Health.Sick(tx.Now()) || !svc.state(tx).site.HasTrialFor(e.Pool.Pool, e) {
		return
	}
	for _, j := range e.Pool.Booked.DueJobs(func(j *scheduling.Job) bool { return j.Failed && e.CanRun(j) }) {
		svc.postpone(tx, j, until)
	}
}

// Alternatives counts the executors that could run a session.
type Alternatives struct {
	Sick, Healthy int
	Untried       int // healthy ones at which its last attempt didn't fail
	Avoided       int // healthy ones that its array avoids
}

// AlternativesFor counts them for a waiting session.
func (svc *Service) AlternativesFor(tx *engine.Tx, s *store.Session) (n Alternatives) {
	j, now := svc.jobOf(tx, s), tx.Now()
	for _, e := range svc.state(tx).executors {
		switch {
		case e.healthyFor(j, now):
			if n.Healthy++; e.Pool.Steering.Avoids(j.Array, now) {
				n.Avoided++
			} else if e.ID != s.Attempt.Executor && e.ID != s.Avoid {
				n.Untried++
			}
		case e.Sick(now) && e.UnableToRun(j) == "":
			n.Sick++
		}
	}
	return n
}

// Sick reports whether an executor is connected and fails its jobs.
func (e *Executor) Sick(now scheduling.Instant) bool { return e.Health.Sick(now) && e.Alive(now) }

// Sickness says how many executors are sick and why, or "" if none is. If all are, the site is sick.
func (svc *Service) Sickness(tx *engine.Tx) (why string, all bool) {
	var causes []string
	alive := 0
	for _, e := range svc.state(tx).executors {
		if e.Alive(tx.Now()) && (!e.Registration.Simulated || e.Sick(tx.Now())) {
			alive++
		}
		if e.Sick(tx.Now()) {
			causes = append(causes, e.Fault.Cause)
		}
	}
	if len(causes) == 0 {
		return "", false
	}
	return fmt.Sprintf("sick executors, %d of %d: %s", len(causes), alive, slices.Min(causes)), len(causes) == alive
}
