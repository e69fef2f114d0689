package policy

import (
	"slices"

	"starling/federation/identity"
	"starling/scheduling"
)

// A Booking is what a session has, as far as quotas count it.
type Booking struct {
	Party
	Offered bool // it is an offer that is open
	// Aside says that it waits for an obstacle, and has nothing but its past.
	Aside bool
	// Vacated says that its slot is over, and that only its results remain to be sent.
	Vacated bool
	Size    scheduling.Resources
	Slot    scheduling.Window
	// Past is from when to when its earlier attempts were, and Ran their cores times their length.
	Past scheduling.Window
	Ran  scheduling.Span
}

// entry is a Booking as a tally keeps it. There can be a million, so they share their parties.
type entry struct {
	*Party
	offered, aside bool
	size           scheduling.Resources
	slot, past     scheduling.Window
	ran            scheduling.Span
}

func (t *Tally) entryOf(b Booking) *entry {
	p := t.parties[b.User]
	if p == nil || p.Proposal != b.Proposal || p.Workflow != b.Workflow || !slices.Equal(p.Groups, b.Groups) {
		party := b.Party
		p, t.parties[b.User] = &party, &party
	}
	if b.Aside {
		b.Slot = scheduling.Window{}
	}
	return &entry{p, b.Offered, b.Aside || b.Vacated, b.Size, b.Slot, b.Past, b.Ran}
}

// pieces are what a booking has of cores' time.
func (e *entry) pieces() []piece {
	return []piece{
		{e.size.Cores, e.slot, e.slot.End.Sub(e.slot.Start)},
		{1, e.past, e.ran},
	}
}

// A Tally counts what is open and booked. It is not safe for concurrent use: who
// decides with it holds a lock from the question to the booking, so that no two
// are given the same rest of a quota.
type Tally struct {
	policy   *Policy
	live     map[identity.UUID]*entry
	parties  map[string]*Party // the newest of each user
	accounts map[Account]*account
	spent    map[Account][]piece // of sessions at their end, as far as quotas look back
}

// account is what one account has.
type account struct {
	holding
	offers  int64
	engines holding                    // those of workflows, which don't end while their steps wait
	live    map[identity.UUID]struct{} // its sessions, if a quota counts its core hours
}

// holding is what some sessions have at a time.
type holding struct {
	sessions int64
	size     scheduling.Resources
}

func (h *holding) add(size scheduling.Resources, sign int64) {
	h.sessions += sign
	if sign > 0 {
		h.size = h.size.Add(size)
	} else {
		h.size = h.size.Sub(size)
	}
}

// piece is cores for a time, evenly spread over a window.
type piece struct {
	cores int64
	slot  scheduling.Window
	time  scheduling.Span
}

// since is what a piece has from an instant on, in milliseconds of a core.
func (p piece) since(at scheduling.Instant) int64 {
	whole := p.slot.End.Sub(p.slot.Start)
	part := p.slot.End.Sub(max(p.slot.Start, at))
	switch {
	case part <= 0:
		return 0
	case part == whole:
		return p.cores * int64(p.time)
	}
	return int64(float64(p.cores) * float64(p.time) * (float64(part) / float64(whole)))
}

// NewTally returns an empty tally.
func NewTally(p *Policy) *Tally {
	return &Tally{
		policy: p, live: map[identity.UUID]*entry{}, parties: map[string]*Party{}, accounts: map[Account]*account{}, spent: map[Account][]piece{},
	}
}

// Under has quotas count by another policy. What sessions at their end have used is forgotten:
// it was kept as far as the old quotas wanted it.
func (t *Tally) Under(p *Policy) {
	t.policy, t.spent = p, map[Account][]piece{}
	clear(t.accounts)
	for id, e := range t.live {
		t.count(id, e, 1)
	}
}

// Put counts a session as it is now, in the place of how it was.
func (t *Tally) Put(id identity.UUID, b Booking) { t.put(id, t.entryOf(b)) }

func (t *Tally) put(id identity.UUID, e *entry) {
	t.drop(id)
	t.live[id] = e
	t.count(id, e, 1)
}

// Without calls a function while a session has nothing but its past, so that it doesn't count beside itself.
func (t *Tally) Without(id identity.UUID, do func()) {
	if e, known := t.live[id]; known {
		t.put(id, &entry{Party: e.Party, aside: true, past: e.past, ran: e.ran})
		defer t.put(id, e)
	}
	do()
}

// drop counts a session no more.
func (t *Tally) drop(id identity.UUID) {
	if e, known := t.live[id]; known {
		delete(t.live, id)
		t.count(id, e, -1)
	}
}

// End counts a session no more but for its core hours, until its end.
func (t *Tally) End(id identity.UUID, at scheduling.Instant) {
	e, known := t.live[id]
	t.drop(id)
	if known && !e.offered {
		e.slot.End = max(e.slot.Start, min(e.slot.End, at))
		t.spend(e)
	}
}

