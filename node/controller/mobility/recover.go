package mobility

import (
	"context"
	"math"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/federation/identity"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/site"
	"starling/node/store"
)

// A store that was restored from a backup, or lost, disagrees with the record, and no notice says so.

// DropMoved gives up the live sessions that the record has at another node. It is called before the node starts work.
func (svc *Service) DropMoved(ctx context.Context, tx *engine.Tx) error {
	if svc.Network == nil {
		return nil
	}
	ids := liveIDs(tx)
	epochs := map[identity.UUID]int{}
	err := svc.Record.View(ctx, func(view accounting.View) error {
		for _, id := range ids {
			r, err := ledger.FindRelocation(view, id)
			if err != nil {
				return err
			}
			if r != nil {
				epochs[id] = r.Epoch
			}
		}
		return nil
	})
	for id, epoch := range epochs {
		if s := tx.Session(id); s != nil && !s.Custody.Gone && s.Custody.Epoch < epoch {
			svc.supersede(tx, s, true)
		}
	}
	return err
}

// NoteMissing keeps the sessions in lists that the record has at this node and that aren't live here: their moves are
// in the outbox, or recover has yet to find them. It is called before the node answers.
func (svc *Service) NoteMissing(ctx context.Context) error {
	if svc.Network == nil {
		return nil
	}
	live, epochs := map[identity.UUID]bool{}, map[identity.UUID]int{}
	svc.Engine.Decide(func(tx *engine.Tx) {
		for _, id := range liveIDs(tx) {
			live[id] = true
		}
	})
	err := svc.Record.View(ctx, func(view accounting.View) error {
		for _, id := range ledger.InCustodyOf(view, accounting.NodeName(svc.Name), ledger.Page{Limit: math.MaxInt}) {
			if live[id] {
				continue
			}
			custody, err := ledger.FindCustody(view, id)
			if err != nil {
				return err
			}
			epochs[id] = custody.Epoch
		}
		return nil
	})
	svc.sessions.NoteLeaving(ctx, epochs)
	return err
}

// recover gives this node the sessions again that the record has under its name and that its store lacks. It runs once,
// when the record is up to date.
func (in *inbox) recover(ctx context.Context) error {
	if in.recovered || !in.catchUp(ctx) {
		return nil
	}
	for after := (ledger.Page{Limit: page}); ; {
		var ids [][16]byte
		if err := in.Record.View(ctx, func(view accounting.View) error {
			ids = ledger.InCustodyOf(view, accounting.NodeName(in.Name), after)
			return nil
		}); err != nil || len(ids) == 0 {
			in.recovered = err == nil
			return err
		}
		after.After = ids[len(ids)-1]
		var absent []identity.UUID
		in.Engine.Decide(func(tx *engine.Tx) {
			for _, id := range ids {
				if s := tx.Session(id); s == nil || !store.Accepted(s) {
					absent = append(absent, id)
				}
			}
		})
		for _, id := range absent {
			err := in.EvenIfQuarantined(ctx, id, func(ctx context.Context) error { return in.recoverOne(ctx, id) })
			if unlessPanicked(err) != nil {
				return err
			}
		}
	}
}

func (in *inbox) recoverOne(ctx context.Context, id identity.UUID) error {
	if err := in.Engine.Settle(ctx); err != nil {
		return err
	}
	s, err := in.SessionOf(id)
	if err != nil && !problem.Is(err, problem.CodeNotFound) {
		return err
	}
	var k *site.Kept
	if k, err = in.Kept(ctx, id); k == nil || k.Closed != "" || k.To != "" || k.Node != accounting.NodeName(in.Name) {
		return err
	}
	if s != nil && store.Accepted(s) && s.Custody.Epoch == k.Epoch { // it has ended or left
		return in.Engine.Do(ctx, func(tx *engine.Tx) error {
			if tx.Session(id) == nil { // a recovery of the federation may have lost the record of its end
				in.UpdateOutcome(tx, s)
			}
			return nil
		})
	}
	why, err := in.stays(ctx, k)
	switch {
	case err != nil:
		return err
	case why == "":
		return in.record(ctx, in.move(k, in.Name, identity.UUID{}, in.storeLost()))
	case k.Origin == nil:
		why = "the federation's record doesn't have its request, since " + why
	case why != noRestart && why != store.FixedByQuarantine:
		why = resultsLost
	}
	return in.record(ctx, in.fail(k, why))
}

// Why a session can't start again.
const (
	noRestart   = "it must not run twice"
	resultsLost = "it has run, and its results are lost"
)

func (svc *Service) storeLost() string {
	return string(svc.Name) + " has lost its store, or was restored from a backup"
}

// fail closes a session that this node has forgotten and can't start again.
func (svc *Service) fail(k *site.Kept, why string) accounting.CloseSession {
	return svc.failure(k, svc.storeLost()+"; "+why)
}
