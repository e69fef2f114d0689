package wes

import (
	"net/http"
	"slices"

	"starling/api/internal/web"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/sessions"
)

// tasks answers GET /runs/{run_id}/tasks: the steps of a run at all sites, the newest first.
func (h *Handlers) tasks(v *web.Context) error {
	run, _, err := h.run(v)
	if err != nil {
		return err
	}
	id, err := identity.ParseUUID(run.UUID())
	if err != nil {
		return err
	}
	page, err := h.page(v, sessions.SessionFilter{PartOf: id, Phases: accepted})
	if err != nil {
		return err
	}
	list := TaskList{Tasks: []TaskLog{}, Next: page.Cursor}
	for _, session := range page.Sessions {
		list.Tasks = append(list.Tasks, taskOf(v, session))
	}
	return v.AnswerJSON(http.StatusOK, list)
}

// task answers GET /runs/{run_id}/tasks/{task_id}.
func (h *Handlers) task(v *web.Context) error {
	session, err := h.session(v, "task")
	if err != nil {
		return err
	}
	if run, err := identity.ParseUUID(v.Param("run")); err != nil || session.PartOf != run.String() {
		return missing("task", v.Param("task"))
	}
	return v.AnswerJSON(http.StatusOK, taskOf(v, session))
}

func taskOf(v *web.Context, session *ivoa.Session) TaskLog {
	t := TaskLog{ID: session.UUID(), Log: logOf(v, session)}
	if _, ok := session.Executable.(*ivoa.Task); ok {
		t.TES = v.Absolute("/ga4gh/tes/v1/tasks/" + t.ID)
	}
	return t
}

// logOf is what there is to say of a run, or of a step. What it has printed is at the node that
// is asked.
func logOf(v *web.Context, session *ivoa.Session) Log {
	l := Log{Name: session.Name(), Command: commandOf(session.Executable), Start: timeOf(session.Started), End: timeOf(session.Ended), ExitCode: session.ExitCode}
	if len(session.Connectors) > 0 { // it has begun
		l.Stdout, l.Stderr = v.Absolute("/sessions/"+session.UUID()+"/stdout"), v.Absolute("/sessions/"+session.UUID()+"/stderr")
	}
	for _, m := range session.Meta.Messages {
		l.System = append(l.System, m.Text)
	}
	return l
}

// commandOf is the command line of a program; of several, that of the last.
func commandOf(e ivoa.Executable) []string {
	switch e := e.(type) {
	case *ivoa.Process:
		return e.Command
	case *ivoa.DockerContainer:
		if e.Entrypoint != "" {
			return append([]string{e.Entrypoint}, e.Command...)
		}
		return e.Command
	case *ivoa.Task:
		for _, step := range slices.Backward(e.Steps) {
			return commandOf(step)
		}
	}
	return nil
}
