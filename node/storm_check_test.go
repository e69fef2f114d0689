package node

import (
	"context"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"
	"maps"
	"slices"
	"testing/synctest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/accounting"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/booking"
	"starling/node/broker/sessions"
	"starling/node/store"
	"starling/scheduling"
)

func instantOf(ms scheduling.Instant) scheduling.Instant { return ms }

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }

// check holds the state against itself and the disk.
func (s *storm) check() {
	s.t.Helper()
	synctest.Wait()
	defer s.hold()()
	s.checkTimelines()
	s.checkCounts()
	s.checkDisk()
	if s.t.Failed() {
		s.t.FailNow()
	}
}

// slots are the bookings and holds of a pool, from the sessions' plans alone.
func (s *storm) slots(pool identity.UUID) (booked []store.Plan, held map[scheduling.EntryID][]store.Plan) {
	held = map[scheduling.EntryID][]store.Plan{}
	for _, x := range s.tx.Sessions() {
		switch {
		case x.Plan.Pool != pool || x.Plan.Queued || s.isParked(x):
		case x.Phase == ivoa.SessionOffered:
			group, _, _ := s.booking.Pools(s.tx)[pool].Timeline.Group(store.EntryID(x.ID))
			held[group] = append(held[group], x.Plan)
		default:
			booked = append(booked, x.Plan)
		}
	}
	return booked, held
}

// isParked reports whether a session has no slot because no executor can run it.
func (s *storm) isParked(x *store.Session) bool {
	return s.booking.Scheduler(s.tx).Unschedulable(store.EntryID(x.ID))
}

func takenAt(at scheduling.Instant, booked []store.Plan, held map[scheduling.EntryID][]store.Plan) scheduling.Resources {
	var total scheduling.Resources
	for _, p := range booked {
		if p.Start <= at && at < p.End {
			total = total.Add(p.Resources)
		}
	}
	for _, plans := range held {
		var most scheduling.Resources
		for _, p := range plans {
			if p.Start <= at && at < p.End {
				most = most.Max(p.Resources)
			}
		}
		total = total.Add(most)
	}
	return total
}

// checkTimelines: what is free is what the plans leave, and never less than
// nothing (promise 1) but where a pool has shrunk beneath what it runs or holds.
func (s *storm) checkTimelines() {
	now := s.site.Now()
	for poolID, p := range s.booking.Pools(s.tx) {
		booked, held := s.slots(poolID)
		instants := []scheduling.Instant{now}
		plans := booked
		for _, h := range held {
			plans = append(plans, h...)
		}
		for _, x := range plans {
			instants = append(instants, x.Start, x.End, x.End.Add(-1))
		}
		for _, at := range instants {
			if at < now {
				continue
			}
			taken, free := takenAt(at, booked, held), p.Timeline.Free(instantOf(at))
			capacity := p.Timeline.Capacity()
			if w := p.Timeline.Windows(); len(w) > 0 && !slices.ContainsFunc(w, func(w scheduling.Window) bool {
				return w.Start <= instantOf(at) && instantOf(at) < w.End
			}) {
				capacity = scheduling.Resources{}
			}
			require.Equal(s.t, capacity.Sub(taken), free, "free at %v (now %v), of pool %s", at.Time(), now.Time(), poolID)
			if poolID.IsZero() {
				require.True(s.t, taken.Fits(capacity), "%v is taken at %v, of %v", taken, at.Time(), capacity)
			}
			waiting := takenAt(at, s.waiting(poolID), nil)
			require.True(s.t, waiting.Fits(capacity), "%v is booked at %v, of %v", waiting, at.Time(), capacity)
		}
		if poolID.IsZero() {
			require.True(s.t, p.Running.Fits(p.Timeline.Capacity()), "%v is running", p.Running)
		}
	}
}

// waiting are the bookings of a pool of which nothing runs yet.
func (s *storm) waiting(pool identity.UUID) (plans []store.Plan) {
	for _, x := range s.tx.Sessions() {
		if x.Plan.Pool == pool && x.In(store.Waiting) && !x.Plan.Queued && !s.isParked(x) && x.Plan.Start > s.site.Now() {
			plans = append(plans, x.Plan)
		}
	}
	return plans
}

// checkCounts: what is counted is what is there.
func (s *storm) checkCounts() {
	open, sets := map[string]int{}, map[identity.UUID]bool{}
	running := map[identity.UUID]scheduling.Resources{}
	byExecutor := map[identity.UUID]int{}
	attempts := 0
	for key, x := range s.tx.Sessions() {
		require.Equal(s.t, key, x.ID)
		require.True(s.t, x.Live())
		if x.Phase == ivoa.SessionOffered && !sets[x.OfferSet] {
			sets[x.OfferSet] = true
			open[string(x.Owners.User.ID)]++
			require.Contains(s.t, s.booking.OpenSets(s.tx), x.OfferSet)
		}
		if store.InProgress(x) {
			attempts++
			a := s.Dispatch.Attempts(s.tx)[x.Attempt.Ref]
			require.NotNil(s.t, a, "attempt %s of job %s", x.Attempt.Ref, x.ID)
			require.Equal(s.t, x.ID, a.Session)
			require.Equal(s.t, x.Fence, a.Fence)
			running[x.Plan.Pool] = running[x.Plan.Pool].Add(x.Plan.Resources)
			byExecutor[a.Executor]++
		}
	}
	require.Len(s.t, s.Dispatch.Attempts(s.tx), attempts)
	require.Len(s.t, s.booking.OpenSets(s.tx), len(sets))
	for user, n := range open {
		require.Len(s.t, s.booking.OpenSetsOf(s.tx, user), n)
	}
	for poolID, p := range s.booking.Pools(s.tx) {
		require.Equal(s.t, running[poolID], p.Running)
	}
	s.checkQueues()
	for executorID, e := range s.booking.Executors(s.tx) {
		require.Equal(s.t, byExecutor[executorID], e.Running)
	}
}

