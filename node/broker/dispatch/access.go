package dispatch

import (
	"errors"

	"starling/federation/identity"
	"starling/node/audit"
	"starling/node/broker/booking"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/store"
)

// executorFor finds an executor for the program that registered it.
func (svc *Service) executorFor(tx *engine.Tx, caller identity.Caller, id identity.UUID) (*booking.Executor, error) {
	e := svc.booking.Executors(tx)[id]
	if e == nil {
		return nil, problem.Missing("executor", id)
	}
	if err := svc.mayDrive(caller, "executor", id, e.Owner, e.BuiltIn); err != nil {
		return nil, err
	}
	return e, nil
}

// attemptFor finds an attempt in progress for the executor that has it. The fence is checked before anything else is read.
func (svc *Service) attemptFor(tx *engine.Tx, caller identity.Caller, ref identity.UUID, fence uint64) (*Attempt, error) {
	a := svc.state(tx).attempts[ref]
	if a == nil {
		return nil, errEnded
	}
	e := svc.booking.Executors(tx)[a.Executor]
	if e == nil {
		return nil, problem.Missing("attempt", ref)
	}
	if err := svc.mayDrive(caller, "attempt", ref, e.Owner, e.BuiltIn); err != nil {
		return nil, err
	}
	if fence == 0 {
		// A fault of the program, and no sign that the attempt is another executor's.
		return nil, &problem.Problem{Code: problem.CodeInvalid, Field: "fence", Detail: "fence is missing: send the fence number from the despatch"}
	}
	if fence != a.Fence {
		return nil, problem.New(problem.CodeConflict, "the fence is %d, not %d: this attempt belongs to another executor", a.Fence, fence)
	}
	e.Heard(tx.Now())
	return a, nil
}

// SessionFor finds the session of an attempt in progress for the executor that has it.
func SessionFor(svc *Service, caller identity.Caller, ref identity.UUID) (s *store.Session, err error) {
	svc.Engine.Decide(func(tx *engine.Tx) {
		var fence uint64 // who only reads need not say it
		if a := svc.state(tx).attempts[ref]; a != nil {
			fence = a.Fence
			for _, m := range a.members { // its other machines read the same inputs
				if e := svc.booking.Executors(tx)[m.Executor]; audit.Drives(caller, e.Owner, e.BuiltIn) {
					s = tx.Session(a.Session)
					return
				}
			}
		}
		var a *Attempt
		if a, err = svc.attemptFor(tx, caller, ref, fence); err == nil {
			s = tx.Session(a.Session)
		}
	})
	if errors.Is(err, errEnded) {
		return nil, problem.Missing("attempt", ref)
	}
	return s, err
}

// attemptKept reads what is kept of an attempt for the executor that had it.
func (svc *Service) attemptKept(caller identity.Caller, ref identity.UUID) (store.AttemptRef, error) {
	var known bool
	var kept store.AttemptRef
	if err := svc.Store.View(func(tx *store.Tx) (err error) {
		kept, known, err = tx.Attempt(ref)
		return err
	}); err != nil {
		return store.AttemptRef{}, err
	}
	if !known {
		return store.AttemptRef{}, problem.Missing("attempt", ref)
	}
	if err := svc.mayDrive(caller, "attempt", ref, kept.Owner, kept.BuiltIn); err != nil {
		return store.AttemptRef{}, err
	}
	return kept, nil
}

// mayDrive refuses who isn't the program that registered an executor.
func (svc *Service) mayDrive(caller identity.Caller, kind string, id identity.UUID, owner string, builtIn bool) error {
	if audit.Drives(caller, owner, builtIn) {
		return nil
	}
	return svc.audit.Refuse(audit.Event{Caller: caller, Action: audit.ActionDrive, Object: audit.Object(kind, id), Rule: audit.RuleOwner}, problem.Missing(kind, id))
}

// mayRegister: executors are programs with a role of their own, and some are part of
// this node.
func (svc *Service) mayRegister(caller identity.Caller) (builtIn bool, err error) {
	if builtIn = caller.Has(identity.RoleBuiltIn); builtIn || caller.Has(identity.RoleExecutor) {
		return builtIn, nil
	}
	return false, svc.audit.RefuseRole(caller, audit.Event{Action: audit.ActionRegister, Object: "executor:new"}, identity.RoleExecutor)
}

// lists reports whether a list shows the caller an executor.
func lists(caller identity.Caller, e *booking.Executor) bool {
	return caller.SeesAll() || audit.Drives(caller, e.Owner, e.BuiltIn)
}

// memberFor finds a member in progress for its executor; nil if the ref is no member's.
func (svc *Service) memberFor(tx *engine.Tx, caller identity.Caller, ref identity.UUID, fence uint64) (*member, error) {
	m := svc.state(tx).members[ref]
	if m == nil {
		return nil, nil
	}
	e := svc.booking.Executors(tx)[m.Executor]
	if err := svc.mayDrive(caller, "attempt", ref, e.Owner, e.BuiltIn); err != nil {
		return nil, err
	}
	if fence != m.attempt.Fence {
		return nil, problem.New(problem.CodeConflict, "the fence is %d, not %d", m.attempt.Fence, fence)
	}
	e.Heard(tx.Now())
	return m, nil
}
