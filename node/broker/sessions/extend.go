package sessions

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/federation/text"
	"starling/node/audit"
	"starling/node/billing"
	"starling/node/broker/dispatch"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/store"
	"starling/scheduling"
)

// extends reports whether an update is about how long a session may run.
func extends(update ivoa.Update) bool {
	return strings.TrimPrefix(update.UpdatePath(), "/") == strings.TrimPrefix(ivoa.PathDuration, "/")
}

// extend gives a session more time, also one that runs. The update has the whole of it, so that the
// same update again changes nothing.
func extend(ctx context.Context, svc *Service, caller identity.Caller, id identity.UUID, update ivoa.Update) (*ivoa.Session, error) {
	u, ok := update.(*ivoa.StringValueUpdate)
	if !ok {
		return nil, &problem.Problem{Code: problem.CodeInvalid, Field: "/kind", Detail: "to change the duration, use an update of kind " + ivoa.KindStringValueUpdate}
	}
	length, err := ivoa.ParseDuration(u.Value)
	if err != nil {
		return nil, &problem.Problem{Code: problem.CodeInvalid, Field: "/value", Detail: err.Error()}
	}
	if err := svc.Engine.Writable(); err != nil {
		return nil, err
	}
	s, err := svc.latest(caller, toExtend, id)
	if err != nil {
		return nil, err
	}
	admitted, err := admitAgain(caller, s)
	if err != nil {
		return nil, err
	}
	did := audit.Event{Caller: caller, Action: toExtend.action, Object: audit.Object("session", id), Rule: audit.RuleOf(caller, string(s.Owners.User.ID), true)}
	extended, err := svc.amend(ctx, s, amendment{Amendment: store.Extension(scheduling.SpanOf(length)), did: did, admitted: admitted})
	if err != nil {
		return nil, svc.withSession(ctx, caller, id, err)
	}
	return svc.asDecided(caller, svc.Current(extended))
}

// needsConsent is the error of commitInPlace for a limit to which the job's batch system has yet to agree.
type needsConsent struct {
	attempt *dispatch.Attempt
	limit   time.Duration
}

func (needsConsent) Error() string { return "the batch system hasn't agreed yet" }

// withConsent runs a transaction that calls commitInPlace, and again when the batch system has agreed.
func (svc *Service) withConsent(ctx context.Context, s *store.Session, commit func(billing.Funds) error) error {
	err := svc.billing.Funded(ctx, s.Owners, commit)
	needs, is := errors.AsType[needsConsent](err)
	if !is {
		return err
	}
	if err := needs.attempt.AskConsent(ctx, s.Plan.Duration, needs.limit); err != nil {
		return err
	}
	if err = svc.billing.Funded(ctx, s.Owners, commit); errors.As(err, &needs) {
		return errJustChanged()
	}
	return err
}

// mostAdded bounds how often one session is extended: each time has a hold of its own.
const mostAdded = 20

// mayGrow says why a session can't have more time, whatever there is room for; nil: it can.
func mayGrow(tx *engine.Tx, s *store.Session, a *dispatch.Attempt, limit scheduling.Span) error {
	switch {
	case s.In(store.StageOffered):
		return problem.New(problem.CodeConflict, "an offer can't be extended; ask for offers with a longer time limit")
	case !tx.Session(s.ID).In(store.Active):
		return problem.New(problem.CodeConflict, "the job has ended, and can't be extended")
	case s.In(store.StageRemote):
		return problem.New(problem.CodeConflict, "the job runs at the broker %s, and the IVOA API can't extend it", s.Remote.Broker)
	case s.Array != nil || store.Repeats(s):
		return problem.New(problem.CodeConflict, "a job that is run several times can't be extended; of an array, extend one run, or use starling change --for")
	case len(s.Added) >= mostAdded:
		return problem.New(problem.CodeConflict, "the job has been extended %d times, which is the maximum", mostAdded)
	case !s.In(store.Waiting | store.StageDeferred):
		if err := a.MayLengthen(tx, s); err != nil {
			return err
		}
	}
	if limit < s.Plan.Duration {
		return problem.New(problem.CodeConflict, "the job's time limit is %s, and can only be raised", text.Duration(s.Plan.Duration.Duration()))
	}
	return nil
}

// tellLimitRaised says that an extension has passed the job's cost limit.
func tellLimitRaised(s *store.Session, now scheduling.Instant) {
	var limits []string
	for _, q := range s.Terms.Room(store.Spent{}) {
		limits = append(limits, fmt.Sprintf("%s %s", q.Amount.Format(q.Unit), q.Unit))
	}
	s.Messages = store.RestateMessage(s.Messages, ivoa.NewMessage(now.Time(), ivoa.LevelWarn, ivoa.MessageLimitRaised,
		"the extension has raised the job's cost limit to {limit}", "limit", strings.Join(limits, " and ")))
}
