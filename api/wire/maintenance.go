package wire

import (
	"time"

	"starling/api/despatch"
)

// Closure is a time in which no new work begins.
type Closure struct {
	Executor string    `json:"executor,omitempty"` // its name; absent: the whole node
	From     time.Time `json:"from,omitzero"`      // absent: at once
	To       time.Time `json:"to,omitzero"`        // absent: until somebody resumes
	// Stop has running sessions stopped and queued again, StopAfterSeconds after From.
	Stop             bool   `json:"stop,omitzero"`
	StopAfterSeconds int64  `json:"stopAfterSeconds,omitzero"`
	Reason           string `json:"reason,omitempty"`
	By               string `json:"by,omitempty"` // who ordered it
}

// Drained is the answer to an order to take no new work.
type Drained struct {
	Closure
	// Running is what goes on when that begins, by the end that it is planned to have.
	Running []RunningSession `json:"running"`
}

// RunningSession is a session that runs into maintenance.
type RunningSession struct {
	UUID string    `json:"uuid"`
	User string    `json:"user"`
	Name string    `json:"name,omitempty"`
	Ends time.Time `json:"ends"`
}

// Resize gives the built-in executors more or less of their machine: what is absent stays. What
// no longer fits is booked anew, and what runs goes on. It lasts until the next, or until the node
// is started with another capacity in its configuration.
type Resize struct {
	Cores   *int64 `json:"cores,omitempty"`
	Memory  *int64 `json:"memory,omitempty"`  // GiB
	Storage *int64 `json:"storage,omitempty"` // GiB
	GPUs    *int64 `json:"gpus,omitempty"`
}

// Resized is what the built-in executors share.
type Resized struct {
	despatch.Capacity
	// Messages say why that makes no difference now.
	Messages []string `json:"messages,omitempty"`
}
