package dispatch

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/credentials"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/store"
)

// authorise puts the tokens that a session's data want into its sequence. It
// returns errWithheld where there are none, and the attempt has ended then.
func (svc *Service) authorise(ctx context.Context, s *store.Session, asked *ivoa.ExecutionRequest, sequence []despatch.Action) error {
	if !store.WantsToken(s) {
		return nil
	}
	tokens, err := svc.freshTokens(ctx, s)
	renewed := err == nil
	if renewed {
		err = Authorise(ctx, stagesIn(sequence), tokens, NewStorageTokens(svc.Credentials, svc.Catalogues, asked.Data))
	}
	var failure *credentials.Error
	if errors.As(err, &failure) {
		why := "couldn't start: " + failure.Error()
		if !failure.Passing() && !renewed {
			why += ". Log in and submit it again"
		}
		svc.withhold(s.Attempt.Ref, why, failure.Passing())
		return errWithheld
	}
	if err != nil {
		svc.giveUp(s.Attempt.Ref, "couldn't start: the tokens for its data couldn't be stored")
		return err
	}
	for _, action := range sequence {
		for _, service := range store.RunTokens(s) {
			if token := authorization(tokens.For(service)); token != nil && action.Run != nil {
				action.Run.Authorization = token
			}
		}
	}
	return nil
}

func stagesIn(sequence []despatch.Action) (stages []*despatch.Stage) {
	for _, action := range sequence {
		if action.Stage != nil {
			stages = append(stages, action.Stage)
		}
	}
	return stages
}

// checkRunTokens refuses an executor that wants users' tokens for a service where the site lets none
// run programs: such a token may open all that a user has there.
func (svc *Service) checkRunTokens(builtIn bool, kinds []string) error {
	for i, kind := range kinds {
		if service, is := despatch.RunTokenOf(kind); is && !builtIn && !svc.Credentials.ForPrograms(service) {
			return &problem.Problem{Code: problem.CodeInvalid, Field: fmt.Sprintf("/kinds/%d", i),
				Detail: fmt.Sprintf("this site doesn't give executors its users' tokens for %s; its operator can allow it with dataTokens[].programs", service)}
		}
	}
	return nil
}

// errWithheld says that a session isn't handed over: nobody has heard of its
// attempt.
var errWithheld = errors.New("the job is waiting for tokens, or has failed because it had none")

var errNoTokens = &credentials.Error{Cause: errors.New("the data need a token, but this site has none for the job")}

// Tokens gets those that were lent for a session, if any were.
func (svc *Service) Tokens(ctx context.Context, s *store.Session) (credentials.Tokens, error) {
	found, err := svc.freshTokens(ctx, s)
	if errors.Is(err, errNoTokens) {
		return found, nil
	}
	return found, err
}

// freshTokens gets the tokens for a session's data, one caller at a time: what
// renews them may be replaced each time. That is kept before anything else is done,
// and doesn't end with the executor's call.
func (svc *Service) freshTokens(ctx context.Context, s *store.Session) (tokens credentials.Tokens, err error) {
	if svc.Credentials == nil {
		return tokens, errNoTokens
	}
	holder := cmp.Or(s.TokensOf, s.ID)
	defer svc.claims.Claim("", "tokens of "+holder.String())() // nobody's idempotency key: users have names
	var sealed []byte
	if err := svc.Store.View(func(tx *store.Tx) error {
		sealed = tx.Credentials(holder)
		return nil
	}); err != nil {
		return tokens, err
	}
	if len(sealed) == 0 {
		return tokens, errNoTokens
	}
	tokens, replaced, err := svc.Credentials.Fresh(context.WithoutCancel(ctx), holder, sealed)
	if replaced == nil {
		return tokens, err
	}
	return tokens, errors.Join(svc.replaceTokens(ctx, holder, replaced), err)
}

// replaceTokens keeps what renews a session's tokens from now on, unless it has
// ended.
func (svc *Service) replaceTokens(ctx context.Context, id identity.UUID, sealed []byte) error {
	return svc.Engine.Do(ctx, func(tx *engine.Tx) error {
		if s := tx.Session(id); s != nil && (!store.Terminal(s.Phase) || s.Delivery != nil) {
			tx.Store(func(disk *store.Tx) error { return disk.PutCredentials(id, sealed) })
		}
		return nil
	})
}

// withhold ends an attempt that nobody has heard of, since there are no tokens for it.
func (svc *Service) withhold(ref identity.UUID, why string, passing bool) {
	svc.Engine.Decide(func(tx *engine.Tx) {
		if a := svc.state(tx).attempts[ref]; a != nil {
			again, pause := a.retryForToken(tx, passing)
			a.stall(tx, why, again, pause)
		}
	})
}
