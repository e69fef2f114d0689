package dispatch

import (
	"context"

	"starling/federation/identity"
	"starling/node/broker/booking"
	"starling/node/engine"
	"starling/node/store"
)

// SignOff ends an executor's readiness for new work: what waits for it goes to others, and
// what it runs goes on. Registering again takes it back.
func (svc *Service) SignOff(ctx context.Context, caller identity.Caller, id identity.UUID) error {
	return svc.Engine.Do(ctx, func(tx *engine.Tx) error {
		e, err := svc.executorFor(tx, caller, id)
		if err != nil || e.Left != 0 {
			return err
		}
		changed := *e.Executor
		changed.Left = tx.Now()
		kept := changed // a sign of life changes the other
		e.Executor = &changed
		tx.Store(func(disk *store.Tx) error { return disk.PutExecutor(&kept) })
		svc.Log.InfoContext(ctx, "an executor has signed off", "executor", id.String(), "name", e.Registration.Name)
		svc.booking.ExecutorGone(tx, e.Pool, "its executor has shut down")
		return nil
	})
}

// hungUp notes that an executor's poll was cut off. One that doesn't ask again soon is not
// counted on any more.
func (svc *Service) hungUp(tx *engine.Tx, e *booking.Executor) {
	at := tx.Now()
	e.HungUp = at
	tx.At(at.Add(booking.HungUpFor), func(tx *engine.Tx) {
		if e.HungUp == at && !e.Available(tx.Now()) && svc.booking.Executors(tx)[e.ID] == e {
			svc.booking.Vacate(tx, e.Pool, "its executor isn't responding")
		}
	})
}
