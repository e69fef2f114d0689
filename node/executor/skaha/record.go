package skaha

import (
	"encoding/json/v2"
	"fmt"
	"strings"
	"time"

	"starling/node/executor/batch"
	"starling/node/executor/work"
)

// record is a session as the platform tells of it, as far as it is read. What is absent is
// left out, or the text <none> where the platform is older.
type record struct {
	user    string // who was asked for it
	ID      string `json:"id"`
	Name    string `json:"name"`
	Type    string `json:"type"`
	Status  string `json:"status"`
	Started string `json:"startTime"`
	// Page is where an interactive session is opened, with its password.
	Page string `json:"connectURL"`
	// Cores and Memory are what it has asked for: "2", and "8.00" or "8G".
	Cores  work.Text `json:"requestedCPUCores"`
	Memory work.Text `json:"requestedRAM"`
	// GPUs are those that it has got.
	GPUs work.Text `json:"requestedGPUCores"`
}

// recordsOf reads a list of sessions.
func recordsOf(text string) ([]record, error) {
	var all []record
	if err := json.Unmarshal([]byte(text), &all); err != nil {
		return nil, fmt.Errorf("read the platform's sessions: %w", err)
	}
	return all, nil
}

// ours reports whether it is of a type that jobs are: a program that nobody talks to, or a notebook.
func (r record) ours() bool { return strings.EqualFold(r.Type, headless) || r.notebook() }

func (r record) notebook() bool { return strings.EqualFold(r.Type, notebook) }

// Types of sessions.
const (
	headless = "headless"
	notebook = "notebook"
)

// phase is where the session stands.
func (r record) phase() batch.Phase {
	switch strings.ToLower(r.Status) {
	case "running", "terminating":
		return batch.Running
	case "completed", "succeeded", "failed", "error":
		return batch.Ended
	}
	return batch.Waiting
}

// failed reports whether it ended badly.
func (r record) failed() bool {
	return strings.EqualFold(r.Status, "failed") || strings.EqualFold(r.Status, "error")
}

// started is when it began; zero where that isn't told. Seconds that are zero are left out.
func (r record) started() time.Time {
	for _, layout := range []string{time.RFC3339, "2006-01-02T15:04Z07:00"} {
		if t, err := time.Parse(layout, r.Started); err == nil {
			return t.UTC()
		}
	}
	return time.Time{}
}
