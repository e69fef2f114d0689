package scheduling

// State is the input of one scheduling cycle: the site, and what has happened there since the last cycle. A cycle
// looks only at what these events touch, so the common ones stay cheap however long the queue is.
type State struct {
	Site *Site

	Shrunk   []*Pool     // lost capacity or working hours
	Deserted []*Pool     // may have lost an executor
	Unplaced []Placement // jobs that need a new slot, such as retries
	Accepted []EntryID   // jobs that still have the slot of their offer
	Freed    []*Pool     // have more free capacity than before
	Polls    []Poll      // requests for work, the oldest first

	// ExecutorsChanged says that an unschedulable job may have an executor now.
	ExecutorsChanged bool
	// CheckTimeouts is set periodically, to fail the jobs that no executor asks for.
	CheckTimeouts bool
	// ExecutorTimeout is how long a job waits for an executor that can run it.
	ExecutorTimeout Span
	// InMaintenance reports whether an unschedulable job waits for a maintenance to end. It then doesn't time out. May be nil.
	InMaintenance func(*Job) bool
	// CompressOnly limits backfill to the textbook algorithm, for comparison with published results.
	CompressOnly bool
}

// Placement asks for the earliest slot for a job, starting at From or later.
type Placement struct {
	Job  EntryID
	From Instant
}

// Poll is an executor's request for one job.
type Poll struct {
	Pool     *Pool
	Executor Executor
}

// Schedule decides which jobs start now, where and when the others will, and which never can.
//
// A job has a reservation, which is a slot with a promised start, or a place in the queue. Reservations are few
// (reserve.go), and only ever move earlier. The queue is served by priority and fair share (order.go): a job gets a slot
// when it can start now without delaying a reservation or a job ahead of it. A job is due when its slot starts, and an
// executor that polls gets the job that has been due for longest.
//
// Schedule leaves the state as it found it: each step edits the timelines on trial, so that it sees the steps before
// it, and the trial is undone at the end. [Site.Apply] makes the plan real.
func Schedule(state State, now Instant) Plan {
	c := cycle{State: state, now: now, plan: Plan{now: now}}
	state.Site.Try()

	// 1. Expire the jobs that have missed their latest start (timeouts.go).
	c.expireOverdue()
	// 2. Rebook the jobs that lost their capacity or their executor. They were promised a start, so they go first (rebook.go).
	c.rebookDisplaced()
	c.rebookDeserted()
	// 3. Book the reserved jobs that need a slot, such as retries, and queue the others (place.go).
	c.placeUnplaced()
	c.advanceAccepted()
	c.placeUnschedulable()
	// 4. Fail the jobs that have waited too long for an executor (timeouts.go).
	c.failTimedOut()
	// 5. Start urgent jobs, and stop others for them if need be (admit.go, preempt.go).
	c.admit(urgentTier)
	// 6. Move reservations forward into freed capacity (backfill.go).
	c.backfill()
	// 7. Start queued jobs in the order of fair share, then fill the gaps with any that fit (admit.go, fill.go).
	c.admit(lowTier)
	c.fillGaps()
	c.closeDraft()
	// 8. Give each poll the job that has been due for longest (start.go).
	c.answerPolls()

	c.plan.changes = state.Site.Undo()
	return c.plan
}
