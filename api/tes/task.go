package tes

import (
	"time"

	"starling/api/ivoa"
)

// The documents of the standard. Clients fail on members that it doesn't have, and on empty
// times, so that whatever is absent is left out.

// Task is one task, as it is sent and as it is answered.
type Task struct {
	ID          string     `json:"id,omitempty"`
	State       State      `json:"state,omitempty"`
	Name        string     `json:"name,omitempty"`
	Description string     `json:"description,omitempty"`
	Inputs      []Input    `json:"inputs,omitempty"`
	Outputs     []Output   `json:"outputs,omitempty"`
	Resources   *Resources `json:"resources,omitempty"`
	Executors   []Executor `json:"executors,omitempty"`
	Volumes     []string   `json:"volumes,omitempty"`
	Tags        Texts      `json:"tags,omitempty"`
	Logs        []TaskLog  `json:"logs,omitempty"`
	Created     time.Time  `json:"creation_time,omitzero"`
}

// State is how far a task has come.
type State string

// The states that tasks of this service have. Clients wait for ever for a task that is
// PREEMPTED or CANCELING: nothing is ever in one of the others.
const (
	Queued        State = "QUEUED"
	Initializing  State = "INITIALIZING"
	Running       State = "RUNNING"
	Complete      State = "COMPLETE"
	ExecutorError State = "EXECUTOR_ERROR"
	SystemError   State = "SYSTEM_ERROR"
	Canceled      State = "CANCELED"
)

// FileType says whether an input or output is a file or a directory.
type FileType string

// The types of files. Absent means FILE.
const (
	File      FileType = "FILE"
	Directory FileType = "DIRECTORY"
)

// Input is a file or directory that a task reads.
type Input struct {
	Name        string        `json:"name,omitempty"`
	Description string        `json:"description,omitempty"`
	URL         ivoa.Location `json:"url,omitzero"`
	Path        string        `json:"path"`
	Type        FileType      `json:"type,omitempty"`
	Content     *string       `json:"content,omitzero"`
	Streamable  bool          `json:"streamable,omitempty"`
}

// Output is a file, several files or a directory that a task makes.
type Output struct {
	Name        string        `json:"name,omitempty"`
	Description string        `json:"description,omitempty"`
	URL         ivoa.Location `json:"url"`
	Path        string        `json:"path"`
	PathPrefix  string        `json:"path_prefix,omitempty"`
	Type        FileType      `json:"type,omitempty"`
}

// Executor is a program in a container.
type Executor struct {
	Image       string   `json:"image"`
	Command     []string `json:"command"`
	Workdir     string   `json:"workdir,omitempty"`
	Stdin       string   `json:"stdin,omitempty"`
	Stdout      string   `json:"stdout,omitempty"`
	Stderr      string   `json:"stderr,omitempty"`
	Env         Texts    `json:"env,omitempty"`
	IgnoreError bool     `json:"ignore_error,omitempty"`
}

// Resources are what a task needs.
type Resources struct {
	CPUCores    Whole    `json:"cpu_cores,omitzero"`
	Preemptible bool     `json:"preemptible,omitempty"`
	RAM         Number   `json:"ram_gb,omitzero"`
	Disk        Number   `json:"disk_gb,omitzero"`
	Zones       []string `json:"zones,omitempty"`
	// BackendParameters are what this service has beyond the standard: see [Parameters].
	BackendParameters       Texts `json:"backend_parameters,omitempty"`
	BackendParametersStrict bool  `json:"backend_parameters_strict,omitempty"`
}

// TaskLog is what became of one attempt at a task.
type TaskLog struct {
	Logs       []ExecutorLog   `json:"logs"`
	Metadata   Texts           `json:"metadata,omitempty"`
	Start      time.Time       `json:"start_time,omitzero"`
	End        time.Time       `json:"end_time,omitzero"`
	Outputs    []OutputFileLog `json:"outputs"`
	SystemLogs []string        `json:"system_logs,omitempty"`
}

// ExecutorLog is what became of one executor that has ended.
type ExecutorLog struct {
	Start    time.Time `json:"start_time,omitzero"`
	End      time.Time `json:"end_time,omitzero"`
	Stdout   string    `json:"stdout,omitempty"`
	Stderr   string    `json:"stderr,omitempty"`
	ExitCode int       `json:"exit_code"`
}

// OutputFileLog is one file that was sent to where it belongs.
type OutputFileLog struct {
	URL  string `json:"url"`
	Path string `json:"path"`
	Size int64  `json:"size_bytes,string"`
}

// ListTasksResponse is a page of tasks.
type ListTasksResponse struct {
	Tasks         []Task `json:"tasks"`
	NextPageToken string `json:"next_page_token,omitempty"`
}

// CreateTaskResponse is the answer to a task that was accepted.
type CreateTaskResponse struct {
	ID string `json:"id"`
}
