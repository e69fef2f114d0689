package wes

import (
	"cmp"
	"errors"
	"net/http"
	"path"
	"slices"
	"strconv"
	"strings"

	"starling/api/cost"
	"starling/api/internal/web"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/sessions"
	"starling/node/problem"
)

// start answers POST /runs.
func (h *Handlers) start(v *web.Context) (err error) {
	key, err := v.IdempotencyKey()
	if err != nil {
		return err
	}
	how, err := v.Asking()
	if err != nil {
		return err
	}
	inputs := h.Broker.Inputs(v.Caller)
	defer func() { inputs.Settle(err) }()
	r, attachments, err := h.read(v, inputs)
	if err != nil {
		return err
	}
	if err := h.checkEngine(r); err != nil {
		return err
	}
	w := r.workflow(attachments)
	if err := h.inspect(v, w); err != nil {
		return err
	}
	session, err := h.Broker.Direct(v.Request().Context(), v.Caller, &ivoa.ExecutionRequest{Components: ivoa.Components{Executable: w}}, nil, key, how)
	if err != nil {
		return refusal(err)
	}
	inputs.Settle(nil) // also if the answer is lost
	return v.AnswerJSON(http.StatusOK, RunID{session.UUID()})
}

// checkEngine refuses a version of an engine that isn't here.
func (h *Handlers) checkEngine(r RunRequest) error {
	if r.EngineVersion == "" {
		return nil
	}
	if r.Engine == "" {
		return web.Invalid(memberEngine, "it is missing, and there is a "+memberEngineVersion)
	}
	var here []string
	for _, e := range h.Engines.usable() {
		if strings.EqualFold(e.Name, r.Engine) && e.Release == r.EngineVersion {
			return nil
		}
		if name := e.Name + " " + e.Release; !slices.Contains(here, name) {
			here = append(here, name)
		}
	}
	return web.Invalid(memberEngineVersion, "this node has no such engine; it has "+cmp.Or(strings.Join(here, ", "), "none"))
}

// workflow is what a request asks for as an executable.
func (r *RunRequest) workflow(attachments []ivoa.Attachment) *ivoa.Workflow {
	w := &ivoa.Workflow{
		Engine: r.Engine, Type: r.Type, TypeVersion: r.TypeVersion, URL: ivoa.ParseLocation(r.URL), Labels: r.Tags,
		Parameters: ivoa.Raw(r.Params), EngineParameters: r.EngineParameters, Attachments: attachments,
	}
	w.Kind = ivoa.KindWorkflow
	plain, _, _ := strings.Cut(r.URL, "#")
	w.NeedMeta().Name = path.Base(plain)
	return w
}

// requestOf is what was asked for, as it was.
func requestOf(w *ivoa.Workflow) RunRequest {
	return RunRequest{
		Engine: w.Engine, Type: w.Type, TypeVersion: w.TypeVersion, URL: w.URL.Unredacted(), Tags: w.Labels,
		Params: []byte(w.Parameters), EngineParameters: w.EngineParameters,
	}
}

// refusal says why no site runs a workflow.
func refusal(err error) error {
	var no *problem.Problem
	if !errors.As(err, &no) || no.Code != problem.CodeRefused || no.Offers == nil || no.Offers.Meta == nil {
		return err
	}
	var why []string
	for _, m := range no.Offers.Meta.Messages {
		why = append(why, m.Text)
	}
	if len(why) == 0 {
		return err
	}
	return &web.Fault{Status: http.StatusBadRequest, Code: string(no.Code), Detail: strings.Join(why, "; ")}
}

// run finds the session of a run, wherever it is.
func (h *Handlers) run(v *web.Context) (*ivoa.Session, *ivoa.Workflow, error) {
	session, err := h.session(v, "run")
	if err != nil {
		return nil, nil, err
	}
	w, ok := session.Executable.(*ivoa.Workflow)
	if !ok || stateOf(session) == "" {
		return nil, nil, missing("run", v.Param("run"))
	}
	return session, w, nil
}

// session finds the session that a parameter of the path names. There is none where the caller
// may not see it.
func (h *Handlers) session(v *web.Context, parameter string) (*ivoa.Session, error) {
	id, err := identity.ParseUUID(v.Param(parameter))
	if err != nil {
		return nil, missing(parameter, v.Param(parameter))
	}
	return h.Broker.Session(v.Request().Context(), v.Caller, id)
}

