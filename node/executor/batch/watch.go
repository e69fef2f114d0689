package batch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"starling/api/despatch"
	"starling/federation/backoff"
	"starling/node/executor"
	"starling/node/executor/work"
)

// watch submits a job, waits for its end, and brings that about where it must be.
type watch struct {
	*job
	id    string // of the action
	order *Job
	note  note

	asked   time.Time       // when the system last answered whether it takes it
	retry   time.Time       // when to submit it, where the system surely doesn't have it
	pauses  backoff.Backoff // between tries to
	line    *line           // in which it has its turn; nil: it hasn't
	missing int             // how many answers have lacked it since it was listed; -1: it never was
	lacking *news           // the last of them
	told    Status          // why it waits, as its user has heard it
	stopped time.Time       // when this life decided to end it
	running bool
	machine despatch.Machine
	paused  time.Time            // since when it is listed as waiting, though it has begun
	ways    []despatch.Connector // into the program, as this life has reported them
	// unanswered says that the system has stopped to answer, as the user has heard.
	unanswered bool
	tasks      sync.WaitGroup
}

// newWatch makes the watch of a run's job.
func (j *job) newWatch(id, name string, r *despatch.Run) *watch {
	w := &watch{
		job: j, id: id, order: &Job{Name: name, Attempt: j.Attempt, Run: r, Grace: executor.GraceOf(j.Despatch, j.Grace)},
		missing: -1, pauses: backoff.Backoff{Min: j.Timing.Soon, Max: j.Timing.Away},
	}
	w.order.Walltime = w.walltime()
	return w
}

// wait submits the job, unless that was done, and waits for its end. It returns how the attempt
// ends where there is no job. The error is executor.ErrDetached or nil.
func (w *watch) wait(ctx context.Context) (refused *ending, err error) {
	defer w.poller.follow()()
	watching, end := context.WithCancel(context.WithoutCancel(ctx))
	defer w.tasks.Wait()
	defer end()
	defer w.endTurn()
	w.asked = w.note.Asked
	var full <-chan error
	var detached <-chan struct{}
	ways := make(chan []despatch.Connector, 1)
	endLooks := func() {}
	defer func() { endLooks() }()
	for done, ending := ctx.Done(), false; ; {
		if w.note.Asked.IsZero() && !w.ending() && !time.Now().Before(w.retry) && w.awaitTurn(ctx) {
			waited, err := executor.AwaitDirectory(ctx)
			if err != nil {
				return nil, err
			}
			if waited && ctx.Err() != nil { // it was stopped meanwhile
				w.endTurn()
			} else if refused := w.submit(ctx); refused != nil {
				return refused, nil
			}
		}
		now := w.poller.latest()
		if w.read(now) {
			w.disconnect()
			return nil, nil
		}
		if w.running && full == nil {
			full, endLooks = w.Watch(watching, w.growth())
			order := w.order
			w.tasks.Go(func() { w.attend(watching, order) })
			w.tasks.Go(func() { w.offerShell(watching, order) })
			w.tasks.Go(func() { w.reach(watching, order, ways) })
			if system, is := w.System.(Observer); is {
				w.tasks.Go(func() { system.Observe(watching, order) })
			}
		}
		if !ending && w.ending() {
			ending = true
			name, grace := w.order.Name, w.grace()
			w.tasks.Go(func() { w.cancel(watching, name, grace) })
		}
		timer := time.NewTimer(w.next())
		select {
		case <-now.next:
		case <-timer.C:
			if w.running && w.left() <= 0 {
				w.stop(work.Failure(executor.CodeWalltime, false, fmt.Errorf("stopped at its time limit of %v", seconds(w.State.Walltime()))), w.order.Grace)
			}
		case <-w.freed():
			w.pauses.Reset()
			w.retry = time.Time{}
		case err := <-full:
			w.stop(work.Failure(executor.CodeSpace, false, err), min(w.order.Grace, work.FullGrace))
		case found := <-ways:
			w.connect(found)
		case longer := <-executor.Walltimes(ctx):
			w.lengthen(ctx, longer)
		case proposed := <-executor.Proposals(ctx):
			w.Report.Consent(w.id, proposed, w.extend(ctx, seconds(min(proposed, maxWalltime))-w.Steps.Spent()))
		case <-done:
			cause := context.Cause(ctx)
			if errors.Is(cause, executor.ErrDetached) {
				return nil, executor.ErrDetached
			}
			ordered := executor.Stopped(cause)
			w.stop(&ordered, executor.Grace(cause, w.order.Grace))
			done, detached = nil, executor.Life(ctx).Done() // the executor doesn't wait for a system that is away
		case <-detached:
			return nil, executor.ErrDetached
		}
		timer.Stop()
	}
}

