package sessions

import (
	"context"
	"time"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/audit"
	"starling/node/broker/offers"
	"starling/node/credentials"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/store"
)

// SendResults has the results of a session sent at once that have not arrived: also of one that has
// ended since they were refused. It stays as it is then, whatever becomes of them.
func (svc *Service) SendResults(ctx context.Context, caller identity.Caller, id identity.UUID) (*ivoa.Session, error) {
	if err := svc.Engine.Writable(); err != nil {
		return nil, err
	}
	s, err := svc.latest(caller, toSend, id)
	if err != nil {
		return nil, err
	}
	if err := svc.resultsLost(s); err != nil {
		return nil, err
	}
	if err := unsendable(s); err != nil {
		return nil, err
	}
	sealed, renewBy, err := svc.tokensToSend(ctx, caller, s)
	if err != nil {
		return nil, err
	}
	var sending *store.Session
	err = svc.decided(ctx, caller, toSend, id, func(tx *engine.Tx, s *store.Session) error {
		if err := unsendable(s); err != nil {
			return err
		}
		now := tx.Now()
		did := audit.Event{Caller: caller, Action: toSend.action, Object: audit.Object("session", s.ID), Rule: audit.RuleOf(caller, string(s.Owners.User.ID), true)}
		tx.Record(svc.audit.Allowed(did))
		again := s.Delivery == nil
		sending = tx.Change(s, func(s *store.Session) {
			if sealed != nil {
				s.Lent, s.TokensOf, s.RenewTokensBy = true, identity.UUID{}, renewBy
			}
			if !again {
				d := *s.Delivery
				s.Delivery, d.Next = &d, min(d.Next, now)
				return
			}
			s.Delivery, s.Unsent = s.Unsent.Resume(svc.Mint.New(now), now), nil
			store.Tell(s, now, ivoa.LevelInfo, "{user} asked to send the results again", "user", caller.User)
		})
		if again {
			tx.Record(svc.billing.HoldResults(sending, now))
		}
		if sealed != nil {
			tx.Store(func(disk *store.Tx) error { return disk.PutCredentials(s.ID, sealed) })
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return svc.asDecided(caller, sending)
}

// unsendable says why there is nothing to send of a session.
func unsendable(s *store.Session) error {
	switch {
	case s.Delivery != nil || s.Unsent != nil:
		return resultsDeleted(s)
	case s.Results == 0:
		return problem.New(problem.CodeConflict, "the request doesn't say where to send results; `starling files %s` lists them", s.ID)
	case !store.Terminal(s.Phase):
		return problem.New(problem.CodeConflict, "the job is %s: its results are sent when its programs have ended", s.Phase)
	case s.Phase == ivoa.SessionCompleted:
		return problem.New(problem.CodeConflict, "all results have arrived")
	}
	return problem.New(problem.CodeConflict, "the job is %s, and has no results to send; `starling files %s` lists what it wrote", s.Phase, s.ID)
}

// tokensToSend gets the tokens that it takes to send a session's results; nil: none, or there are some
// already.
func (svc *Service) tokensToSend(ctx context.Context, caller identity.Caller, s *store.Session) (sealed []byte, renewBy time.Time, err error) {
	if svc.Credentials == nil {
		return nil, renewBy, nil
	}
	needs, err := svc.needsToSend(caller, s)
	if err != nil || len(needs) == 0 {
		return nil, renewBy, err
	}
	sealed, life, err := svc.Credentials.Acquire(ctx, s.ID, caller, needs)
	return sealed, life.RenewBy, LacksToken(err)
}

// needsToSend are the tokens that sending takes, none where somebody else than the owner asks for
// what goes without.
func (svc *Service) needsToSend(caller identity.Caller, s *store.Session) ([]credentials.Need, error) {
	request, err := svc.RequestOf(s)
	if err != nil {
		return nil, err
	}
	needs, err := offers.NeedsToSend(svc.Node, request)
	if err != nil {
		return nil, problem.New(problem.CodeConflict, "%v", err)
	}
	if len(needs) > 0 {
		return needs, mayLend(caller, s)
	}
	return nil, nil
}
