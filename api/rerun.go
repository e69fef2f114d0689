package api

import (
	"context"
	"encoding/json/v2"
	"errors"
	"net/http"

	"starling/api/internal/web"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/admission"
	"starling/node/broker/sessions"
	"starling/node/problem"
)

// Rerunner submits sessions again.
type Rerunner interface {
	Submission(ctx context.Context, caller identity.Caller, id identity.UUID) (*sessions.Submission, error)
	Rerun(ctx context.Context, caller identity.Caller, id identity.UUID, sub *sessions.Submission, again admission.Again, key string) (*ivoa.Session, error)
}

// submission answers GET /sessions/{uuid}/submission.
func (s *Server) submission(v *web.Context) error {
	if err := v.OnlyJSON(); err != nil {
		return err
	}
	id, err := v.Uuid("uuid")
	if err != nil {
		return err
	}
	sub, err := s.Broker.Submission(v.Request().Context(), v.Caller, id)
	if err != nil {
		return err
	}
	return v.AnswerJSON(http.StatusOK, sub)
}

// rerun answers POST /sessions/{uuid}/rerun. It isn't passed on to the session's node: only the node that
// has the user's token can ask all sites, and exchange it for tokens that read data.
func (s *Server) rerun(v *web.Context) error {
	media, err := v.Negotiate()
	if err != nil {
		return err
	}
	id, err := v.Uuid("uuid")
	if err != nil {
		return err
	}
	key, err := v.IdempotencyKey()
	if err != nil {
		return err
	}
	var again admission.Again
	if v.Request().ContentLength != 0 {
		if err := v.DecodeJSON(&again, json.RejectUnknownMembers(true)); err != nil {
			return err
		}
	}
	q := v.Query("failed")
	if again.Failed = q.Flag("failed"); q.Err != nil {
		return q.Err
	}
	ctx := v.Request().Context()
	sub, err := anywhere{s.Broker, s}.Submission(ctx, v.Caller, id)
	if err != nil {
		return err
	}
	if v.Request().Header.Get(web.ProposalHeader) == "" {
		if err := chargeTo(v, sub.Proposal); err != nil {
			return err
		}
	}
	session, err := s.Broker.Rerun(ctx, v.Caller, id, sub, again, key)
	return answerDirect(v, media, session, err)
}

// Submission returns how the caller's session was submitted, wherever it is.
func (a anywhere) Submission(ctx context.Context, caller identity.Caller, id identity.UUID) (*sessions.Submission, error) {
	sub, lost := a.original(ctx, caller, id)
	if !isGone(lost) {
		return sub, lost
	}
	answer, err := a.ask(ctx, caller, http.MethodGet, "/sessions/"+id.String()+"/submission?copy=true", nil, "")
	findKeeper := a.server.proxy.RequestKeeper
	if isGone(err) && (findKeeper == nil || findKeeper(ctx, id) == "") { // only the job's node knows what it has lost
		return nil, lost
	}
	if err != nil {
		return nil, err
	}
	sub = new(sessions.Submission)
	return sub, json.Unmarshal(answer, sub)
}

func isGone(err error) bool {
	fault, isFault := errors.AsType[*web.Fault](err)
	return problem.Is(err, problem.CodeGone) || isFault && fault.Status == http.StatusGone
}

// original asks the session's own node how it was submitted.
func (a anywhere) original(ctx context.Context, caller identity.Caller, id identity.UUID) (*sessions.Submission, error) {
	if a.server.proxy.Owner(id) == "" {
		return a.Broker.Submission(ctx, caller, id)
	}
	if _, err := a.Session(ctx, caller, id); err != nil {
		return nil, err
	}
	answer, err := a.ask(ctx, caller, http.MethodGet, "/sessions/"+id.String()+"/submission", nil, "")
	if fault, is := errors.AsType[*web.Fault](err); is && fault.Status == http.StatusNotFound {
		return nil, problem.New(problem.CodeConflict, "%s, which has job %s, runs a release that can't rerun jobs: submit it again", a.server.proxy.Owner(id), id)
	}
	if err != nil {
		return nil, err
	}
	sub := new(sessions.Submission)
	return sub, json.Unmarshal(answer, sub)
}
