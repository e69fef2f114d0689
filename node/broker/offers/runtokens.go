package offers

import (
	"errors"
	"slices"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/booking"
	"starling/node/broker/request"
	"starling/node/credentials"
	"starling/node/engine"
)

// Some executors run programs at a service as their users, and want a token for there. A question
// of somebody who can lend one has that among its needs, which all other executors meet, too.

// lendTokens finds out for which services the user of a question can lend a token.
func (q *Inquiry) lendTokens(tx *engine.Tx, caller identity.Caller) {
	for _, e := range q.svc.booking.Executors(tx) {
		for _, kind := range e.Registration.Kinds {
			service, is := despatch.RunTokenOf(kind)
			if !is || slices.Contains(q.DataKinds, kind) {
				continue
			}
			if err := lends(q.svc.Credentials, caller, service); err != nil {
				q.lacks = err
				continue
			}
			q.DataKinds = request.AddOnce(q.DataKinds, kind)
			q.tokenEnds = caller.Subject.Expires
		}
	}
}

// lends says, in words for the user, why she can't lend a token for a service; nil if she
// probably can.
func lends(tokens *credentials.Keeper, caller identity.Caller, service string) error {
	if tokens == nil {
		return errNoSource
	}
	needs, err := tokens.Needs([]string{service})
	switch {
	case err != nil:
		return err
	case len(needs) == 0:
		return errNoSource
	}
	return tokens.Missing(caller, needs[0])
}

var errNoSource = errors.New("this site doesn't know the token's issuer; its operator should check dataTokens")

// unlent says that an executor wants a token which the user can't lend; nil: it doesn't.
func (q *Inquiry) unlent(e *booking.Executor) *ivoa.Message {
	for _, kind := range e.Registration.Kinds {
		service, is := despatch.RunTokenOf(kind)
		if !is || slices.Contains(q.DataKinds, kind) || q.lacks == nil {
			continue
		}
		m := ivoa.NewMessage(q.svc.Now().Time(), ivoa.LevelError, MessageToken,
			"{site} runs programs at {service} under each user's own identity, which needs a token; {reason}", "site", string(q.svc.Name), "service", service, "reason", q.lacks.Error())
		return &m
	}
	return nil
}
