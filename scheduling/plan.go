package scheduling

// Plan is the result of a scheduling cycle. It is valid until the site changes.
type Plan struct {
	// Decisions are in the order in which they were made. A job may have several.
	Decisions []Decision
	// Freed are the pools that a booking has left, once for each. A later cycle should backfill them.
	Freed []*Pool
	// Unfinished says that the cycle used up a budget. Run it again with the same events.
	Unfinished bool
	// Wake is when to serve the queue again, unless capacity is freed before: with any pool in Freed. 0: the queue
	// wasn't served, or is empty. The caller also does that shortly before the earliest start of a queued job.
	Wake Instant
	// Err reports bookings that a timeline refused although it had offered the slot, which is a bug.
	Err error

	changes Changes
	full    []*Pool // had a due job, but running work left no capacity for it
	now     Instant

	expectations []expectation
	excused      []EntryID // parked jobs that wait for an obstacle to pass, so their timeout begins anew
}

// Decision says what happens to one job, and why.
type Decision struct {
	Job    EntryID
	Action Action
	Cause  Cause
	Pool   PoolID   // Book, Start: where
	Others []PoolID // Book: the further pools of a gang
	At     Instant  // Book: the new start; Park: when the timeout begins to count; Stop: the end of the grace
	Poll   int      // Start: the index in State.Polls
}

// Action is what happens to a job.
type Action string

// The actions.
const (
	Book    Action = "book"    // it has a new slot
	Start   Action = "start"   // an executor gets it now
	Enqueue Action = "enqueue" // it has lost its slot, and waits in the queue
	Stop    Action = "stop"    // it runs, and must make way for an urgent job
	Late    Action = "late"    // it was not started on time; further decisions follow
	Defer   Action = "defer"   // it is due but can't start; the caller places it again for later
	Park    Action = "park"    // it is unschedulable: it has no slot until a suitable executor appears
	Expire  Action = "expire"  // it can't start by its latest start
	Fail    Action = "fail"    // no executor came for it
)

// Cause is why the scheduler acted on a job.
type Cause string

// The causes.
const (
	Requested    Cause = "requested"  // the caller asked for a slot
	FairShare    Cause = "fair share" // it delays no job that is ahead of it in the queue
	Backfilled   Cause = "backfill"   // it is far back in the queue, but fills a gap
	Overtaken    Cause = "overtaken"  // it has waited too long, and gets a reservation
	Preemption   Cause = "preemption"
	EarlierSlot  Cause = "earlier slot"  // it can start before its booking
	PoolShrank   Cause = "pool shrank"   // its slot no longer exists
	ExecutorLeft Cause = "executor left" // nobody in its pool can run it
	ExecutorCame Cause = "executor came" // it was unschedulable
	MadeWay      Cause = "made way"      // a late job ahead of it needed its slot
	LongestDue   Cause = "longest due"   // it is the first in the queue that the executor can run
	Stolen       Cause = "stolen"        // an idle executor of another pool takes it
	CatchUp      Cause = "catch up"      // it is late, and needs its full duration from now
	NoPoll       Cause = "no poll"       // no executor asked for it
	PoolFull     Cause = "pool full"     // other work overran its slot
	NoData       Cause = "no data"       // its input has not arrived
	TimedOut     Cause = "timed out"
)

// Apply makes a plan's changes to the timelines and to the set of unschedulable jobs. The caller owns the jobs: it
// carries out the decisions and reports the outcome with Put and Forget.
func (s *Site) Apply(plan Plan) {
	plan.changes.Redo()
	for _, p := range plan.full {
		p.lastFull = plan.now
	}
	for _, e := range plan.expectations {
		e.lane.first, e.lane.expected = e.job, e.start
	}
	for _, id := range plan.excused {
		s.unschedulable[id] = max(s.unschedulable[id], plan.now)
	}
	for _, d := range plan.Decisions {
		switch d.Action {
		case Park:
			s.unschedulable[d.Job] = d.At
			s.postpone(s.jobs[d.Job])
		case Book, Enqueue, Expire, Fail:
			delete(s.unschedulable, d.Job)
		}
	}
}