// Spent counts the core hours of a session that has come to its end.
func (t *Tally) Spent(b Booking) { t.spend(t.entryOf(b)) }

func (t *Tally) spend(e *entry) {
	for _, name := range e.accounts() {
		if t.countsCoreHours(name) {
			t.spent[name] = append(t.spent[name], e.pieces()...)
		}
	}
}

func (t *Tally) countsCoreHours(name Account) bool {
	return slices.ContainsFunc(t.policy.quotas, func(q Quota) bool { return q.CoreHours != nil && q.is(name) })
}

// Forget drops what no quota looks back to any more.
func (t *Tally) Forget(now scheduling.Instant) {
	since := now.Add(-scheduling.SpanOf(t.policy.LooksBack()))
	for name, pieces := range t.spent {
		if t.spent[name] = slices.DeleteFunc(pieces, func(p piece) bool { return p.slot.End <= since }); len(t.spent[name]) == 0 {
			delete(t.spent, name)
		}
	}
}

// count adds a booking to its accounts, or takes it away.
func (t *Tally) count(id identity.UUID, e *entry, sign int64) {
	party := *e.Party
	party.Groups = t.policy.Counted(party.Groups) // a user may be in hundreds
	for _, name := range party.accounts() {
		a := t.accounts[name]
		if a == nil {
			a = &account{}
			if t.countsCoreHours(name) {
				a.live = map[identity.UUID]struct{}{}
			}
			t.accounts[name] = a
		}
		if e.offered {
			a.offers += sign
		} else {
			a.take(id, e, sign)
		}
		if a.sessions == 0 && a.offers == 0 && len(a.live) == 0 {
			delete(t.accounts, name)
		}
	}
}

// take adds a session to an account, or takes it away.
func (a *account) take(id identity.UUID, e *entry, sign int64) {
	if sign < 0 {
		delete(a.live, id)
	} else if a.live != nil {
		a.live[id] = struct{}{}
	}
	if e.aside {
		return
	}
	a.add(e.size, sign)
	if e.Workflow {
		a.engines.add(e.size, sign)
	}
}

// Sessions is how many a user has that are accepted and not at their end.
func (t *Tally) Sessions(user string) int { return int(t.of(Account{PerUser, user}).sessions) }

func (t *Tally) of(name Account) account {
	if a := t.accounts[name]; a != nil {
		return *a
	}
	return account{}
}

// Standings are where a party stands with all of its limits, if it were given
// what it wants.
func (t *Tally) Standings(party Party, want Want, now scheduling.Instant) (list []Standing) {
	for _, q := range t.policy.quotas {
		for _, name := range party.accounts() {
			if q.is(name) {
				list = append(list, t.standings(q, name, want, now)...)
			}
		}
	}
	return list
}

func (t *Tally) standings(q Quota, name Account, want Want, now scheduling.Instant) (list []Standing) {
	a := t.of(name)
	for _, l := range q.limits() {
		s := Standing{Quota: q.title(), For: name.For, Name: name.Name, What: l.what}
		var used, asked, lasting int64
		unit := 1.0
		switch l.what {
		case LimitSessions:
			used, asked, lasting = a.sessions, want.Sessions, a.engines.sessions
		case LimitOffers:
			used, asked = a.offers, want.Offers
		case LimitCores:
			used, asked, lasting = a.size.Cores, want.Size.Cores, a.engines.size.Cores
		case LimitMemory:
			used, asked, lasting = a.size.Memory, want.Size.Memory, a.engines.size.Memory
		case LimitGPUs:
			used, asked, lasting = a.size.GPUs, want.Size.GPUs, a.engines.size.GPUs
		case LimitCoreHours:
			used, lasting = t.coreTime(name, a, now.Add(-scheduling.SpanOf(q.Period)))
			asked, unit, s.Since = want.Size.Cores*int64(want.Time), coreHour, q.Period
		}
		s.Used, s.Asked, s.Limit = float64(used)/unit, float64(asked)/unit, float64(l.most)/unit
		s.over = asked > 0 && used+asked > l.most
		s.never = s.over && (asked > l.most || want.Step && lasting+asked > l.most)
		list = append(list, s)
	}
	return list
}

// coreTime is what an account has booked since an instant, and ahead, in
// milliseconds of a core, and the part of that in the slots of engines. It looks at each session of the account: only where a
// quota counts core hours is that asked for.
func (t *Tally) coreTime(name Account, a account, since scheduling.Instant) (sum, ofEngines int64) {
	for id := range a.live {
		e := t.live[id]
		for _, p := range e.pieces() {
			sum += p.since(since)
		}
		if e.Workflow {
			ofEngines += e.pieces()[0].since(since)
		}
	}
	for _, p := range t.spent[name] {
		sum += p.since(since)
	}
	return sum, ofEngines
}
