package sessions

import (
	"context"
	"net"
	"strings"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/audit"
	"starling/node/broker/dispatch"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/store"
)

// OpenShell connects a job's owner to its executor, which runs a command in the job for her. That
// is in the audit trail before the executor hears of it. stopped is closed when the job is stopped
// or has ended. The caller closes the connection.
func (svc *Service) OpenShell(ctx context.Context, caller identity.Caller, id identity.UUID) (executor net.Conn, stopped <-chan struct{}, err error) {
	var attempt *dispatch.Attempt
	err = svc.decided(ctx, caller, toOpenShell, id, func(tx *engine.Tx, s *store.Session) error {
		did := audit.Event{Caller: caller, Action: audit.ActionShell, Object: audit.Object("session", s.ID), Rule: audit.RuleOwner}
		if err := svc.mayOpenShell(did, s); err != nil {
			return err
		}
		attempt = svc.dispatch.Attempts(tx)[s.Attempt.Ref]
		if err := checkRunning(s, attempt); err != nil {
			return err
		}
		if e := svc.booking.Executors(tx)[attempt.Executor]; e == nil || !e.Registration.Shells {
			return problem.New(problem.CodeConflict, "the executor that runs job %s at %s can't open a shell; `starling logs` shows the job's output", s.ID, svc.Name)
		}
		tx.Record(svc.audit.Allowed(did))
		return nil
	})
	if err != nil {
		return nil, nil, err
	}
	var pending *dispatch.PendingShell
	svc.Engine.Decide(func(*engine.Tx) { pending = attempt.RequestShell() })
	executor, err = pending.Await(ctx)
	return executor, attempt.Stopped, err
}

// checkRunning says why there is no program of a job in which to open a shell; nil if there is.
func checkRunning(s *store.Session, a *dispatch.Attempt) error {
	switch {
	case store.Terminal(s.Phase):
		return problem.New(problem.CodeGone, "job %s has ended (%s); `starling logs` and `starling files` show what it produced", s.ID, strings.ToLower(string(s.Phase)))
	case s.Array != nil:
		return problem.New(problem.CodeConflict, "job %s is an array; name one of its runs: %[1]s_INDEX", s.ID)
	case s.Kind == ivoa.KindWorkflow:
		return problem.New(problem.CodeConflict, "job %s is a workflow; name one of its running steps", s.ID)
	case s.Remote != nil:
		return problem.New(problem.CodeConflict, "job %s runs at a third-party broker, which can't open a shell", s.ID)
	case s.In(store.StageOffered):
		return problem.New(problem.CodeConflict, "%s is an offer; accept it first", s.ID)
	case store.ProgramEnded(s) || a != nil && a.Stop != nil:
		return problem.New(problem.CodeGone, "job %s is ending, and accepts no more shells", s.ID)
	case s.Phase != ivoa.SessionRunning || a == nil:
		return problem.New(problem.CodeConflict, "job %s isn't running yet (%s); `starling watch` shows when it starts", s.ID, strings.ToLower(string(s.Phase)))
	}
	return nil
}
