package node

import (
	"context"
	"time"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/space"
	"starling/node/engine"
	"starling/node/site"
	"starling/node/store"
	"starling/node/worker"
	"starling/scheduling"
)

// Bounds of one pass of the sweeper, so that it delays nobody.
const (
	sweepEvery = time.Minute
	// sweepHomesEvery is longer: all files are looked at.
	sweepHomesEvery = 6 * time.Hour
	// remindEvery is how late a mail about a budget may be.
	remindEvery = 10 * time.Minute
	sweepBatch  = 200 // offer sets in one write
	// sweepKeysBatch is how many idempotency keys are looked at in one write.
	sweepKeysBatch = 2000
)

// chore is some housekeeping, and how often it is due.
type chore struct {
	every time.Duration
	do    func(context.Context)
}

// runSweeper does the node's chores, one at a time, until ctx ends.
func (b *Broker) runSweeper(ctx context.Context) {
	var swept identity.UUID
	chores := []*chore{
		{sweepEvery, func(ctx context.Context) { swept = b.sweep(ctx, swept) }},
		{sweepEvery, b.sweepKeys},
		{sweepEvery, b.sweepUploads},
		{sweepEvery, b.Staging.Sweep},
		{sweepEvery, b.tendHomes},
		{sweepHomesEvery, func(ctx context.Context) { b.sweepHomes(ctx, time.Now()) }},
		{remindEvery, b.remind},
		{sweepEvery, b.forgetTally},
	}
	var sweeper *worker.Worker[*chore]
	sweeper = site.NewWorker(b.site, func(ctx context.Context, c *chore) error {
		sweeper.AddAfter(c, c.every)
		c.do(ctx)
		return nil
	}, worker.Options[*chore]{Name: "sweeper", MaxCalls: 1})
	for _, c := range chores {
		sweeper.AddAfter(c, sweepEvery)
	}
	sweeper.Run(ctx)
}

func (b *Broker) forgetTally(context.Context) {
	b.site.Engine.Decide(func(tx *engine.Tx) { b.booking.Tally(tx).Forget(tx.Now()) })
}

// sweep forgets every offer set of which no offer was accepted, once its retention
// has passed. The others stay for ever: so that they aren't read again each time, it
// begins behind the set given, and returns behind which to begin next.
func (b *Broker) sweep(ctx context.Context, from identity.UUID) identity.UUID {
	// A set is stored when other nodes have answered, some time after its UUID was made.
	before := b.site.Now().Add(-scheduling.SpanOf(max(b.site.Sessions.OfferRetention, sweepEvery)))
	after, open := from, false
	for ctx.Err() == nil && b.site.Store.Failed() == nil {
		old, err := b.oldSets(after, before)
		if err != nil {
			b.site.Log.Error("old offers can't be read", "error", err)
			return from
		}
		if len(old.stale) > 0 {
			if b.forget(ctx, func(disk *store.Tx) error {
				if err := disk.PutHighWater(b.site.Mint.HighWater()); err != nil {
					return err
				}
				for _, set := range old.stale {
					if err := disk.DeleteOfferSet(set); err != nil {
						return err
					}
				}
				return nil
			}) != nil {
				return from
			}
		}
		after = old.last
		if open = open || old.open; !open {
			from = after
		}
		if old.looked < sweepBatch {
			return from
		}
	}
	return from
}

// forget removes rows that nobody needs any more.
func (b *Broker) forget(ctx context.Context, rows func(*store.Tx) error) error {
	return b.site.Engine.Do(ctx, func(tx *engine.Tx) error {
		tx.Store(rows)
		return nil
	})
}

// keyLifetime is how long an idempotency key is remembered: by then, whoever didn't
// get the answer has asked again.
const keyLifetime = scheduling.Day

// sweepKeys forgets old idempotency keys.
func (b *Broker) sweepKeys(ctx context.Context) {
	var from []byte
	for ctx.Err() == nil && b.site.Store.Failed() == nil {
		var old [][]byte
		if err := b.site.Store.View(func(tx *store.Tx) error {
			old, from = tx.OldKeys(from, b.site.Now().Add(-keyLifetime), sweepKeysBatch)
			return nil
		}); err != nil {
			b.site.Log.Error("old idempotency keys can't be read", "error", err)
			return
		}
		if len(old) > 0 {
			if b.forget(ctx, func(disk *store.Tx) error { return disk.DeleteKeys(old) }) != nil {
				return
			}
		}
		if from == nil {
			return
		}
	}
}

// sweepUploads removes sent files that have been kept long enough.
func (b *Broker) sweepUploads(ctx context.Context) {
	// After a long outage, results that jobs need are overdue too.
	if b.site.Uploads == nil || b.booking.Space.AwaitCount(ctx) != nil {
		return
	}
	inProgress := func(ref identity.UUID) (found bool) {
		b.site.Engine.Decide(func(tx *engine.Tx) { found = b.Dispatch.Attempts(tx)[ref] != nil })
		return found
	}
	// Files bear the system's time, not the broker's.
	if err := b.site.Uploads.Sweep(time.Now().Add(-b.site.UploadRetention), inProgress); err != nil {
		b.site.Log.Error("sent files that have been kept long enough can't be removed", "error", err)
	}
}

// tendHomes does what can't wait for the next sweep of the homes.
func (b *Broker) tendHomes(ctx context.Context) {
	if err := b.Stores.MakeRoom(ctx); err != nil && ctx.Err() == nil {
		b.site.Log.Error("the trash of homes can't be deleted to make room", "error", err)
	}
	if err := b.Stores.RefreshWarnings(ctx); err != nil && ctx.Err() == nil {
		b.site.Log.Warn("the warnings about expiry can't be refreshed before the next sweep", "error", err)
	}
}

func (b *Broker) remind(ctx context.Context) {
	if err := b.Record.Remind(ctx); err != nil && ctx.Err() == nil {
		b.site.Log.Error("warnings about budgets can't be mailed", "error", err)
	}
}

// sweepHomes lets the files of homes expire that nobody uses any more.
func (b *Broker) sweepHomes(ctx context.Context, now time.Time) {
	live := func(run identity.UUID) (found bool) {
		b.site.Engine.Decide(func(tx *engine.Tx) { found = tx.Session(run) != nil })
		return found
	}
	if err := b.Stores.Sweep(ctx, now, live); err != nil && ctx.Err() == nil {
		b.site.Log.Log(ctx, space.LevelOf(err), "old files in users' homes can't be removed", "error", err)
	}
}

// oldSets is some offer sets that the sweeper has looked at.
type oldSets struct {
	stale  []*store.OfferSet // of which no offer was accepted, or can be
	open   bool              // there is one that may become so
	looked int
	last   identity.UUID
}

// oldSets looks at the offer sets behind one, as many as fit into a pass.
func (b *Broker) oldSets(after identity.UUID, before scheduling.Instant) (oldSets, error) {
	old := oldSets{last: after}
	err := b.site.Store.View(func(tx *store.Tx) error {
		return tx.OfferSetsAfter(after, before, func(set *store.OfferSet) (bool, error) {
			stale := true
			for _, id := range set.Offers {
				s, err := tx.Session(id)
				if err != nil {
					return false, err
				}
				if s == nil || s.Phase == ivoa.SessionExpired || s.Phase == ivoa.SessionRejected {
					continue
				}
				stale, old.open = false, old.open || s.In(store.StageOffered)
			}
			if stale {
				old.stale = append(old.stale, set)
			}
			old.looked++
			old.last = set.ID
			return old.looked < sweepBatch, nil
		})
	})
	return old, err
}
