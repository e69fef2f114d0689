package node

import (
	"context"
	"fmt"

	"starling/federation/identity"
	"starling/node/engine"
	"starling/node/policy"
	"starling/node/site"
	"starling/node/store"
)

// Reload has the broker work by other terms from now on, or, with an error, by those that it has.
// Offers that are out keep their prices. What is booked and no longer fits is booked anew.
func (b *Broker) Reload(ctx context.Context, terms site.Terms) error {
	return b.site.Engine.Do(ctx, func(tx *engine.Tx) error {
		before := site.Terms{Policy: b.site.Policy(), Costs: b.site.Costs(), Capacity: b.site.Capacity(), Scheduling: b.site.Scheduling()}
		b.site.SetTerms(terms)
		var spent []policy.Booking
		err := b.site.Store.View(func(disk *store.Tx) error {
			return b.booking.SpentBefore(disk, func(one policy.Booking) { spent = append(spent, one) })
		})
		if err != nil {
			err = fmt.Errorf("read what quotas count: %w", err)
		} else if terms.Capacity != before.Capacity {
			err = b.booking.Pools(tx)[identity.UUID{}].Share(tx, terms.Capacity)
		}
		if err != nil {
			b.site.SetTerms(before)
			return err
		}
		if terms.Capacity != before.Capacity { // what an operator has said since the start is over
			tx.Store(func(disk *store.Tx) error { return disk.PutResized(store.Resized{}) })
		}
		b.booking.Failed.Forget()
		b.booking.ApplyPolicy(tx)
		b.site.Counts.PrepareRules(terms.Policy.Rules())
		tally := b.booking.Tally(tx)
		tally.Under(terms.Policy)
		for _, one := range spent {
			tally.Spent(one)
		}
		return nil
	})
}

// LogWaits logs anew why jobs wait, for an operator who has just raised the log's level. Nothing else may happen to them for long.
func (b *Broker) LogWaits() {
	b.site.ForgetWaits()
	b.site.Engine.Decide(func(tx *engine.Tx) {
		b.booking.LogWaits(tx)
		b.arrays.Wake(tx)
		b.dependencies.Wake(tx)
	})
}
