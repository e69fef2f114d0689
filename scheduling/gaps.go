package scheduling

import "slices"

// A gap before a tentative slot is shorter than it looks, because the running jobs end before their bookings do. Among
// owners who overbook alike that cancels out. But the jobs of one who books exactly would fit into every gap, and
// outlast it: she would get more than her share. So a job passes that of a lighter owner only if it would also fit had it
// been overbooked like the site's average job.

// maxPadding bounds what a wrong guess costs: a job that books a tenth of a gap always gets it.
const maxPadding = 10

// padded returns what a job would have booked if its owner overbooked like the average, and at least what it has booked.
func (s *Site) padded(j *Job) Span {
	a := s.accountOf(j)
	if a.ran <= 0 || j.Priority == Urgent || j.Interactive || j.hasDeadline() {
		return j.Duration
	}
	return Span(float64(j.Duration) * min(max(1, a.accuracy()/s.root.accuracy()), maxPadding))
}

// closeGaps takes the free capacity in which a job must not start now, and reports whether there was any.
func (d *draft) closeGaps(j *Job) (closed bool) {
	length := d.site.padded(j)
	if length <= j.Duration || j.isAppointment(d.now) {
		return false
	}
	for _, t := range d.slots {
		if d.delays(j, d.now.Add(length), t) && d.heavier(d.site.accountOf(j), d.site.accountOf(t.job)) {
			d.take(t.line, Slot{Window{d.now, t.line.nextChange(d.now)}, t.line.Free(d.now)}, +1)
			closed = true
		}
	}
	return closed
}

// delays reports whether a job that ran from now until end would be in the way of one that waits only for others to end.
func (d *draft) delays(j *Job, end Instant, t tentative) bool {
	if t.job == nil || t.job.NotBefore > d.now || end <= t.slot.Start || !j.Need.Fits(t.line.Free(d.now)) {
		return false
	}
	closesBefore := func(w Window) bool { return d.now < w.End && w.End <= t.slot.Start }
	return !j.Need.Fits(t.line.Free(t.slot.Start)) && !slices.ContainsFunc(t.line.windows, closesBefore)
}
