package engine

import (
	"starling/federation/identity"
	"starling/node/store"
)

// PutOfferSet writes an offer set with the transaction. The set must not be changed afterwards.
func (tx *Tx) PutOfferSet(set *store.OfferSet) {
	tx.engine.uncommittedSets.Store(set.ID, set)
	tx.Store(func(disk *store.Tx) error { return disk.PutOfferSet(set) })
	tx.OnDurable(func() { tx.engine.uncommittedSets.CompareAndDelete(set.ID, set) })
}

// OfferSet returns an offer set, or nil. A job can start before its submission is durable, so the store alone won't do.
func (e *Engine) OfferSet(id identity.UUID) (set *store.OfferSet, err error) {
	uncommitted, found := e.uncommittedSets.Load(id)
	if found {
		return uncommitted.(*store.OfferSet), nil
	}
	err = e.options.Store.View(func(disk *store.Tx) (err error) {
		set, err = disk.OfferSet(id)
		return err
	})
	return set, err
}
