package arrays

import (
	"context"
	"slices"
	"strings"
	"time"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/credentials"
	"starling/node/offers"
	"starling/node/problem"
	"starling/node/request"
	"starling/node/sessions"
	"starling/node/store"
)

// acquire gets the tokens that all runs of an array need, while their user is there; nil: they need none.
// First is the inquiry for the first run, and others are the locations that only some runs read. The directories
// for results in the array's request lie above those of each run.
func (svc *Service) acquire(ctx context.Context, caller identity.Caller, s *store.Session, asked *ivoa.ExecutionRequest, first *offers.Inquiry, others []string) ([]byte, error) {
	if svc.Credentials == nil || len(first.Objections) > 0 {
		return nil, nil
	}
	needs := slices.DeleteFunc(svc.Credentials.ServiceNeeds(svc.Catalogues.Services(asked.Data)), func(n credentials.Need) bool {
		return svc.Credentials.Missing(caller, n) != nil // the first run does without that catalogue
	})
	if slices.Contains(first.DataKinds, despatch.KindDataToken) {
		toRead, err := offers.NeedsToRead(svc.Node, first.Request, first.Staging)
		if err != nil {
			return nil, problem.New(problem.CodeConflict, "%v", err)
		}
		needs = append(needs, toRead...)
	}
	if more, err := svc.Credentials.Needs(others); err == nil { // else those runs are refused, and say why
		for _, n := range more {
			if n.Optional = true; svc.Credentials.Missing(caller, n) == nil {
				needs = append(needs, n)
			}
		}
	}
	if first.Lent {
		toSend, err := offers.NeedsToSend(svc.Node, aboveTargets(asked))
		if err != nil {
			return nil, problem.New(problem.CodeConflict, "%v", err)
		}
		needs = append(needs, toSend...)
	}
	if len(needs) == 0 {
		return nil, nil
	}
	needs = svc.Credentials.WithReplicas(credentials.Merged(needs), request.ReplicaLocations(first.Request))
	sealed, until, err := svc.Credentials.Acquire(ctx, s.ID, caller, needs)
	if err != nil {
		return nil, sessions.LacksToken(err)
	}
	s.TokensOf = s.ID
	if s.Custody.Kept && s.Custody.Fixed == "" {
		s.Custody.Fixed = "its runs need a token of their user's, which only " + string(svc.Name) + " has"
	}
	svc.warnOfEnd(s, until)
	return sealed, nil
}

// aboveTargets returns a request in which each location for results that has placeholders is the directory above them.
func aboveTargets(asked *ivoa.ExecutionRequest) *ivoa.ExecutionRequest {
	above := ivoa.Clone(asked)
	for i, written := range request.Written(above) {
		if d := above.Data[i]; written && varies(d, Wanted(asked).Each != nil) {
			address, _ := addressOf(d)
			fixed, _, _ := strings.Cut(*address, "{")
			*address = fixed[:strings.LastIndexByte(fixed, '/')+1]
		}
	}
	return above
}

func (svc *Service) warnOfEnd(s *store.Session, until time.Time) {
	if !until.IsZero() {
		s.Messages = append(s.Messages, ivoa.NewMessage(svc.Now().Time(), ivoa.LevelWarn, offers.MessageToken,
			"the runs need a token that ends at {end} and can't be renewed: none can begin or send results after that. Log in with the scope offline_access to get one that can",
			"end", ivoa.FormatInstant(until)))
	}
}

// ownerOf is the caller on whose behalf the runs of an array are asked for.
func (svc *Service) ownerOf(ctx context.Context, s *store.Session) (identity.Caller, error) {
	caller := s.Array.For.Caller()
	caller.Trace, caller.Span = s.Accepted, s.Span
	if s.TokensOf.IsZero() {
		return caller, nil
	}
	tokens, err := svc.dispatch.Tokens(ctx, s)
	caller.Loan = credentials.Loan{Tokens: tokens, Array: s.ID}
	return caller, err
}

// readFor is how long a look-up may take for which other nodes are told that a user is who she was.
const readFor = 5 * time.Minute

// reader is the owner of an array for look-ups at other nodes: how the jobs that it waits for have ended, and where
// its inputs are. Her login may have ended by the time that they are needed. No run is asked for in this way.
func (svc *Service) reader(owner identity.Caller) identity.Caller {
	if until := svc.Now().Time().Add(readFor); !owner.Subject.Expires.IsZero() && owner.Subject.Expires.Before(until) {
		owner.Subject.Expires = until
	}
	return owner
}
