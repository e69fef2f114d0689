package wes

import (
	"encoding/json/jsontext"
	"time"

	"starling/api/cost"
	"starling/api/ivoa"
)

// The documents of the standard.

// State is how far a run has come.
type State string

const (
	Unknown       State = "UNKNOWN"
	Queued        State = "QUEUED"
	Initializing  State = "INITIALIZING"
	Running       State = "RUNNING"
	Complete      State = "COMPLETE"
	ExecutorError State = "EXECUTOR_ERROR"
	SystemError   State = "SYSTEM_ERROR"
	Canceled      State = "CANCELED"
)

// RunRequest asks to run a workflow.
type RunRequest struct {
	Params           jsontext.Value    `json:"workflow_params,omitempty"`
	Type             string            `json:"workflow_type"`
	TypeVersion      string            `json:"workflow_type_version"`
	Tags             map[string]string `json:"tags,omitempty"`
	EngineParameters map[string]string `json:"workflow_engine_parameters,omitempty"`
	Engine           string            `json:"workflow_engine,omitzero"`
	EngineVersion    string            `json:"workflow_engine_version,omitzero"`
	URL              string            `json:"workflow_url"`
}

// RunID names a run.
type RunID struct {
	ID string `json:"run_id"`
}

// RunStatus is how far a run has come.
type RunStatus struct {
	ID    string `json:"run_id"`
	State State  `json:"state"`
}

// RunSummary is a run in a list.
type RunSummary struct {
	RunStatus
	Start string            `json:"start_time,omitzero"`
	End   string            `json:"end_time,omitzero"`
	Tags  map[string]string `json:"tags"`
}

// RunList is a page of runs.
type RunList struct {
	Runs []RunSummary `json:"runs"`
	Next string       `json:"next_page_token"`
}

// RunLog is all there is to say of a run.
type RunLog struct {
	RunStatus
	Request  RunRequest     `json:"request"`
	Log      Log            `json:"run_log"`
	TasksURL string         `json:"task_logs_url"`
	Outputs  jsontext.Value `json:"outputs,omitempty"`
	// OutputsIncomplete is ours: it says why Outputs lack values that the engine has reported.
	OutputsIncomplete string `json:"outputs_incomplete,omitempty"`
	// TotalCost is ours, too.
	TotalCost *cost.Cost `json:"total_cost,omitempty"`
}

// Log is what a program did.
type Log struct {
	Name     string   `json:"name"`
	Command  []string `json:"cmd,omitempty"`
	Start    string   `json:"start_time,omitzero"`
	End      string   `json:"end_time,omitzero"`
	Stdout   string   `json:"stdout,omitzero"`
	Stderr   string   `json:"stderr,omitzero"`
	ExitCode *int64   `json:"exit_code,omitempty"`
	System   []string `json:"system_logs,omitempty"`
}

// TaskLog is a step of a run.
type TaskLog struct {
	ID string `json:"id"`
	Log
	TES string `json:"tes_uri,omitzero"`
}

// TaskList is a page of a run's steps.
type TaskList struct {
	Tasks []TaskLog `json:"task_logs"`
	Next  string    `json:"next_page_token"`
}

// timeOf writes a time as the standard has it: in whole seconds.
func timeOf(t ivoa.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.UTC().Format(time.RFC3339)
}
