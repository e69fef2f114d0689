package explain

import (
	"context"
	"errors"
	"slices"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/audit"
	"starling/node/broker/booking"
	"starling/node/broker/sessions"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/store"
)

// mostExplained bounds the attempts of which an explanation tells, the newest.
const mostExplained = 20

// Explanation tells what became of a session that the caller may see, and why it
// waited. Of a session that isn't kept here it tells what the record of its attempts
// says, which every node has.
func (svc *Service) Explanation(ctx context.Context, caller identity.Caller, id identity.UUID) (*Explanation, error) {
	m := Material{Now: svc.Now(), Node: svc.Name}
	s, err := svc.sessions.Stored(caller, sessions.ToExplain, id)
	var missing *problem.Problem
	switch {
	case err == nil:
		m.ID, m.Session = s.ID, svc.sessions.Current(s)
		if err := svc.kept(ctx, caller, &m); err != nil {
			return nil, err
		}
		runs, queued := svc.sessions.ActiveRuns(s.ID)
		m.StartedRuns, m.QueuedRuns = len(runs)-queued, queued
		m.RunWaits = svc.sessions.WaitsOfRuns(s.ID)
		svc.findFirstRun(&m, runs)
		if m.Stranded, err = svc.stranded(ctx, s, runs); err != nil {
			return nil, err
		}
		m.RunFailure, err = svc.runFailure(ctx, caller, s)
		if err != nil {
			return nil, err
		}
	case errors.As(err, &missing) && missing.Code == problem.CodeNotFound:
	default:
		return nil, err
	}
	entries, recordErr := svc.attemptsOf(ctx, caller, id)
	if recordErr != nil {
		return nil, recordErr
	}
	if m.Attempts = entries; m.Session == nil && len(entries) == 0 {
		return nil, missing
	}
	if m.Session == nil { // the record says which it is, to whom may know
		m.ID, err = identity.ParseUUID(string(entries[0].Session))
		m.Node = identity.NodeName(entries[0].Node)
		if err != nil {
			return nil, err
		}
	}
	m.Cores, err = svc.coresOf(ctx, entries)
	if err != nil {
		return nil, err
	}
	told := Tell(m)
	if m.Present != nil && m.Present.Wait.Cause != booking.Parked {
		told.Ahead = svc.ahead(caller, m.Session)
	}
	return &told, nil
}

// coresOf reads the cores of attempts from the record, since a job's size can change between them.
func (svc *Service) coresOf(ctx context.Context, attempts []accounting.HistoryEntry) (map[accounting.Ref]int64, error) {
	cores := map[accounting.Ref]int64{}
	err := svc.record.Look(ctx, nil, func(view accounting.View) error {
		for _, a := range attempts {
			basis, _, err := ledger.BasisOf(view, a.HistoryRef)
			if err != nil {
				return err
			}
			cores[a.HistoryRef] = basis.Size.Cores
		}
		return nil
	})
	return cores, err
}

// runFailure reads from the record why an array's first failed run has failed, since the run may be at another site.
func (svc *Service) runFailure(ctx context.Context, caller identity.Caller, array *store.Session) (*Failure, error) {
	m, _ := firstFailedRun(array)
	run, err := identity.ParseUUID(m.Values["session"])
	if err != nil || m.Values["phase"] != string(ivoa.SessionFailed) {
		return nil, nil
	}
	attempts, err := svc.attemptsOf(ctx, caller, run)
	return lastFailure(attempts), err
}

// kept gathers what the node keeps of a session beside itself.
func (svc *Service) kept(ctx context.Context, caller identity.Caller, m *Material) error {
	if err := svc.Store.View(func(tx *store.Tx) (err error) {
		if m.Set, err = tx.OfferSet(m.Session.OfferSet); err != nil {
			return err
		}
		m.Outages, err = tx.Outages()
		return err
	}); err != nil {
		return err
	}
	if asked, err := svc.RequestOf(m.Session); err == nil { // without it, inputs are told by their numbers
		for _, d := range asked.Data {
			m.Inputs = append(m.Inputs, d.Base().Name())
		}
		m.Superseded = svc.sessions.SupersededInputs(ctx, caller, m.Session, asked)
	}
	m.Present = svc.present(m.Session)
	return nil
}

// present counts for whom a session waits that waits to be despatched.
func (svc *Service) present(shown *store.Session) (present *Present) {
	svc.Engine.Decide(func(tx *engine.Tx) {
		s := tx.Session(shown.ID)
		if !s.In(store.Waiting) {
			return
		}
		present = &Present{Wait: svc.booking.WaitOf(tx, shown)}
		closed := 0
		for _, e := range svc.booking.Executors(tx) { // it isn't bound to the one where it is booked
			switch {
			case e.Unable(s) != "":
				present.Unable++
			case e.Closed != nil && e.Alive(tx.Now()):
				closed++
			case !e.Available(tx.Now()):
				present.Away++
			case !e.Pool.Working(tx.Now()):
				closed++
			case e.Sick(tx.Now()):
				present.Sick++
			default:
				present.Able++
			}
		}
		if present.Able == 0 && closed > 0 {
			present.Able, present.Closed = closed, true
		}
	})
	return present
}

// attemptsOf reads what is on record of a session's attempts, the oldest first, as far
// as the caller may see it.
func (svc *Service) attemptsOf(ctx context.Context, caller identity.Caller, id identity.UUID) (entries []accounting.HistoryEntry, err error) {
	err = svc.record.Look(ctx, nil, func(view accounting.View) error {
		found, _, err := ledger.Histories(view, accounting.HistoryFilter{Caller: audit.Asker(caller), Session: accounting.SessionID(id.String())}, "", mostExplained)
		if err != nil {
			return err
		}
		entries = entries[:0]
		for _, e := range slices.Backward(found) {
			whole, err := ledger.History(view, audit.Asker(caller), e.HistoryRef)
			if err != nil {
				return err
			}
			entries = append(entries, whole)
		}
		return nil
	})
	return entries, err
}
