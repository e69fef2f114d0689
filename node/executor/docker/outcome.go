package docker

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/events"
	"github.com/moby/moby/client"

	"starling/api/despatch"
	"starling/node/executor"
	"starling/node/executor/work"
)

// endedFile is where an ending is noted before its container is removed.
const endedFile = "ended.json"

// ending is how a container ended.
type ending struct {
	Ended   *work.Ended          `json:"ended,omitempty"`
	Failure *despatch.Completion `json:"failure,omitempty"` // nil: well
}

// vanished is the ending of a container that somebody else has removed.
func vanished() *ending {
	return &ending{Failure: work.Failure(executor.CodeLost, true, errors.New("the container is gone; its exit status is unknown"))}
}

// reasons are why a container was ended from outside; all nil or zero: it ended
// by itself.
type reasons struct {
	stopped  error // the cause of the work's context
	full     error // it takes too much storage
	walltime time.Duration
	since    time.Time // when the first of them came up; zero: unknown
}

// timeIsUp reports whether the container was only stopped for its time limit.
func (r reasons) timeIsUp() bool {
	if stop := new(executor.StopError); errors.As(r.stopped, &stop) && stop.Reason == despatch.StopWalltime {
		return r.full == nil
	}
	return r.full == nil && r.stopped == nil && r.walltime > 0
}

// outcome judges how a container ended.
func (j *job) outcome(ctx context.Context, s *container.State, why reasons) *ending {
	end := &ending{Ended: &work.Ended{Start: instant(s.StartedAt), End: instant(s.FinishedAt)}}
	if end.Ended.End.Before(end.Ended.Start) { // the engine notes a quick end before the start
		end.Ended.Start = end.Ended.End
	}
	if why.timeIsUp() && end.Ended.End.Before(why.since) { // it had ended, and a busy engine hadn't said so yet
		why = reasons{}
	}
	switch {
	case why.full != nil:
		end.Failure = work.Failure(executor.CodeSpace, false, why.full)
	case why.stopped != nil:
		done := executor.Stopped(why.stopped)
		end.Failure = &done
	case why.walltime > 0:
		end.Failure = work.Failure(executor.CodeWalltime, false, fmt.Errorf("stopped at its time limit of %v", why.walltime))
	case j.cutOff(ctx, s):
		end.Failure = work.Failure(executor.CodeLost, true, errors.New("the container was cut off: its Docker engine or its machine was stopped, or somebody has stopped it"))
	default:
		code := s.ExitCode
		end.Ended.ExitCode = &code
		end.Failure = j.misfortune(s)
	}
	return end
}

// cutSignal is what the engine sends to containers when it ends, and when somebody stops one.
// SIGTERM wouldn't do: a program that handles it may exit as if it were done. This one kills
// programs that don't know it, which leaves its number in their exit status.
const (
	cutSignal = "RTMIN+9"
	cutStatus = 128 + 43
)

// cutOff reports whether a container that ended by itself, as it seems, was cut off. Programs
// that ignore the signal are killed, and of containers that are gone when it starts, the engine
// says that their status is 255. Others end so, too: then the engine has seen it, and not sent
// any signal.
func (j *job) cutOff(ctx context.Context, s *container.State) bool {
	const killed, gone = 128 + 9, 255
	if s.ExitCode == cutStatus || s.OOMKilled || s.ExitCode != killed && s.ExitCode != gone {
		return s.ExitCode == cutStatus
	}
	ctx, cancel := timely(ctx)
	defer cancel()
	seen := j.engine.Events(ctx, client.EventsListOptions{
		Since: s.StartedAt, Until: time.Now().UTC().Format(time.RFC3339Nano),
		Filters: client.Filters{}.Add("container", j.name).Add("event", string(events.ActionDie), string(events.ActionKill)),
	})
	for died := false; ; {
		select {
		case event := <-seen.Messages:
			if event.Action == events.ActionKill {
				return true
			}
			died = true
		case <-seen.Err:
			return !died
		}
	}
}

// misfortune explains an exit status.
func (j *job) misfortune(s *container.State) *despatch.Completion {
	switch {
	case s.OOMKilled: // also where the container went on without it: something is missing then
		return j.OutOfMemory()
	case s.ExitCode == 0:
		return nil
	case s.Error != "":
		return work.Failure(s.ExitCode, false, errors.New(s.Error))
	}
	line := j.LastLine()
	if line == "" {
		line = fmt.Sprintf("exit status %d", s.ExitCode)
	}
	return work.Failure(s.ExitCode, false, errors.New(line))
}

// instant reads a time of the engine's; now where there is none.
func instant(text string) time.Time {
	t, err := time.Parse(time.RFC3339Nano, text)
	if err != nil || t.Year() < 2000 {
		return time.Now().UTC()
	}
	return t.UTC()
}

// failureOf explains what the engine would not do. What it takes for nonsense it
// would take for nonsense again.
func failureOf(what string, err error) *despatch.Completion {
	if errdefs.IsInvalidArgument(err) {
		return work.Failure(executor.CodeUnsupported, false, fmt.Errorf("%s: %w", what, err))
	}
	return work.Failure(executor.CodeInternal, true, fmt.Errorf("%s: %w", what, err))
}

// conflict reports whether a name is taken.
func conflict(err error) bool { return errdefs.IsConflict(err) }
