package mobility

import (
	"bytes"
	"cmp"
	"context"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/google/btree"

	"starling/accounting"
	"starling/federation/backoff"
	"starling/federation/digest"
	"starling/federation/identity"
	"starling/federation/text"
	"starling/node/broker/booking"
	"starling/node/broker/offers"
	"starling/node/engine"
	"starling/node/site"
	"starling/node/store"
	"starling/node/worker"
	"starling/scheduling"
	"starling/scheduling/placement"
)

// waiting has the sessions that wait here and could move, in groups that other sites will answer alike.
type waiting map[groupKey]*group

type groupKey struct {
	user     string
	kind     string
	need     scheduling.Resources
	auto     bool
	machines int
	failed   bool // an attempt has, perhaps for a site's reasons
}

type group struct {
	sessions *btree.BTreeG[identity.UUID] // the oldest first
	// tried is the last session that didn't move. The next round goes on behind it, so that none hides the others.
	tried    identity.UUID
	refusals int // rounds in a row in which sites were asked in vain
	// pause starts with such a round. It ends early if an array begins to avoid a pool: its runs have seconds to leave.
	pause scheduling.Window
}

func mayMove(s *store.Session) bool {
	return (s.In(store.StageQueued|store.StageBooked) || store.Withdrawable(s)) && s.Custody.Fixed == "" && !s.Front && len(s.Bringing) == 0
}

func mayMoveNow(s *store.Session) bool { return s.In(store.Waiting) && mayMove(s) }

func keyOf(s *store.Session) groupKey {
	return groupKey{string(s.Owners.User.ID), s.Kind, s.Plan.Resources, s.Custody.Auto, s.Plan.Machines, s.Failures.Any()}
}

func (w waiting) update(was, is *store.Session) {
	if mayMove(was) && mayMove(is) && keyOf(was) == keyOf(is) {
		return
	}
	if mayMove(was) {
		w.remove(keyOf(was), is.ID)
	}
	if mayMove(is) {
		w.add(keyOf(is), is.ID)
	}
}

func (w waiting) add(key groupKey, id identity.UUID) {
	if w[key] == nil {
		w[key] = &group{sessions: btree.NewG(16, func(a, b identity.UUID) bool { return bytes.Compare(a[:], b[:]) < 0 })}
	}
	w[key].sessions.ReplaceOrInsert(id)
}

func (w waiting) remove(key groupKey, id identity.UUID) {
	if g := w[key]; g != nil {
		if g.sessions.Delete(id); g.sessions.Len() == 0 {
			delete(w, key)
		}
	}
}

const (
	// maxMisses is how often sites are asked in vain for one group in one round, and maxLooked how many sessions are
	// looked at for one ask.
	maxMisses = 4
	maxLooked = 64
	// maxPause bounds the pause of a group whose sessions no site takes.
	maxPause = 8 * scheduling.Second
	// returnAfter is how long a session stays away from a site that it has left, so that it doesn't go back and forth.
	returnAfter = scheduling.Minute
	// growth is how many more sessions of a group are offered at once for each that has moved, until one doesn't.
	growth = 2
	// maxRound bounds a round, after which the digests are read anew.
	maxRound = 2 * time.Second
)

// rebalance offers waiting sessions to the sites that have room, some of each group in turn. A drained site
// offers all of them, and any site those that it fails (sick.go).
func (svc *Service) rebalance(ctx context.Context) (again bool, err error) {
	var keys []groupKey
	var drained, troubled bool
	svc.Engine.Decide(func(tx *engine.Tx) {
		keys, drained = slices.Collect(maps.Keys(*svc.waiting.In(tx))), svc.booking.NodeClosed(tx)
		troubled = svc.troubled(tx)
	})
	if len(keys) == 0 {
		return false, nil
	}
	if svc.Record.Status().Leader == "" { // a job that left now could run nowhere until its move is recorded
		for _, key := range keys {
			svc.logGroup(key, noLeader)
		}
		return true, nil
	}
	peers := slices.DeleteFunc(svc.Network.Known(), func(k digest.Known) bool { return k.Self || !k.Alive || !k.Said || k.Fast.Closed })
	keys = slices.DeleteFunc(keys, func(key groupKey) bool {
		mustLeave := drained || troubled || key.failed
		hasRoom := func(k digest.Known) bool {
			return key.need.Per(key.machines).Fits(k.Fast.Largest) && (mustLeave || key.need.Fits(k.Fast.Free))
		}
		switch {
		case !mustLeave && !key.auto:
			svc.logGroup(key, "its user has chosen this site")
		case !slices.ContainsFunc(peers, hasRoom):
			svc.logGroup(key, "no other site has room")
		default:
			return false
		}
		return true
	})
	misses, streak, moved, began := map[groupKey]int{}, map[groupKey]int{}, map[groupKey]bool{}, svc.Now()
	for until := time.Now().Add(maxRound); len(keys) > 0 && time.Now().Before(until); {
		key := keys[0]
		keys = keys[1:]
		gone, left, err := svc.offerSome(ctx, key, min(1+growth*streak[key], svc.maxMoving()), drained)
		if err != nil {
			return false, err
		}
		if gone+left == 0 {
			continue
		}
		moved[key], misses[key] = moved[key] || gone > 0, misses[key]+left
		if streak[key] += gone; left > 0 {
			streak[key] = 0
		}
		if misses[key] < maxMisses {
			keys = append(keys, key)
		}
	}
	svc.Engine.Decide(func(tx *engine.Tx) {
		for key, some := range moved {
			if g := (*svc.waiting.In(tx))[key]; g != nil && some {
				g.tried, g.refusals = identity.UUID{}, 0
			} else if g != nil {
				g.pause = scheduling.Window{Start: began, End: tx.Now().Add(backoff.Delay(scheduling.Second/2, maxPause, g.refusals))}
				g.refusals++
			}
		}
	})
	return true, nil
}

