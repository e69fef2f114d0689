package booking

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"starling/api/despatch"
	"starling/federation/identity"
	"starling/node/engine"
	"starling/node/site"
	"starling/node/store"
	"starling/scheduling"
)

// ClassOf is the same for sessions that ask the same of an executor.
func ClassOf(s *store.Session) string {
	r := s.Plan.Resources
	return fmt.Sprintf("%t %t %t %t %d %d %d %d %d %s %s\x00%s\x00%s", s.Plan.Simulated, !s.Checkpoint.IsZero(), s.NoRestart, s.Failures.Any(), r.Cores, r.Memory, r.Storage, r.GPUs, s.Plan.Machines, s.Pinned, s.Kind,
		strings.Join(s.Data, " "), strings.Join(s.Schemes, " "))
}

// spec is what a session asks of an executor, beside resources. A job doesn't refer to its
// session, which may be paged out.
type spec struct {
	simulated     bool
	checkpoint    bool // it has one to restore
	noRestart     bool // it is no trial for a sick executor
	pinned        identity.UUID
	kind          string
	data, schemes []string
	disk          site.Disk // on which it was promised room; "": any
}

func specOf(s *store.Session) *spec {
	return &spec{s.Plan.Simulated, !s.Checkpoint.IsZero(), s.NoRestart, s.Pinned, s.Kind, s.Data, s.Schemes, ""}
}

// jobOf describes a session that waits or runs to the scheduler.
func (svc *Service) jobOf(tx *engine.Tx, s *store.Session) *scheduling.Job {
	j := &scheduling.Job{
		ID: store.EntryID(s.ID), Need: s.Plan.Resources, Machines: s.Plan.Machines, Others: convertIDs[scheduling.PoolID](s.OtherPools), Duration: store.SpanOf(s),
		Pool: scheduling.PoolID(s.Plan.Pool), Start: s.Plan.Start,
		NotBefore: store.NotBefore(s), BackOff: s.NotBefore, NotAfter: s.Plan.NotAfter, Grace: svc.Lease(), Repeats: store.Repeats(s),
		FailedOn: scheduling.ExecutorID(s.Avoid), LastAttempt: s.Tries+1 >= svc.Sessions.Attempts && !s.Failures.Own,
		Failed: s.Failures.Any(), Array: ArrayKey(s.Owners, s.Part),
		Unpaid: s.Times.AwaitsFunds(), AwaitsData: store.AwaitsData(s), TimeBound: svc.Policy().JudgesTimes(),
		Overhead: s.Plan.Preparing + s.Plan.Releasing, Priority: s.Priority, Front: s.Front, Interactive: s.Interactive, Unreserved: s.Plan.Unreserved,
	}
	switch a := s.Attempt; {
	case store.InProgress(s):
		j.Stage, j.Stopping, j.Preempted = scheduling.Running, a.Stop != "", a.Stop == despatch.StopPreempted
		j.Ended = store.ProgramEnded(s)
		j.Machine = scheduling.Machine{Name: a.Machine.Name, Size: scheduling.Resources(a.Machine.Size)}
		if j.Started = a.Running; a.Queued == 0 {
			j.Started = cmp.Or(a.Running, a.Started)
		}
	case s.Held:
		j.Stage = scheduling.Held
	case s.Obstacle != nil:
		j.Stage, j.HeldFor = scheduling.Held, scheduling.PendingReason(s.Obstacle.Cause)
	case s.Plan.Queued:
		j.Stage = scheduling.Queued
	}
	if s.Times.Timing.Kind != "" { // a timing is strict; otherwise an executor may be as late as it may be silent
		j.Grace = scheduling.OnTimeWithin
	}
	if known := svc.state(tx).site.Job(j.ID); known != nil {
		j.Class, j.Spec, j.Account = known.Class, known.Spec, known.Account
		if j.Spec.(*spec).checkpoint != !s.Checkpoint.IsZero() || known.Failed != j.Failed || known.Need != j.Need {
			j.Class, j.Spec = ClassOf(s), specOf(s)
		}
		return j
	}
	j.Class, j.Spec, j.Account = ClassOf(s), specOf(s), svc.state(tx).site.Account(AccountPath(s.Owners)...)
	if sample := svc.state(tx).site.QueuedSample(j.Class); sample != nil { // a million queued jobs share a few
		j.Class, j.Spec = sample.Class, sample.Spec
	}
	return j
}

// updateJob keeps the scheduler's jobs in step with a session that has changed. was is nil for a new session.
func (svc *Service) updateJob(tx *engine.Tx, was, is *store.Session) {
	site, id, now := svc.state(tx).site, store.EntryID(is.ID), tx.Now()
	if !is.In(store.Waiting) {
		delete(svc.state(tx).dueTimers, is.ID)
		svc.updateRunning(tx, was, is)
		return
	}
	site.Put(svc.withRoom(tx, is, svc.jobOf(tx, is)), now)
	if is.NotBefore <= now || is.Plan.Queued {
		return
	}
	site.SetBackingOff(id, true)
	if was != nil && !was.Plan.Queued && is.NotBefore == was.NotBefore && is.Plan.Pool == was.Plan.Pool { // its timer is set
		return
	}
	tx.At(is.NotBefore, func(tx *engine.Tx) {
		if j := site.Job(id); j != nil && j.BackOff <= tx.Now() {
			site.SetBackingOff(id, false)
		}
	})
}

