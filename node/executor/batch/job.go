package batch

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"time"

	"starling/api/despatch"
	"starling/node/executor"
	"starling/node/executor/work"
)

// job is an attempt that is being performed.
type job struct {
	*Backend
	*work.Attempt
	log *slog.Logger
}

// Files of an attempt's directory that belong to its present run.
const (
	noteFile  = "job.json"   // how far the job has come
	endedFile = "ended.json" // how it ended
)

// note is what must be known of a job to find it again. It is on the disk before the job is
// submitted.
type note struct {
	// Since is when the run was due: from then on it waits for a machine.
	Since time.Time `json:"since"`
	// Asked is when the system was asked to take it; zero: it surely doesn't have it.
	Asked time.Time `json:"asked,omitzero"`
	// Taken says that it has it, or had.
	Taken bool `json:"taken,omitempty"`
	// Began is when the program did.
	Began time.Time `json:"began,omitzero"`
	// Ways are the names of the connectors that lead into it.
	Ways []string `json:"ways,omitempty"`
	// Failure is what the attempt comes to where the job was ended from here; nil: it wasn't.
	Failure *despatch.Completion `json:"failure,omitempty"`
	// GraceSeconds is how long its program may go on then; nil: the site's grace, in a note of an earlier release.
	GraceSeconds *float64 `json:"graceSeconds,omitempty"`
}

// run has the system run a program, or finds the job of an earlier life.
func (j *job) run(ctx context.Context, id string, r *despatch.Run) (*despatch.Completion, error) {
	name, err := j.nameOf(j.Despatch, r)
	if err != nil {
		return work.Failure(executor.CodeUnsupported, false, err), nil
	}
	w, found := j.newWatch(id, name, r), &ending{}
	switch {
	case !j.State.Started(id):
		if ctx.Err() != nil {
			return work.Stopped(ctx)
		}
		if s, is := j.System.(Impersonator); is && s.MayRunAsOtherUser(j.Despatch) {
			j.Access = work.AsOtherUser
		}
		if err := j.Begin(id, endedFile, noteFile); err != nil {
			return work.Failure(executor.CodeInternal, true, err), nil
		}
		w.note.Since = time.Now().UTC()
		found, err = w.perform(ctx)
	case j.Dir.Read(endedFile, found) == nil: // an earlier life has come so far
		if found.Ended != nil {
			w.begun(found.Ended.Start)
		}
	default:
		if err := j.Dir.Read(noteFile, &w.note); err != nil && !errors.Is(err, fs.ErrNotExist) {
			w.note.Asked = j.State.Began // it may have been submitted
		}
		w.note.Since = cmp.Or(w.note.Since, time.Now().UTC())
		found, err = w.perform(ctx)
	}
	if err != nil {
		return nil, err
	}
	return found.tell(j.Attempt), nil
}
