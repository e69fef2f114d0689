package scheduling

import (
	"cmp"
	"slices"
)

// Stage is how far a job has come.
type Stage uint8

// The stages.
const (
	Booked  Stage = iota // it has a slot, or is unschedulable
	Queued               // it has a place in the order, and no slot
	Held                 // it has neither, until it is released
	Running              // an executor has it
)

// Job is an accepted session. It is immutable once it is given to [Site.Put].
type Job struct {
	ID       EntryID
	Need     Resources
	Duration Span // of the slot: preparation, run and release
	Overhead Span // the preparation and release among that
	// Machines is the number of equal machines that have Need together; 0 counts as 1. See gang.go.
	Machines int
	// Class is the same for jobs that need the same resources and can run on the same executors.
	Class string
	// Spec is for [Executor] to read. The scheduler ignores it.
	Spec any

	Account     *Account // nil: an owner without a name
	Priority    Priority
	Front       bool // an operator has moved it to the front of the queue
	Interactive bool
	// Unreserved says that its start was never promised. If it loses its slot, it goes back to the queue.
	Unreserved bool
	// TimeBound says that the site's rules may forbid it at some hours, which the scheduler doesn't know.
	TimeBound bool

	Stage Stage
	Pool  PoolID  // where it is booked, or was offered
	Start Instant // when it is booked
	// Machine is where it runs, if its pool has several and that is known.
	Machine Machine
	// Others are the further pools of a booked gang, one for each machine but the first.
	Others []PoolID

	NotBefore Instant // the user's earliest start, or the end of a retry's back-off
	BackOff   Instant // the end of that back-off alone
	NotAfter  Instant // the user's latest start; 0: none
	Grace     Span    // how long after NotAfter an executor may still get it
	Repeats   bool    // it is one execution of a series, which skips a window rather than wait

	FailedOn    ExecutorID // where the previous attempt failed; zero: nowhere
	LastAttempt bool       // there is no retry after this one, and FailedOn may be broken
	Failed      bool       // an attempt has failed, perhaps for a site's reasons
	Array       ArrayKey   // of which it is a run

	Unpaid     bool          // it is never due until it is paid for
	AwaitsData bool          // its input is still being recalled
	HeldFor    PendingReason // why it is Held, if not by its owner

	Started   Instant // when it began to use its resources; 0: it hasn't
	Ended     bool    // its program has ended, so a preemption costs no work
	Stopping  bool    // it was told to stop
	Preempted bool    // for an urgent job, or a drain
}

func (j *Job) work() Usage { return j.Need.For(j.Duration) }

func (j *Job) hasDeadline() bool { return j.NotAfter > 0 || j.Repeats }

// overdue reports whether the job has missed its latest start.
func (j *Job) overdue(now Instant) bool { return j.NotAfter > 0 && now > j.NotAfter.Add(j.Grace) }

// query asks for a slot for the job, starting at from or later.
func (j *Job) query(from Instant) Query {
	return Query{Need: j.Need, Duration: j.Duration, NotBefore: from, NotAfter: cmp.Or(j.NotAfter, Forever.Add(-2*j.Duration))}
}

func (j *Job) bookingAt(start Instant) Booking {
	return Booking{ID: j.ID, Slot: Slot{start.From(j.Duration), j.Need}, NotBefore: j.NotBefore, Movable: true}
}

// byStart orders jobs by their booked starts. Identifiers break ties, so that the order depends on nothing else.
func byStart(a, b *Job) int { return cmp.Or(cmp.Compare(a.Start, b.Start), compareIDs(a.ID, b.ID)) }

func compareIDs(a, b EntryID) int { return slices.Compare(a[:], b[:]) }
