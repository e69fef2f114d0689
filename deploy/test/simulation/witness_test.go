package simulation

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"starling/api/despatch"
)

// start is an executor's evidence that it has started a program.
type start struct {
	booked         despatch.Capacity
	queue          despatch.Queue
	number         int    // in the whole federation, from 1
	attemptNumber  int    // of its job, from 1
	tag            string // the program's first argument
	index          string // of a run of an array
	id, attempt    string // the job's id, and the attempt's in the history
	site, executor string
	user, proposal string
	cores          int
	rank, machines int
	command        []string
	env            map[string]string
	inputs         map[string]string // the files below /input, and their content
	workdir        map[string]string // the files of its working directory
	inPlace        []string          // where it has inputs that weren't copied
	live           bool              // that is a directory of the site
	checkpoint     string            // the result() of the start that saved the checkpoint which this one found
	token          despatch.Token    // of a workflow's engine
	refusal        string            // of one of its steps, if it is a workflow's engine
	unmounted      bool              // its machine had lost a mount, so it failed at once
	toldToStop     bool              // for a drain or an urgent job, before its end was reported
	despatched     time.Time         // before its inputs were staged
	began, ended   time.Time
	end            string // "" while it runs
}

// How a program ends.
const (
	succeeded = "succeeded"
	failed    = "failed"
	stopped   = "is stopped"
	yielded   = "asks to be requeued"
	preempted = "is preempted"
	lost      = "is lost"
)

// result is what the program prints, and writes to /output/result. It is different for each start.
func (s start) result() string {
	if s.index != "" {
		return fmt.Sprintf("%s[%s]#%d", s.tag, s.index, s.number)
	}
	return fmt.Sprintf("%s#%d", s.tag, s.number)
}

func (s start) String() string { return s.result() + " at " + s.site + "/" + s.executor }

// witness collects the starts of all sites.
type witness struct {
	mu       sync.Mutex
	all      []start
	times    []attemptTime
	failures map[string][]failure // by the job's id
	// received has when each attempt first reached its executor. One that is restarted goes on with its attempts.
	received sync.Map
}

func (w *witness) begin(s start) start {
	w.mu.Lock()
	defer w.mu.Unlock()
	s.number, s.began = len(w.all)+1, time.Now()
	w.all = append(w.all, s)
	return s
}

func (w *witness) finish(s start, end string, at time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.all[s.number-1].end, w.all[s.number-1].ended = end, at
}

func (w *witness) noteStopOrder(attempt string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for i, s := range w.all {
		w.all[i].toldToStop = s.toldToStop || s.attempt == attempt
	}
}

func (w *witness) stepRefused(engine start, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.all[engine.number-1].refusal = err.Error()
}

// attemptTime is how long an executor had an attempt, with its staging and saving.
type attemptTime struct {
	site     string
	from, to time.Time
}

func (w *witness) endAttempt(site string, began time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.times = append(w.times, attemptTime{site, began, time.Now()})
}

// worked reports whether a site had an attempt between two times.
func (w *witness) worked(site string, from, to time.Time) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.ContainsFunc(w.times, func(a attemptTime) bool { return a.site == site && a.from.Before(to) && a.to.After(from) })
}

type failure struct {
	executor string
	at       time.Time
}

// failAttempt notes that a broken executor has failed an attempt before its start.
func (w *witness) failAttempt(id, executor string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.failures[id] = append(w.failures[id], failure{executor, time.Now()})
}

// failedAttempt returns the broken executor that has failed an attempt between two times.
func (w *witness) failedAttempt(id string, from, to time.Time) excuse {
	w.mu.Lock()
	defer w.mu.Unlock()
	return anyExcuse(w.failures[id], func(f failure) excuse {
		return excuse(f.executor + " was broken").onlyIf(!f.at.Before(from) && !f.at.After(to))
	})
}

func (w *witness) losePrograms(site string) {
	for _, s := range w.startsWhere(func(s start) bool { return s.site == site && s.end == "" }) {
		w.finish(s, lost, time.Now())
	}
}

// starts returns the starts of a program. On several machines, only the first counts.
func (w *witness) starts(tag string) []start {
	return w.startsWhere(func(s start) bool { return s.tag == tag && s.rank == 0 })
}

func (w *witness) startsWhere(match func(start) bool) (found []start) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, s := range w.all {
		if match(s) {
			found = append(found, s)
		}
	}
	return found
}

// awaitStart waits until a program has started, and returns its first start.
func (f *federation) awaitStart(tag string) start {
	f.t.Helper()
	f.eventually(tag+" to start", func() bool { return len(f.starts(tag)) > 0 })
	return f.starts(tag)[0]
}