// logGroup logs why the oldest sessions of a group stay.
func (svc *Service) logGroup(key groupKey, cause string) {
	if !svc.LogsWaits() {
		return
	}
	svc.Engine.Decide(func(tx *engine.Tx) {
		g, logged := (*svc.waiting.In(tx))[key], 0
		if g == nil {
			return
		}
		g.sessions.Ascend(func(id identity.UUID) bool {
			svc.NotNow(site.Mobility, id, cause)
			logged++
			return logged < maxLooked
		})
	})
}

// offerSome offers up to so many sessions of a group at once, and counts those that are gone and those that are left.
func (svc *Service) offerSome(ctx context.Context, key groupKey, limit int, drained bool) (gone, left int, err error) {
	var candidates []candidate
	for len(candidates) < limit {
		c, found := svc.next(key, drained)
		if !found {
			break
		}
		candidates = append(candidates, c)
	}
	var offering worker.Group
	var moved atomic.Int64
	for _, c := range candidates {
		offering.Try(func() error {
			return unlessPanicked(svc.ForJob(ctx, c.id, func(ctx context.Context) error {
				gone, err := svc.handOver(ctx, c, drained)
				if gone {
					moved.Add(1)
				}
				return err
			}))
		})
	}
	err = offering.Wait()
	return int(moved.Load()), len(candidates) - int(moved.Load()), err
}

// candidate is a session that would gain from a move.
type candidate struct {
	id   identity.UUID
	here scheduling.Instant // its start at this site
	// failing says how this site fails it; "": it doesn't.
	failing string
	// queued is since when it waits in a batch system; 0: it doesn't.
	queued scheduling.Instant
}

// next returns the next candidate of a group.
func (svc *Service) next(key groupKey, drained bool) (c candidate, found bool) {
	svc.Engine.Decide(func(tx *engine.Tx) {
		g, now := (*svc.waiting.In(tx))[key], tx.Now()
		if g == nil || now < g.pause.End && !svc.booking.SteeredSince(tx, g.pause.Start) {
			return
		}
		forecast, looked := svc.booking.Scheduler(tx).Forecast(now), 0
		troubled := svc.troubled(tx)
		g.sessions.AscendGreaterOrEqual(g.tried, func(one identity.UUID) bool {
			if one == g.tried {
				return true
			}
			s := tx.Session(one)
			if c = (candidate{id: one, here: s.Attempt.Begins, queued: s.Attempt.Queued}); c.queued == 0 {
				c.here = svc.startHere(tx, s, forecast)
			}
			if j := svc.booking.Scheduler(tx).Job(store.EntryID(one)); key.auto && j != nil && j.HeldFor == scheduling.NoRoom {
				c.failing = string(svc.Name) + " has no room for its results"
			}
			if troubled || key.failed {
				svc.weighFailures(tx, s, &c)
			}
			atBest := placement.Move{Here: c.here, There: max(now, store.NotBefore(s)).Add(s.Plan.Preparing), Reserved: true}
			found = c.failing != "" || (key.auto || drained) && s.NotBefore <= now && atBest.Worthwhile(now)
			if !found {
				svc.NotNow(site.Mobility, one, "no site could start it much sooner")
			}
			looked++
			return !found && looked < maxLooked
		})
		if g.tried = c.id; !found && looked < maxLooked { // at the end
			g.tried = identity.UUID{}
		}
	})
	return c, found
}

// startHere returns when a session's program is expected to start here: never, if no executor takes it at present, or it is
// set aside.
func (svc *Service) startHere(tx *engine.Tx, s *store.Session, forecast *scheduling.Forecast) scheduling.Instant {
	s = booking.Forecasted(s, forecast)
	switch w := svc.booking.WaitOf(tx, s); {
	case w.Cause == booking.Held: // no site would start it sooner
		return tx.Now()
	case w.Cause == booking.Obstructed, w.Cause == booking.AwaitsRoom, w.Cause == booking.Parked:
		return scheduling.Forever
	case w.HasSlot && s.Plan.Start <= tx.Now() && !svc.booking.Pools(tx)[s.Plan.Pool].CanRun(svc.booking.Scheduler(tx).Job(store.EntryID(s.ID)), tx.Now()):
		return scheduling.Forever
	}
	return s.Plan.RunStart()
}

