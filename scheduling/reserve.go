package scheduling

// newcomer is the weight of an owner who hasn't come yet. Reservations leave room for one, so an owner who is alone
// can reserve half of a site.
const newcomer = 1

// MayReserve reports whether a job's slot is within its owner's share of some capacity, the pools that can run it.
// offered is what the owner's open offers have reserved.
//
// For a job that is to start as soon as possible, the sizes of the owner's booked and running jobs count, whenever they
// run: otherwise a narrow chain of jobs could reach weeks ahead. For a job that is wanted at a later time, their
// slots count against the capacity until its end. An owner's only job may be of any size.
//
// A reservation passes no queued job that goes before it, unless it is for a later time and within the share.
func (s *Site) MayReserve(j *Job, offered, capacity Resources, now Instant) bool {
	if j.Priority == Low {
		return false
	}
	within, top := true, s.accountOf(j)
	for a := top; a.parent != nil; a = a.parent {
		size, period := a.claimed.Add(offered).Add(j.Need).For(Second), Second
		if j.isAppointment(now) {
			size = a.committed.sub(a.elapsedAt(now)).Add(offered.Add(j.Need).For(j.Duration))
			period = j.Start.Add(j.Duration).Sub(now)
		}
		const rounding = 1e-9
		within = within && size.dominant(capacity) <= (s.share(a, newcomer)+rounding)*float64(period)/float64(Second)
		top = a
	}
	only := top.claims == 0 && offered.IsZero()
	switch {
	case !within && !only:
		return false
	case j.Start <= now.Add(Soon) || within && j.isAppointment(now):
		return true
	}
	return s.newOrder(now).ahead(j).jobs == 0
}

// isAppointment reports whether a job is wanted at a later time, rather than as soon as possible.
func (j *Job) isAppointment(now Instant) bool { return j.NotBefore > now.Add(Soon) }
