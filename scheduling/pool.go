package scheduling

import "slices"

// PoolID names a pool of a site.
type PoolID [16]byte

// ExecutorID names an executor.
type ExecutorID [16]byte

// Executor is what the scheduler needs to know about something that runs jobs.
type Executor interface {
	Key() ExecutorID
	// CanRun reports whether it has the software, features and size that a job needs. Load doesn't count.
	CanRun(*Job) bool
	// Available reports whether it is alive and takes new work.
	Available(now Instant) bool
	// Silence is the time since its last sign of life.
	Silence(now Instant) Span
	// Queues reports whether it puts its jobs into the queue of a batch system.
	Queues() bool
}

// Pool is capacity that is booked together, with the executors that share it and the jobs that wait for it.
type Pool struct {
	ID       PoolID
	Timeline *Timeline
	Booked   BookedJobs
	Fabric   Fabric
	// Running is what started jobs really use. A slot can be free on the timeline while its last job is still stopping.
	Running Resources
	// MaxDuration is the most time that a job can have, without its overhead; 0: any.
	MaxDuration Span
	Steering    Steering

	executors []Executor
	lastFull  Instant // when a due job last had to wait because of Running
}

// AddExecutor adds an executor to the pool.
func (p *Pool) AddExecutor(e Executor) { p.executors = append(p.executors, e) }

// RemoveExecutor removes an executor from the pool.
func (p *Pool) RemoveExecutor(id ExecutorID) {
	p.executors = slices.DeleteFunc(p.executors, func(e Executor) bool { return e.Key() == id })
}

// CanRun reports whether an available executor of the pool can run a job.
func (p *Pool) CanRun(j *Job, now Instant) bool {
	return p.hasTimeFor(j) && slices.ContainsFunc(p.executors, func(e Executor) bool { return e.Available(now) && e.CanRun(j) })
}

// DueAt returns when a job may be given to an executor: at its booked start. A batch system gets it as early as the
// user allows, since the job has to wait in that system's queue, too.
func (p *Pool) DueAt(j *Job) Instant {
	if p.queues() {
		return min(j.Start, j.NotBefore)
	}
	return j.Start
}

func (p *Pool) queues() bool { return slices.ContainsFunc(p.executors, Executor.Queues) }

// failed reports whether the job's previous attempt failed on the only executor of the pool that can run it.
func (p *Pool) failed(j *Job) bool {
	return j.FailedOn != ExecutorID{} && !slices.ContainsFunc(p.executors, func(e Executor) bool { return e.Key() != j.FailedOn && e.CanRun(j) })
}

// avoidedBy reports whether a job prefers any other pool, after a failure of its own or of its array.
func (p *Pool) avoidedBy(j *Job, now Instant) bool {
	return p.failed(j) || p.Steering.Avoids(j.Array, now)
}

func (p *Pool) compare(id PoolID) int { return slices.Compare(p.ID[:], id[:]) }
