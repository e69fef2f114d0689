package scheduling

import (
	"cmp"
	"slices"
)

// Job is an accepted session that waits to be started. It is immutable once it is given to [Site.Put].
type Job struct {
	ID       EntryID
	Need     Resources
	Duration Span // of the slot: preparation, run and release
	// Class is the same for jobs that need the same resources and can run on the same executors.
	Class string
	// Spec is for [Executor] to read. The scheduler ignores it.
	Spec any

	Pool  PoolID  // where it is booked
	Start Instant // when

	NotBefore Instant // the user's earliest start, or the end of a retry's back-off
	NotAfter  Instant // the user's latest start; 0: none
	Grace     Span    // how long after NotAfter an executor may still get it
	Repeats   bool    // it is one execution of a series, which skips a window rather than wait

	FailedOn    ExecutorID // where the previous attempt failed; zero: nowhere
	LastAttempt bool       // there is no retry after this one

	Unpaid     bool // it is never due until it is paid for
	AwaitsData bool // its input is still being recalled
}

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
