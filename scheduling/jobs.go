package scheduling

import "github.com/google/btree"

// Job returns a job that waits, whether booked, queued or held, or nil.
func (s *Site) Job(id EntryID) *Job {
	if m := s.jobs[id]; m != nil {
		return m.Job
	}
	if j := s.queued[id]; j != nil {
		return j
	}
	return s.held[id]
}

// WithoutSlot yields the queued and the held jobs, in no order.
func (s *Site) WithoutSlot(yield func(*Job) bool) {
	for _, jobs := range []map[EntryID]*Job{s.queued, s.held} {
		for _, j := range jobs {
			if !yield(j) {
				return
			}
		}
	}
}

// Put adds a job or replaces it. A booked job keeps its turn if it stays in its pool and is still due. A job that
// leaves the stage Running is charged for its run. Put books nothing.
func (s *Site) Put(j *Job, now Instant) {
	if m := s.jobs[j.ID]; m != nil && j.Stage == Booked && m.Job.Pool == j.Pool {
		s.claim(j, +1, now)
		s.claim(m.Job, -1, now)
		s.replaceBooked(m, j, now)
		return
	}
	// Count the new version in first, so that its account stays active and keeps its place among equals.
	if j.Stage == Booked || j.Stage == Running {
		s.claim(j, +1, now)
	}
	if j.Stage == Queued {
		s.countQueued(j, +1)
	}
	if was := s.running[j.ID]; was != nil && j.Stage != Running {
		s.chargeRun(was, now)
	}
	s.remove(j.ID, now)
	switch j.Stage {
	case Booked:
		s.addBooked(j)
		if j.isGang() {
			s.bookedGangs[j.ID] = struct{}{}
		}
		return
	case Queued:
		s.addQueued(j)
	case Held:
		s.held[j.ID] = j
	case Running:
		s.running[j.ID] = j
	}
	delete(s.unschedulable, j.ID)
}

// Forget removes a job that has ended, and charges it if it was running. It leaves the job's booking alone.
func (s *Site) Forget(id EntryID, now Instant) {
	if was := s.running[id]; was != nil {
		s.chargeRun(was, now)
	}
	s.remove(id, now)
	delete(s.unschedulable, id)
}

func (s *Site) remove(id EntryID, now Instant) {
	if m := s.jobs[id]; m != nil {
		s.removeBooked(m)
		delete(s.bookedGangs, id)
		s.claim(m.Job, -1, now)
	}
	if j := s.running[id]; j != nil {
		delete(s.running, id)
		s.claim(j, -1, now)
	}
	if j := s.queued[id]; j != nil {
		s.removeQueued(j)
		s.countQueued(j, -1)
	}
	delete(s.held, id)
}

// shape stands for all queued jobs of a class.
type shape struct {
	sample   *Job
	jobs     int
	shortest *btree.BTreeG[*Job] // of each lane that has any
}

// edit changes the jobs of the class in a lane.
func (s *shape) edit(l *lane, change func(*Job), j *Job) {
	was := l.shortest(j.Class)
	change(j)
	is := l.shortest(j.Class)
	if was != is && was != nil {
		s.shortest.Delete(was)
	}
	if was != is && is != nil {
		s.shortest.ReplaceOrInsert(is)
	}
}

// QueuedSample returns a job that stands for the queued jobs of a class, or nil if there are none.
func (s *Site) QueuedSample(class string) *Job {
	if shape := s.shapes[class]; shape != nil {
		return shape.sample
	}
	return nil
}

// QueuedClasses counts the queued jobs by class.
func (s *Site) QueuedClasses(now Instant) map[string]*Class {
	classes := make(map[string]*Class, len(s.shapes))
	for name, shape := range s.shapes {
		classes[name] = &Class{Sample: shape.sample, All: shape.jobs}
	}
	for _, j := range s.retries {
		if j.BackOff > now {
			classes[j.Class].BackingOff++
		}
	}
	return classes
}

func (s *Site) addQueued(j *Job) {
	s.queued[j.ID] = j
	if j.BackOff != 0 {
		s.retries[j.ID] = j
	}
	l := &s.accountOf(j).lanes[j.tier()]
	if *l == nil {
		*l = &lane{classes: map[string]*btree.BTreeG[*Job]{}}
	}
	if s.shapes[j.Class] == nil {
		s.shapes[j.Class] = &shape{sample: j, shortest: btree.NewG(32, shorter)}
	}
	s.shapes[j.Class].edit(*l, (*l).insert, j)
	s.shapes[j.Class].jobs++
}

func (s *Site) removeQueued(j *Job) {
	delete(s.queued, j.ID)
	delete(s.retries, j.ID)
	l := s.accountOf(j).lanes[j.tier()]
	s.shapes[j.Class].edit(l, l.remove, j)
	if s.shapes[j.Class].jobs--; s.shapes[j.Class].jobs == 0 {
		delete(s.shapes, j.Class)
	}
}

// countQueued counts a queued job in (sign +1) or out (−1).
func (s *Site) countQueued(j *Job, sign int) {
	for a := range s.accountOf(j).lineage {
		b := &a.backlog[j.tier()]
		if *b = b.plus(backlog{sign, j.work().Times(float64(sign))}); b.jobs == 0 {
			b.work = Usage{} // drop the rounding errors
		}
		a.updateActive()
	}
}
