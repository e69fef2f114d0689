package scheduling

// planDepth is how many queued jobs get a tentative slot. No job behind them can delay them, which keeps a wide job
// from starving, and their estimates are exact. A search takes some 5 µs.
const planDepth = 64

// draft lays queued jobs tentatively onto the timelines, in order. Tentative slots take capacity but are no bookings;
// erase must be called before anything else uses the site.
type draft struct {
	*order
	slots []tentative
	// longCores are taken by the long jobs that were started or planned.
	longCores int64
	// appointments caches bookedAppointments.
	appointments []*Job
}

type tentative struct {
	line *Timeline
	slot Slot
	sign int64
	job  *Job // whose slot it is, or nil
}

func (s *Site) newDraft(now Instant) *draft { return &draft{order: s.newOrder(now)} }

// take takes (sign +1) or frees (−1) a slot until the draft is erased.
func (d *draft) take(line *Timeline, slot Slot, sign int64) {
	d.slots = append(d.slots, tentative{line: line, slot: slot, sign: sign})
	line.take(slot, sign)
}

// takeFor takes a job's tentative slot in one pool.
func (d *draft) takeFor(j *Job, p *Pool, slot Slot) {
	if j.BackOff > d.now && !j.AwaitsData { // or a few jobs that keep failing would keep a site idle
		return
	}
	d.take(p.Timeline, slot, +1)
	d.slots[len(d.slots)-1].job = j
}

func (d *draft) erase() { d.truncate(0) }

// truncate erases all but the first n slots.
func (d *draft) truncate(n int) {
	for _, t := range d.slots[n:] {
		t.line.take(t.slot, -t.sign)
	}
	d.slots = d.slots[:n]
}

// search returns where and when a queued job can start, given the slots before it. Without a pool, the reason says why
// it has no slot.
func (d *draft) search(j *Job) (*Pool, Instant, PendingReason) {
	from := max(d.now, j.NotBefore)
	if d.takesKeptCores(j, d.now) {
		return nil, 0, CoresKept
	}
	p, start := d.site.earliest(j, from, d.now)
	if n := len(d.slots); p != nil && start <= d.now && d.closeGaps(j) {
		if other, later := d.site.earliest(j, from, d.now); other != nil {
			p, start = other, later
		}
		d.truncate(n)
	}
	if p != nil {
		return p, start, ""
	}
	if j.hasDeadline() && !d.site.allClosed(j, from, d.now) { // jobs before it may still end early
		return nil, 0, NoCapacity
	}
	// Its own executor is away. Once the job is due, the executor gets it on its return, or the job times out.
	own := d.site.Pool(j.Pool)
	if slot, fits := own.Timeline.EarliestFit(j.query(from)); fits {
		return own, slot.Start, NoExecutor
	}
	return nil, 0, NoExecutor
}

// plan gives a job its tentative slot, if it has one.
func (d *draft) plan(j *Job) (p *Pool, start Instant, why PendingReason) {
	if j.isGang() {
		pools, start, why := d.searchGang(j)
		d.takeGang(j, pools, start)
		if d.count(j, why); pools != nil {
			p = pools[0]
		}
		return p, start, why
	}
	p, start, why = d.search(j)
	if p != nil {
		d.takeFor(j, p, Slot{start.From(j.Duration), j.Need})
	}
	d.count(j, why)
	return p, start, why
}

// count notes the cores of a long job that is next in line. If it waits for them, later long jobs must wait, too.
func (d *draft) count(j *Job, why PendingReason) {
	if j.NotBefore <= d.now && (why == "" || why == CoresKept) {
		d.longCores += d.site.policy.longCores(j)
	}
}