// stop has the job ended, and notes before what the attempt comes to: the next life would take
// the program for lost.
func (w *watch) stop(failure *despatch.Completion, grace time.Duration) {
	if w.ending() {
		return
	}
	w.stopped = time.Now()
	w.note.Failure, w.note.GraceSeconds = failure, new(grace.Seconds())
	w.keep()
}

// grace is how long the program of a job that is to end may go on.
func (w *watch) grace() time.Duration {
	if w.note.GraceSeconds == nil {
		return w.order.Grace
	}
	return seconds(*w.note.GraceSeconds)
}

// ending reports whether the job is to end.
func (w *watch) ending() bool { return w.note.Failure != nil }

// submit asks the system to take the job; that it is about to is on the disk before. It
// returns how the attempt ends where the system refuses.
func (w *watch) submit(ctx context.Context) *ending {
	select {
	case longer := <-executor.Walltimes(ctx): // it came with the staging, and a submitted job may not get it
		w.lengthen(ctx, longer)
	default:
	}
	w.note.Asked = time.Now().UTC()
	if err := w.Dir.WriteDurably(noteFile, w.note); err != nil {
		return &ending{Failure: work.Failure(executor.CodeInternal, true, err)}
	}
	asking, cancel := context.WithTimeout(executor.Life(ctx), w.Timing.Answer)
	defer cancel()
	err := w.System.Submit(asking, w.order)
	w.asked = time.Now()
	if w.line != nil && errors.Is(err, ErrBusy) {
		w.line.hold(err.Error())
	} else {
		w.endTurn()
	}
	if !errors.Is(err, ErrNotTaken) {
		w.poller.hurry()
	}
	var refusal *Refusal
	switch {
	case err == nil:
		w.taken()
		return nil
	case errors.As(err, &refusal):
		return &ending{Failure: &refusal.Completion}
	case errors.Is(err, ErrRefused):
		return &ending{Failure: work.Failure(executor.CodeUnsupported, false, err)}
	case errors.Is(err, ErrNotTaken):
		w.again()
	}
	w.log.Warn("a job can't be submitted; it is tried again", "job", w.order.Name, "error", err)
	w.tell(Status{Reason: err.Error()})
	return nil
}

// taken notes that the system has the job.
func (w *watch) taken() {
	w.note.Taken = true
	w.keep()
}

// again has the job submitted once more, after a pause: the system doesn't have it.
func (w *watch) again() {
	w.note.Asked, w.retry = time.Time{}, time.Now().Add(w.pauses.Next())
	w.keep()
}

// keep notes how far the job has come. Without it the next life asks the system, and may take
// longer to be sure.
func (w *watch) keep() {
	if err := w.Dir.WriteDurably(noteFile, w.note); err != nil {
		w.log.Error("how far a job has come can't be noted", "job", w.order.Name, "error", err)
	}
}

// read takes in what the system tells of the job, and reports whether that has ended.
func (w *watch) read(now *news) (over bool) {
	status, listed := now.jobs[w.order.Name]
	if now.trouble == nil {
		w.unanswered = false
	}
	switch {
	case w.note.Asked.IsZero():
		return w.ending()
	case now.trouble != nil: // what is known is old
		if time.Since(now.since) > w.Timing.Doubt {
			w.silent()
		}
		return false
	case !listed:
		return w.absent(now)
	case !w.note.Taken:
		w.taken()
	}
	w.missing = 0
	switch {
	case status.Phase == Ended:
		return true
	case status.Phase == Running:
		w.paused, w.machine = time.Time{}, status.Machine
		w.begun(status.Start)
	case !w.note.Began.IsZero() && status.Vague && now.asked.Sub(cmp.Or(w.paused, now.asked)) < w.Timing.Stuck:
		w.paused = cmp.Or(w.paused, now.asked)
	case !w.note.Began.IsZero(): // else its program would run twice
		w.stop(work.Failure(executor.CodeLost, true, errRestart), 0)
	case status.Hopeless:
		w.stop(work.Failure(executor.CodeUnsupported, false, errors.New(cmp.Or(status.Reason, "the batch system will never run it"))), 0)
	default:
		w.tell(status)
	}
	return false
}

var errRestart = errors.New("the batch system has stopped the program in order to restart it")

// enough is how many answers that lack a job say that it is gone. One may be older than the
// one before.
const enough = 2

// absent deals with a job that isn't listed: it may be too new, or have ended long ago, or have
// never been taken. It reports whether it has ended.
func (w *watch) absent(now *news) (over bool) {
	if now == w.lacking {
		return false
	}
	w.lacking = now
	if w.missing >= 0 {
		if w.missing++; w.missing < enough {
			w.poller.hurry()
		}
		return w.missing >= enough
	}
	switch {
	case now.asked.Before(w.asked.Add(w.Timing.Doubt)):
		return false
	case w.note.Taken || w.ending():
		return true
	case now.asked.After(w.note.Asked.Add(w.Timing.Memory)): // it may have run meanwhile
		return true
	}
	w.again()
	return false
}

