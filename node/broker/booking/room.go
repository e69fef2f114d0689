package booking

import (
	"cmp"
	"maps"
	"slices"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/federation/text"
	"starling/node/broker/space"
	"starling/node/engine"
	"starling/node/site"
	"starling/node/store"
	"starling/scheduling"
)

// A job starts only with room for its results. One that has its turn and finds none gives up its slot, and is set aside
// until there is some. It then returns to the queue with that room promised, for the executors that use it.

// roomQueue has the jobs that wait for room. It is in memory only: after a restart they have their turn again.
type roomQueue struct {
	jobs   map[identity.UUID]bool
	groups map[roomGroup]*roomLine
	order  []*roomLine // those, and some that have become empty
	// cleared have returned to the queue.
	cleared map[identity.UUID]bool
	// next is what the first user in line needs on each disk. Others leave that free, or small jobs would keep a large one out.
	next   map[site.Disk]roomTurn
	waking bool // a timer is set
}

// roomGroup is the same for jobs that find room at the same time.
type roomGroup struct {
	need  space.Need
	class string
	only  site.Disk // of a job on several machines, whose first executor can't be chosen
}

// roomLine has the jobs of a group.
type roomLine struct {
	roomGroup
	jobs  []identity.UUID // the oldest first; some may have left
	taken int64           // by its user, when the lines were last sorted
}

type roomTurn struct {
	user  string
	bytes int64
}

func newRoomQueue() roomQueue {
	return roomQueue{
		jobs: map[identity.UUID]bool{}, groups: map[roomGroup]*roomLine{}, cleared: map[identity.UUID]bool{}, next: map[site.Disk]roomTurn{},
	}
}

func (e *Executor) disk() site.Disk { return e.Pool.svc.DiskOf(e.Executor) }

// RoomAt judges the need of a job that is to run at an executor.
func (svc *Service) RoomAt(tx *engine.Tx, e *Executor, need space.Need) space.Outlook {
	if e.Registration.Simulated {
		return space.Outlook{}
	}
	return svc.roomOn(tx, e.disk(), need)
}

func (svc *Service) roomOn(tx *engine.Tx, disk site.Disk, need space.Need) space.Outlook {
	o := svc.Space.Outlook(tx, disk, need)
	if next, found := svc.state(tx).room.next[disk]; found && next.user != need.User && o.Promise > o.Spare-next.bytes {
		o.Busy = true
	}
	return o
}

// hasRoom reports whether a session that has its turn at an executor has room there. If not, it is set aside.
func (svc *Service) hasRoom(tx *engine.Tx, s *store.Session, e *Executor) bool {
	if svc.Space.Claimed(tx, s.ID) == e.disk() {
		return true
	}
	svc.Space.Release(tx, s.ID)
	o := svc.RoomAt(tx, e, svc.Space.NeedOf(tx, s))
	if !o.Fits() {
		svc.awaitRoom(tx, s, e.disk(), o)
	}
	return o.Fits()
}

// noRoom begins what a job is told that waits for room.
const noRoom = "it waits for room for its results at {site}: {reason}"

func (svc *Service) awaitRoom(tx *engine.Tx, s *store.Session, disk site.Disk, o space.Outlook) {
	q, group := &svc.state(tx).room, roomGroup{need: svc.Space.NeedOf(tx, s), class: ClassOf(s)}
	if s.Plan.Machines > 1 {
		group.only = disk
	}
	delete(q.cleared, s.ID)
	line := q.groups[group]
	if line == nil {
		line = &roomLine{roomGroup: group}
		q.groups[group], q.order = line, append(q.order, line)
	}
	q.jobs[s.ID], line.jobs = true, append(line.jobs, s.ID)
	svc.Unbook(tx, s)
	s = svc.enqueue(tx, s, tx.Now())
	tx.Change(s, func(s *store.Session) {
		store.Retell(s, tx.Now(), ivoa.LevelWarn, noRoom, "site", string(svc.Name), "reason", WhyNoRoom(o))
	})
	svc.wakeSoon(tx)
	svc.Space.MeasureSoon()
}

