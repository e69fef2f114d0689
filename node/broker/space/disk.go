package space

import (
	"starling/api/despatch"
	"starling/federation/identity"
	"starling/node/engine"
	"starling/node/site"
	"starling/node/store"
)

// A user's share of a disk is a part of what the results of all others leave, so there is always room for the next user.
const (
	// startShare is the percentage within which her jobs are promised the storage that they have asked for.
	startShare = 80
	// sendShare is the one within which results are taken that exceed their promise, and jobs start that need none. It
	// is larger, since a job holds its cores while it waits to send its results.
	sendShare = 95
	// oversizedShare is the percentage of her share that a job is promised which has booked more than all of it. Most
	// such jobs need scratch space, and write little.
	oversizedShare = 10
	// logRoom is the most that is promised to a job that has asked for no storage. It gets more as it writes, while there is room.
	logRoom = 64 << 10
)

func percent(bytes, share int64) int64 { return max(bytes, 0) / 100 * share }

// use is an amount of room, in bytes.
type use struct {
	kept, promised int64
	stalled        int // attempts that have more to send, and no room
}

func (u use) plus(more use) use {
	return use{u.kept + more.kept, u.promised + more.promised, u.stalled + more.stalled}
}

type disk struct {
	left  int64 // bytes that no kept results take
	all   use
	users map[string]use
}

func (svc *Service) disk(tx *engine.Tx, name site.Disk) *disk {
	disks := svc.state(tx).disks
	if disks[name] == nil {
		disks[name] = &disk{left: site.Unlimited, users: map[string]use{}}
		if free, measured := svc.freeAtStart[name]; measured {
			disks[name].left = free
		}
	}
	return disks[name]
}

func (d *disk) add(user string, more use) {
	d.all = d.all.plus(more)
	if u := d.users[user].plus(more); u != (use{}) {
		d.users[user] = u
	} else {
		delete(d.users, user)
	}
}

// measured takes the free space of an area. What has been lost of it is put down to the attempts in progress, as far as they were
// promised room: or what they have written would count twice.
func (d *disk) measured(free int64) {
	if d.left > site.Unlimited/2 { // the first time
		d.left = free
	}
	d.left = min(max(d.left, free), free+d.all.promised)
}

// beingSent is how many bytes the attempts in progress have sent.
func (svc *Service) beingSent(tx *engine.Tx) (bytes int64) {
	for id, s := range tx.Resident() {
		if svc.Claimed(tx, id) == site.Sent {
			bytes += svc.Uploads.Sent(s.Attempt.Ref)
		}
	}
	return bytes
}

func (d *disk) share(user string, share int64) int64 {
	return percent(d.left+d.users[user].kept, share)
}

// Need is what a job asks of the room for results.
type Need struct {
	User string
	// Booked is its storage in GiB.
	Booked int64
	store.Room
	// Pinned are the bytes of its user's room that can't become free before it ends, so that it must not wait for them.
	Pinned int64
}

// NeedOf returns that of a session.
func (svc *Service) NeedOf(tx *engine.Tx, s *store.Session) Need {
	n := Need{User: string(s.Owners.User.ID), Booked: s.Plan.Storage, Room: s.Room}
	reads := store.SortedUUIDs(append(store.ReadsOf(s), s.ID))                               // its earlier attempts can't be deleted before its end
	if engine := svc.state(tx).claims[s.Part.Of]; engine != nil && !s.Part.During.IsZero() { // its workflow waits for it
		n.Pinned, reads = engine.bytes, append(reads, s.Part.Of)
	}
	n.Pinned += svc.KeptBy(tx, n.User, reads)
	return n
}

// KeptBy is how many bytes a user's results of some jobs take here.
func (svc *Service) KeptBy(tx *engine.Tx, user string, jobs []identity.UUID) (bytes int64) {
	for _, job := range jobs {
		for _, k := range svc.state(tx).byJob[job] {
			if k.user == user {
				bytes += k.bytes
			}
		}
	}
	return bytes
}

// Outlook is how a job stands with a disk. Amounts are bytes.
type Outlook struct {
	// Promise is what is set aside for it, and Partial says that it has booked more.
	Promise int64
	Partial bool
	// Kept is what its user's results take, of her Share.
	Kept, Share int64
	// Largest is the share of a user who is alone.
	Largest int64
	// Never says that its writable inputs exceed even that.
	Never bool
	// Full says that it can't start until results are deleted or expire.
	Full bool
	// Busy says that it can't start until other jobs have ended, and Crowded that this is so for want of free space,
	// and not for its user's share.
	Busy, Crowded bool
	// Stalled says that results of its user's other jobs wait for room.
	Stalled bool
	// Spare is what is neither kept nor promised.
	Spare int64
}

// Fits reports whether the job can start now.
func (o Outlook) Fits() bool { return !o.Full && !o.Busy }

// Outlook judges a need.
func (svc *Service) Outlook(tx *engine.Tx, name site.Disk, n Need) Outlook {
	return svc.disk(tx, name).outlook(name, n, svc.sentSpace())
}

