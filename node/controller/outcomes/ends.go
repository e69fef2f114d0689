package outcomes

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/api/feature"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/request"
	"starling/node/problem"
	"starling/node/record"
	"starling/node/site"
	"starling/node/store"
)

// maxAsked bounds the runs for which one reconciliation asks their nodes.
const maxAsked = 8

// OfRuns returns the phases in which runs of an array have ended, and the progress of others if that has changed.
func (svc *Service) OfRuns(ctx context.Context, array *store.Session, runs []store.Run) (ends map[identity.UUID]ivoa.SessionPhase, progress map[identity.UUID]store.Progress) {
	return svc.ends(ctx, array, runs, array.Custody.Kept && svc.Enabled(feature.Outcomes))
}

// OfPredecessors returns the phases in which jobs that a session waits for have ended.
func (svc *Service) OfPredecessors(ctx context.Context, s *store.Session, jobs []identity.JobID) map[identity.UUID]ivoa.SessionPhase {
	var sessions []store.Run
	for _, job := range jobs {
		sessions = append(sessions, store.Run{ID: job.Session}) // made long ago: its node is asked if the record is silent
	}
	ends, _ := svc.ends(ctx, s, sessions, false)
	svc.confirmCompleted(ctx, s, ends)
	return ends
}

// ends prefers the record, which needs nobody's token. A session that its node shows as an offer was forgotten in a
// restore; if it is replaceable, it counts as lost and not as ended.
func (svc *Service) ends(ctx context.Context, s *store.Session, runs []store.Run, replaceable bool) (ends map[identity.UUID]ivoa.SessionPhase, progress map[identity.UUID]store.Progress) {
	ends, progress = map[identity.UUID]ivoa.SessionPhase{}, map[identity.UUID]store.Progress{}
	var others, silent []store.Run
	for _, run := range runs {
		own, err := svc.SessionOf(run.ID)
		switch {
		case err != nil || own.Custody.Gone:
			others = append(others, run)
		case store.Terminal(own.Phase):
			ends[run.ID] = own.Phase
		}
	}
	err := svc.Record.View(ctx, func(view accounting.View) error {
		silent = silent[:0]
		for _, run := range others {
			phase, known, err := recorded(view, run.ID)
			if err != nil {
				return err
			}
			if phase != "" {
				ends[run.ID] = phase
			}
			if phase == "" {
				progress[run.ID], err = newProgress(view, run.ID, run.Progress(svc.Now()))
				if err != nil {
					return err
				}
			}
			if !known && svc.Now().Sub(run.Made) > unheard {
				silent = append(silent, run)
			}
		}
		return nil
	})
	if err != nil {
		svc.Log.WarnContext(site.ThreadOf(s), "the record can't tell how the runs of an array have ended", "session", s.ID.String(), "error", err)
	}
	for _, run := range silent[:min(len(silent), maxAsked)] {
		switch there := svc.ask(ctx, s, run.ID); {
		case there == nil:
		case IsOffer(there.Phase) && replaceable:
		case store.Terminal(there.Phase):
			ends[run.ID] = there.Phase
		case there.Waiting == nil && run.Queued:
			progress[run.ID] = store.Begun
		}
	}
	return ends, progress
}

// newProgress returns a live session's progress by the record, or zero if that is unknown or has been seen. An attempt alone
// doesn't say that its program has begun: it may wait in a batch system for days.
func newProgress(view accounting.View, id identity.UUID, seen store.Progress) (store.Progress, error) {
	attempts, err := lastAttempt(view, id)
	if err != nil || len(attempts) == 0 {
		return 0, err
	}
	last, progress := attempts[0], store.BetweenAttempts
	hasFailed := last.Ended != 0 && last.Phase != accounting.Phase(ivoa.SessionCompleted)
	if !hasFailed {
		if last.Attempt == 1 && seen == store.Begun {
			return 0, nil
		}
		whole, err := ledger.History(view, accounting.Everyone(), last.HistoryRef)
		switch {
		case slices.ContainsFunc(whole.Actions, func(a accounting.Action) bool { return request.NamesMain(a.ID) }):
			progress = store.Begun
		case err != nil || last.Attempt == 1:
			return 0, err
		}
	}
	if progress == seen {
		return 0, nil
	}
	return progress, nil
}