// updateRunning is updateJob for a session that doesn't wait.
func (svc *Service) updateRunning(tx *engine.Tx, was, is *store.Session) {
	site := svc.state(tx).site
	if !store.InProgress(is) {
		site.Forget(store.EntryID(is.ID), tx.Now())
		return
	}
	site.Put(svc.jobOf(tx, is), tx.Now())
	if was.In(store.Waiting) && site.Queued(scheduling.Urgent) > 0 { // it can be preempted now
		svc.serveQueue(tx)
	}
}

// Expect marks a booked session as due, or sets a timer to do so. For a queued one it has the queue served.
//
// The timer fires within one lease at the latest, so a booking that keeps moving forward leaves no distant timers behind.
func (p *Pool) Expect(tx *engine.Tx, s *store.Session) {
	svc, id, now := p.svc, s.ID, tx.Now()
	state := svc.state(tx)
	j := state.site.Job(store.EntryID(id))
	if j != nil && j.Stage != scheduling.Booked {
		p.expectQueued(tx, j)
		return
	}
	if j == nil || j.Unpaid || state.site.Unschedulable(j.ID) { // Expect is called again once it is paid for, or booked
		return
	}
	due := p.DueAt(j)
	if due <= now {
		state.site.MarkDue(j.ID, now)
		svc.due(tx, p)
		return
	}
	at := min(due, now.Add(svc.Lease()))
	if set, pending := state.dueTimers[id]; pending && set <= at {
		return
	}
	state.dueTimers[id] = at
	tx.At(at, func(tx *engine.Tx) {
		if state := svc.state(tx); state.dueTimers[id] == at {
			delete(state.dueTimers, id)
			s := tx.Session(id)
			state.pools[s.Plan.Pool].Expect(tx, s)
		}
	})
}

// AnyDue reports whether a session is due in any pool.
func (svc *Service) AnyDue(tx *engine.Tx) bool { return svc.state(tx).site.AnyDue() }

// Unable says why an executor can never run a session, or "" if it can.
func (e *Executor) Unable(s *store.Session) string { return e.unable(specOf(s), s.Plan.PerMachine()) }

// UnableToRun is Unable for a job.
func (e *Executor) UnableToRun(j *scheduling.Job) string {
	return e.unable(j.Spec.(*spec), j.PerMachine())
}

func (e *Executor) unable(s *spec, need scheduling.Resources) string {
	switch {
	case e.Registration.Simulated != s.simulated || !e.is(s.pinned) || !e.takes(s.kind, s.data, s.schemes):
		return despatch.ReasonWrongKind
	case s.checkpoint && !e.Registration.Checkpoints, s.disk != "" && s.disk != e.disk():
		return despatch.ReasonWrongKind
	case !need.Fits(scheduling.Resources(e.Registration.Capacity)) || !e.Pool.Timeline.Machines.Hold(need):
		return despatch.ReasonTooLarge
	}
	return ""
}

// HasMachineAway reports whether a machine of some size is out of service.
func (e *Executor) HasMachineAway(need scheduling.Resources) bool {
	return slices.ContainsFunc(e.Registration.AwayMachines, func(size despatch.Capacity) bool { return need.Fits(scheduling.Resources(size)) })
}

// awaitsMachine reports whether a job could run on a machine that is out of service.
func (svc *Service) awaitsMachine(tx *engine.Tx, j *scheduling.Job) bool {
	for _, e := range svc.Executors(tx) {
		if e.HasMachineAway(j.PerMachine()) && e.Silence(tx.Now()) < svc.executorTimeout() && e.UnableToRun(j) != despatch.ReasonWrongKind {
			return true
		}
	}
	return false
}

// MachineAway says why a job can't run at present.
const MachineAway = "the machines at {site} that could run the job are out of service"

// Key implements [scheduling.Executor].
func (e *Executor) Key() scheduling.ExecutorID { return scheduling.ExecutorID(e.ID) }

// CanRun implements [scheduling.Executor].
func (e *Executor) CanRun(j *scheduling.Job) bool {
	return e.UnableToRun(j) == "" && !e.leavesToOthers(j)
}

// Queues implements [scheduling.Executor].
func (e *Executor) Queues() bool { return e.Registration.Elsewhere && len(e.Registration.Expected) > 0 }

// Silence implements [scheduling.Executor]. An attempt in progress counts as a sign of life.
func (e *Executor) Silence(now scheduling.Instant) scheduling.Span {
	if e.Running > 0 {
		return 0
	}
	return now.Sub(e.Seen)
}
