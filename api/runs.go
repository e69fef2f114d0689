package api

import (
	"context"
	"net/http"
	"strings"
	"time"

	"starling/api/cost"
	"starling/api/internal/proxy"
	"starling/api/internal/web"
	"starling/api/ivoa"
	"starling/federation/backoff"
	"starling/federation/identity"
	"starling/node/broker/explain"
	"starling/node/engine"
	"starling/node/problem"
)

// Runs finds the runs of arrays by their ids, wherever the array and the run are.
type Runs interface {
	// FindRun returns the session of a run, or else a document that stands in for it.
	FindRun(ctx context.Context, caller identity.Caller, id identity.JobID) (identity.UUID, *ivoa.Session, error)
	UpdateRun(ctx context.Context, caller identity.Caller, id identity.JobID, update ivoa.Update) (*ivoa.Session, error)
}

// resolveRun rewrites a request for /sessions/UUID_INDEX into one for the run's session. If the run has none, it
// returns the handler that answers instead of the route's.
func (s *Server) resolveRun(v *web.Context) handler {
	text := v.Param("uuid")
	if !strings.Contains(text, "_") || s.Runs == nil || !within(v.Path(), "/sessions/:uuid") || proxy.ForPages(v.Path()) {
		return nil
	}
	id, err := identity.ParseJobID(text)
	if err != nil {
		return func(*web.Context) error { return web.Invalid("uuid", err.Error()) }
	}
	session, pending, err := s.Runs.FindRun(v.Request().Context(), v.Caller, id)
	if err != nil {
		return func(*web.Context) error { return err }
	}
	if pending != nil {
		return func(v *web.Context) error { return s.pendingRun(v, id, pending) }
	}
	u := v.Request().URL
	u.Path, u.RawPath = strings.Replace(u.Path, text, session.String(), 1), strings.Replace(u.RawPath, text, session.String(), 1)
	v.SetParamValues(append([]string{session.String()}, v.ParamValues()[1:]...)...)
	v.Owner = s.proxy.OwnerOf(v)
	return nil
}

func (s *Server) pendingRun(v *web.Context, id identity.JobID, run *ivoa.Session) error {
	path, state := strings.TrimPrefix(v.Path(), "/sessions/:uuid"), run.Meta.Messages[0].Text
	switch method := v.Request().Method; {
	case path == "" && method == http.MethodPost:
		return answerUpdate(v, func(change ivoa.Update, _ string) (*ivoa.Session, error) {
			return s.Runs.UpdateRun(v.Request().Context(), v.Caller, id, change)
		})
	case path == "/rerun" && over(run.Phase):
		return problem.New(problem.CodeConflict, "run %s has never started, and can be repeated only with its array", id.Run).
			Advise(ivoa.RemedyRerun, ": `starling rerun {job} --failed`", "job", id.Session.String(), "runs", "failed")
	case !web.SafeMethod(method):
	case path == "":
		media, err := v.Negotiate()
		if err != nil {
			return err
		}
		return v.Answer(http.StatusOK, media, v.LocateSession(run))
	case path == "/events":
		return s.pendingEvents(v, id, run)
	case path == "/explanation":
		return v.AnswerJSON(http.StatusOK, explain.Explanation{
			Session: run.UUID(), Name: run.Name(), Node: identity.NodeName(run.Row().Site), Phase: string(run.Phase), Summary: state,
			Answer: "The run has not started: " + state + ".",
		})
	case path == "/cost":
		return v.AnswerJSON(http.StatusOK, cost.Of(cost.Facts{Job: run}))
	case path == "/stdout", path == "/stderr":
		if v.Query("follow").Flag("follow") && !over(run.Phase) {
			return &problem.Problem{Code: problem.CodeUnavailable, RetryAfter: pendingPoll, Detail: state}
		}
		return v.Blob(http.StatusOK, web.PlainText, nil)
	}
	return problem.New(problem.CodeConflict, "job %s is %s, and has never started: %s", id, run.Phase, state)
}

// pendingPoll is how often the array of a pending run is read for a client that waits.
const pendingPoll = time.Second

// pendingEvents says why a run has no session, and ends when that changes. The client then asks again, as after a move.
func (s *Server) pendingEvents(v *web.Context, id identity.JobID, run *ivoa.Session) error {
	if err := v.Only(web.EventStream); err != nil {
		return err
	}
	after, err := lastEvent(v)
	if err != nil {
		return err
	}
	if err := s.Streams.Enter(v.Caller.User); err != nil {
		return err
	}
	defer s.Streams.Leave(v.Caller.User)
	ctx, done := s.Streams.Until(v.Request().Context())
	defer done()
	if over(run.Phase) && after > 0 {
		return v.Nothing()
	}
	out, state := sessionEvents{EventWriter: web.EventWriter{Context: v}}, run.Meta.Messages[0]
	out.Begin()
	defer out.end()
	out.event(engine.Event{Time: state.Time.Time, Type: engine.EventMessage, Message: state.Text})
	if over(run.Phase) {
		out.event(engine.Event{Seq: 1, Time: state.Time.Time, Type: engine.EventPhase, Phase: run.Phase})
		return nil
	}
	for out.Flush(); out.Err == nil && v.Request().Method == http.MethodGet && backoff.Sleep(ctx, pendingPoll); out.Flush() {
		if _, now, _ := s.Runs.FindRun(ctx, v.Caller, id); now == nil || now.Meta.Messages[0].Text != state.Text { // the next request gets the error
			break
		}
		out.Beat()
	}
	return nil
}

// sessionInHistory returns the session under which the history has the attempts of a job.
func (s *recordHandlers) sessionInHistory(v *web.Context, job string) (string, error) {
	id, _ := identity.ParseJobID(job) // the record refuses what is no id
	if id.Run == "" || s.Runs == nil {
		return strings.ToLower(job), nil
	}
	session, pending, err := s.Runs.FindRun(v.Request().Context(), v.Caller, id)
	if pending != nil {
		session = id.Session // an array has no attempts either
	}
	return session.String(), err
}
