package sessions

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"time"

	"starling/api/feature"
	"starling/api/ivoa"
	"starling/federation/fanout"
	"starling/federation/identity"
	"starling/node/broker/documents"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/store"
	"starling/node/verdict"
)

// The node that is asked resolves the id of a run: to the run's session, or else to what its array says of it.

// FindRun returns the session of a run. For a run without one, it returns a document instead.
func (svc *Service) FindRun(ctx context.Context, caller identity.Caller, id identity.JobID) (session identity.UUID, pending *ivoa.Session, err error) {
	array, err := svc.Anywhere(ctx, caller, id.Session)
	if err != nil {
		return session, nil, err
	}
	if err := checkIndex(array, id.Run); err != nil {
		return session, nil, err
	}
	// The record comes first: an array that is lost, or was just taken over, calls all its runs pending.
	if session, _ = svc.RecordedRun(ctx, id); !session.IsZero() {
		return session, nil, nil
	}
	if pending = documents.ViewPendingRun(array, id, svc.Locate(ctx, id.Session).Node); pending != nil {
		return session, pending, nil
	}
	session, err = svc.listRun(ctx, caller, array, id)
	if problem.Is(err, problem.CodeNotFound) && svc.wasCancelledElsewhere(ctx, id.Session) {
		return session, documents.ViewSurplusRun(array, id, svc.Locate(ctx, id.Session).Node), nil
	}
	return session, nil, err
}

// wasCancelledElsewhere reports whether an array was cancelled while its site was cut off, and may have gone on submitting.
func (svc *Service) wasCancelledElsewhere(ctx context.Context, array identity.UUID) bool {
	ended, err := svc.Ended(ctx, array)
	return err == nil && ended != nil && ended.Closed == string(ivoa.SessionCancelled)
}

func checkIndex(array *ivoa.Session, run string) error {
	if array.Array == nil || array.Array.Single {
		return problem.New(problem.CodeNotFound, "job %s is not an array", array.UUID())
	}
	timing, known := array.Array.Timing.(*ivoa.ArrayTiming)
	if !known {
		return nil
	}
	switch indices, _ := ivoa.ParseOwnIndices(timing.Indices); {
	case timing.Each != nil && array.Array.Runs == 1 && array.Phase == ivoa.SessionWaiting && array.Array.Pending == "" && array.Array.Running == 0:
		return problem.New(problem.CodeConflict, "array %s has no runs until its files are listed, which happens when the jobs before it have ended", array.UUID())
	case store.PositionOf(indices, run) < 0:
		return problem.New(problem.CodeNotFound, "array %s has no run %s", array.UUID(), run)
	}
	return nil
}

// listRun asks all sites for a run that isn't on record, or that a rerun has kept of an earlier array.
func (svc *Service) listRun(ctx context.Context, caller identity.Caller, array *ivoa.Session, id identity.JobID) (identity.UUID, error) {
	filter, missing := SessionFilter{Owner: array.Row().User, PartOf: id.Session, Part: id.Run, Brief: true}, ""
	if filter.Owner == "" {
		filter.Owner = caller.User
	} else {
		filter.Proposal = array.SharedWith
	}
	for cursor, more := "", true; more; more = cursor != "" {
		page, err := svc.Sessions(ctx, caller, filter, cursor, 0)
		if err != nil {
			return identity.UUID{}, err
		}
		for _, run := range page.Sessions {
			if store.Accepted(&store.Session{Phase: run.Phase}) {
				return identity.ParseUUID(run.UUID())
			}
		}
		for _, m := range page.Messages {
			if m.Level == ivoa.LevelWarn {
				missing = "; " + m.Text
			}
		}
		cursor = page.Cursor
	}
	return identity.UUID{}, errNoRun(array, id, missing)
}

// errNoRun says why no site has listed a run that its array doesn't call pending. missing names a site that didn't answer.
func errNoRun(array *ivoa.Session, id identity.JobID, missing string) error {
	switch a, allAnswered := array.Array, missing == ""; {
	case allAnswered && store.Terminal(array.Phase):
		return problem.New(problem.CodeNotFound, "no site has job %s: it never started, was lost, or has expired", id)
	case allAnswered && a.Pending == "" && a.Runs > a.Running+a.Completed+a.Failed:
		return problem.New(problem.CodeConflict, "array %s hasn't submitted run %s yet, and its node must be upgraded to show or change a run before that", id.Session, id.Run)
	}
	return problem.New(problem.CodeUnavailable, "no reachable site has job %s%s", id, missing).
		Advise(ivoa.RemedyInspect, "; `starling explain {job}` shows its array", "what", "explanation", "job", id.Session.String())
}