// handOver gives a waiting session to another site if that starts it much sooner.
func (svc *Service) handOver(ctx context.Context, c candidate, drained bool) (gone bool, err error) {
	k, err := svc.Kept(ctx, c.id)
	if k == nil || k.Origin == nil || k.Node != accounting.NodeName(svc.Name) || k.To != "" || k.Closed != "" {
		svc.NotNow(site.Mobility, c.id, "the record doesn't have it at this site")
		return false, err
	}
	except, mustLeave := []identity.NodeName{svc.Name}, drained || c.failing != ""
	if c.queued != 0 && !mustLeave && svc.Now().Sub(c.queued) < leastStay(len(k.Moves)) {
		svc.NotNow(site.Mobility, c.id, "it has not been in the batch system for long")
		return false, nil
	}
	for _, move := range k.Moves {
		if !mustLeave && svc.Now().Sub(scheduling.Instant(move.Time)) < returnAfter {
			except = append(except, identity.NodeName(move.From))
		}
	}
	f := k.Described.Failures
	whyNot := func(bid offers.Bid) string {
		bid.Move.Here, bid.Move.Reserved = c.here, bid.Move.Reserved || mustLeave
		if bid.Sick && (!bid.Trial || c.failing != "" || f.Any()) {
			return "its executor is sick"
		}
		if !bid.Move.Worthwhile(svc.Now()) {
			return "a move would bring too little benefit"
		}
		if bid.Silent && !store.IsSilent(k.Described.Notify) {
			return "its notifications would be lost"
		}
		return ""
	}
	refusal := ""
	refuse := func(bid offers.Bid) string {
		why := whyNot(bid)
		refusal = cmp.Or(refusal, why)
		return why
	}
	// A broken site is always idle, so a job returns to where it has failed only if it can't stay, or go anywhere else.
	failedAt := slices.DeleteFunc([]identity.NodeName{f.Site, f.Before}, func(n identity.NodeName) bool { return f.Tries == 0 || n == "" || n == svc.Name })
	bid, v, err := svc.bestBid(ctx, k, slices.Concat(except, failedAt), refuse)
	if bid == nil && err == nil && len(failedAt) > 0 && (mustLeave || c.here >= scheduling.Forever) {
		bid, v, err = svc.bestBid(ctx, k, except, refuse)
	}
	if bid == nil {
		svc.NotNow(site.Mobility, c.id, cmp.Or(refusal, noOffer(v)))
		return false, err
	}
	if c.queued != 0 { // only now, since it loses its place there. If it isn't given back, letGo declines the bid
		_ = svc.dispatch.Withdraw(ctx, k.Described)
	}
	return svc.letGo(ctx, k, bid, cmp.Or(c.failing, reasonToMove(svc.Name, c.here, bid.Move.There, drained)), mayMoveNow)
}

// leastStay is how long a job stays in a batch system. Other sites may only seem idle, and each move loses it its place,
// so the time doubles with each.
func leastStay(moves int) scheduling.Span {
	return backoff.Delay(returnAfter, 24*scheduling.Hour, moves) - returnAfter
}

// letGo moves a session to the site of a bid, if it is still movable. The session ends here in the transaction that
// records the move, so the other site can't have it before this one has durably let go.
func (svc *Service) letGo(ctx context.Context, k *site.Kept, bid *offers.Bid, reason string, movable func(*store.Session) bool) (gone bool, err error) {
	svc.sessions.NoteLeaving(ctx, map[identity.UUID]int{k.Described.ID: k.Epoch})
	err = svc.Engine.Do(ctx, func(tx *engine.Tx) error {
		s := tx.Session(k.Described.ID)
		if gone = movable(s) && s.Custody.Epoch == k.Epoch; !gone { // it has started or changed meanwhile
			svc.offers.Notify(tx, &store.OfferNotice{Node: bid.Node, Set: bid.Set, Until: tx.Now().Add(offers.LongestHold)})
			return nil
		}
		svc.sessions.GiveUp(tx, s, "it has moved to "+string(bid.Node))
		tx.Record(svc.move(k, bid.Node, bid.Set, reason))
		return nil
	})
	return gone, err
}

func reasonToMove(from identity.NodeName, here, there scheduling.Instant, drained bool) string {
	switch {
	case drained:
		return string(from) + " takes no new work"
	case here >= scheduling.Forever:
		return "no executor of " + string(from) + " can run it"
	}
	gain := here.Sub(there).Duration().Round(time.Second)
	if gain > 10*time.Minute {
		gain = gain.Round(time.Minute)
	}
	return "it would have started at " + string(from) + " about " + text.Duration(gain) + " later"
}
