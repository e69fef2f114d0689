package executor

import (
	"cmp"
	"context"
	"errors"
	"time"

	"starling/api/despatch"
	"starling/federation/backoff"
	"starling/node/data/shared"
)

// trialEvery is how often an executor tries to write to the shared directory.
const trialEvery = time.Minute

// Monitored is a Backend that may share a directory of its own with other machines.
type Monitored interface {
	Backend
	// Monitor returns nil if there is no such directory.
	Monitor() *shared.Monitor
}

// directory is what this machine shares with others: the site's shared directory, the backend's own, or both.
type directory struct {
	monitor, own *shared.Monitor // nil: the executor has no such directory
}

func (d *directory) check() shared.Outage {
	return shared.OutageOf(cmp.Or(d.monitor.Check(), d.own.Check()))
}

func (d *directory) lastOutages() (stall, loss time.Time) {
	for _, monitor := range []*shared.Monitor{d.monitor, d.own} {
		stalled, lost := monitor.LastOutages()
		if stalled.After(stall) {
			stall = stalled
		}
		if lost.After(loss) {
			loss = lost
		}
	}
	return stall, loss
}

// mayHaveCaused reports whether an outage may be why a program has failed. A stall only takes its time.
func (d *directory) mayHaveCaused(f *despatch.Failure, began, ended time.Time) bool {
	d.check()
	stall, loss := d.lastOutages()
	isRecent := func(outage time.Time) bool { return outage.After(began) && ended.Sub(outage) < shared.RecoveryTime }
	return isRecent(loss) || isRecent(stall) && f.Code == CodeWalltime
}

// watchDirectory tells the node of outages until ctx ends.
func (e *Executor) watchDirectory(ctx context.Context) {
	for backoff.Sleep(ctx, shared.CheckEvery) {
		outage := string(e.directory.check())
		switch registered := e.registration(); {
		case registered.Shared != nil:
			e.amendShared(func(s *despatch.Shared) { s.Outage = outage })
		case registered.Outage != outage:
			e.Logger.Warn("the state of the directory for jobs has changed", "outage", outage)
			e.amend(func(r *despatch.Registration) { r.Outage = outage })
		}
	}
}

// tryDirectory tells the node what the directory lacks. It is apart from watchDirectory, since a trial can hang.
func (e *Executor) tryDirectory(ctx context.Context) {
	for pause := time.Duration(0); backoff.Sleep(ctx, pause) && e.directory.monitor.Await(ctx); pause = trialEvery {
		result := make(chan string, 1)
		go func() { result <- shared.Try(e.registration().Shared.Directory) }()
		select {
		case lacks := <-result:
			e.amendShared(func(s *despatch.Shared) { s.Lacks = lacks })
		case <-ctx.Done():
			select {
			case <-result:
			case <-time.After(e.Timing.Farewell):
			}
		}
	}
}

func (e *Executor) amendShared(change func(*despatch.Shared)) {
	was := e.registration().Shared
	is := *was
	change(&is)
	if is == *was {
		return
	}
	e.Logger.Warn("the state of the shared directory has changed", "outage", is.Outage, "lacks", is.Lacks)
	e.amend(func(r *despatch.Registration) {
		r.Shared = new(*r.Shared) // a request may be reading it
		change(r.Shared)
	})
}

// AwaitDirectory waits while the shared directory is unavailable, and reports whether it was. work is the context that
// Backend.Run has got. A stop doesn't end the wait, since the results are still wanted. The error is ErrDetached or nil.
func AwaitDirectory(work context.Context) (waited bool, err error) {
	a, isAttempt := work.Value(attemptKey{}).(*attempt)
	if !isAttempt {
		return false, nil
	}
	outage := a.directory.check()
	if outage == "" {
		return false, nil
	}
	Reporter(a.outbox.put).Log("", "the job is waiting because "+outage.Error())
	if !a.directory.monitor.Await(Life(work)) || !a.directory.own.Await(Life(work)) {
		return true, ErrDetached
	}
	return true, nil
}

// CheckDirectory returns the outage of the directory in which an attempt runs, without waiting for its end.
func CheckDirectory(work context.Context) error {
	a, isAttempt := work.Value(attemptKey{}).(*attempt)
	if !isAttempt {
		return nil
	}
	return cmp.Or(a.directory.own, a.directory.monitor).Check()
}

// OutageSince is AwaitDirectory, but also reports a lost mount that has returned since a time. Work on files from
// that time is then to be repeated.
func OutageSince(work context.Context, began time.Time) (bool, error) {
	waited, err := AwaitDirectory(work)
	a, isAttempt := work.Value(attemptKey{}).(*attempt)
	if waited || !isAttempt {
		return waited, err
	}
	_, loss := a.directory.lastOutages()
	return loss.After(began), nil
}

// runBackend has a failure tried again that an outage may have caused.
func (a *attempt) runBackend(work context.Context) (done despatch.Completion, err error) {
	if _, err := AwaitDirectory(work); err != nil {
		return done, err
	}
	if err := a.awaitStorage(work); err != nil {
		return done, err
	}
	began := time.Now()
	done, err = a.Backend.Run(work, a.despatch, a.steps(a.outbox.put))
	if err != nil && !errors.Is(err, ErrDetached) {
		done = Failure(CodeInternal, err.Error(), true)
	}
	f := done.Failure
	if f == nil || f.Retry || work.Err() != nil || done.CheckpointChanged || !a.directory.mayHaveCaused(f, began, cmp.Or(done.Time, time.Now())) {
		return done, err
	}
	done.ExitCode = nil
	done.Failure = &despatch.Failure{Code: CodeLost, Retry: true, Message: "the site's shared directory was unavailable: " + f.Message}
	return done, err
}