// Job is Anywhere for either form of id.
func (svc *Service) Job(ctx context.Context, caller identity.Caller, id identity.JobID) (*ivoa.Session, error) {
	if id.Run == "" {
		return svc.Anywhere(ctx, caller, id.Session)
	}
	if session := svc.knownRun(ctx, id); !session.IsZero() {
		if run, err := svc.Anywhere(ctx, caller, session); err == nil {
			return run, nil
		}
	}
	session, pending, err := svc.FindRun(ctx, caller, id)
	if pending != nil || err != nil {
		return pending, err
	}
	return svc.Anywhere(ctx, caller, session)
}

// knownRun finds most runs without their array's document or a list, which grow with the array. It returns zero for others.
func (svc *Service) knownRun(ctx context.Context, id identity.JobID) (session identity.UUID) {
	if svc.Network != nil {
		session, _ = svc.RecordedRun(ctx, id)
		return session
	}
	_ = svc.Store.View(func(tx *store.Tx) error { // FindRun meets the same error
		array, err := tx.Session(id.Session)
		if array == nil || array.Array == nil {
			return err
		}
		indices, _ := ivoa.ParseOwnIndices(array.Array.Indices)
		run, err := tx.Session(tx.Key(array.Array.For.User, store.RunKey(array, store.PositionOf(indices, id.Run))))
		if run != nil && store.Accepted(run) && run.Part == (store.Part{Of: id.Session, Name: id.Run}) {
			session = run.ID
		}
		return err
	})
	return session
}

// UpdateRun holds, releases or cancels a run that FindRun has found pending.
func (svc *Service) UpdateRun(ctx context.Context, caller identity.Caller, id identity.JobID, update ivoa.Update) (*ivoa.Session, error) {
	if err := svc.Require(feature.PendingRuns, "changing a run before its array has submitted it"); err != nil {
		return nil, err
	}
	forArray := &ivoa.EnumValueUpdate{Target: ivoa.Target{Kind: ivoa.KindEnumValueUpdate, Path: pathRuns + id.Run + "/" + strings.TrimPrefix(update.UpdatePath(), "/")}}
	switch u := update.(type) {
	case *ivoa.EnumValueUpdate:
		forArray.Value = u.Value
	case *ivoa.StringValueUpdate:
		forArray.Value = u.Value
	}
	err := svc.UpdateAnywhere(ctx, caller, id.Session, forArray)
	if problem.Is(err, problem.CodeConflict) {
		session, _, unfound := svc.FindRun(ctx, caller, id)
		if problem.Is(unfound, problem.CodeUnavailable) { // which names the site that may have it
			return nil, unfound
		}
		if !session.IsZero() { // it was submitted meanwhile
			err = svc.UpdateAnywhere(ctx, caller, session, update)
		}
	}
	switch fault, isPeers := errors.AsType[*fanout.Fault](err); {
	case isPeers && (fault.Status == http.StatusForbidden || fault.Status == http.StatusNotFound):
		return nil, problem.New(problem.CodeForbidden, "%v", err)
	case isPeers:
		return nil, &problem.Problem{Code: problem.CodeUnavailable, RetryAfter: time.Minute, Detail: err.Error()}
	case err != nil && !problem.Is(err, problem.CodeConflict):
		return nil, err
	}
	run, readErr := svc.Job(ctx, caller, id)
	if err != nil {
		return nil, &problem.Problem{Code: problem.CodeConflict, Detail: problem.Reason(err), Session: run}
	}
	return run, readErr
}

// ActiveRuns is that of the Submitter, outside of a transaction.
func (svc *Service) ActiveRuns(array identity.UUID) (runs []store.Run, waiting int) {
	svc.Engine.Decide(func(tx *engine.Tx) { runs, waiting = svc.Submitter.ActiveRuns(tx, array) })
	return runs, waiting
}

// RunWaits sums up why an array's runs wait, where it isn't for their turn.
type RunWaits struct {
	Counts map[string]int // by cause
	// Obstacle is that of the oldest run which has one, or else that of the pending runs.
	Obstacle *verdict.Obstacle
	// Stalled says that no run goes on until an obstacle has passed.
	Stalled bool
}

// WaitsOfRuns is that of the Submitter, outside of a transaction.
func (svc *Service) WaitsOfRuns(array identity.UUID) (waits RunWaits) {
	svc.Engine.Decide(func(tx *engine.Tx) { waits = svc.Submitter.WaitsOfRuns(tx, array) })
	return waits
}

// activeIndices returns ivoa.Array.Active.
func (svc *Service) activeIndices(array *store.Session) string {
	indices, _ := ivoa.ParseOwnIndices(array.Array.Indices) // none if it has none yet
	runs, _ := svc.ActiveRuns(array.ID)
	var positions [][2]int
	for _, run := range runs {
		if position := store.PositionOf(indices, run.Name); position >= 0 {
			positions = append(positions, [2]int{position, position + 1})
		}
	}
	return indices.Select(store.Union(positions).All).String()
}
