package batch

import (
	"cmp"
	"context"
	"sync"
)

// line has the jobs for one queue of a Limited system submitted one at a time, in the order in
// which they came. The first keeps its turn while the system is busy, so all share its pauses.
type line struct {
	turn  chan struct{} // has a token while a job has its turn
	freed chan struct{} // has a token when a job has ended, so that the system may take another

	mu      sync.Mutex
	why     string        // the first job is held up; "": it isn't
	changed chan struct{} // closed when why is another
}

// lines are those of all queues, by name.
type lines struct {
	mu  sync.Mutex
	all map[string]*line
}

func (ls *lines) of(queue string) *line {
	ls.mu.Lock()
	defer ls.mu.Unlock()
	if ls.all == nil {
		ls.all = map[string]*line{}
	}
	if ls.all[queue] == nil {
		ls.all[queue] = &line{turn: make(chan struct{}, 1), freed: make(chan struct{}, 1), changed: make(chan struct{})}
	}
	return ls.all[queue]
}

// jobEnded ends the pauses.
func (ls *lines) jobEnded() {
	ls.mu.Lock()
	defer ls.mu.Unlock()
	for _, l := range ls.all {
		select {
		case l.freed <- struct{}{}:
		default:
		}
	}
}

// enter waits for a job's turn, and tells meanwhile why the line doesn't move. It returns false
// if ctx is done first.
func (l *line) enter(ctx context.Context, tell func(why string)) bool {
	select {
	case l.turn <- struct{}{}:
		return true
	default:
	}
	for ctx.Err() == nil {
		l.mu.Lock()
		why, changed := l.why, l.changed
		l.mu.Unlock()
		if tell(why); why != "" {
			changed = nil // waking up would cost the place in the line
		}
		select {
		case l.turn <- struct{}{}:
			return true
		case <-changed:
		case <-ctx.Done():
		}
	}
	return false
}

// hold says why the job that has its turn keeps it.
func (l *line) hold(why string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.why = why
	close(l.changed)
	l.changed = make(chan struct{})
}

// leave gives the turn to the next job.
func (l *line) leave() {
	l.mu.Lock()
	l.why = ""
	l.mu.Unlock()
	<-l.turn
}

// awaitTurn reports whether the job may be submitted now. It is false only if ctx is done.
func (w *watch) awaitTurn(ctx context.Context) bool {
	system, limited := w.System.(Limited)
	if !limited || w.line != nil {
		return true
	}
	l := w.lines.of(system.QueueOf(w.order))
	if !l.enter(ctx, func(why string) { w.tell(Status{Reason: cmp.Or(why, "waiting for other jobs to be submitted first")}) }) {
		return false
	}
	w.line = l
	return true
}

// endTurn lets the next job be submitted.
func (w *watch) endTurn() {
	if w.line != nil {
		w.line.leave()
		w.line = nil
	}
}

// freed says that a job has ended while this one has its turn.
func (w *watch) freed() <-chan struct{} {
	if w.line == nil {
		return nil
	}
	return w.line.freed
}
