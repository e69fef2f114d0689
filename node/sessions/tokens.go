package sessions

import (
	"context"
	"errors"
	"time"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/federation/tracing"
	"starling/node/credentials"
	"starling/node/offers"
	"starling/node/problem"
	"starling/node/store"
)

// Acceptance is what comes with the acceptance of an offer.
type Acceptance struct {
	key    string    // the Idempotency-Key, or ""
	sealed []byte    // the tokens for the session's data; nil: none
	until  time.Time // when the first of them ends that can't be renewed; zero: none does
	// services are the tokens for the services that are to bring data; nil: none.
	services []byte
}

// acquire gets what the acceptance of an offer takes, before it is decided: an
// issuer may be slow to answer. Of anything that decide will refuse it leaves the
// refusal to that.
func (svc *Service) acquire(ctx context.Context, caller identity.Caller, id identity.UUID, phase ivoa.SessionPhase, key string) (Acceptance, error) {
	a := Acceptance{key: key}
	if phase != ivoa.SessionAccepted || svc.Credentials == nil {
		return a, nil
	}
	s, err := svc.latest(caller, toAccept, id)
	if err != nil || s.Phase != ivoa.SessionOffered || svc.Now() >= s.Expires {
		return a, nil
	}
	if needs := offers.ServicesOf(svc.offers, s.Staging); len(needs) > 0 {
		if a.services, _, err = svc.Credentials.Acquire(ctx, s.ID, caller, needs); err != nil {
			return a, lacksToken(err)
		}
	}
	if !store.WantsToken(s) && !s.Lent {
		return a, nil
	}
	needs, err := svc.needs(caller, s)
	if err != nil || len(needs) == 0 {
		return a, err
	}
	ctx, span := tracing.Start(ctx, "get tokens")
	defer span.End()
	a.sealed, a.until, err = svc.Credentials.Acquire(ctx, s.ID, caller, needs)
	span.FailWith(err)
	return a, lacksToken(err)
}

// needs are the tokens that a session takes, to read its data and to send its results.
func (svc *Service) needs(caller identity.Caller, s *store.Session) (needs []credentials.Need, err error) {
	if store.WantsToken(s) {
		if err := mayLend(caller, s); err != nil {
			return nil, err
		}
		request, err := svc.RequestOf(s)
		if err != nil {
			return nil, err
		}
		if needs, err = svc.Credentials.Needs(append(offers.Locations(request, s.Staging), store.RunTokens(s)...)); err != nil {
			return nil, problem.New(problem.CodeConflict, "%v; ask again", err)
		}
	}
	if !s.Lent {
		return needs, nil
	}
	more, err := svc.needsToSend(caller, s)
	return append(needs, more...), err
}

// lacksToken tells the user why there is no token for her data.
func lacksToken(err error) error {
	var failure *credentials.Error
	if !errors.As(err, &failure) {
		return err
	}
	if failure.Passing() {
		return &problem.Problem{Code: problem.CodeUnavailable, Detail: failure.Error() + ". The offer still stands; try again", RetryAfter: 10 * time.Second}
	}
	return problem.New(problem.CodeConflict, "%v", failure)
}

// lasts refuses to accept an offer whose data can't be read by then.
func (a Acceptance) lasts(s *store.Session, plan store.Plan) error {
	if !store.WantsToken(s) {
		return nil
	}
	reads := plan.RunStart().Time()
	switch {
	case a.sealed == nil:
		return problem.New(problem.CodeConflict, "the data of session %s need a token, and this site no longer gets tokens; ask again for new offers", s.ID)
	case !a.until.IsZero() && a.until.Before(reads):
		return problem.New(problem.CodeConflict, "the data need a token until %s; the one that your issuer gives ends at %s, and can't be renewed. Accept an offer that begins earlier, or ask for one",
			ivoa.FormatInstant(reads), ivoa.FormatInstant(a.until))
	}
	return nil
}
