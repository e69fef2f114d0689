package sessions

import (
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"starling/api/ivoa"
	"starling/federation/backoff"
	"starling/federation/fanout"
	"starling/federation/identity"
	"starling/node/problem"
	"starling/node/site"
	"starling/node/store"
	"starling/node/verdict"
)

// updateTimeout bounds the change of a session at another node, including the wait for a move to end.
const updateTimeout = 5 * fanout.Patience

// UpdateAnywhere changes a session at whichever node has it, and waits for one that is between two nodes. An update that
// doesn't fit the session is a conflict.
func (svc *Service) UpdateAnywhere(ctx context.Context, caller identity.Caller, id identity.UUID, update ivoa.Update) error {
	ctx, cancel := context.WithTimeout(ctx, updateTimeout)
	defer cancel()
	var last error
	for {
		moving, err := svc.tryUpdate(ctx, caller, id, update)
		if err != nil && last != nil && ctx.Err() != nil { // a try that was cut short knows less
			return last
		}
		if last = err; !moving || !backoff.Sleep(ctx, absentPoll) {
			return err
		}
	}
}

func (svc *Service) tryUpdate(ctx context.Context, caller identity.Caller, id identity.UUID, update ivoa.Update) (moving bool, err error) {
	at := svc.Locate(ctx, id)
	if at.Node == "" || at.Node == svc.Name || at.Lost {
		_, err := svc.Update(ctx, caller, id, update, "")
		return !at.Lost && problem.Is(err, problem.CodeUnavailable), err
	}
	answer, refused, err := svc.Network.Update(ctx, caller, at.Node, id, update)
	if err != nil {
		fault, is := errors.AsType[*fanout.Fault](err)
		return is && (fault.Status == http.StatusServiceUnavailable || fault.Status == http.StatusLoopDetected), fmt.Errorf("%s: %w", at.Node, err)
	}
	if refused {
		return false, refusalIn(answer, at.Node)
	}
	return false, nil
}

// refusalIn returns why a peer has refused an update, from the session with which it has answered.
func refusalIn(s *ivoa.Session, node identity.NodeName) error {
	refusal := problem.New(problem.CodeConflict, "%s: %s", node, lastWord(s))
	statesHours := func(m ivoa.Message) bool { return m.Values["cause"] == string(verdict.Hours) && m.Text == lastWord(s) }
	if s.Meta != nil && slices.ContainsFunc(s.Meta.Messages, statesHours) || lastWord(s) == timeBoundRefusal { // release 0.6 states no cause
		refusal.Verdict = verdict.Because(verdict.Hours, refusal.Detail)
	}
	return refusal
}

// RequestAnywhere returns the request of a session of the caller's, whichever node has it.
func (svc *Service) RequestAnywhere(ctx context.Context, caller identity.Caller, id identity.UUID) (*ivoa.ExecutionRequest, error) {
	sub, err := svc.submissionAnywhere(ctx, caller, id)
	if err != nil {
		if copied, failed := svc.copyOfSubmission(ctx, caller, id); failed == nil {
			sub, err = copied, nil
		}
	}
	if err != nil {
		return nil, err
	}
	return site.DecodeRequest(&store.OfferSet{ID: id, Request: sub.Request})
}

func (svc *Service) submissionAnywhere(ctx context.Context, caller identity.Caller, id identity.UUID) (*Submission, error) {
	at := svc.Locate(ctx, id)
	if at.Node == "" || at.Node == svc.Name || at.Lost {
		return svc.Submission(ctx, caller, id)
	}
	return svc.submissionAt(ctx, caller, at.Node, id, false)
}

// copyOfSubmission asks the node that keeps the second copy of an ended session's request, which may be this one.
func (svc *Service) copyOfSubmission(ctx context.Context, caller identity.Caller, id identity.UUID) (*Submission, error) {
	if keeper := svc.RequestKeeper(ctx, id); keeper != "" {
		return svc.submissionAt(ctx, caller, keeper, id, true)
	}
	return svc.Submission(ctx, caller, id)
}

func (svc *Service) submissionAt(ctx context.Context, caller identity.Caller, node identity.NodeName, id identity.UUID, copied bool) (*Submission, error) {
	ctx, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()
	answer, err := svc.Network.Submission(ctx, caller, node, id, copied)
	if err != nil {
		return nil, problem.New(problem.CodeUnavailable, "%s can't show the request of job %s: %v", node, id, err)
	}
	sub := new(Submission)
	return sub, json.Unmarshal(answer, sub)
}