// WhyNoRoom says why a job can't start, and what to do.
func WhyNoRoom(o space.Outlook) string {
	size := func(bytes int64) string { return text.Bytes(float64(bytes)) }
	switch {
	case o.Share == 0:
		return "the disk is full"
	case o.Stalled && !o.Full:
		return "another of your jobs is waiting for space for its results; `starling rm -r session:JOB` deletes the results of a job that has ended"
	case !o.Full:
		return "it needs " + size(o.Promise) + ", but the space is reserved for other jobs until they end"
	case o.Promise > o.Share:
		return "it needs " + size(o.Promise) + ", but only " + size(o.Share) + " are left for you; book less storage, or use another site"
	}
	return "it needs " + size(o.Promise) + ", but your results already use " + size(o.Kept) + " of the " + size(o.Share) +
		" that you are allowed; `starling rm -r session:JOB` deletes the results of a job"
}

// trackRoom keeps the promises and the jobs that wait for room in step with a session.
func (svc *Service) trackRoom(tx *engine.Tx, was, is *store.Session) {
	svc.Space.Changed(tx, is)
	q := &svc.state(tx).room
	if is.In(store.Waiting) && !is.Held && is.Obstacle == nil && (was == nil || !store.InProgress(was)) {
		return
	}
	delete(q.jobs, is.ID)
	delete(q.cleared, is.ID)
	switch e := svc.state(tx).executors[is.Attempt.Executor]; {
	case !store.InProgress(is):
		if svc.Space.Release(tx, is.ID) {
			svc.wakeSoon(tx)
		}
	case e != nil && (was == nil || !store.InProgress(was)) && svc.Space.Claimed(tx, is.ID) != e.disk():
		need := svc.Space.NeedOf(tx, is)
		svc.Space.Claim(tx, is.ID, need.User, e.disk(), svc.RoomAt(tx, e, need).Promise)
	}
}

// wakeSoon sets a timer, so that an attempt that ends now has been counted.
func (svc *Service) wakeSoon(tx *engine.Tx) {
	if q := &svc.state(tx).room; !q.waking && len(q.groups) > 0 {
		q.waking = true
		tx.At(tx.Now().Add(backfillDelay), func(tx *engine.Tx) {
			svc.state(tx).room.waking = false
			svc.wake(tx)
		})
	}
}

// measured is called when there may be more room, and reports whether jobs still depend on that.
func (svc *Service) measured(tx *engine.Tx) bool {
	q, disks := &svc.state(tx).room, svc.workingDisks(tx)
	for id := range q.cleared {
		if len(svc.disksFor(tx, id, disks)) == 0 { // the executors that use its room have gone
			s, disk := tx.Session(id), svc.Space.Claimed(tx, id)
			svc.Space.Release(tx, id)
			svc.awaitRoom(tx, s, disk, svc.roomOn(tx, disk, svc.Space.NeedOf(tx, s)))
		}
	}
	svc.wake(tx)
	return len(q.jobs) > 0
}

// wake returns the jobs to the queue for which there is room: first those of the users who take least.
func (svc *Service) wake(tx *engine.Tx) {
	q := &svc.state(tx).room
	clear(q.next)
	disks := svc.workingDisks(tx)
	for _, line := range svc.linesInTurn(tx) {
		for len(line.jobs) > 0 && (!q.jobs[line.jobs[0]] || svc.findRoom(tx, line.jobs[0], line.roomGroup, disks)) {
			line.jobs = line.jobs[1:]
		}
		if len(line.jobs) == 0 {
			delete(q.groups, line.roomGroup)
		}
	}
}

// linesInTurn sorts the lines by what their users take, and then by age. That is quick, since they stay nearly in order.
func (svc *Service) linesInTurn(tx *engine.Tx) []*roomLine {
	q := &svc.state(tx).room
	q.order = slices.DeleteFunc(q.order, func(line *roomLine) bool { return len(line.jobs) == 0 })
	for _, line := range q.order {
		line.taken = svc.Space.Taken(tx, line.need.User)
	}
	slices.SortFunc(q.order, func(a, b *roomLine) int {
		return cmp.Or(cmp.Compare(a.taken, b.taken), store.CompareUUIDs(a.jobs[0], b.jobs[0]))
	})
	return q.order
}

