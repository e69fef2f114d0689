package workload

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"starling/scheduling"
)

// CPUs says which of a log's two numbers of processors a job takes.
type CPUs string

// The numbers of processors.
const (
	Requested CPUs = "requested" // field 8
	Allocated CPUs = "allocated" // field 5
)

// Options says how to replay a log.
type Options struct {
	Policy Policy
	CPUs   CPUs
	// Procs is the size of the machine; 0: what the log's header says.
	Procs int64
	// Executors is over how many executors the processors are split, each with a timeline of its own; 0 or 1: not.
	Executors int
	// Observe is told of every job that starts, with its start in seconds since the log's start. It may be nil.
	Observe func(job Job, start int64)
	// Stop is asked now and then whether to give up. It may be nil.
	Stop func() bool
}

// ErrStopped: Options.Stop said so.
var ErrStopped = errors.New("stopped")

// Check returns an error unless a log could be replayed so.
func (o Options) Check() error {
	switch {
	case !slices.Contains(Policies(), o.Policy):
		return fmt.Errorf("unknown policy %q: one of %v", o.Policy, Policies())
	case o.CPUs != Requested && o.CPUs != Allocated:
		return fmt.Errorf("unknown kind of processors %q: requested or allocated", o.CPUs)
	case o.Procs < 0:
		return fmt.Errorf("a machine of %d processors", o.Procs)
	case o.Executors < 0:
		return fmt.Errorf("%d executors", o.Executors)
	}
	return nil
}

// Result is what a replay gives. Times are in seconds.
type Result struct {
	Policy              Policy         `json:"policy"`
	CPUs                CPUs           `json:"cpus"`
	Procs               int64          `json:"procs"`
	Executors           int            `json:"executors,omitempty"` // over which the processors are split
	Jobs                int            `json:"jobs"`
	Skipped             int            `json:"skipped"`
	SkippedFor          map[Reason]int `json:"skippedFor,omitempty"` // how many for each reason
	MeanWait            float64        `json:"meanWait"`
	MaxWait             float64        `json:"maxWait"`
	MeanBoundedSlowdown float64        `json:"meanBoundedSlowdown"`
	// Light are the users with the least core time, who together use at most a tenth of it.
	Light Group `json:"lightUsers,omitzero"`
	// AsOneMachine is the mean bounded slowdown of the same jobs if the executors are one machine.
	AsOneMachine float64 `json:"asOneMachine,omitempty"`
	Makespan     float64 `json:"makespan"`
	Utilisation  float64 `json:"utilisation"`
}

// Reason says why a line of a log is not replayed.
type Reason string

// The reasons.
const (
	NoRunTime    Reason = "no run time"
	NoProcessors Reason = "no processors"
	NoSubmission Reason = "no submit time"
	TooLarge     Reason = "too many processors" // for the machine, or for the largest executor
	PartOfAJob   Reason = "part of another job" // which was interrupted, and has a line for the whole
)

// task is a job as the replay sees it. Its times are those of the replay's clock.
type task struct {
	job      *Job
	submit   scheduling.Instant
	run      scheduling.Span // at most estimate: a job that outstays its request is stopped
	estimate scheduling.Span
	cores    int64
	start    scheduling.Instant // as planned, then as it was
	executor int32
	running  bool
}

// replay is a machine in virtual time, or several.
type replay struct {
	lines  []*scheduling.Timeline // one for each executor
	site   *scheduling.Site       // of these
	tasks  []task
	agenda agenda
	clock
	now     scheduling.Instant
	timer   scheduling.Instant // of a sleeper; Forever: it isn't set
	observe func(Job, int64)
	stop    func() bool
}

// clock maps the seconds of a log to instants.
type clock struct {
	epoch  scheduling.Instant
	second scheduling.Span
}

// clockFor returns real time for the policy that has half-lives and timeouts; to it, the instant 0 means "never". The
// others count a second as one tick, so that the scheduler's tolerances of a second don't blur the textbook algorithms.
func clockFor(p Policy) clock {
	if p == Fair {
		return clock{scheduling.Instant(scheduling.Day), scheduling.Second}
	}
	return clock{0, scheduling.Millisecond}
}