// lastAttempt returns the newest attempt of a session that the record has, or none.
func lastAttempt(view accounting.View, id identity.UUID) ([]accounting.HistoryEntry, error) {
	last, _, err := ledger.Histories(view, accounting.HistoryFilter{Caller: accounting.Everyone(), Session: accounting.SessionID(id.String())}, "", 1)
	return last, err
}

// recorded is in which phase a session has ended, by its hold, which its end settles; "": it
// has not. Known is false where nothing was held.
func recorded(view accounting.View, id identity.UUID) (phase ivoa.SessionPhase, known bool, err error) {
	if outcome, err := ledger.FindOutcome(view, id); outcome != nil || err != nil {
		return ivoa.SessionPhase(cmp.Or(outcome, new(accounting.Outcome)).Phase), true, err
	}
	if moved, err := ledger.FindRelocation(view, id); moved != nil || err != nil { // its first hold says nothing
		return ivoa.SessionPhase(cmp.Or(moved, new(accounting.Relocation)).Phase), true, err
	}
	if ledger.InCustody(view, accounting.SessionID(id.String())) {
		return "", true, nil
	}
	hold, err := ledger.FindHold(view, accounting.Everyone(), accounting.HoldID(id.String()))
	switch {
	case errors.Is(err, accounting.ErrNotFound):
		return "", false, nil
	case err != nil || hold.State == accounting.Pending:
		return "", true, err
	}
	last, err := lastAttempt(view, id)
	if hold.State != accounting.Posted || len(last) == 0 || err != nil {
		return ivoa.SessionFailed, true, err
	}
	phase, err = record.EndOf(view, accounting.Everyone(), id, last[0])
	return phase, true, err
}

// ask asks another node for a session of its own; nil: it doesn't say.
func (svc *Service) ask(ctx context.Context, s *store.Session, id identity.UUID) *ivoa.Session {
	node, known := svc.PeerWith(id)
	if !known || !svc.Peer(node).Alive {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, PeerTimeout)
	defer cancel()
	there, err := svc.Network.Session(ctx, svc.AbsentOwner(s), node, id)
	if err != nil {
		return nil
	}
	return there
}

// OfRun reads a run's end from the record. With lookUp it also asks the nodes, which alone know of a run that was
// given up, or has ended during a partition. A run that nobody has ends with its array.
func (svc *Service) OfRun(ctx context.Context, s *store.Session, id identity.JobID, endOfArray ivoa.SessionPhase, lookUp bool) ivoa.SessionPhase {
	if session, phase := svc.RecordedRun(ctx, id); phase != "" || !lookUp || !session.IsZero() && svc.InSync() {
		return phase
	}
	switch run, err := svc.sessions.Job(ctx, svc.AbsentOwner(s), id); {
	case problem.Is(err, problem.CodeNotFound):
		return endOfArray
	case err == nil && store.Terminal(run.Phase):
		return run.Phase
	}
	return ""
}

// confirmCompleted asks the nodes of predecessors that have no outcome on record, as before an upgrade is finalised.
// The record then has only their attempts, and one may complete although its job is cancelled.
func (svc *Service) confirmCompleted(ctx context.Context, s *store.Session, ends map[identity.UUID]ivoa.SessionPhase) {
	for id, phase := range ends {
		if outcome, _ := svc.Ended(ctx, id); outcome != nil || phase != ivoa.SessionCompleted {
			continue
		}
		if there := svc.ask(ctx, s, id); there != nil && store.Terminal(there.Phase) {
			ends[id] = there.Phase
		}
	}
}
