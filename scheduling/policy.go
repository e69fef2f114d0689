package scheduling

import "cmp"

// Policy is how a site shares its capacity. The zero value gives all owners equal shares.
type Policy struct {
	// HalfLife is how fast past usage is forgotten; 0: DefaultHalfLife.
	HalfLife Span
	// Weights are the weights of accounts among their siblings, by name. All others have 1.
	Weights map[string]float64
	// PreemptNormal lets urgent jobs stop normal jobs that had no reservation. They can always stop low ones.
	PreemptNormal bool
	// Grace is how long a preempted job has to exit.
	Grace Span
	// ShortCores are kept for jobs that are interactive, urgent, or booked for no longer than ShortWithin.
	ShortCores  int64
	ShortWithin Span
}

// DefaultHalfLife is also Slurm's: a burst of work is mostly forgotten after a month.
const DefaultHalfLife = 7 * Day

func (p *Policy) halfLife() Span { return cmp.Or(p.HalfLife, DefaultHalfLife) }

// longCores returns the cores of a job that count against the limit on long work.
func (p *Policy) longCores(j *Job) int64 {
	if p.ShortCores == 0 || j.Interactive || j.Priority == Urgent || j.Duration-j.Overhead <= p.ShortWithin {
		return 0
	}
	return j.Need.Cores
}

// mayStop reports whether an urgent job may preempt a running one.
func (p *Policy) mayStop(j *Job) bool {
	return !j.Stopping && (j.Priority == Low || j.Priority == Normal && j.Unreserved && p.PreemptNormal)
}

// SetPolicy changes the site's policy. Reservations stay.
func (s *Site) SetPolicy(p Policy) {
	s.policy, s.longCores = p, 0
	for _, m := range s.jobs {
		s.longCores += p.longCores(m.Job)
	}
	for _, j := range s.running {
		s.longCores += p.longCores(j)
	}
}

// takesKeptCores reports whether a job that starts at an instant would take cores that are kept for short work. A long job
// that is alone may: the site can shrink under a job that it has accepted.
func (d *draft) takesKeptCores(j *Job, start Instant) bool {
	policy := &d.site.policy
	cores, taken := policy.longCores(j), d.site.longCores+d.longCores
	allowed := max(0, d.capacity.Cores-policy.ShortCores-cores)
	if cores == 0 || taken <= allowed {
		return false
	}
	end := max(start, j.NotBefore).Add(j.Duration)
	for _, later := range d.bookedAppointments() {
		if later.NotBefore >= end {
			taken -= policy.longCores(later)
		}
	}
	return taken > allowed
}

// bookedAppointments returns the booked jobs that may not start yet.
func (d *draft) bookedAppointments() []*Job {
	if d.appointments == nil {
		d.appointments = []*Job{}
		for _, m := range d.site.jobs {
			if m.Job.isAppointment(d.now) {
				d.appointments = append(d.appointments, m.Job)
			}
		}
	}
	return d.appointments
}