func (c clock) span(seconds int64) scheduling.Span { return scheduling.Span(seconds) * c.second }

func (c clock) seconds(s scheduling.Span) float64 { return float64(s) / float64(c.second) }

// Replay runs a log. Jobs that can't be run are left out, and counted. Where the log lacks the requested time or the
// chosen number of processors, the run time or the other number stands in.
func Replay(trace *Trace, o Options) (Result, error) {
	result := Result{Policy: o.Policy, CPUs: o.CPUs, Procs: cmp.Or(o.Procs, trace.MaxProcs)}
	if err := o.Check(); err != nil {
		return result, fmt.Errorf("replay: %w", err)
	}
	if result.Procs <= 0 {
		return result, fmt.Errorf("replay: %w", ErrNoMachine)
	}
	executors := max(o.Executors, 1)
	if int64(executors) > result.Procs {
		return result, fmt.Errorf("replay: %d executors of %d processors", executors, result.Procs)
	}
	largest := (result.Procs + int64(executors) - 1) / int64(executors)
	tasks, skipped := prepare(trace, o.CPUs, largest, clockFor(o.Policy))
	for _, n := range skipped {
		result.Skipped += n
	}
	result.Jobs, result.SkippedFor = len(tasks), skipped
	if len(tasks) == 0 {
		return result, fmt.Errorf("replay: none of the %d jobs can be run: %s", len(trace.Jobs), listed(skipped))
	}
	if executors > 1 {
		result.Executors = executors
		one := result
		if err := run(slices.Clone(tasks), 1, Options{Policy: o.Policy, Stop: o.Stop}, &one); err != nil {
			return result, fmt.Errorf("replay as one machine: %w", err)
		}
		result.AsOneMachine = one.MeanBoundedSlowdown
	}
	if err := run(tasks, executors, o, &result); err != nil {
		return result, fmt.Errorf("replay: %w", err)
	}
	return result, nil
}

// ErrNoMachine: neither the log nor the options say how many processors there are.
var ErrNoMachine = errors.New("the log doesn't say how many processors the machine has")

// run replays tasks and adds to the result how they fared.
func run(tasks []task, executors int, o Options, to *Result) error {
	r := &replay{
		tasks: tasks, agenda: newAgenda(len(tasks)), site: scheduling.NewSite(), clock: clockFor(o.Policy), timer: scheduling.Forever,
		observe: o.Observe, stop: o.Stop,
	}
	for i := range int64(executors) {
		cores := (to.Procs + i) / int64(executors) // the sum is right, and they differ by one at most
		line, err := scheduling.NewTimeline(scheduling.Resources{Cores: cores})
		if err != nil {
			return err
		}
		r.lines = append(r.lines, line)
		r.site.Add(poolID(int(i)), line).AddExecutor(executor(i))
	}
	if err := r.play(o.Policy.scheduler(r)); err != nil {
		return err
	}
	r.measure(to)
	return nil
}

// prepare turns the jobs of a log into tasks in the order in which they arrive, and counts those that it leaves out.
func prepare(trace *Trace, cpus CPUs, largest int64, c clock) (tasks []task, skipped map[Reason]int) {
	tasks, skipped = make([]task, 0, len(trace.Jobs)), map[Reason]int{}
	if trace.Parts > 0 {
		skipped[PartOfAJob] = trace.Parts
	}
	for i := range trace.Jobs {
		j := &trace.Jobs[i]
		cores := j.AllocatedProcs
		if j.AllocatedProcs <= 0 || (cpus == Requested && j.RequestedProcs > 0) {
			cores = j.RequestedProcs
		}
		if reason := j.unfit(cores, largest); reason != "" {
			skipped[reason]++
			continue
		}
		estimate := j.RequestedTime
		if estimate <= 0 {
			estimate = j.Run
		}
		tasks = append(tasks, task{
			job:      j,
			submit:   c.epoch.Add(c.span(j.Submit)),
			run:      c.span(min(j.Run, estimate)),
			estimate: c.span(estimate),
			cores:    cores,
		})
	}
	slices.SortStableFunc(tasks, func(a, b task) int { return cmp.Compare(a.submit, b.submit) })
	return tasks, skipped
}

