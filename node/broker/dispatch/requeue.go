package dispatch

import (
	"context"
	"fmt"
	"slices"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/federation/text"
	"starling/node/billing"
	"starling/node/engine"
	"starling/node/store"
	"starling/scheduling"
)

// A session with the option Requeue gets another attempt when it reaches its time limit or asks for one. The attempt
// that has ended is charged, and the session keeps its hold for the next.

// maxRequeues stops a program that writes a checkpoint each time and never finishes.
const maxRequeues = 100

func mayRequeue(s *store.Session) bool {
	return s.Requeue && !s.NoRestart && !store.Terminal(s.Phase)
}

// limits bound what all attempts of a session may cost.
type limits struct {
	funds billing.Funds
	costs []*ivoa.FloatCost // those of the request that have a maximum
}

// limitsFor reads them, which a transaction can't wait for. They are nil unless the completion may lead to a requeue.
func (svc *Service) limitsFor(ctx context.Context, caller identity.Caller, ref identity.UUID, c despatch.Completion) (*limits, error) {
	if achieved(c) {
		return nil, nil
	}
	var s *store.Session
	svc.Engine.Decide(func(tx *engine.Tx) {
		if a, err := svc.attemptFor(tx, caller, ref, c.Fence); err == nil {
			s = tx.Session(a.Session)
		}
	})
	if s == nil || !mayRequeue(s) {
		return nil, nil
	}
	asked, err := svc.SubmittedRequestOf(s)
	if err != nil {
		return nil, err
	}
	l := new(limits)
	for _, cost := range asked.Costs {
		if cost, is := cost.(*ivoa.FloatCost); is && cost.Max != nil {
			l.costs = append(l.costs, cost)
		}
	}
	l.funds, err = svc.billing.FundsOf(ctx, s.Owners)
	return l, err
}

// requeue decides whether a session goes on after an attempt that ran for so long. If so it counts the attempt, and
// returns the reason for its user. If a limit forbids it, the user is told.
func (a *Attempt) requeue(tx *engine.Tx, s *store.Session, c despatch.Completion, ran scheduling.Span) (_ *store.Session, why string) {
	switch {
	case a.limits == nil || !mayRequeue(s) || wasPreempted(s):
		return s, ""
	case a.timedOut(c):
		why = "has reached its time limit"
	case c.ExitCode != nil && *c.ExitCode == despatch.ExitRequeue:
		why = "has asked to be requeued"
	default:
		return s, ""
	}
	soFar := requeuedAfter(s, ran)
	if obstacle := a.obstacle(tx, s, c, soFar); obstacle != "" {
		return tx.Change(s, func(s *store.Session) {
			store.Tell(s, tx.Now(), ivoa.LevelWarn, "it is not requeued: {reason}", "reason", obstacle)
		}), ""
	}
	return tx.Change(s, func(s *store.Session) {
		if s.Requeued = soFar; c.CheckpointChanged {
			s.Tries--
			why += ", and saved a checkpoint"
		}
	}), why
}

// requeuedAfter adds an attempt that ran for so long to the earlier ones.
func requeuedAfter(s *store.Session, ran scheduling.Span) store.Requeued {
	soFar := store.Requeued{Count: s.Requeued.Count + 1}
	for _, cost := range s.Costs {
		cost.Value = valueOf(s.Requeued.Costs, cost.Type) + cost.Value*float64(ran)/float64(max(s.Plan.Duration, 1))
		soFar.Costs = append(soFar.Costs, cost)
	}
	return soFar
}

// obstacle says why a session can't have another attempt after those so far; "" if it can. One that asks for it
// without a new checkpoint, or whose checkpoint the site couldn't save, has as many attempts as after a failure.
func (a *Attempt) obstacle(tx *engine.Tx, s *store.Session, c despatch.Completion, soFar store.Requeued) string {
	switch stuck := !c.CheckpointChanged && (a.timedOut(c) && c.CheckpointError == "" || !a.svc.triesLeft(s)); {
	case stuck && c.CheckpointError != "":
		return "the checkpoint was not saved: " + text.Line(c.CheckpointError, 1000)
	case stuck && !s.Attempt.Checkpoints:
		return "its executor keeps no checkpoint for it"
	case stuck:
		return "no new state has arrived from $STARLING_CHECKPOINT, so it would only repeat its work"
	case soFar.Count > maxRequeues:
		return fmt.Sprintf("it was requeued %d times already; ask for more time", maxRequeues)
	}
	for _, limit := range a.limits.costs {
		if total := valueOf(soFar.Costs, limit.Type) + valueOf(s.Costs, limit.Type); total > *limit.Max {
			return fmt.Sprintf("with another attempt it could cost %.4g, and its maximum is %.4g", total, *limit.Max)
		}
	}
	if short := a.svc.billing.ShortOfRepeat(tx, a.limits.funds, s); short != nil {
		return short.Refusal(tx.Now()).Detail
	}
	return ""
}

func valueOf(costs []store.Amount, kind string) float64 {
	if i := slices.IndexFunc(costs, func(c store.Amount) bool { return c.Type == kind }); i >= 0 {
		return costs[i].Value
	}
	return 0
}
