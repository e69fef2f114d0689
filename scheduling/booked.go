package scheduling

import "container/list"

// BookedJobs holds the jobs that are booked in a pool, by class: a poll looks at the head of each class, however many jobs
// wait. Its fields are read-only; the methods of [Site] below maintain them.
type BookedJobs struct {
	Members map[EntryID]*Member
	Classes map[string]*Class
	Due     int // jobs that wait for an executor now
}

// Class is the jobs of a pool that have the same [Job.Class].
type Class struct {
	Sample     *Job // stands for all of them in [Executor.CanRun]
	All        int
	BackingOff int       // jobs in the back-off before a retry
	due        list.List // of *Member, in the order in which they became due
}

// Due returns how many of the class's jobs wait for an executor now.
func (c *Class) Due() int { return c.due.Len() }

// DueJobs lists the jobs that wait for an executor now, and match.
func (q *BookedJobs) DueJobs(match func(*Job) bool) (jobs []*Job) {
	for _, class := range q.sortedClasses() {
		for e := class.due.Front(); e != nil; e = e.Next() {
			if j := e.Value.(*Member).Job; match(j) {
				jobs = append(jobs, j)
			}
		}
	}
	return jobs
}

// Member is a booked job's place in its pool.
type Member struct {
	Job        *Job
	Class      *Class
	BackingOff bool

	due      *list.Element // nil: not due
	dueSince Instant
	turn     uint64 // orders due jobs across classes
}

// Due reports whether the job waits for an executor now.
func (m *Member) Due() bool { return m.due != nil }

func (s *Site) addBooked(j *Job) {
	booked := &s.Pool(j.Pool).Booked
	class := booked.Classes[j.Class]
	if class == nil {
		class = &Class{Sample: j}
		booked.Classes[j.Class] = class
	}
	class.All++
	m := &Member{Job: j, Class: class}
	s.jobs[j.ID], booked.Members[j.ID] = m, m
}

// reclassify moves a booked job to the class of its new version, where it has the same turn.
func (s *Site) reclassify(m *Member, j *Job) *Member {
	was := *m
	s.removeBooked(m)
	s.addBooked(j)
	m = s.jobs[j.ID]
	if !was.Due() {
		return m
	}
	s.MarkDue(j.ID, was.dueSince)
	m.turn = was.turn
	for before := m.due.Prev(); before != nil && before.Value.(*Member).turn > m.turn; before = m.due.Prev() {
		m.Class.due.MoveBefore(m.due, before)
	}
	return m
}

func (s *Site) replaceBooked(m *Member, j *Job, now Instant) {
	if m.Job.Class != j.Class {
		m = s.reclassify(m, j)
	}
	m.Job = j
	if m.Due() && (j.Unpaid || s.Pool(j.Pool).DueAt(j) > now) {
		s.postpone(m)
	}
}

// MarkDue puts a job at the end of the due jobs, unless it is among them. The caller, who has the clock, calls it at
// [Pool.DueAt].
func (s *Site) MarkDue(id EntryID, now Instant) {
	m := s.jobs[id]
	if m == nil || m.Due() {
		return
	}
	s.SetBackingOff(id, false)
	s.turns++
	m.due, m.dueSince, m.turn = m.Class.due.PushBack(m), now, s.turns
	p := s.Pool(m.Job.Pool)
	p.Booked.Due++
	s.withDue[p] = struct{}{}
}

// SetBackingOff records whether a job is in the back-off before a retry. It only affects the counts.
func (s *Site) SetBackingOff(id EntryID, backingOff bool) {
	m := s.jobs[id]
	if m == nil || m.BackingOff == backingOff {
		return
	}
	if m.BackingOff = backingOff; backingOff {
		m.Class.BackingOff++
		return
	}
	m.Class.BackingOff--
}

// AnyDue reports whether a job is due in any pool.
func (s *Site) AnyDue() bool { return len(s.withDue) > 0 }

// Unschedulable reports whether a job has no slot because no executor can run it at present.
func (s *Site) Unschedulable(id EntryID) bool {
	_, parked := s.unschedulable[id]
	return parked
}

// WithoutExecutor counts the unschedulable jobs, and the due jobs that no available executor of their pool can run.
func (s *Site) WithoutExecutor(now Instant) int {
	n := len(s.unschedulable)
	for p := range s.withDue {
		for _, class := range p.Booked.Classes {
			if class.Due() > 0 && !p.CanRun(class.Sample, now) {
				n += class.Due()
			}
		}
	}
	return n
}

func (s *Site) postpone(m *Member) {
	if m == nil || !m.Due() {
		return
	}
	m.Class.due.Remove(m.due)
	m.due = nil
	p := s.Pool(m.Job.Pool)
	if p.Booked.Due--; p.Booked.Due == 0 {
		delete(s.withDue, p)
	}
}

func (s *Site) removeBooked(m *Member) {
	s.SetBackingOff(m.Job.ID, false)
	s.postpone(m)
	q := &s.Pool(m.Job.Pool).Booked
	delete(q.Members, m.Job.ID)
	delete(s.jobs, m.Job.ID)
	if m.Class.All--; m.Class.All == 0 {
		delete(q.Classes, m.Class.Sample.Class)
	}
}
