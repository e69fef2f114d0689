package booking

import (
	"context"

	"starling/api/despatch"
	"starling/api/wire"
	"starling/federation/identity"
	"starling/node/audit"
	"starling/node/broker/request"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/store"
	"starling/scheduling"
)

// Resize changes what the built-in executors share, and returns what that is.
func (svc *Maintenance) Resize(ctx context.Context, caller identity.Caller, order wire.Resize) (wire.Resized, error) {
	if err := svc.audit.Permit(ctx, caller, audit.ActionDrain, AuditObject(svc.Name, "")); err != nil {
		return wire.Resized{}, err
	}
	now, err := svc.resize(ctx, order)
	if err != nil {
		return wire.Resized{}, err
	}
	answer := wire.Resized{Capacity: now}
	if svc.BuiltIn != nil && len(svc.BuiltIn) == 0 {
		answer.Messages = []string{"the node has no executors of its own that could share this capacity. To resize a separate executor, " +
			"change --capacity, or capacity in its configuration, and restart the executor"}
	}
	return answer, nil
}

func (svc *Maintenance) resize(ctx context.Context, order wire.Resize) (now despatch.Capacity, err error) {
	err = svc.Engine.Do(ctx, func(tx *engine.Tx) error {
		own := svc.booking.Pools(tx)[identity.UUID{}]
		now = despatch.Capacity(own.Timeline.Capacity())
		for name, change := range map[string]struct {
			to *int64
			of *int64
		}{"cores": {order.Cores, &now.Cores}, "memory": {order.Memory, &now.Memory}, "storage": {order.Storage, &now.Storage}, "gpus": {order.GPUs, &now.GPUs}} {
			if change.to == nil {
				continue
			}
			if *change.to < 0 || *change.to > request.MaxAmount {
				return &problem.Problem{Code: problem.CodeInvalid, Field: "/" + name, Detail: "this capacity is negative or too large"}
			}
			*change.of = *change.to
		}
		if err := own.Share(tx, scheduling.Resources(now)); err != nil {
			return err
		}
		kept := store.Resized{Configured: despatch.Capacity(svc.Capacity()), To: now}
		tx.Store(func(disk *store.Tx) error { return disk.PutResized(kept) })
		return nil
	})
	return now, err
}

// Restore gives the built-in executors what they had before a restart, unless the configuration
// says something else since.
func (svc *Maintenance) Restore(tx *engine.Tx, r store.Resized) error {
	if r == (store.Resized{}) {
		return nil
	}
	if r.Configured != despatch.Capacity(svc.Capacity()) {
		tx.Store(func(disk *store.Tx) error { return disk.PutResized(store.Resized{}) })
		return nil
	}
	return svc.booking.Pools(tx)[identity.UUID{}].Share(tx, scheduling.Resources(r.To))
}