// checkQueues: what waits in a pool's queue is what is to be despatched there,
// and the counts of its lines are right.
func (s *storm) checkQueues() {
	waiting, queued := map[identity.UUID]int{}, 0
	for _, x := range s.tx.Sessions() {
		if !x.In(store.Waiting) {
			continue
		}
		if x.Obstacle != nil {
			require.True(s.t, x.Plan.Queued, "job %s is set aside, and has a slot", x.ID)
			continue
		}
		if x.Plan.Queued {
			queued++
			continue
		}
		waiting[x.Plan.Pool]++
		m := s.booking.Pools(s.tx)[x.Plan.Pool].Booked.Members[store.EntryID(x.ID)]
		require.NotNil(s.t, m, "job %s is in no line", x.ID)
		require.Equal(s.t, booking.ClassOf(x), m.Class.Sample.Class)
		require.Equal(s.t, x.NotBefore > s.site.Now(), m.BackingOff, "session %s", x.ID)
		if x.Plan.Start > s.site.Now() {
			require.False(s.t, m.Due(), "job %s is not due yet", x.ID)
		}
	}
	require.Equal(s.t, queued, s.booking.Scheduler(s.tx).QueueLength())
	for poolID, p := range s.booking.Pools(s.tx) {
		q := &p.Booked
		require.Len(s.t, q.Members, waiting[poolID])
		type counts struct{ All, Due, Vetoed int }
		counted := map[*scheduling.Class]*counts{}
		due := 0
		for _, m := range q.Members {
			if counted[m.Class] == nil {
				counted[m.Class] = &counts{}
			}
			c := counted[m.Class]
			c.All++
			if m.Due() {
				c.Due++
				due++
			}
			if m.BackingOff {
				c.Vetoed++
			}
		}
		require.Equal(s.t, due, q.Due)
		require.Len(s.t, q.Classes, len(counted))
		for l, c := range counted {
			require.Equal(s.t, []int{c.All, c.Due, c.Vetoed}, []int{l.All, l.Due(), l.BackingOff}, "class %s", l.Sample.Class)
		}
	}
}

// checkDisk: what is decided is what is durable, once all is written.
func (s *storm) checkDisk() {
	live := 0
	require.NoError(s.t, s.site.Store.View(func(tx *store.Tx) error {
		return tx.LiveSessions(func(stored *store.Session) error {
			live++
			decided := s.tx.Session(stored.ID)
			require.NotNil(s.t, decided, "job %s is %s on disk only", stored.ID, stored.Phase)
			copied := *decided
			if store.InProgress(decided) { // its slot is kept from moment to moment
				copied.Plan.End, copied.Modified = stored.Plan.End, stored.Modified
			}
			require.Equal(s.t, asJSON(s.t, stored), asJSON(s.t, &copied))
			return nil
		})
	}))
	require.Equal(s.t, live, s.tx.Live())
}

func asJSON(t require.TestingT, record any) string {
	text, err := json.Marshal(record, json.Deterministic(true), jsontext.WithIndent(" "))
	require.NoError(t, err)
	return string(text)
}

// waitingForSilentExecutors returns the sessions without a slot, if an executor has fallen silent. After a
// restart all executors are expected back, so these may get one.
func (s *storm) waitingForSilentExecutors() map[identity.UUID]bool {
	defer s.hold()()
	silent, waiting := false, map[identity.UUID]bool{}
	for _, e := range s.booking.Executors(s.tx) {
		silent = silent || s.site.Now().Sub(e.Seen) >= booking.AliveFor
	}
	for id, x := range s.tx.Sessions() {
		_, booked := s.booking.Pools(s.tx)[x.Plan.Pool].Timeline.Booking(store.EntryID(id))
		waiting[id] = silent && x.In(store.Waiting) && !booked
	}
	return waiting
}