// tell says why the job waits, when that has changed. The node hears at least once that it does.
func (w *watch) tell(s Status) {
	const moved = time.Minute // systems correct what they expect all the time
	s.Reason = cmp.Or(s.Reason, "it is waiting for its turn in the batch system")
	if by := s.Start.Sub(w.told.Start).Abs(); s.Reason == w.told.Reason && (by < moved || by < time.Until(s.Start)/10) {
		return
	}
	w.told = s
	w.Report.Waiting(w.id, s.Reason, s.Start)
}

// silent says, once, that the system doesn't answer.
func (w *watch) silent() {
	const why = "the batch system isn't responding; retrying"
	switch {
	case !w.running:
		w.tell(Status{Reason: why, Start: w.told.Start})
	case !w.unanswered:
		w.Report.Log(w.id, why+", and the program may still be running")
	}
	w.unanswered = true
}

// begun reports, once, that the program has begun: from then on it costs.
func (w *watch) begun(at time.Time) {
	if w.running {
		return
	}
	w.running = true
	if w.note.Began.IsZero() {
		if w.note.Began = at.UTC(); at.IsZero() || at.Before(w.note.Asked) || at.After(time.Now()) { // one of the clocks is wrong
			w.note.Began = time.Now().UTC()
		}
		w.keep()
	}
	w.Report(despatch.Update{Type: despatch.ActionStarted, Action: w.id, Time: w.note.Began, Machine: w.machine})
}

// attend collects what the program prints while it runs.
func (w *watch) attend(ctx context.Context, order *Job) {
	for ctx.Err() == nil {
		collecting, cancel := context.WithTimeout(ctx, w.Timing.Answer)
		err := w.System.Collect(collecting, order)
		cancel()
		if err != nil && ctx.Err() == nil {
			w.log.Debug("what a job prints can't be collected", "job", order.Name, "error", err)
		}
		w.Announce(w.id)
		backoff.Sleep(ctx, w.Timing.Print)
	}
}

// cancel has the system end the job, and again where it doesn't.
func (w *watch) cancel(ctx context.Context, name string, grace time.Duration) {
	retry := backoff.Backoff{Min: w.Timing.Soon, Max: w.Timing.Away}
	for ctx.Err() == nil {
		asking, end := context.WithTimeout(ctx, w.Timing.Answer)
		err := w.System.Cancel(asking, name, grace)
		end()
		w.poller.hurry()
		if err == nil {
			backoff.Sleep(ctx, grace+w.Timing.Stuck)
			grace = 0
			continue
		}
		w.log.Warn("a job can't be ended; it is tried again", "job", name, "error", err)
		retry.Wait(ctx)
	}
}

// lengthen gives the program more time, where the system can.
func (w *watch) lengthen(ctx context.Context, walltime float64) {
	before := w.State.Walltime()
	w.State.SetWalltime(w.Dir, walltime)
	if err := w.extend(ctx, w.walltime()); err != nil {
		w.Report.Log(w.id, fmt.Sprintf("the batch system may end the program after %v: it refuses to extend the time limit: %v", seconds(before), err))
	}
}

// extend has the system let the job run for a time in all. One that isn't submitted yet will ask for that.
func (w *watch) extend(ctx context.Context, walltime time.Duration) error {
	order := *w.order // others may be reading it
	order.Walltime = walltime
	if system, can := w.System.(Extender); can && !w.note.Asked.IsZero() && walltime != w.order.Walltime {
		asking, cancel := context.WithTimeout(ctx, w.Timing.Answer)
		defer cancel()
		if err := system.Extend(asking, &order); err != nil {
			return err
		}
	}
	w.order = &order
	return nil
}

// seconds is a time that the node gives as a number.
func seconds(s float64) time.Duration { return time.Duration(s * float64(time.Second)) }

// maxWalltime is that of a session without one, in seconds: a hundred years.
const maxWalltime = 100 * 365 * 86400

// walltime is how long this run may take; 0: for ever.
func (w *watch) walltime() time.Duration {
	s := w.State.Walltime()
	if s <= 0 || s > maxWalltime {
		return 0
	}
	return max(time.Millisecond, seconds(s)-w.Steps.Spent())
}

// left is what is left of it. The node's order comes first, as a rule; this is for when it can't.
func (w *watch) left() time.Duration {
	if all := w.walltime(); all > 0 && !w.keepsTime() {
		return all - time.Since(w.note.Began)
	}
	return seconds(maxWalltime)
}

// next is when something is due that nobody tells.
func (w *watch) next() time.Duration {
	switch {
	case w.ending():
		return time.Hour
	case w.running:
		return max(0, w.left())
	case w.note.Asked.IsZero():
		return max(0, time.Until(w.retry))
	}
	return time.Hour
}