// listed tells how many jobs were left out for each reason.
func listed(skipped map[Reason]int) string {
	var list []string
	for _, reason := range slices.Sorted(maps.Keys(skipped)) {
		list = append(list, fmt.Sprintf("%d %s", skipped[reason], reason))
	}
	return strings.Join(list, ", ")
}

// unfit says why a job can't be replayed, "" if it can.
func (j *Job) unfit(cores, largest int64) Reason {
	switch {
	case j.Run <= 0:
		return NoRunTime
	case cores <= 0:
		return NoProcessors
	case j.Submit < 0:
		return NoSubmission
	case cores > largest:
		return TooLarge
	}
	return ""
}

// play lets the events happen one by one.
func (r *replay) play(policy scheduler) error {
	next := 0 // task to arrive
	for done := 0; next < len(r.tasks) || len(r.agenda.heap) > 0 || r.timer < scheduling.Forever; done++ {
		if done%1000 == 0 && r.stop != nil && r.stop() {
			return ErrStopped
		}
		e := event{at: scheduling.Forever}
		if next < len(r.tasks) {
			e = event{r.tasks[next].submit, submits, int32(next)}
		}
		if len(r.agenda.heap) > 0 && r.agenda.heap[0].before(e) {
			e = r.agenda.heap[0]
		}
		switch {
		case r.timer < e.at:
			r.now = r.timer
			if err := policy.(sleeper).timerFired(); err != nil {
				return err
			}
			continue
		case e.kind == submits:
			next++
		default:
			r.agenda.pop()
		}
		r.now = e.at
		if err := r.happen(policy, e); err != nil {
			return fmt.Errorf("line %d: %w", r.tasks[e.job].job.Line, err)
		}
	}
	return nil
}

func (r *replay) happen(policy scheduler, e event) error {
	t := &r.tasks[e.job]
	switch e.kind {
	case submits:
		return policy.submitted(int(e.job))
	case starts:
		return policy.(planner).due(int(e.job))
	}
	line := r.lines[t.executor]
	if err := line.End(entry(int(e.job)), r.now); err != nil {
		return err
	}
	line.Prune(r.now - 1) // what ends now may have its event yet to come
	return policy.ended(int(e.job))
}

// begin lets a booked task run from now on.
func (r *replay) begin(i int) error {
	t := &r.tasks[i]
	t.running, t.start = true, r.now
	r.agenda.put(event{r.now.Add(t.run), ends, int32(i)})
	if r.observe != nil {
		r.observe(*t.job, int64(r.seconds(r.now.Sub(r.epoch))))
	}
	return r.lines[t.executor].Fix(entry(i))
}

// query is for room for a task from now until the latest start given.
func (r *replay) query(i int, latest scheduling.Instant) scheduling.Query {
	t := &r.tasks[i]
	return scheduling.Query{Need: scheduling.Resources{Cores: t.cores}, Duration: t.estimate, NotBefore: r.now, NotAfter: latest}
}

// fit looks for the executor at which a task can begin first, the fullest of several, and makes it the task's.
func (r *replay) fit(i int, latest scheduling.Instant) (scheduling.Slot, bool) {
	pool, slot, ok := r.site.Earliest(r.query(i, latest), nil)
	if ok {
		r.tasks[i].executor = executorOf(pool)
	}
	return slot, ok
}

// book reserves a slot for a task at its executor.
func (r *replay) book(i int, slot scheduling.Slot, movable bool) error {
	return r.lines[r.tasks[i].executor].Book(scheduling.Booking{ID: entry(i), Slot: slot, NotBefore: r.now, Movable: movable})
}

// entry names a task's entry on the timeline.
func entry(i int) (id scheduling.EntryID) {
	binary.BigEndian.PutUint64(id[8:], uint64(i))
	return id
}

// taskOf returns the task that entry named.
func taskOf(id scheduling.EntryID) int { return int(binary.BigEndian.Uint64(id[8:])) }
