package sessions

import (
	"context"
	"strings"
	"time"

	"starling/api/feature"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/audit"
	"starling/node/broker/documents"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/store"
)

// pathRuns begins the path of an update that an array's node applies to a pending run: /runs/17/phase.
const pathRuns = "/runs/"

// changePending applies such an update, and returns the array.
func (svc *Service) changePending(ctx context.Context, caller identity.Caller, id identity.UUID, update *ivoa.EnumValueUpdate) (*ivoa.Session, error) {
	name, path, _ := strings.Cut(strings.TrimPrefix(update.Path, pathRuns), "/")
	change, p := queueChange{QueueChange: ivoa.QueueChange(update.Value), user: caller.User}, toCancel
	if "/"+path == ivoa.PathQueue && (change.QueueChange == ivoa.QueueHold || change.QueueChange == ivoa.QueueRelease) {
		p = queuePermissions[change.QueueChange]
	} else if path != "phase" || update.Value != string(ivoa.SessionCancelled) {
		return nil, svc.withSession(ctx, caller, id, problem.New(problem.CodeConflict, "a run that its array hasn't submitted can only be held, released or cancelled"))
	}
	array, err := svc.latest(caller, p, id)
	if err != nil {
		return nil, err
	}
	position, err := svc.positionToChange(array, name)
	if err != nil {
		return nil, err
	}
	request, release, err := svc.Submitter.ClaimRun(ctx, array, position, name)
	if err != nil {
		return nil, err
	}
	defer release()
	did := audit.Event{Caller: caller, Action: p.action, Object: audit.Object("session", array.ID) + "_" + name, Rule: audit.RuleOf(caller, string(array.Owners.User.ID), true)}
	if err := svc.decided(ctx, caller, p, id, func(tx *engine.Tx, array *store.Session) error {
		switch {
		case !tx.Session(array.ID).In(store.StageParent):
			return problem.New(problem.CodeConflict, "the run has ended with its array")
		case !array.Array.Pending().Has(position):
			return problem.New(problem.CodeConflict, "run %s was abandoned, or has just been submitted", name)
		case p == toCancel:
			return svc.cancelPending(tx, did, array, position, request)
		}
		change.power = powerOver(caller, array)
		err := svc.holdPending(tx, did, array, position, change)
		if err == nil && p == toHold {
			addIntervention(tx, caller, tx.Session(array.ID), "held run {run} of", "run", name)
		}
		return err
	}); err != nil {
		return nil, svc.withSession(ctx, caller, id, err)
	}
	return svc.show(ctx, caller, toSeeResult, id)
}

// positionToChange returns the position of a run, if this node can change it now.
func (svc *Service) positionToChange(array *store.Session, name string) (int, error) {
	if err := svc.Require(feature.PendingRuns, "changing a run before its array has submitted it"); err != nil {
		return 0, err
	}
	switch {
	case array.Array == nil:
		return 0, problem.New(problem.CodeNotFound, "job %s is not an array", array.ID)
	case array.Absent != nil && store.Terminal(array.Phase):
		return 0, problem.New(problem.CodeConflict, "the run has ended with its array")
	case array.Absent != nil:
		return 0, &problem.Problem{Code: problem.CodeUnavailable, RetryAfter: time.Minute, Detail: "only the whole array can be cancelled at present: " + array.Messages[1].Text}
	}
	indices, err := ivoa.ParseOwnIndices(array.Array.Indices)
	position := store.PositionOf(indices, name)
	if err != nil || position < 0 {
		return 0, problem.New(problem.CodeNotFound, "array %s has no run %.20q", array.ID, name)
	}
	return position, svc.Engine.Writable()
}

func errTooScattered() error {
	return problem.New(problem.CodeConflict, "an array can have at most %d separate ranges of runs that were held or cancelled before their turn; hold or cancel the whole array", store.MaxRanges)
}

