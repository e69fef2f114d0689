package scheduling

import (
	"errors"
	"slices"
)

const (
	// OnTimeWithin is how late a job can start in the slot that it has: the time for release has that much to spare.
	OnTimeWithin = Second
	// StealAfter is how long a due job is left to its own pool before an executor of another may take it.
	StealAfter = Second
	// maxCandidates bounds how many jobs a poll looks at in its own pool, and in each class of another.
	maxCandidates = 64
	// maxMakeWay bounds how many jobs are rebooked for one that is late.
	maxMakeWay = 256
)

// answerPolls gives each poll, in order, a job of its own pool or else one of another.
func (c *cycle) answerPolls() {
	var unserved []Executor // their further polls would find nothing either
	for i, poll := range c.Polls {
		if slices.Contains(unserved, poll.Executor) {
			continue
		}
		j, cause := c.takeOwn(poll), LongestDue
		if j == nil {
			j, cause = c.steal(poll), Stolen
		}
		if j == nil {
			unserved = append(unserved, poll.Executor)
			continue
		}
		if err := poll.Pool.Timeline.Fix(j.ID); err != nil {
			c.plan.Err = errors.Join(c.plan.Err, err)
		}
		if c.started == nil {
			c.started = map[*Pool]Resources{}
		}
		c.started[poll.Pool] = c.started[poll.Pool].Add(j.perPool())
		for _, id := range j.Others {
			other := c.Site.Pool(id)
			c.started[other] = c.started[other].Add(j.perPool())
		}
		c.finish(Decision{Job: j.ID, Action: Start, Cause: cause, Pool: poll.Pool.ID, Poll: i})
	}
}

// takeOwn returns the job of the poll's pool that starts now, or nil.
func (c *cycle) takeOwn(poll Poll) *Job {
	for range maxCandidates {
		j := c.longestDue(poll)
		switch {
		case j == nil:
			return nil
		case j.AwaitsData:
			c.finish(Decision{Job: j.ID, Action: Defer, Cause: NoData})
		case c.now.Sub(j.Start) <= OnTimeWithin:
			return j
		case j.overdue(c.now):
			c.drop(j, Expire, TimedOut)
		default:
			c.catchUp(j)
			if booked := c.job(j.ID); booked != nil && booked.Pool == poll.Pool.ID && booked.Start <= c.now {
				return booked
			}
			c.setJob(j.ID, nil)
		}
	}
	c.plan.Unfinished = true
	return nil
}

// longestDue returns the job that became due first, of those in the poll's pool that the executor can run and that fit
// beside the running ones.
func (c *cycle) longestDue(poll Poll) (job *Job) {
	p, turn := poll.Pool, uint64(0)
	if p.Booked.Due == 0 {
		return nil
	}
	for _, class := range p.Booked.Classes {
		if class.Due() == 0 || !poll.Executor.CanRun(class.Sample) {
			continue
		}
		for m, j := range c.due(p, class) {
			if !c.ready(j) {
				c.plan.full = append(c.plan.full, p)
			} else if job == nil || m.turn < turn {
				job, turn = j, m.turn
			}
			break
		}
	}
	return job
}

func (c *cycle) fitsBesideRunning(p *Pool, need Resources) bool {
	return need.Add(p.Running).Add(c.started[p]).Fits(p.Timeline.Capacity())
}

// catchUp rebooks a late job so that it has its full duration, starting now if possible.
//
// The jobs behind it make way, and keep their order. If the late job went behind them instead, they would be late in
// turn, and with executors that poll seldom nothing would ever run. Running jobs and offers don't make way. Nor do
// jobs with a latest start, which could fail for another's lateness.
func (c *cycle) catchUp(j *Job) {
	c.noteLate(j)
	if j.isGang() {
		c.catchUpGang(j)
		return
	}
	p := c.poolOf(j)
	if p.Timeline.Move(j.ID, c.now.From(j.Duration)) == nil {
		c.moved(j, p, c.now, CatchUp)
		return
	}
	behind := c.waitingIn(p, func(o *Job) bool { return o.ID != j.ID && o.Start.Add(o.Duration) > c.now && o.NotAfter == 0 })
	behind = behind[:min(len(behind), maxMakeWay)]
	for _, o := range behind {
		c.unbook(o)
	}
	c.unbook(j)
	fits := p.Timeline.Book(j.bookingAt(c.now)) == nil
	if fits {
		c.moved(j, p, c.now, CatchUp)
	}
	for _, o := range behind {
		c.place(o, max(c.now, o.Start), MadeWay)
	}
	if !fits {
		c.place(j, c.now, CatchUp)
	}
}

func (c *cycle) noteLate(j *Job) {
	p, cause := c.poolOf(j), NoPoll
	if p.lastFull >= j.Start || slices.Contains(c.plan.full, p) {
		cause = PoolFull
	}
	c.decide(Decision{Job: j.ID, Action: Late, Cause: cause})
}

// steal moves a due job of another pool to the poll's pool and returns it, or nil. It takes the one with the earliest
// booked start.
func (c *cycle) steal(poll Poll) *Job {
	var job *Job
	for other := range c.Site.withDue {
		if other == poll.Pool {
			continue
		}
		for _, class := range other.Booked.Classes {
			if class.Due() == 0 || class.Sample.isGang() || !poll.Executor.CanRun(class.Sample) || !c.fitsBesideRunning(poll.Pool, class.Sample.Need) {
				continue
			}
			seen := 0
			for m, j := range c.due(other, class) {
				if seen++; seen > maxCandidates || c.now.Sub(m.dueSince) < StealAfter {
					break
				}
				if (job == nil || byStart(j, job) < 0) && c.maySteal(poll, j, m.dueSince) {
					job = j
				}
			}
		}
	}
	if job == nil {
		return nil
	}
	if job.AwaitsData {
		c.finish(Decision{Job: job.ID, Action: Defer, Cause: NoData})
		return nil
	}
	c.noteLate(job)
	c.move(job, poll.Pool, c.now, Stolen)
	return job
}

// maySteal reports whether a job may start now on the polling executor, without delaying any booking there.
func (c *cycle) maySteal(poll Poll, j *Job, dueSince Instant) bool {
	avoids := j.FailedOn == poll.Executor.Key() && (j.LastAttempt || c.now.Sub(dueSince) < avoidFor)
	if avoids || poll.Pool.Steering.Avoids(j.Array, c.now) || j.overdue(c.now) || !poll.Pool.hasTimeFor(j) {
		return false
	}
	_, fits := poll.Pool.Timeline.EarliestFit(Query{Need: j.Need, Duration: j.Duration, NotBefore: c.now, NotAfter: c.now})
	return fits
}
