package booking

import (
	"cmp"
	"slices"

	"starling/api/ivoa"
	"starling/node/engine"
	"starling/node/store"
	"starling/scheduling"
)

// Closures are the times in which executors, or the whole node, take no new work. On a pool's
// timeline they are times at which it doesn't work, like those outside of its windows.

// PutClosures replaces the closures, and books anew what lies within them.
func (svc *Service) PutClosures(tx *engine.Tx, list []store.Closure) {
	svc.state(tx).closures = list
	kept := slices.Clone(list)
	tx.Store(func(disk *store.Tx) error { return disk.PutClosures(kept) })
	svc.applyClosures(tx)
}

// RestoreClosures takes them over as they were read, before anything is booked.
func (svc *Service) RestoreClosures(tx *engine.Tx, list []store.Closure) {
	svc.state(tx).closures = list
	svc.applyClosures(tx)
}

// Closures is all closures that are not over.
func (svc *Service) Closures(tx *engine.Tx) []store.Closure {
	now := tx.Now()
	return slices.DeleteFunc(slices.Clone(svc.state(tx).closures), func(c store.Closure) bool { return c.To != 0 && c.To <= now })
}

// applyClosures has every pool work as the closures let it, and comes again when that changes.
func (svc *Service) applyClosures(tx *engine.Tx) {
	now := tx.Now()
	svc.watchClosures(tx)
	for _, p := range svc.PoolsInOrder(tx) {
		concerned := slices.ContainsFunc(svc.state(tx).closures, func(c store.Closure) bool { return c.Executor.IsZero() || p.Executors[c.Executor] != nil })
		if !concerned && !p.ID.IsZero() && slices.Equal(p.Timeline.Windows(), p.windows) {
			continue // it has no closure, and had none
		}
		for _, e := range p.Executors {
			e.Closed = nil
			if i := slices.IndexFunc(svc.state(tx).closures, func(c store.Closure) bool { return c.Executor == e.ID && c.Covers(now) }); i >= 0 && len(p.Executors) > 1 {
				e.Closed = &svc.state(tx).closures[i]
			}
		}
		if err := p.Resize(tx, p.Timeline.Capacity(), p.windows...); err != nil {
			svc.Log.Error("a closure can't be kept", "error", err)
		}
		svc.Vacate(tx, p, "its executor takes no new work")
	}
	svc.ExecutorsChanged(tx)
}

// watchClosures sets timers to stop sessions, and one for when the next closure begins or ends.
func (svc *Service) watchClosures(tx *engine.Tx) {
	now, next := tx.Now(), scheduling.Forever
	for _, c := range svc.state(tx).closures {
		for _, at := range []scheduling.Instant{c.From, c.To} {
			if at > now {
				next = min(next, at)
			}
		}
		if c.Covers(now) {
			tx.At(now, svc.stopDrained)
		}
		if c.StopAt != 0 {
			tx.At(max(c.StopAt, now), svc.stopDrained)
		}
	}
	if svc.state(tx).reclose = next; next == scheduling.Forever {
		return
	}
	tx.At(next, func(tx *engine.Tx) {
		if svc.state(tx).reclose == next {
			svc.applyClosures(tx)
		}
	})
}

// stopDrained applies the closures that have begun to the sessions that executors have.
func (svc *Service) stopDrained(tx *engine.Tx) {
	for _, c := range svc.Closures(tx) {
		if c.Covers(tx.Now()) || c.StopAt != 0 && c.StopAt <= tx.Now() {
			svc.drain(tx, c)
		}
	}
}

// OnDrain sets the function that stops the running sessions that a closure concerns. It is called before the first
// transaction.
func (svc *Service) OnDrain(drain func(*engine.Tx, store.Closure)) { svc.drain = drain }

// ClosureOf is the closure by which a pool does no work at present; none: it does.
func (svc *Service) ClosureOf(tx *engine.Tx, p *Pool) (store.Closure, bool) {
	for _, c := range svc.state(tx).closures {
		if c.Covers(tx.Now()) && svc.concerns(c, p) {
			return c, true
		}
	}
	return store.Closure{}, false
}

// awaitedClosure returns the present closure of a job's pool, or else of any executor that could run the job.
func (svc *Service) awaitedClosure(tx *engine.Tx, j *scheduling.Job) (store.Closure, bool) {
	if c, closed := svc.ClosureOf(tx, svc.pool(tx, j.Pool)); closed {
		return c, true
	}
	for _, c := range svc.state(tx).closures {
		e := svc.state(tx).executors[c.Executor]
		if e != nil && c.Covers(tx.Now()) && e.UnableToRun(j) == "" {
			return c, true
		}
	}
	return store.Closure{}, false
}

// NodeClosed reports whether the whole node takes no new work at present.
func (svc *Service) NodeClosed(tx *engine.Tx) bool {
	return slices.ContainsFunc(svc.state(tx).closures, func(c store.Closure) bool { return c.Executor.IsZero() && c.Covers(tx.Now()) })
}