func (d *disk) outlook(name site.Disk, n Need, sentSpace int64) Outlook {
	u := d.users[n.User]
	o := Outlook{Kept: u.kept, Share: d.share(n.User, startShare), Largest: percent(d.left+d.all.kept, startShare), Spare: d.left - d.all.promised}
	// A program writes into an area at once, and so must wait while others' results take its room. Results that are sent
	// are safe at their executor meanwhile.
	gib, staged, bound := max(n.Booked-n.Unasked, 0), n.Staged, o.Largest
	if name == site.Sent {
		gib, staged, bound = max(gib-n.Inputs, 0), 0, o.Share
	}
	pinned := min(n.Pinned, u.kept+u.promised) // the rest lies on other disks
	o.Promise = min(gib, site.Unlimited>>30)<<30 + despatch.StorageMargin + staged
	if gib == 0 {
		o.Share = d.share(n.User, sendShare)
		o.Promise = staged + min(logRoom, percent(o.Share, 1)+1)
	}
	if o.Promise > bound-pinned {
		o.Promise, o.Partial = min(o.Promise, max(percent(o.Share-pinned, oversizedShare), 1)), gib > 0
	}
	if name == site.Sent { // an area may have reflinks
		o.Promise, o.Never = max(o.Promise, n.Copies), n.Copies > 0 && n.Copies+pinned > percent(sentSpace, startShare)
	}
	o.Full = u.kept+o.Promise > o.Share
	o.Stalled = u.stalled > 0
	o.Busy = u.kept+u.promised+o.Promise > o.Share || o.Stalled
	o.Crowded = !o.Busy && o.Promise > o.Spare
	o.Busy = o.Busy || o.Crowded
	return o
}

func (svc *Service) sentSpace() int64 {
	if svc.Uploads == nil {
		return site.Unlimited
	}
	return svc.Uploads.Space
}

// Taken is how many bytes a user's results and promises take on all disks.
func (svc *Service) Taken(tx *engine.Tx, user string) (bytes int64) {
	for _, d := range svc.state(tx).disks {
		bytes += d.users[user].kept + d.users[user].promised
	}
	return bytes
}

// Usage is what a user's results take on the given disks and any others, and her share of those.
func (svc *Service) Usage(tx *engine.Tx, user string, inUse map[site.Disk]bool) (kept, share int64) {
	for name, d := range svc.state(tx).disks {
		if mine := d.users[user].kept; mine > 0 || inUse[name] {
			kept, share = kept+mine, min(share+d.share(user, startShare), site.Unlimited)
		}
	}
	return kept, share
}

// KeptByUser is what each user's results take on all disks.
func (svc *Service) KeptByUser(tx *engine.Tx) map[string]int64 {
	kept := map[string]int64{}
	for _, d := range svc.state(tx).disks {
		for user, u := range d.users {
			kept[user] += u.kept
		}
	}
	return kept
}

// claim is the room that is promised to a session: to its attempt, or to its next one.
type claim struct {
	user    string
	disk    site.Disk
	bytes   int64
	stalled int // 1 while it has more to send, and no room
}

// Claim promises room to a session, in place of any earlier promise.
func (svc *Service) Claim(tx *engine.Tx, session identity.UUID, user string, name site.Disk, bytes int64) {
	svc.Release(tx, session)
	svc.state(tx).claims[session] = &claim{user: user, disk: name, bytes: bytes}
	svc.disk(tx, name).add(user, use{promised: bytes})
}

// Claimed is the disk on which a session was promised room; "": none.
func (svc *Service) Claimed(tx *engine.Tx, session identity.UUID) site.Disk {
	if c := svc.state(tx).claims[session]; c != nil {
		return c.disk
	}
	return ""
}

// Release ends the promise to a session, and reports whether there was one.
func (svc *Service) Release(tx *engine.Tx, session identity.UUID) bool {
	c := svc.state(tx).claims[session]
	if c != nil {
		svc.disk(tx, c.disk).add(c.user, use{promised: -c.bytes, stalled: -c.stalled})
		delete(svc.state(tx).claims, session)
	}
	return c != nil
}

// MaxSent is how many bytes one attempt can send to a node that has no other results.
func (svc *Service) MaxSent() int64 { return percent(svc.sentSpace(), sendShare) }

// Extend raises the promise to a session that sends its results, if there is room, and returns it.
func (svc *Service) Extend(tx *engine.Tx, session identity.UUID, bytes int64) (promised int64) {
	c := svc.state(tx).claims[session]
	if c == nil { // its attempt has just ended
		return bytes
	}
	d, more := svc.disk(tx, c.disk), bytes-c.bytes
	if more <= 0 {
		return c.bytes
	}
	u := d.users[c.user]
	change := use{promised: more, stalled: -c.stalled}
	if u.kept+u.promised+more > d.share(c.user, sendShare) || d.all.promised+more > d.left {
		change = use{stalled: 1 - c.stalled}
	}
	d.add(c.user, change)
	c.bytes, c.stalled = c.bytes+change.promised, c.stalled+change.stalled
	return c.bytes
}

// Stalled counts the attempts that have results to send, and no room for them.
func (svc *Service) Stalled(tx *engine.Tx) (n int) {
	for _, d := range svc.state(tx).disks {
		n += d.all.stalled
	}
	return n
}