func missing(kind, id string) error {
	return &web.Fault{Status: http.StatusNotFound, Code: "not-found", Detail: "there is no " + kind + " " + strconv.Quote(web.Clip(id))}
}

// status answers GET /runs/{run_id}/status.
func (h *Handlers) status(v *web.Context) error {
	session, _, err := h.run(v)
	if err != nil {
		return err
	}
	return v.AnswerJSON(http.StatusOK, RunStatus{session.UUID(), stateOf(session)})
}

// cancel answers POST /runs/{run_id}/cancel. A run that has ended stays as it is.
func (h *Handlers) cancel(v *web.Context) error {
	session, _, err := h.run(v)
	if err != nil {
		return err
	}
	id, err := identity.ParseUUID(session.UUID())
	if err != nil {
		return err
	}
	change := &ivoa.EnumValueUpdate{Target: ivoa.Target{Kind: ivoa.KindEnumValueUpdate, Path: "/phase"}, Value: string(ivoa.SessionCancelled)}
	if session.Ended.IsZero() {
		_, err = h.Broker.Update(v.Request().Context(), v.Caller, id, change, "")
	}
	if err != nil && !ended(err) {
		return err
	}
	return v.AnswerJSON(http.StatusOK, RunID{session.UUID()})
}

// ended reports whether a change came too late.
func ended(err error) bool {
	var late *problem.Problem
	var far *web.Fault
	return errors.As(err, &late) && late.Code == problem.CodeConflict || errors.As(err, &far) && far.Status == http.StatusConflict
}

// log answers GET /runs/{run_id}.
func (h *Handlers) log(v *web.Context) error {
	session, w, err := h.run(v)
	if err != nil {
		return err
	}
	outputs, incomplete, err := h.outputs(v, session, w)
	if err != nil {
		return err
	}
	var total *cost.Cost
	if !session.Ended.IsZero() { // clients poll until then
		total = new(h.Broker.Cost(v.Request().Context(), v.Caller, session))
	}
	return v.AnswerJSON(http.StatusOK, RunLog{
		RunStatus: RunStatus{session.UUID(), stateOf(session)}, Request: requestOf(w), Log: logOf(v, session),
		TasksURL: v.Absolute(Base + "/runs/" + session.UUID() + "/tasks"), Outputs: outputs, OutputsIncomplete: incomplete,
		TotalCost: total,
	})
}

// list answers GET /runs: the caller's runs at all sites, the newest first.
func (h *Handlers) list(v *web.Context) error {
	page, err := h.page(v, sessions.SessionFilter{Kind: ivoa.KindWorkflow, Phases: accepted})
	if err != nil {
		return err
	}
	list := RunList{Runs: []RunSummary{}, Next: page.Cursor}
	for _, session := range page.Sessions {
		run := RunSummary{RunStatus: RunStatus{session.UUID(), stateOf(session)}, Start: timeOf(session.Started), End: timeOf(session.Ended), Tags: map[string]string{}}
		if w, ok := session.Executable.(*ivoa.Workflow); ok && w.Labels != nil {
			run.Tags = w.Labels
		}
		list.Runs = append(list.Runs, run)
	}
	return v.AnswerJSON(http.StatusOK, list)
}

// Bounds of a page.
const (
	defaultPage = 100
	mostPage    = 1000
)

// page is the page of sessions that a request for a list wants.
func (h *Handlers) page(v *web.Context, filter sessions.SessionFilter) (sessions.SessionPage, error) {
	q, size := v.AnyQuery(), defaultPage
	if text := q.Text("page_size"); text != "" {
		n, err := strconv.ParseInt(text, 10, 64)
		if err != nil || n < 1 {
			q.Wrong("page_size", "want a whole number from 1")
		}
		size = int(min(n, mostPage))
	}
	token := q.Text("page_token")
	if _, err := identity.ParseUUID(token); token != "" && err != nil {
		q.Wrong("page_token", "this is not the next_page_token of a list")
	}
	if q.Err != nil {
		return sessions.SessionPage{}, q.Err
	}
	return h.Broker.Sessions(v.Request().Context(), v.Caller, filter, token, size)
}
