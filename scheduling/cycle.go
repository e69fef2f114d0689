package scheduling

import (
	"errors"
	"iter"
	"slices"
)

// cycle is one run of Schedule. It never writes to the site's jobs or queues: it keeps its own view of those it changed.
type cycle struct {
	State
	now  Instant
	plan Plan

	changed map[EntryID]*Job    // rebooked jobs; nil for those that this cycle is done with
	started map[*Pool]Resources // taken by the jobs that start in this cycle

	draft     *draft     // nil until the queue is served
	vacancies *vacancies // nil until they are needed
	admitted  int        // jobs that have left the queue
	blocked   int        // queued jobs that were looked at and can't start

	// awaitsQueue says that a job which could start now is returning to the queue. The next cycle serves the queue with it.
	awaitsQueue bool
}

// job returns a job as this cycle has left it, or nil if it no longer waits for a decision.
func (c *cycle) job(id EntryID) *Job {
	if j, changed := c.changed[id]; changed {
		return j
	}
	return c.Site.Job(id)
}

func (c *cycle) setJob(id EntryID, j *Job) {
	if c.changed == nil {
		c.changed = map[EntryID]*Job{}
	}
	c.changed[id] = j
}

func (c *cycle) earliest(j *Job, from Instant) (*Pool, Instant) {
	return c.Site.earliest(j, from, c.now)
}

func (c *cycle) poolOf(j *Job) *Pool { return c.Site.Pool(j.Pool) }

// waitingIn returns the jobs of a pool that match, in the order of their booked starts.
func (c *cycle) waitingIn(p *Pool, match func(*Job) bool) (jobs []*Job) {
	for id := range p.Booked.Members {
		if j := c.job(id); j != nil && j.Pool == p.ID && match(j) {
			jobs = append(jobs, j)
		}
	}
	slices.SortFunc(jobs, byStart)
	return jobs
}

// due yields the due jobs of a class in the order in which they became due.
func (c *cycle) due(p *Pool, class *Class) iter.Seq2[*Member, *Job] {
	return func(yield func(*Member, *Job) bool) {
		for e := class.due.Front(); e != nil; e = e.Next() {
			m := e.Value.(*Member)
			j := c.job(m.Job.ID)
			stillDue := j == m.Job || j != nil && j.Pool == p.ID && p.DueAt(j) <= c.now
			if stillDue && !yield(m, j) {
				return
			}
		}
	}
}

func (c *cycle) decide(d Decision) { c.plan.Decisions = append(c.plan.Decisions, d) }

// finish makes the last decision of this cycle about a job.
func (c *cycle) finish(d Decision) {
	c.decide(d)
	c.setJob(d.Job, nil)
}

// drop frees the slot of a job that will not run in it.
func (c *cycle) drop(j *Job, action Action, cause Cause) {
	c.unbook(j)
	c.finish(Decision{Job: j.ID, Action: action, Cause: cause})
}

// unbook takes a job off its timeline. The booking may have been pruned already.
func (c *cycle) unbook(j *Job) {
	_ = c.poolOf(j).Timeline.End(j.ID, min(c.now, j.Start))
	for _, id := range j.Others {
		_ = c.Site.Pool(id).Timeline.End(j.ID, min(c.now, j.Start))
		c.plan.Freed = append(c.plan.Freed, c.Site.Pool(id))
	}
}

// book gives a job without a booking a slot that was found to be free.
func (c *cycle) book(j *Job, p *Pool, start Instant, cause Cause) {
	c.bookIn(p, j.bookingAt(start))
	c.moved(j, p, start, cause)
}

// bookIn puts a booking on a timeline. That may still have the past slot of an earlier attempt, under the same id.
func (c *cycle) bookIn(p *Pool, b Booking) {
	if _, known := p.Timeline.entries[b.ID]; known {
		_ = p.Timeline.End(b.ID, Beginning)
	}
	c.plan.Err = errors.Join(c.plan.Err, p.Timeline.Book(b))
}

// move books a job elsewhere and reports the capacity that it leaves behind.
func (c *cycle) move(j *Job, p *Pool, start Instant, cause Cause) {
	c.unbook(j)
	c.plan.Freed = append(c.plan.Freed, c.poolOf(j))
	c.book(j, p, start, cause)
}

// moved records a job's new slot, which is on the timeline already.
func (c *cycle) moved(j *Job, p *Pool, start Instant, cause Cause) {
	next := *j
	next.Stage, next.Pool, next.Start = Booked, p.ID, start
	c.setJob(j.ID, &next)
	c.decide(Decision{Job: j.ID, Action: Book, Cause: cause, Pool: p.ID, Others: j.Others, At: start})
}
