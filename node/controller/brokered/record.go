package brokered

import (
	"cmp"
	"fmt"

	"starling/accounting"
	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/text"
	"starling/node/audit"
	"starling/node/engine"
	"starling/node/store"
)

// maxName is how much of a session's name is recorded, in bytes.
const maxName = 200

// The failure codes of the despatch protocol that fit a broker's.
const (
	codeCancelled = 601
	codeFailed    = 607 // where it reports no exit status
)

// open records a session's one attempt, when the broker has begun with it. What the broker
// tries again is its own business.
func (svc *Service) open(tx *engine.Tx, s *store.Session) *store.Session {
	now, ref := tx.Now(), svc.Mint.New(tx.Now())
	s = change(tx, s, func(s *store.Session) { s.Attempt = store.Attempt{Ref: ref, Number: 1, Started: now} })
	tx.Store(func(disk *store.Tx) error {
		for _, role := range outputRoles() {
			if err := disk.PutFile(ref, despatch.File{Name: role, Role: role}); err != nil {
				return err
			}
		}
		return disk.PutAttempt(ref, store.AttemptRef{Session: s.ID})
	})
	tx.Record(accounting.OpenAttempt{
		Ref: accounting.Ref(ref.String()), Session: accounting.SessionID(s.ID.String()), Attempt: 1, Epoch: s.Custody.Epoch,
		Node: accounting.NodeName(svc.Name), Executor: accounting.ExecutorID(s.Remote.Reporter()), ExecutorName: s.Remote.Reporter(),
		Owners: audit.OwnersOf(s), Period: svc.billing.Period(s), Time: accounting.Instant(now), Trace: accounting.Trace(s.Accepted),
		Name: text.Line(s.Name, maxName), Size: accounting.Size{Cores: s.Plan.Cores, Memory: s.Plan.Memory, GPUs: s.Plan.GPUs},
	}, accounting.AddNote{
		Ref: accounting.Ref(ref.String()), Key: "reported", Time: accounting.Instant(now),
		Text: fmt.Sprintf("reported by the broker %s, as its session %s; %s took no measurements of its own", s.Remote.Broker, s.Remote.ID, svc.Name),
	})
	return s
}

// settle charges a session that has just ended, or gives its hold back if it never began.
func (svc *Service) settle(tx *engine.Tx, s *store.Session) {
	now := tx.Now()
	if s.Attempt.Ref.IsZero() {
		tx.Record(svc.billing.VoidHold(s, now)...)
		return
	}
	ended := max(cmp.Or(s.Remote.Ended, s.Remote.SilentSince, now), s.Attempt.Running)
	began := cmp.Or(s.Attempt.Running, ended)
	ran := min(ended.Sub(began), s.Plan.Duration)
	c := accounting.CompleteAttempt{
		Ref: accounting.Ref(s.Attempt.Ref.String()), Started: accounting.Instant(began), Time: accounting.Instant(ended), Recorded: accounting.Instant(now),
		Outcome: accounting.Completed, ExitCode: s.ExitCode, Resources: svc.billing.WithFootprint(s, nil, ran),
		Hold: store.HoldOf(s), Basis: svc.billing.Basis(tx, s, began, ended),
	}
	charge := svc.billing.Charge(tx, s, &c, nil)
	if s.Phase != ivoa.SessionCompleted {
		c.Outcome, c.Failure = accounting.Failed, &accounting.Failure{Code: codeFailed, Message: text.Line(s.Messages[len(s.Messages)-1].Text, accounting.MaxText)}
	}
	switch {
	case s.Phase == ivoa.SessionCancelled:
		c.Outcome, c.Failure.Code = accounting.Abandoned, codeCancelled
	case s.Phase == ivoa.SessionFailed && s.ExitCode != nil && *s.ExitCode != 0:
		c.Failure.Code = *s.ExitCode
	}
	tx.Record(append(charge.Notes, c)...)
	tx.Record(charge.Discounts...)
	change(tx, s, func(s *store.Session) {
		s.Attempt.Ended, s.Remote.Ended = true, ended
		s.Spent = charge.Spent
	})
}
