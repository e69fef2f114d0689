package sessions

import (
	"context"
	"errors"
	"slices"
	"time"

	"starling/accounting"
	"starling/api/ivoa"
	"starling/federation/backoff"
	"starling/federation/fanout"
	"starling/federation/identity"
	"starling/federation/text"
	"starling/node/audit"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/site"
	"starling/node/store"
)

// closeAbsent cancels an absent session: at the node that it is moving to, or else in the record. A lost node stops it when it returns.
func (svc *Service) closeAbsent(ctx context.Context, caller identity.Caller, s *store.Session, phase ivoa.SessionPhase, key string) (*ivoa.Session, error) {
	switch {
	case phase == ivoa.SessionAccepted && key != "" && key == s.AcceptKey:
		return svc.asDecided(caller, s)
	case !store.MayRequest(s.Phase, phase):
		return nil, svc.withSession(ctx, caller, s.ID, problem.New(problem.CodeConflict, "a job that is %s can't become %s", s.Phase, phase))
	}
	reason := "cancelled by " + caller.User
	if caller.Reason != "" {
		reason += ": " + caller.Reason
	}
	c := accounting.CloseSession{Session: accounting.SessionID(s.ID.String()), Phase: string(phase), Reason: text.Line(reason, accounting.MaxNoteBytes)}
	if cancelled, err := svc.awaitCustodianOrWitness(ctx, caller, s.ID, c); cancelled != nil || err != nil {
		return cancelled, err
	}
	if err := svc.recordClose(ctx, caller, s, c); err != nil {
		return nil, err
	}
	switch closed, err := svc.find(s.ID); {
	case problem.Is(err, problem.CodeNotFound): // its node has acted on it already, or it had just ended there
		return nil, &problem.Problem{Code: problem.CodeUnavailable, RetryAfter: time.Second, Detail: "the job has just ended; ask again to see how it ended"}
	case err != nil:
		return nil, err
	case closed.Phase != phase && store.Terminal(closed.Phase): // its own end reached the log first
		return svc.closeAbsent(ctx, caller, closed, phase, key)
	case closed.Phase != phase && closed.Absent != nil: // the log has refused it
		return nil, errJustMoved()
	default:
		return svc.asDecided(caller, closed)
	}
}

func errJustMoved() error {
	return &problem.Problem{Code: problem.CodeUnavailable, RetryAfter: time.Second, Detail: "the job was not cancelled: it has just moved, or its site is back; try again"}
}

// witnessTimeout is how long a cancel waits for a second site to find the job's site silent. That takes about 3 s.
const witnessTimeout = 6 * time.Second

// awaitCustodianOrWitness returns the session once its node has cancelled it, or nil once this node may close it.
func (svc *Service) awaitCustodianOrWitness(ctx context.Context, caller identity.Caller, id identity.UUID, c accounting.CloseSession) (*ivoa.Session, error) {
	soon, cancel := context.WithTimeout(ctx, witnessTimeout)
	defer cancel()
	for {
		k, err := svc.Kept(ctx, id)
		if k == nil {
			return nil, err
		}
		if slices.Contains(caller.Via, identity.NodeName(k.Custodian())) { // which hadn't heard of the move, and can't be called back
			return nil, errJustMoved()
		}
		if cancelled := svc.cancelAt(soon, caller, identity.NodeName(k.Custodian()), id); cancelled != nil {
			return cancelled, nil
		}
		if err := svc.MaySend(ctx, c); !errors.Is(err, accounting.ErrForbidden) {
			return nil, err
		}
		if !backoff.Sleep(soon, absentPoll) {
			return nil, &problem.Problem{Code: problem.CodeUnavailable, RetryAfter: 5 * time.Second, Detail: string(k.Custodian()) +
				" hasn't confirmed the cancellation, and no second site has reported it unreachable; try again, here or at another node"}
		}
	}
}

// cancelAt returns nil unless a living node has cancelled a session. It may have arrived at this one meanwhile.
func (svc *Service) cancelAt(ctx context.Context, caller identity.Caller, node identity.NodeName, id identity.UUID) *ivoa.Session {
	arrived := false
	if svc.Engine.Decide(func(tx *engine.Tx) { arrived = ownLive(tx, id) != nil }); arrived {
		cancelled, _ := svc.Update(ctx, caller, id, ivoa.SetPhase(ivoa.SessionCancelled), "")
		return cancelled
	}
	if node == svc.Name || !svc.Peer(node).Alive || len(caller.Via) > 1 { // nodes whose records differ would pass it back and forth
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, fanout.Patience)
	defer cancel()
	cancelled, refused, err := svc.Network.Cancel(ctx, caller, node, id)
	if err != nil || refused {
		return nil
	}
	return cancelled
}

// recordClose sends a CloseSession, and waits until the log has judged it.
func (svc *Service) recordClose(ctx context.Context, caller identity.Caller, s *store.Session, c accounting.CloseSession) error {
	if err := svc.Engine.Do(ctx, func(tx *engine.Tx) error {
		c.Time = accounting.Instant(tx.Now())
		tx.Record(c, svc.audit.Allowed(audit.Event{
			Caller: caller, Action: toCancel.action, Object: audit.Object("session", s.ID), Rule: audit.RuleOf(caller, string(s.Owners.User.ID), true),
		}))
		return nil
	}); err != nil {
		return err
	}
	soon, cancel := context.WithTimeout(ctx, site.RecordPatience)
	defer cancel()
	if svc.Barrier(soon) != nil {
		return &problem.Problem{Code: problem.CodeUnavailable, RetryAfter: 5 * time.Second,
			Detail: "the cancellation is stored at " + string(svc.Name) + ", which can't reach a majority of the sites; cancel again if the job's site comes back before that majority does"}
	}
	return nil
}
