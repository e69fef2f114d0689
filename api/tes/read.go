package tes

import (
	"errors"
	"net/http"
	"slices"
	"strings"

	"starling/api/internal/web"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/problem"
)

// A view says how much of a task is shown.
type view string

// The views of the standard.
const (
	minimal view = "MINIMAL"
	basic   view = "BASIC"
	full    view = "FULL"
)

func viewOf(q *web.Query) view {
	switch asked := view(strings.ToUpper(q.Text("view"))); asked {
	case "":
		return minimal
	case minimal, basic, full:
		return asked
	}
	q.Wrong("view", "want MINIMAL, BASIC or FULL")
	return minimal
}

// get answers GET /tasks/{id}.
func (h *Handlers) get(v *web.Context) error {
	if v.Param("uuid") == "service-info" { // where version 1.0 of the standard has it
		return h.info(v)
	}
	id, err := v.Uuid("uuid")
	if err != nil {
		return notFound(v.Param("uuid"))
	}
	q := v.AnyQuery()
	shown := viewOf(q)
	if q.Err != nil {
		return q.Err
	}
	session, err := h.Broker.Session(v.Request().Context(), v.Caller, id)
	if err != nil {
		return err
	}
	if !isTask(session) {
		return notFound(id.String())
	}
	task, err := h.show(v, session, shown)
	if err != nil {
		return err
	}
	return v.AnswerJSON(http.StatusOK, task)
}

// isTask reports whether a session is one, and more than an offer.
func isTask(s *ivoa.Session) bool {
	_, is := s.Executable.(*ivoa.Task)
	return is && stateOf(s) != ""
}

func notFound(id string) error {
	return &web.Fault{Status: http.StatusNotFound, Code: string(problem.CodeNotFound), Detail: "there is no task " + web.Clip(id) + " here, or it isn't yours"}
}

// Cancelling is behind the id of a task in the path by which it is cancelled.
const Cancelling = ":cancel"

// cancel answers POST /tasks/{id}:cancel. A task that has ended stays as it is.
func (h *Handlers) cancel(v *web.Context) error {
	text, cancels := strings.CutSuffix(v.Param("uuid"), Cancelling)
	id, err := identity.ParseUUID(text)
	if err != nil || !cancels {
		return notFound(text)
	}
	ctx := v.Request().Context()
	session, err := h.Broker.Session(ctx, v.Caller, id)
	if err != nil {
		return err
	}
	if !isTask(session) {
		return notFound(text)
	}
	if ended := []State{Complete, ExecutorError, SystemError, Canceled}; !slices.Contains(ended, stateOf(session)) {
		_, err = h.Broker.Update(ctx, v.Caller, id, ivoa.SetPhase(ivoa.SessionCancelled), "")
		var conflict *problem.Problem
		if errors.As(err, &conflict) && conflict.Code == problem.CodeConflict { // it has ended meanwhile
			err = nil
		}
	}
	if err != nil {
		return err
	}
	return v.AnswerJSON(http.StatusOK, struct{}{})
}
