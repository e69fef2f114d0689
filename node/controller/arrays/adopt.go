package arrays

import (
	"context"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/documents"
	"starling/node/broker/sessions"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/site"
	"starling/node/store"
)

// Adopt takes a deferred job or an array that has moved here. An array begins at the first run again, and finds those that were made in the record.
func (svc *Service) Adopt(ctx context.Context, described *store.Session, request []byte, news string) error {
	s := new(*described)
	set := &store.OfferSet{User: string(s.Owners.User.ID), Offers: []identity.UUID{s.ID}, Request: request}
	decoded, err := site.DecodeRequest(set)
	if err != nil {
		return err
	}
	return svc.Engine.Do(ctx, func(tx *engine.Tx) error {
		now := tx.Now()
		if tx.Session(s.ID) != nil {
			return problem.New(problem.CodeUnavailable, "its earlier copy here hasn't ended yet")
		}
		set.ID, set.Created, set.Expires = svc.Mint.New(now), now, now
		s.OfferSet, s.Plan = set.ID, s.Plan.StartingAt(now)
		for range documents.Walk(&decoded.Components) {
			s.Components = append(s.Components, svc.Mint.New(now))
		}
		if s.Deferred != nil {
			s.Messages = append(s.Messages, ivoa.NewMessage(now.Time(), ivoa.LevelInfo, store.MessageDeferred, notPlacedYet))
		}
		sessions.Arrive(s, news, tx)
		tx.Store(func(disk *store.Tx) error { return disk.PutOfferSet(set) })
		tx.Add(s)
		svc.Keep(tx, s, nil)
		return nil
	})
}

// countRecorded counts the next runs of an array as long as the record has them, and reports whether it had any. They
// were made before the array was taken over or restored. A hold or a cancel must reach them, so no limit applies.
func (svc *Service) countRecorded(ctx context.Context, id identity.UUID) (counted bool) {
	for ; ; counted = true {
		var s *store.Session
		var name string
		svc.Engine.Decide(func(tx *engine.Tx) {
			if live := arrayOf(tx, id); live != nil && !live.Array.Unlisted && len(live.Array.After) == 0 && live.Array.Made < live.Array.Total {
				s, name = live, svc.nameOf(tx, live, live.Array.Made)
			}
		})
		if s == nil {
			return counted
		}
		run, phase, found := svc.madeBefore(ctx, s, name)
		if !found {
			return counted
		}
		svc.Engine.Decide(func(tx *engine.Tx) {
			if now := arrayOf(tx, id); now != nil {
				if svc.taken(tx, now, run, s.Array.Made); phase != "" {
					svc.ended(tx, id, run.ID, phase, "")
				}
			}
		})
	}
}

// madeBefore returns the run of a name that the record has for an array; false if there is none.
func (svc *Service) madeBefore(ctx context.Context, s *store.Session, name string) (run store.Run, ended ivoa.SessionPhase, found bool) {
	if !s.Custody.Kept {
		return run, "", false
	}
	// Without the record the run is made again, and the record then closes one of the two.
	_ = svc.Record.View(ctx, func(view accounting.View) error {
		made, err := ledger.FindRun(view, accounting.SessionID(s.ID.String()), name)
		if made != nil {
			run, ended = store.Run{Name: name, Made: svc.Now()}, ivoa.SessionPhase(made.Phase)
			run.ID, err = identity.ParseUUID(string(made.Session))
			found = err == nil
		}
		return err
	})
	return run, ended, found
}

// replaceDuplicate has an array follow the run that the record counts, if that isn't the one that it knows.
// It reports whether it did.
func (svc *Service) replaceDuplicate(tx *engine.Tx, s *store.Session, at int) bool {
	own := s.Array.Running[at]
	counted, _, found := svc.madeBefore(context.Background(), s, own.Name)
	if !found || counted.ID == own.ID {
		return false
	}
	change(tx, s, func(_ *store.Session, a *store.Array) { a.Running[at] = counted })
	return true
}
