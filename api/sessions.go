package api

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"starling/api/internal/web"
	"starling/api/ivoa"
	"starling/api/wire"
	"starling/federation/fanout"
	"starling/federation/identity"
	"starling/node/broker/sessions"
	"starling/node/problem"
)

// theSession answers with the session that a path names, as it is once something is done.
func theSession(do func(context.Context, identity.Caller, identity.UUID) (*ivoa.Session, error)) handler {
	return func(v *web.Context) error {
		media, err := v.Negotiate()
		if err != nil {
			return err
		}
		id, err := v.Uuid("uuid")
		if err != nil {
			return err
		}
		session, err := do(v.Request().Context(), v.Caller, id)
		if err != nil {
			return err
		}
		return v.Answer(http.StatusOK, media, v.LocateSession(session))
	}
}

// update answers POST /sessions/{uuid}: the session as it is now, or, where the
// update is not to be had, 409 with the session as it was and a message.
func (s *Server) update(v *web.Context) error {
	id, err := v.Uuid("uuid")
	if err != nil {
		return err
	}
	return answerUpdate(v, func(change ivoa.Update, key string) (*ivoa.Session, error) {
		return s.Broker.Update(v.Request().Context(), v.Caller, id, change, key)
	})
}

func answerUpdate(v *web.Context, apply func(change ivoa.Update, key string) (*ivoa.Session, error)) error {
	media, err := v.Negotiate()
	if err != nil {
		return err
	}
	key, err := v.IdempotencyKey()
	if err != nil {
		return err
	}
	v.Caller.Reason, err = wire.ReadReason(v.Request().Header)
	if err != nil {
		return web.Invalid(wire.ReasonHeader, err.Error())
	}
	var change ivoa.Update
	if _, err := v.Decode(&change); err != nil {
		return err
	}
	session, err := apply(change, key)
	var conflict *problem.Problem
	if errors.As(err, &conflict) && conflict.Code == problem.CodeConflict && conflict.Session != nil && !v.WantsProblems() {
		return v.Answer(http.StatusConflict, media, unchanged(v, conflict))
	}
	if err != nil {
		return err
	}
	return v.Answer(http.StatusOK, media, v.LocateSession(session))
}

// unchanged is the session of a conflict, which must say what the conflict is.
func unchanged(v *web.Context, problem *problem.Problem) *ivoa.Session {
	session := v.LocateSession(problem.Session)
	says := func(m ivoa.Message) bool { return m.Text == problem.Detail }
	if !slices.ContainsFunc(session.NeedMeta().Messages, says) {
		session.AddMessages(v.Message(problem))
	}
	return session
}

// sessions answers GET /sessions: a page of the caller's sessions at all nodes, newest
// first.
func (s *Server) sessions(v *web.Context) error {
	media, err := v.Negotiate()
	if err != nil {
		return err
	}
	q := v.Query("phase", "owner", "proposal", "name", "namePrefix", "kind", "label", "since", "until", "partOf", "part", "parts", "here", "brief", "rows", "key", "limit", "cursor")
	filter := sessions.SessionFilter{
		Phases: phases(q),
		Owner:  q.Text("owner"),
		Name:   q.Text("name"),
		Kind:   q.Text("kind"),
		Labels: labels(q),
		Since:  q.Instant("since"),
		Until:  q.Instant("until"),
		PartOf: q.UUID("partOf"),
		Part:   q.Text("part"),
		Parts:  q.Flag("parts"),
		Here:   q.Flag("here"),
		Brief:  q.Flag("brief"),
		Rows:   q.Flag("rows") || web.WantsRows(v),

		NamePrefix: q.Text("namePrefix"),
		Proposal:   q.Text("proposal"),
		Key:        q.Text("key"),
	}
	limit, cursor := q.Limit(s.Limits.Page), q.Text("cursor")
	if q.Err != nil {
		return q.Err
	}
	page, err := s.Broker.Sessions(v.Request().Context(), v.Caller, filter, cursor, limit)
	if err != nil {
		return err
	}
	if v.Caller.Withheld != "" && v.Caller.WithheldOnly == nil && filter.Owner == "" || slices.Contains(v.Caller.WithheldOnly, filter.Proposal) {
		page.Messages = append(page.Messages, ivoa.NewMessage(v.Began, ivoa.LevelWarn, fanout.MessageWithheld, "{reason}", "reason", v.Caller.Withheld, "askAt", s.BaseURL))
	}
	list := &ivoa.SessionList{Sessions: page.Sessions, Next: v.Next(q, page.Cursor), Messages: page.Messages}
	if web.WantsRows(v) {
		return web.AnswerRows(v, list.Rows(), list.Next)
	}
	for _, session := range page.Sessions {
		v.LocateSession(session)
	}
	return v.Answer(http.StatusOK, media, list)
}

// phaseNames are the phases that a filter may name.
var phaseNames = [...]ivoa.SessionPhase{
	ivoa.SessionInitial, ivoa.SessionOffered, ivoa.SessionAccepted, ivoa.SessionRejected, ivoa.SessionExpired,
	ivoa.SessionWaiting, ivoa.SessionPreparing, ivoa.SessionAvailable, ivoa.SessionRunning, ivoa.SessionReleasing,
	ivoa.SessionCompleted, ivoa.SessionFailed, ivoa.SessionCancelled,
}

func phases(q *web.Query) []ivoa.SessionPhase {
	var phases []ivoa.SessionPhase
	for _, text := range q.List("phase") {
		phase := ivoa.SessionPhase(strings.ToUpper(text))
		if !slices.Contains(phaseNames[:], phase) {
			var all []string
			for _, known := range phaseNames {
				all = append(all, string(known))
			}
			q.Wrong("phase", "there is no phase "+web.Clip(text)+"; want one of "+strings.Join(all, ", "))
			return nil
		}
		if !slices.Contains(phases, phase) {
			phases = append(phases, phase)
		}
	}
	return phases
}

// labels are those that tasks must have: name=value, or name= for any value.
func labels(q *web.Query) map[string]string {
	var wanted map[string]string
	for _, text := range q.All("label") {
		name, value, _ := strings.Cut(text, "=")
		name, wrongName := url.QueryUnescape(name)
		value, wrongValue := url.QueryUnescape(value)
		if name == "" || wrongName != nil || wrongValue != nil {
			q.Wrong("label", "want name=value, each escaped as in a URL")
		}
		if wanted == nil {
			wanted = map[string]string{}
		}
		wanted[name] = value
	}
	return wanted
}

// over reports whether a session has come to its end.
func over(phase ivoa.SessionPhase) bool {
	switch phase {
	case ivoa.SessionRejected, ivoa.SessionExpired, ivoa.SessionCompleted, ivoa.SessionFailed, ivoa.SessionCancelled:
		return true
	}
	return false
}