// MayHaveStoppedExecutors reports whether a closure concerns an executor that isn't there, or the whole node. Executors
// are often stopped for maintenance, and nobody knows then what they will run.
func (svc *Service) MayHaveStoppedExecutors(tx *engine.Tx) bool {
	return slices.ContainsFunc(svc.Closures(tx), func(c store.Closure) bool {
		e := svc.state(tx).executors[c.Executor]
		return e == nil || !e.Alive(tx.Now())
	})
}

// WithoutExecutor counts the sessions that are due, or could be, and that no executor which is there
// can run.
func (svc *Service) WithoutExecutor(tx *engine.Tx) int {
	return svc.state(tx).site.WithoutExecutor(tx.Now())
}

// concerns reports whether a closure is one of all executors of a pool.
func (svc *Service) concerns(c store.Closure, p *Pool) bool {
	return c.Executor.IsZero() || len(p.Executors) == 1 && p.Executors[c.Executor] != nil
}

// openWindows is the windows of a pool without its closures.
func (svc *Service) openWindows(tx *engine.Tx, p *Pool, windows []scheduling.Window) []scheduling.Window {
	rest := windows
	for _, c := range svc.state(tx).closures {
		if svc.concerns(c, p) {
			rest = without(rest, c)
		}
	}
	return rest
}

// never is a window for a pool that doesn't work at all: having none means always.
var never = scheduling.Window{Start: scheduling.Beginning, End: scheduling.Beginning.Add(1)}

// without leaves a closure out of the windows in which a pool works.
func without(windows []scheduling.Window, c store.Closure) (rest []scheduling.Window) {
	if len(windows) == 0 {
		windows = []scheduling.Window{{Start: scheduling.Beginning, End: scheduling.Forever}}
	}
	from, to := c.From, scheduling.Forever
	if c.To != 0 {
		to = c.To
	}
	for _, w := range windows {
		for _, part := range []scheduling.Window{{Start: w.Start, End: min(w.End, from)}, {Start: max(w.Start, to), End: w.End}} {
			if !part.Empty() {
				rest = append(rest, part)
			}
		}
	}
	if len(rest) == 0 {
		return []scheduling.Window{never}
	}
	return rest
}

// RunningInto lists what runs, in pools that a closure concerns, and is planned to go on when
// that begins; those who run it are told.
func (svc *Service) RunningInto(tx *engine.Tx, c store.Closure) (list []*store.Session) {
	now := tx.Now()
	for _, s := range tx.Resident() {
		if !store.InProgress(s) || store.Withdrawable(s) && c.From <= now || s.Plan.End <= c.From || !c.Executor.IsZero() && !s.Attempt.RunsOn(c.Executor) {
			continue
		}
		list = append(list, s)
	}
	slices.SortFunc(list, func(x, y *store.Session) int {
		return cmp.Or(cmp.Compare(x.Plan.End, y.Plan.End), store.CompareUUIDs(x.ID, y.ID))
	})
	if c.StopAt != 0 && c.StopAt <= now { // they are told when they are stopped
		return list
	}
	for i, s := range list {
		list[i] = tx.Change(s, func(s *store.Session) {
			template, at := "{site} starts maintenance at {from}, before this job is due to end{reason}: save your work by then", c.From
			if c.StopAt != 0 {
				template, at = "{site} has scheduled maintenance{reason}: if this job is still running at {from}, it will be stopped and queued again", c.StopAt
			}
			store.Tell(s, now, ivoa.LevelWarn, template, "site", string(svc.Name), "from", ivoa.FormatInstant(max(at, now).Time()), "reason", Because(c))
		})
	}
	return list
}

// Because is a closure's reason, for the end of a clause.
func Because(c store.Closure) string {
	if c.Reason == "" {
		return ""
	}
	return " (" + c.Reason + ")"
}

// ClosureMessage says that a site takes no work for a time; what for, if anybody said so.
func (svc *Service) ClosureMessage(c store.Closure, name string, now scheduling.Instant, level ivoa.Level) ivoa.Message {
	template, pairs := "{site} takes no new work", []string{"site", string(svc.Name)}
	if name != "" {
		template, pairs = "executor {executor} of {site} takes no new work", append(pairs, "executor", name)
	}
	if c.From > now {
		template, pairs = template+" from {from}", append(pairs, "from", ivoa.FormatInstant(c.From.Time()))
	}
	if c.To != 0 {
		template, pairs = template+" until {to}", append(pairs, "to", ivoa.FormatInstant(c.To.Time()))
	}
	if c.Reason != "" {
		template, pairs = template+": {reason}", append(pairs, "reason", c.Reason)
	}
	return ivoa.NewMessage(now.Time(), level, ivoa.MessageResourceLimit, template, pairs...)
}

// ClosureMessages tell of the closures that are in the way of work which could begin now otherwise.
func (svc *Service) ClosureMessages(tx *engine.Tx, length scheduling.Span, level ivoa.Level) (list []ivoa.Message) {
	now := tx.Now()
	for _, c := range svc.Closures(tx) {
		if c.From < now.Add(length) {
			list = append(list, svc.ClosureMessage(c, svc.PoolName(tx, c.Executor), now, level))
		}
	}
	return list
}
