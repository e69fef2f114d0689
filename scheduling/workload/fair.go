package workload

import (
	"fmt"
	"strconv"

	"starling/scheduling"
)

// A node's defaults.
const (
	holdTime        = 5 * scheduling.Minute
	horizon         = 14 * scheduling.Day
	executorTimeout = 2 * scheduling.Hour
	patrolEvery     = scheduling.Minute
)

// fair replays a log as a node schedules it: every user accepts the best offer at once. It makes the calls that package
// node/broker/booking makes, and decides nothing itself.
type fair struct {
	*replay
	pools      []*scheduling.Pool
	candidates []scheduling.Candidate
	wake       scheduling.Instant // when the queue is served next; Forever: no timer is set
	patrol     scheduling.Instant // when timeouts are checked next
}

func newFair(r *replay) *fair {
	f := &fair{replay: r, wake: scheduling.Forever, patrol: scheduling.Forever}
	for i, line := range r.lines {
		f.pools, f.candidates = append(f.pools, r.site.Pool(poolID(i))), append(f.candidates, scheduling.Candidate{Timeline: line})
	}
	return f
}

func (f *fair) submitted(i int) error {
	t := &f.tasks[i]
	need, user := scheduling.Resources{Cores: t.cores}, f.site.Account(t.job.User)
	offers, refusals := f.site.Offer(scheduling.Applicant{Account: user}, f.candidates, scheduling.Demand{Min: need, Duration: t.estimate},
		scheduling.Constraints{}, scheduling.Limits{Now: f.now, HeldUntil: f.now.Add(holdTime), Horizon: horizon})
	if len(offers) == 0 {
		return fmt.Errorf("job %d gets no offer: %v", t.job.Number, refusals)
	}
	offer := offers[0]
	job := &scheduling.Job{
		ID: entry(i), Need: need, Duration: t.estimate, Class: strconv.FormatInt(t.cores, 10), Account: user,
		Unreserved: offer.Commitment != scheduling.Reservation, Pool: poolID(offer.Candidate), Start: offer.Slot.Start, NotBefore: f.now,
	}
	if offer.Commitment == scheduling.QueuePlace {
		job.Stage = scheduling.Queued
		f.site.Put(job, f.now)
		return f.serve(f.pools[offer.Candidate])
	}
	f.booked(job)
	if err := f.book(i, scheduling.Slot{Window: job.Start.From(job.Duration), Resources: need}, true); err != nil {
		return err
	}
	return f.schedule(scheduling.State{Accepted: []scheduling.EntryID{job.ID}})
}

// booked records a job's slot, and sets the timer for its start.
func (f *fair) booked(job *scheduling.Job) {
	i := taskOf(job.ID)
	f.site.Put(job, f.now)
	f.tasks[i].executor = executorOf(job.Pool)
	f.agenda.put(event{job.Start, starts, int32(i)})
}

// due lets the executor of a task poll at the task's booked start.
func (f *fair) due(i int) error {
	f.site.MarkDue(entry(i), f.now)
	e := executor(f.tasks[i].executor)
	return f.schedule(scheduling.State{Polls: []scheduling.Poll{{Pool: f.pools[e], Executor: e}}})
}

func (f *fair) ended(i int) error {
	f.site.Forget(entry(i), f.now)
	return f.serve(f.pools[f.tasks[i].executor])
}

// timerFired serves the queue at the time that a plan has asked for, and checks timeouts periodically.
func (f *fair) timerFired() error {
	if f.wake <= f.now {
		f.wake = scheduling.Forever
		return f.serve(f.pools[0])
	}
	f.patrol = scheduling.Forever
	return f.schedule(scheduling.State{CheckTimeouts: true})
}

func (f *fair) serve(pools ...*scheduling.Pool) error {
	return f.schedule(scheduling.State{Freed: pools})
}

// schedule runs one cycle and carries out its plan.
func (f *fair) schedule(state scheduling.State) error {
	state.Site, state.ExecutorTimeout = f.site, executorTimeout
	plan := scheduling.Schedule(state, f.now)
	if plan.Err != nil {
		return plan.Err
	}
	f.site.Apply(plan)
	for _, d := range plan.Decisions {
		if err := f.carryOut(d); err != nil {
			return err
		}
	}
	f.setTimer(plan.Wake)
	if len(plan.Freed) == 0 {
		return nil
	}
	return f.serve(plan.Freed...)
}

func (f *fair) carryOut(d scheduling.Decision) error {
	job := *f.site.Job(d.Job)
	switch d.Action {
	case scheduling.Book:
		job.Stage, job.Pool, job.Start = scheduling.Booked, d.Pool, d.At
		job.Unreserved = job.Unreserved && d.Cause != scheduling.Overtaken
		f.booked(&job)
		return nil
	case scheduling.Start:
		job.Stage, job.Started = scheduling.Running, f.now
		f.site.Put(&job, f.now)
		return f.begin(taskOf(d.Job))
	}
	return fmt.Errorf("job %d: unexpected decision %q (%s)", f.tasks[taskOf(d.Job)].job.Number, d.Action, d.Cause)
}

// setTimer sets the timer to the next wake-up or patrol. An empty queue needs neither.
func (f *fair) setTimer(wake scheduling.Instant) {
	if f.site.QueueLength() == 0 {
		f.wake, f.patrol = scheduling.Forever, scheduling.Forever
		f.timer = scheduling.Forever
		return
	}
	if wake != 0 {
		f.wake = min(f.wake, wake)
	}
	f.patrol = min(f.patrol, f.now.Add(patrolEvery))
	f.timer = min(f.wake, f.patrol)
}
