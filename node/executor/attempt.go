package executor

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"log/slog"
	"slices"
	"time"

	"starling/api/despatch"
	"starling/federation/tracing"
)

// attempt is a despatch that is being performed.
type attempt struct {
	*Executor
	despatch *despatch.Despatch
	log      *slog.Logger
	outbox   *outbox
	began    time.Time
	done     chan struct{}     // closed when it has ended
	holders  []<-chan struct{} // the same, of earlier attempts that have its kept storage

	thread context.Context // of the request that the work is for
	span   tracing.Span
	work   context.Context // of the backend; its cause says why it ended
	stop   context.CancelCauseFunc
	time   walltime
	shells shells

	measured measured
	refused  refusedFiles

	completion *despatch.Completion // known from an earlier life
	bare       bool                 // it has been reduced to what must be on the record
	saved      bool                 // the spool has a file
	durable    bool                 // and the completion is in it
}

func newAttempt(e *Executor, d *despatch.Despatch, r *record) *attempt {
	a := &attempt{
		Executor: e,
		despatch: d,
		log:      logger(e.Logger, d),
		began:    time.Now(),
		done:     make(chan struct{}),
	}
	var pending []despatch.Update
	if r != nil {
		pending, a.completion, a.saved = r.Updates, r.Completion, true
	}
	a.outbox = newOutbox(pending)
	a.thread, a.span = e.Tracer.Resume(context.Background(), d.Trace, d.Span, "attempt")
	a.span.Tell(tracing.Session, d.Session.UUID)
	a.span.Tell(tracing.Attempt, d.HistoryRef)
	a.span.Count(tracing.Try, d.Attempt)
	a.work, a.stop = context.WithCancelCause(a.thread)
	a.time = newWalltime(d.WalltimeSeconds)
	return a
}

// logger has the lines about an attempt say which it is.
func logger(of *slog.Logger, d *despatch.Despatch) *slog.Logger {
	of = of.With("session", d.Session.UUID, "ref", d.HistoryRef, "attempt", d.Attempt)
	if d.Trace.Valid() {
		of = of.With("trace", string(d.Trace))
	}
	return of
}

// perform does the work and reports it, from the despatch to the answered
// completion.
func (a *attempt) perform(ctx context.Context) {
	defer a.stop(nil)
	defer a.span.End()
	ctx = tracing.Join(ctx, a.thread)
	if a.completion == nil && !a.run(ctx) {
		return
	}
	if a.deliver(ctx) {
		a.Backend.Settle(a.despatch)
		a.forget()
	}
}

// run lets the backend work while another goroutine reports, and reports
// whether there is a completion to be delivered.
func (a *attempt) run(ctx context.Context) bool {
	detached := make(chan struct{})
	stays := context.AfterFunc(ctx, func() { defer close(detached); a.detach() })
	defer func() {
		if !stays() {
			<-detached
		}
	}()

	reporting := make(chan struct{})
	ended, end := context.WithCancel(a.thread)
	timer := time.AfterFunc(a.Timing.Short, func() {
		defer close(reporting)
		a.report(ended)
	})
	work := context.WithValue(context.WithValue(a.work, lifeKey{}, ctx), walltimeKey{}, &a.time)
	work = context.WithValue(work, attemptKey{}, a)
	done, err := a.runBackend(work)
	a.diagnose(ctx, done.Failure) // while the heartbeats go on
	end()
	short := timer.Stop()
	if !short {
		<-reporting
	}
	a.shells.served.Wait()

	cause := context.Cause(a.work)
	switch {
	case errors.Is(cause, ErrRefused):
		a.Backend.Settle(a.despatch)
		a.forget()
		return false
	case errors.Is(err, ErrDetached):
		a.save()
		return false
	}
	a.complete(done)
	if short && done.Outcome == despatch.Completed && len(done.Steps) < 2 {
		a.outbox.dropImplied()
	}
	return true
}

// awaitStorage waits until earlier attempts have put the kept storage back. The node hands it out again as soon as it
// takes one of them for lost. The error is ErrDetached or nil.
func (a *attempt) awaitStorage(work context.Context) error {
	for _, done := range a.holders {
		select {
		case <-done:
		case <-work.Done():
		}
		if Life(work).Err() != nil {
			return ErrDetached
		}
	}
	return nil
}

// lastAnswer is how long the node may take to say whether work is still wanted.
const lastAnswer = time.Second

// detach leaves the work to the executor's next life, unless nobody wants it any more: an attempt
// that holds no heartbeat yet hasn't heard of that.
func (a *attempt) detach() {
	if !a.old() {
		ctx, cancel := context.WithTimeout(a.thread, lastAnswer)
		defer cancel()
		if answer, err := a.update(ctx, nil, 0); err == nil {
			a.obey(answer.Stop)
		}
	}
	a.stop(ErrDetached)
}

// complete makes the backend's completion ours. Files that would make it too
// large for a node to take go ahead of it as updates, and so does what is to be said of
// those that no node lists.
func (a *attempt) complete(done despatch.Completion) {
	done.Fence = a.despatch.Fence
	done.Key = "completion"
	if a.speaks.readsNoManifest() {
		dropManifest(&done)
	}
	if done.Time.IsZero() {
		done.Time = time.Now().UTC()
	}
	done.IDs = ids(a.despatch.Identification)
	a.span.Tell(tracing.Outcome, string(done.Outcome))
	if done.Outcome != despatch.Completed {
		a.span.Fail(string(done.Outcome))
	}
	if done.Failure != nil {
		done.Failure = shortened(*done.Failure, despatch.MaxText)
	}
	if err := done.Usage.Check(); err != nil { // the node would refuse the results with it
		done.Usage = nil
		done.Warnings = append(done.Warnings, "the job's use of CPU and memory is unknown, since the measurement is faulty: "+err.Error())
	}
	bytes := 0
	done.Files = slices.DeleteFunc(done.Files, func(f despatch.File) bool {
		if f.Check() == nil {
			if bytes += weightOf(f); bytes <= maxBatchBytes {
				return false
			}
		}
		a.outbox.put(despatch.Update{Type: despatch.FileSeen, Key: fileKey(f), Time: done.Time, File: &f})
		return true
	})
	a.completion = &done
}

// fileKey is the key of an update about a file. The name itself may be longer than keys
// are.
func fileKey(f despatch.File) string {
	sum := sha256.Sum256([]byte(f.Name))
	return "file:" + hex.EncodeToString(sum[:16])
}

// shortened is a failure whose message has so many bytes at most.
func shortened(f despatch.Failure, most int) *despatch.Failure {
	f.Message = despatch.Clip(f.Message, most)
	return &f
}
