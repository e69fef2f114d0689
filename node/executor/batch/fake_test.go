package batch

import (
	"context"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"sync"
	"time"

	"starling/node/executor/work"
)

// fakeSystem is a batch system whose jobs need only time. Each program prints a line when it
// begins, and one when it ends.
type fakeSystem struct {
	mu   sync.Mutex
	jobs map[string]*fakeJob
	runs map[string]int // how many programs have begun, by the names of their jobs

	queue    time.Duration // how long a job waits
	memory   time.Duration // how long one is known after its end
	late     time.Duration // how old the lists are
	reason   string
	hopeless bool
	room     Room
	faults   map[string][]fault // what goes wrong with the next calls, by their names
}

// fault is what goes wrong with a call.
type fault int

const (
	none     fault = iota
	unheard        // the system hears nothing of it
	unspoken       // its answer is lost
	notTaken
)

// fakeJob is a job of a fakeSystem.
type fakeJob struct {
	program
	submitted, start, end time.Time
	cancelled             bool
	extended              time.Duration
}

// program is what a fakeSystem runs.
type program struct {
	Seconds float64 `json:"seconds"`
	Exit    int     `json:"exit"`
}

func fakeProgram(seconds float64, exit int) jsontext.Value {
	value, _ := json.Marshal(program{seconds, exit})
	return value
}

func newFake() *fakeSystem {
	return &fakeSystem{jobs: map[string]*fakeJob{}, runs: map[string]int{}, faults: map[string][]fault{}, memory: 5 * time.Minute}
}

var errAway = errors.New("the system is away")

// call is a call of the system, with all that may go wrong.
func (f *fakeSystem) call(ctx context.Context, what string, do func(now time.Time) error) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	wrong := none
	if next := f.faults[what]; len(next) > 0 {
		wrong, f.faults[what] = next[0], next[1:]
	}
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case wrong == unheard:
		return errAway
	case wrong == notTaken:
		return fmt.Errorf("%w: it is full", ErrNotTaken)
	}
	now := time.Now()
	for name, job := range f.jobs { // what has happened meanwhile
		if !job.start.After(now) && !job.submitted.IsZero() && f.runs[name] == 0 && job.start.Before(job.end) {
			f.runs[name]++
		}
		if now.After(job.end.Add(f.memory)) {
			delete(f.jobs, name)
		}
	}
	if err := do(now); err != nil {
		return err
	}
	if wrong == unspoken {
		return errAway
	}
	return nil
}

func (f *fakeSystem) Submit(ctx context.Context, job *Job) error {
	return f.call(ctx, "submit", func(now time.Time) error {
		j := &fakeJob{submitted: now, start: now.Add(f.queue)}
		if err := json.Unmarshal(job.Run.Executable, &j.program); err != nil {
			return fmt.Errorf("%w: %w", ErrRefused, err)
		}
		j.end = j.start.Add(time.Duration(j.Seconds*float64(time.Second)) + 1)
		if f.jobs[job.Name] != nil || f.runs[job.Name] > 0 {
			f.runs[job.Name]++ // twice
		}
		f.jobs[job.Name] = j
		return nil
	})
}

func (f *fakeSystem) List(ctx context.Context) (all map[string]Status, err error) {
	return all, f.call(ctx, "list", func(now time.Time) error {
		all = map[string]Status{}
		for name, job := range f.jobs {
			if then := now.Add(-f.late); !job.submitted.After(then) {
				all[name] = f.status(job, then)
			}
		}
		return nil
	})
}

func (f *fakeSystem) status(job *fakeJob, now time.Time) Status {
	switch {
	case !job.end.After(now):
		return Status{Phase: Ended, Start: job.start}
	case !job.start.After(now):
		return Status{Phase: Running, Start: job.start}
	}
	return Status{Phase: Waiting, Reason: f.reason, Hopeless: f.hopeless, Start: job.start}
}

func (f *fakeSystem) Collect(ctx context.Context, job *Job) error {
	return f.call(ctx, "collect", func(now time.Time) error {
		j, text := f.jobs[job.Name], ""
		if j == nil {
			return errors.New("no such job")
		}
		if !j.start.After(now) {
			text += "begins\n"
		}
		if !j.end.After(now) {
			text += "ends\n"
		}
		return errors.Join(print(job, work.StdoutFile, text), print(job, work.StderrFile, ""))
	})
}

func print(job *Job, name, text string) error {
	to, err := job.Printing(name)
	if err != nil {
		return err
	}
	_, err = io.WriteString(to, text)
	return errors.Join(err, to.Close())
}

func (f *fakeSystem) End(ctx context.Context, job *Job) (end End, err error) {
	return end, f.call(ctx, "end", func(now time.Time) error {
		j := f.jobs[job.Name]
		switch {
		case j == nil:
			return nil // nobody knows
		case j.end.After(now):
			return errors.New("it runs")
		case !j.start.Before(j.end):
			return nil // it never ran
		}
		cpu := j.end.Sub(j.start)
		end.Ended = work.Ended{Start: j.start, End: j.end, CPU: &cpu}
		if !j.cancelled {
			end.ExitCode = &j.Exit
		}
		return nil
	})
}

func (f *fakeSystem) Cancel(ctx context.Context, name string, grace time.Duration) error {
	return f.call(ctx, "cancel", func(now time.Time) error {
		if j := f.jobs[name]; j != nil && j.end.After(now) {
			j.cancelled, j.end = true, now
			if j.start.After(now) {
				j.start = now
			}
		}
		return nil
	})
}

func (f *fakeSystem) Remove(ctx context.Context, name string) error {
	return f.call(ctx, "remove", func(time.Time) error {
		delete(f.jobs, name)
		return nil
	})
}

func (f *fakeSystem) Room(ctx context.Context) (room Room, err error) {
	return room, f.call(ctx, "room", func(time.Time) error {
		room = f.room
		return nil
	})
}

func (f *fakeSystem) Extend(ctx context.Context, job *Job) error {
	return f.call(ctx, "extend", func(time.Time) error {
		f.jobs[job.Name].extended = job.Walltime
		return nil
	})
}

// change does something to the system while it is asked.
func (f *fakeSystem) change(do func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	do()
}

// names are those of the jobs that it has.
func (f *fakeSystem) names() []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Sorted(maps.Keys(f.jobs))
}
