package jobs

import (
	"cmp"
	"context"
	"encoding/json/jsontext"
	"maps"
	"net/http"
	"slices"
	"strings"

	"starling/accounting"
	"starling/api/internal/web"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/record"
)

type state string

const (
	pending       state = "PENDING"
	queued        state = "SUBMITTED"
	running       state = "RUNNING"
	complete      state = "COMPLETE"
	canceled      state = "CANCELED"
	executorError state = "EXECUTOR_ERROR"
	systemError   state = "SYSTEM_ERROR"
)

// states has the phases of accepted sessions. An offer is no job.
var states = map[ivoa.SessionPhase]state{
	ivoa.SessionAccepted:  pending,
	ivoa.SessionWaiting:   pending,
	ivoa.SessionPreparing: pending,
	ivoa.SessionAvailable: pending,
	ivoa.SessionRunning:   running,
	ivoa.SessionReleasing: running, // until out_dataset has the results
	ivoa.SessionCompleted: complete,
	ivoa.SessionFailed:    systemError,
	ivoa.SessionCancelled: canceled,
}

func acceptedPhases() []ivoa.SessionPhase { return slices.Sorted(maps.Keys(states)) }

func stateOf(s *ivoa.Session) state {
	if s.Phase == ivoa.SessionFailed && s.ExitCode != nil && *s.ExitCode != 0 {
		return executorError
	}
	return states[s.Phase]
}

// state is the job's state for its client. ska-src-ef-broker-client takes PENDING to mean that no site has the job yet.
func (j job) state() state {
	now := stateOf(j.Session)
	if now == pending && j.labels[labelType] == typePy {
		return queued
	}
	return now
}

func (s state) terminal() bool { return s != pending && s != queued && s != running }

// status is the answer to GET /v1/jobs/{job_id}.
type status struct {
	JobID            string         `json:"job_id"`
	RequestID        string         `json:"request_id,omitempty"`
	RunID            string         `json:"run_id"`
	Site             string         `json:"run_site_id"`
	State            state          `json:"state"`
	Reason           string         `json:"status_reason"`
	LastError        *string        `json:"last_error"`
	DispatchAttempts int            `json:"dispatch_attempts"`
	Backend          backend        `json:"backend_details"`
	Progress         progress       `json:"progress"`
	Notes            jsontext.Value `json:"workflow_params,omitzero"`
}

type backend struct {
	Session    string `json:"session"`
	Site       string `json:"site"`
	ExitCode   *int64 `json:"exit_code"`
	OutputPath string `json:"output_path"`
}

type progress struct {
	Phase   ivoa.SessionPhase `json:"phase"`
	Stage   string            `json:"stage"`
	Message string            `json:"message,omitempty"` // why the job waits
	Started ivoa.Time         `json:"started,omitzero"`
	Ended   ivoa.Time         `json:"ended,omitzero"`
}

// status answers GET /v1/jobs/{job_id}.
func (h *Handlers) status(v *web.Context) error {
	found, err := h.find(v)
	if err != nil {
		return err
	}
	return v.AnswerJSON(http.StatusOK, h.statusOf(v, found.jobs[0]))
}

func (h *Handlers) statusOf(v *web.Context, j job) status {
	stage, site := strings.ToLower(string(j.Phase)), j.Row().Site
	answer := status{
		JobID: j.labels[labelJob], RequestID: j.labels[labelRequest], RunID: j.UUID(), Site: site,
		State: j.state(), Reason: stage + " at " + site, DispatchAttempts: h.attempts(v, j), Backend: backendOf(v, j),
		Progress: progress{Phase: j.Phase, Stage: stage, Started: j.Started, Ended: j.Ended},
	}
	if notes := jsontext.Value(j.labels[labelNotes]); notes.IsValid() {
		answer.Notes = notes
	}
	if j.Waiting != nil && j.Waiting.Reason != "" {
		answer.Reason += ": " + j.Waiting.Reason
		answer.Progress.Message = j.Waiting.Reason
	}
	for _, m := range j.Meta.Messages {
		if m.Level == ivoa.LevelError || m.Level == ivoa.LevelWarn {
			answer.Reason += "; " + m.Text
		}
		if m.Level == ivoa.LevelError {
			answer.LastError = &m.Text
		}
	}
	return answer
}

func backendOf(v *web.Context, j job) backend {
	return backend{
		Session: j.UUID(), Site: j.Row().Site, ExitCode: j.ExitCode,
		OutputPath: cmp.Or(j.labels[labelDataset], j.labels[labelOutput], v.Absolute("/sessions/"+j.UUID()+"/files")),
	}
}

// attempts returns how often a job was handed to an executor, as far as this node's record knows.
func (h *Handlers) attempts(v *web.Context, j job) int {
	last, _, err := h.Broker.History(v.Request().Context(), v.Caller, new(record.Look), accounting.HistoryFilter{Session: accounting.SessionID(j.UUID())}, "", 1)
	if err == nil && len(last) > 0 {
		return last[0].Attempt
	}
	if !j.Started.IsZero() { // the record lags behind the job's own site
		return 1
	}
	return 0
}

// cancel answers POST /v1/jobs/{job_id}/cancel. A job that has ended stays as it is.
func (h *Handlers) cancel(v *web.Context) error {
	found, err := h.find(v)
	if err != nil {
		return err
	}
	var now state
	for _, j := range slices.Backward(found.jobs) {
		if now, err = h.stop(v.Request().Context(), v.Caller, j); err != nil {
			return err
		}
	}
	return v.AnswerJSON(http.StatusOK, struct {
		JobID string `json:"job_id"`
		State state  `json:"state"`
	}{found.jobs[0].labels[labelJob], now})
}

// stop cancels a session unless it has ended, and returns its state then.
func (h *Handlers) stop(ctx context.Context, caller identity.Caller, j job) (state, error) {
	if stateOf(j.Session).terminal() {
		return stateOf(j.Session), nil
	}
	session, err := h.Broker.Update(ctx, caller, j.id, ivoa.SetPhase(ivoa.SessionCancelled), "")
	if err == nil {
		return stateOf(session), nil
	}
	if session, _ = h.Broker.Session(ctx, caller, j.id); session != nil && stateOf(session).terminal() { // it has just ended
		return stateOf(session), nil
	}
	return "", err
}