// findRoom returns a job to the queue if one of its executors has room. So it does if it has no executor, and must wait
// for that instead.
func (svc *Service) findRoom(tx *engine.Tx, id identity.UUID, group roomGroup, working []workingDisk) bool {
	q, disks := &svc.state(tx).room, []site.Disk{group.only}
	if group.only == "" {
		disks = svc.disksFor(tx, id, working)
	}
	for _, disk := range disks {
		o := svc.roomOn(tx, disk, group.need)
		if o.Fits() {
			svc.Space.Claim(tx, id, group.need.User, disk, o.Promise)
			q.cleared[id] = true
			break
		}
		if _, taken := q.next[disk]; o.Crowded && !taken {
			q.next[disk] = roomTurn{group.need.User, o.Promise}
		}
	}
	if len(disks) > 0 && !q.cleared[id] {
		return false
	}
	delete(q.jobs, id)
	if s := tx.Session(id); s != nil {
		s = tx.Change(s, func(s *store.Session) { s.Messages = store.WithoutMessage(s.Messages, noRoom) })
		svc.state(tx).pools[s.Plan.Pool].Expect(tx, s)
	}
	return true
}

// workingDisk is a disk with those of its executors that take jobs now.
type workingDisk struct {
	name      site.Disk
	executors []*Executor
}

func (svc *Service) workingDisks(tx *engine.Tx) (disks []workingDisk) {
	byName := map[site.Disk][]*Executor{}
	for _, e := range svc.state(tx).executors {
		if e.Available(tx.Now()) && e.Pool.Working(tx.Now()) {
			byName[e.disk()] = append(byName[e.disk()], e)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		disks = append(disks, workingDisk{name, byName[name]})
	}
	return disks
}

// disksFor lists the disks of the executors that could run a job now.
func (svc *Service) disksFor(tx *engine.Tx, id identity.UUID, working []workingDisk) (disks []site.Disk) {
	j := svc.state(tx).site.Job(store.EntryID(id))
	for _, disk := range working {
		if slices.ContainsFunc(disk.executors, func(e *Executor) bool { return e.CanRun(j) }) {
			disks = append(disks, disk.name)
		}
	}
	return disks
}

// withRoom tells the scheduler that a job waits for room, or where it has been promised some.
func (svc *Service) withRoom(tx *engine.Tx, s *store.Session, j *scheduling.Job) *scheduling.Job {
	q, disk := &svc.state(tx).room, site.Disk("")
	if q.jobs[s.ID] {
		j.Stage, j.HeldFor = scheduling.Held, scheduling.NoRoom
	}
	if q.cleared[s.ID] && s.Plan.Machines <= 1 {
		disk = svc.Space.Claimed(tx, s.ID)
	}
	if j.Spec.(*spec).disk != disk {
		own := specOf(s)
		own.disk = disk
		j.Class, j.Spec = ClassOf(s)+string(disk), own
	}
	return j
}

// AwaitingRoom counts the jobs that wait for room for their results.
func (svc *Service) AwaitingRoom(tx *engine.Tx) int { return len(svc.state(tx).room.jobs) }

// ResultsOf returns how many bytes a user's results take at this site, and how many they may; 0: that isn't known.
func (svc *Service) ResultsOf(user string) (kept, share int64) {
	svc.Engine.Decide(func(tx *engine.Tx) {
		inUse := map[site.Disk]bool{}
		for _, e := range svc.state(tx).executors {
			inUse[e.disk()] = inUse[e.disk()] || e.Alive(tx.Now())
		}
		kept, share = svc.Space.Usage(tx, user, inUse)
	})
	if share > site.Unlimited/2 {
		return kept, 0
	}
	return kept, share
}
