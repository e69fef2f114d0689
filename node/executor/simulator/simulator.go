// Package simulator is the backend that runs nothing and says so: for tests,
// training and load. It takes whatever kinds it is registered with, ignores
// images and digests, pretends to stage, waits where it is told to, and reports
// the resources that the booking and the time imply.
//
// An executable whose command is two numbers tells it how to behave:
// command: [60, 0] takes a minute and exits with 0. They may be strings of
// digits. Any other command, or none, takes no time and exits with 0.
//
// A simulation ends with its executor: nothing of it outlives the process, and
// the next one reports it abandoned, to be tried again.
package simulator

import (
	"context"
	"fmt"
	"time"

	"starling/api/despatch"
	"starling/node/executor"
)

// Quality is the id of the measure that marks a completion as simulated.
const Quality = "simulated"

// Simulator is an executor.Backend.
type Simulator struct{}

// New returns a simulator. It holds nothing: one serves any number of attempts.
func New() *Simulator { return &Simulator{} }

// Adopt implements executor.Backend: nothing survives a simulator.
func (*Simulator) Adopt(context.Context) ([]*despatch.Despatch, error) { return nil, nil }

// Settle implements executor.Backend.
func (*Simulator) Settle(*despatch.Despatch) {}

// Run implements executor.Backend.
func (*Simulator) Run(ctx context.Context, d *despatch.Despatch, report executor.Reporter) (despatch.Completion, error) {
	s := simulation{began: time.Now(), walltime: seconds(d.WalltimeSeconds), booked: d.Resources}
	for _, action := range d.Sequence {
		report.Started(action.ID)
		failed, ignored := s.act(ctx, action)
		told := despatch.Update{Type: despatch.ActionCompleted, Action: action.ID, Step: s.lastStep(action)}
		if failed != nil {
			told.Type, told.Message = despatch.ActionFailed, failed.Failure.Message
		}
		report(told)
		if failed != nil && !ignored {
			return s.finish(*failed), nil
		}
	}
	return s.finish(despatch.Completion{Outcome: despatch.Completed}), nil
}

// simulation is one attempt.
type simulation struct {
	began    time.Time
	walltime time.Duration
	booked   despatch.Capacity
	run      time.Duration
	staged   int64
	exit     *int
	steps    []despatch.Step // of a task
}

// lastStep is how an action went that is a step of a task; nil: it is none.
func (s *simulation) lastStep(action despatch.Action) *despatch.Step {
	if n := len(s.steps); n > 0 && s.steps[n-1].Action == action.ID {
		return &s.steps[n-1]
	}
	return nil
}

// act pretends to perform an action; it returns a completion if that fails, and whether that
// is to be ignored.
func (s *simulation) act(ctx context.Context, action despatch.Action) (failed *despatch.Completion, ignored bool) {
	if action.Stage != nil {
		s.staged += action.Stage.Bytes
	}
	if action.Run == nil {
		return nil, false
	}
	order := parse(action.Run.Executable)
	began := time.Now()
	defer func() { s.run += time.Since(began) }()
	if failed := s.pause(ctx, order.pause); failed != nil {
		return failed, false
	}
	if action.Run.Step > 0 {
		s.steps = append(s.steps, despatch.Step{Action: action.ID, Start: began.UTC(), End: time.Now().UTC(), ExitCode: &order.exit})
	}
	s.exit = &order.exit
	if order.exit == 0 {
		return nil, false
	}
	if order.ignored {
		s.exit = new(int)
	}
	done := executor.Failure(order.exit, fmt.Sprintf("simulated exit status %d", order.exit), false)
	return &done, order.ignored
}

// pause waits for so long; it returns a completion if that is stopped, or the walltime is over.
func (s *simulation) pause(ctx context.Context, d time.Duration) *despatch.Completion {
	for began := time.Now(); ctx.Err() == nil; {
		until := d
		if s.walltime > 0 {
			until = min(d, max(0, s.walltime-s.run))
		}
		if left := until - time.Since(began); left > 0 {
			s.wait(ctx, left)
			continue
		}
		if until == d {
			return nil
		}
		failed := executor.Failure(executor.CodeWalltime, fmt.Sprintf("stopped at its time limit of %v", s.walltime), false)
		return &failed
	}
	stopped := executor.Stopped(context.Cause(ctx))
	return &stopped
}

// wait waits, or until there is something new.
func (s *simulation) wait(ctx context.Context, d time.Duration) {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case walltime := <-executor.Walltimes(ctx):
		s.walltime = seconds(walltime)
	case <-ctx.Done():
	}
}

// finish adds what every completion of ours has.
func (s *simulation) finish(done despatch.Completion) despatch.Completion {
	usage := executor.Usage{
		Booked:      s.booked,
		Total:       time.Since(s.began),
		Run:         s.run,
		BytesStaged: s.staged,
	}
	done.Resources = usage.Resources()
	done.ExitCode, done.Steps = s.exit, s.steps
	done.Quality = []despatch.Quality{{ID: Quality, Value: 1, Description: "nothing was run"}}
	return done
}
