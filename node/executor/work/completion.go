package work

import (
	"context"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"time"

	"starling/api/despatch"
	"starling/node/data/shared"
	"starling/node/data/tree"
	"starling/node/executor"
)

// Ended is how a program ended.
type Ended struct {
	Start, End time.Time
	CPU        *time.Duration  `json:"-"` // nil: not known
	MaxRSS     int64           // bytes; 0: not known
	ExitCode   *int            // nil where it was stopped, or didn't start
	Usage      *despatch.Usage `json:",omitempty"` // nil: not measured
	// Unsaved is why some of what it printed is lost.
	Unsaved string `json:",omitempty"`
}

// plainEnded is an Ended without methods.
type plainEnded Ended

// endedFields are what is written of one.
type endedFields struct {
	plainEnded
	CPUNanoseconds *int64 `json:"cpuNanoseconds,omitempty"`
}

// MarshalJSONTo writes how a program ended.
func (e Ended) MarshalJSONTo(out *jsontext.Encoder) error {
	return json.MarshalEncode(out, endedFields{plainEnded(e), (*int64)(e.CPU)})
}

// UnmarshalJSONFrom reads it.
func (e *Ended) UnmarshalJSONFrom(in *jsontext.Decoder) error {
	var k endedFields
	err := json.UnmarshalDecode(in, &k)
	*e = Ended(k.plainEnded)
	e.CPU = (*time.Duration)(k.CPUNanoseconds)
	return err
}

// completion is the attempt's, the same however often it is made. The error is
// executor.ErrDetached or nil.
func (a *Attempt) completion(ctx context.Context) (despatch.Completion, error) {
	done := despatch.Completion{Outcome: despatch.Completed}
	if a.failure != nil {
		done = *a.failure
	}
	usage := executor.Usage{
		Booked:      a.Despatch.Total(),
		BytesStaged: a.State.BytesStaged,
	}
	done.Time = time.Now().UTC()
	if e := a.Steps.total(); e != nil {
		usage.CPU, usage.MaxRSS = e.CPU, e.MaxRSS
		usage.Run = a.Steps.Spent()
		done.Time, done.ExitCode = e.End, e.ExitCode
	}
	done.Steps, done.Usage = a.told(), a.Steps.usage()
	done.Provenance, done.Warnings = a.provenance(), a.warnings()
	if a.preemption != nil {
		done.CheckpointError, done.CheckpointChanged = a.preemption.Error, a.preemption.Changed
	}
	idle := a.Steps.queued() + a.Queued + time.Duration(a.State.WaitedSeconds*float64(time.Second))
	usage.Total = max(usage.Run, done.Time.Sub(a.State.Began)-idle)
	done.Resources, done.Quality = usage.Resources(), usage.Quality()
	streams, err := a.finalStreams(ctx)
	if errors.Is(err, executor.ErrDetached) {
		return done, executor.ErrDetached
	}
	if shared.IsTransient(err) && done.Failure == nil {
		done.Outcome = despatch.Failed
		done.Failure = &despatch.Failure{Code: executor.CodeResults, Message: "the program's output can't be saved in full: " + tree.Cause(err).Error()}
	}
	done.Files, done.Manifest = append(streams, a.files...), a.manifest
	return done, nil
}