func (svc *Service) holdPending(tx *engine.Tx, did audit.Event, array *store.Session, position int, c queueChange) error {
	a, hold := *array.Array, c.QueueChange == ivoa.QueueHold
	locked := noLock
	if a.HeldByOperator.Has(position) {
		locked = operatorsLock
	}
	if err := svc.mayChangeQueue(did, c, locked); err != nil {
		return err
	}
	if hold && c.lockOn(array) == managersLock { // an array keeps only operators' locks for single runs
		return problem.New(problem.CodeConflict, "the run hasn't been submitted: cancel it, or hold the whole array with `starling hold %s`", array.ID)
	}
	if !hold && store.IsQuarantined(array) {
		return problem.New(problem.CodeConflict, "%s", store.WhyQuarantined(array))
	}
	if !hold && array.Held {
		return problem.New(problem.CodeConflict, "its whole array is held").
			Advise(ivoa.RemedyRelease, ": `starling release {job}` releases all runs", "job", array.ID.String())
	}
	a.Held = a.Held.Set(position, position+1, hold)
	a.HeldByOperator = a.HeldByOperator.Set(position, position+1, hold && max(locked, c.lockOn(array)) == operatorsLock)
	if a.Held.Full() || a.HeldByOperator.Full() {
		return errTooScattered()
	}
	tx.Change(array, func(s *store.Session) { s.Array = &a })
	tx.Record(svc.audit.Allowed(did))
	return nil
}

// cancelPending gives a run a session and cancels that, so that lists, reruns and the record see a run like any other.
func (svc *Service) cancelPending(tx *engine.Tx, did audit.Event, array *store.Session, position int, request *ivoa.ExecutionRequest) error {
	encoded, err := ivoa.Encode(ivoa.JSON, request)
	if err != nil {
		return err
	}
	now, a := tx.Now(), *array.Array
	run := svc.unplacedRun(tx, array, request)
	if a.Submit(position); a.Gaps.Full() || a.Held.Full() || a.HeldByOperator.Full() {
		return errTooScattered()
	}
	array = addIntervention(tx, did.Caller, array, "cancelled run {run} of", "run", request.Part) // it ends with its last run
	set := &store.OfferSet{ID: run.OfferSet, User: string(run.Owners.User.ID), Offers: []identity.UUID{run.ID}, Request: encoded, Created: now, Expires: now}
	tx.PutOfferSet(set)
	if tx.Add(run); run.Custody.Kept {
		svc.Keep(tx, run, nil)
	}
	svc.Submitter.AddRun(tx, array, position, store.Run{ID: run.ID, Name: request.Part, Made: now})
	did.Object = audit.Object("session", run.ID)
	svc.cancelSession(tx, did, run)
	return nil
}

// cancelledBeforeTurn marks such a run, also in the record and in earlier releases.
const cancelledBeforeTurn = "it was cancelled before its turn"

// unplacedRun returns an accepted session for a run, which books nothing.
func (svc *Service) unplacedRun(tx *engine.Tx, array *store.Session, request *ivoa.ExecutionRequest) *store.Session {
	now := tx.Now()
	run := &store.Session{
		ID: svc.Mint.New(now), OfferSet: svc.Mint.New(now), Modified: now,
		Owners: array.Owners, Groups: array.Groups, Kind: array.Kind, Plan: array.Plan.StartingAt(now),
		Deferred: &store.Deferred{For: array.Array.For},
		Carried: store.Carried{
			Created: now, Asked: array.Asked, Accepted: array.Accepted, Part: store.Part{Of: array.ID, Name: request.Part},
			Options: array.Options, Terms: array.Terms, Custody: store.Custody{Kept: array.Custody.Kept, Fixed: cancelledBeforeTurn},
		},
	}
	if request.Executable != nil {
		run.Name, run.Summary = request.Executable.Base().Name(), store.Summary(request.Executable)
	}
	for range documents.Walk(&request.Components) {
		run.Components = append(run.Components, svc.Mint.New(now))
	}
	store.Fire(run, store.EventAdmit, now)
	return run
}