// promises is what a crash must leave as it is: offers, bookings, attempts.
func (s *storm) promises(mayStart map[identity.UUID]bool) []string {
	defer s.hold()()
	var list []string
	for _, x := range s.tx.Sessions() {
		p := s.booking.Pools(s.tx)[x.Plan.Pool]
		line := fmt.Sprintf("%s %s fence %d", x.ID, x.Phase, x.Fence)
		switch b, found := p.Timeline.Booking(store.EntryID(x.ID)); {
		case mayStart[x.ID]:
		case x.Phase == ivoa.SessionOffered:
			slot, held := p.Timeline.Held(store.EntryID(x.ID))
			slot.Start = max(slot.Start, s.site.Now()) // the past isn't held again
			line += fmt.Sprintf(" %v held %v %v", x.Plan, held, slot)
		case store.InProgress(x):
			line += fmt.Sprintf(" attempt %s %q", x.Attempt.Ref, x.Attempt.Stop)
		case x.Plan.Start > s.site.Now():
			line += fmt.Sprintf(" %v booked %v %v", x.Plan, found, b)
		default:
			line += " due"
		}
		list = append(list, line)
	}
	slices.Sort(list)
	open := map[string]int{}
	for _, set := range s.booking.OpenSets(s.tx) {
		open[set.User]++
	}
	for _, user := range sortedKeys(open) {
		list = append(list, fmt.Sprintf("%s has %d open", user, open[user]))
	}
	return list
}

// checkHistory: every despatch of a session has one entry, which is at its end or
// STALLED, and of the last attempts none goes beyond what the policy allows
// (promise 3).
func (s *storm) checkHistory(x *store.Session) {
	entries, next, err := s.Record.History(context.Background(), operator, nil, accounting.HistoryFilter{Session: accounting.SessionID(x.ID.String())}, "", 1000)
	require.NoError(s.t, err)
	require.Empty(s.t, next)
	assert.Len(s.t, entries, x.Attempt.Number)
	assert.LessOrEqual(s.t, x.Tries, s.options.Sessions.Attempts)
	if store.Repeats(x) { // its tries are counted anew for each execution
		assert.LessOrEqual(s.t, x.Tries+x.Unheard, x.Attempt.Number)
	} else {
		assert.Equal(s.t, x.Attempt.Number, x.Tries+x.Unheard)
	}
	for i, e := range entries {
		assert.Equal(s.t, x.Attempt.Number-i, e.Attempt)
		assert.True(s.t, e.Phase.Terminal() || e.Phase == accounting.Stalled, "attempt %d is %s", e.Attempt, e.Phase)
		assert.Equal(s.t, s.done[string(e.HistoryRef)], e.Phase.Terminal() && !s.unsure[string(e.HistoryRef)], "attempt %d is %s", e.Attempt, e.Phase)
	}
}

// checkRecord: every accepted session has ended once, every completion is
// charged once, the ledger balances and holds nothing any more.
func (s *storm) checkRecord() {
	ctx := context.Background()
	for _, u := range s.accepted {
		x, err := s.Sessions.Stored(operator, sessions.ToRead, u)
		require.NoError(s.t, err)
		ends := 0
		for _, step := range x.Trail {
			if store.Terminal(step.Phase) {
				ends++
			}
		}
		assert.True(s.t, store.Terminal(x.Phase))
		assert.Equal(s.t, 1, ends, "session %s ends %d times: %v", u, ends, x.Trail)
		s.checkHistory(x)
	}
	charged := map[string]int{}
	for _, side := range []accounting.Side{accounting.Charged, accounting.Held} {
		accounts, _, err := s.Record.Accounts(ctx, operator, nil, accounting.AccountFilter{Side: side}, "", 1000)
		require.NoError(s.t, err)
		for _, a := range accounts {
			if side == accounting.Held {
				assert.EqualValues(s.t, "0", a.Balance, "%v is held in the end", a)
				continue
			}
			if a.Resource != accounting.Monetary || a.Owner.Kind != accounting.User("x").Kind {
				continue
			}
			var cursor accounting.Cursor
			for {
				entries, next, err := s.Record.Entries(ctx, operator, nil, a.ID, cursor, 1000)
				require.NoError(s.t, err)
				for _, e := range entries {
					charged[string(e.HistoryRef)]++
				}
				if cursor = next; cursor == "" {
					break
				}
			}
		}
	}
	for attempt, times := range charged {
		assert.Equal(s.t, 1, times, "attempt %s is charged %d times", attempt, times)
		assert.True(s.t, s.done[attempt] || s.unsure[attempt], "attempt %s was not completed", attempt)
	}
	for attempt := range s.done {
		assert.True(s.t, charged[attempt] == 1 || s.wasCancelledAtOnce(attempt), "attempt %s was completed", attempt)
	}
	s.audit()
}

// wasCancelledAtOnce reports whether an attempt was cancelled at the instant of its start, so that it costs nothing.
func (s *storm) wasCancelledAtOnce(attempt string) bool {
	ref, err := identity.ParseUUID(attempt)
	require.NoError(s.t, err)
	entry, err := s.Record.HistoryEntry(context.Background(), operator, nil, ref)
	require.NoError(s.t, err)
	id, err := identity.ParseUUID(string(entry.Session))
	require.NoError(s.t, err)
	x, err := s.site.SessionOf(id)
	require.NoError(s.t, err)
	return x.Phase == ivoa.SessionCancelled && store.CancelledAt(x) <= max(scheduling.Instant(max(entry.Opened, entry.Started)), x.Attempt.Running)
}
