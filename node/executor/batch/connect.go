package batch

import (
	"context"
	"slices"

	"starling/api/despatch"
	"starling/federation/backoff"
)

// Connecter is a System whose programs users can reach at ports.
type Connecter interface {
	System
	// Connectors are the ways into a program that runs, as they are now. It is asked again after
	// an error.
	Connectors(ctx context.Context, job *Job) (Reach, error)
}

// Reach is how users reach a program.
type Reach struct {
	Ways []despatch.Connector
	// Notes say, for its user, which ports can't be reached, and why.
	Notes []string
	// Changes says that it may be otherwise later, so that it is asked again and again.
	Changes bool
}

// reach asks the system how users reach the program, until nothing changes any more.
func (w *watch) reach(ctx context.Context, order *Job, found chan<- []despatch.Connector) {
	system, can := w.System.(Connecter)
	if !can {
		return
	}
	var noted []string
	for retry := (backoff.Backoff{Min: w.Timing.Soon, Max: w.Timing.Away}); ctx.Err() == nil; {
		asking, cancel := context.WithTimeout(ctx, w.Timing.Answer)
		now, err := system.Connectors(asking, order)
		cancel()
		if err != nil {
			w.log.Debug("the batch system doesn't say where a program is reached; it is asked again", "job", order.Name, "error", err)
			retry.Wait(ctx)
			continue
		}
		for _, note := range now.Notes {
			if !slices.Contains(noted, note) {
				noted = append(noted, note)
				w.Report.Log(w.id, note)
			}
		}
		select {
		case found <- now.Ways:
		case <-ctx.Done():
		}
		if !now.Changes {
			return
		}
		backoff.Sleep(ctx, w.Timing.Soon)
	}
}

// connect reports what has changed of the ways into the program, and notes them: the next life
// closes them, too.
func (w *watch) connect(ways []despatch.Connector) {
	if slices.Equal(ways, w.ways) && len(ways) == len(w.note.Ways) {
		return
	}
	var names []string
	for _, way := range ways {
		names = append(names, way.Name)
		if !slices.Contains(w.ways, way) {
			w.Report.Connector(w.id, way)
		}
	}
	for _, name := range w.note.Ways {
		if !slices.Contains(names, name) {
			w.Report.Disconnected(w.id, name)
		}
	}
	w.ways, w.note.Ways = ways, names
	w.keep()
}

// disconnect reports that no connector leads into the program any more: its address may be that of
// another user's by now.
func (w *watch) disconnect() {
	for _, name := range w.note.Ways {
		w.Report.Disconnected(w.id, name)
	}
}
