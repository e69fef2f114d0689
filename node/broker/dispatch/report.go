package dispatch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"starling/accounting"
	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/federation/text"
	"starling/node/broker/request"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/store"
	"starling/scheduling"
	"starling/scheduling/bandwidth"
)

// Bounds of what executors report.
const MaxReport = 1000 // updates

// Report takes an executor's updates: those that are new are recorded, in order
// and durably, those that came before are counted as duplicates. It renews the
// lease. With patience, the answer is held back until there is an order for the
// executor, as long as the patience lasts.
func (svc *Service) Report(ctx context.Context, caller identity.Caller, ref identity.UUID, report despatch.Updates, patience time.Duration) (despatch.UpdatesAnswer, error) {
	var answer despatch.UpdatesAnswer
	if err := checkUpdates(report.Updates); err != nil {
		return answer, err
	}
	if err := checkUsage(report.Usage); err != nil {
		return answer, err
	}
	if err := svc.Engine.Writable(); err != nil {
		return answer, err
	}
	if answer, is, err := svc.reportMember(ctx, caller, ref, report, patience); is {
		return answer, err
	}
	var a *Attempt
	var late error // it is no attempt in progress, or not the caller's
	var refused error
	var longer <-chan struct{}
	ticket := svc.Engine.Decide(func(tx *engine.Tx) {
		if a, late = svc.attemptFor(tx, caller, ref, report.Fence); late != nil {
			return
		}
		if refused = a.checkConnectors(tx, report.Updates); refused != nil {
			return
		}
		a.noteClockLag(tx, report.Updates)
		fresh, digests, duplicates := a.sift(report.Updates)
		answer.Accepted, answer.Duplicates = len(report.Updates)-duplicates, duplicates
		a.take(tx, fresh, digests)
		a.noteUnsent(tx, report.Unsent)
		if report.Usage != nil && (a.usage == nil || report.Usage.Seconds >= a.usage.Seconds) {
			a.usage = report.Usage
		}
		if duplicates > 0 { // what they repeat may not be durable yet, and the executor will forget it
			tx.Ticket()
		}
		a.Renew(tx.Now())
		a.Waiting++
		longer = a.longer
		if may := changedWalltime(tx.Session(a.Session)); may > 0 && report.WalltimeSeconds > 0 && may != report.WalltimeSeconds {
			patience = 0
		}
		if a.hasNewShell() || a.proposal.isNew() {
			patience = 0
		}
	})
	if late != nil {
		return answer, svc.lateReport(accounting.Ref(ref.String()), report, svc.overdue(ctx, caller, ref, late))
	}
	if refused != nil {
		return answer, refused
	}
	defer a.heard()
	if err := problem.OfStore(ticket.Wait()); err != nil {
		return answer, err
	}
	a.awaitOrder(ctx, longer, patience)
	svc.Engine.Decide(func(tx *engine.Tx) {
		answer.Stop, answer.Lease, answer.WalltimeSeconds = a.Stop, a.Renew(tx.Now()), changedWalltime(tx.Session(a.Session))
		answer.Shells, answer.ProposedSeconds = a.announceShells(), a.proposal.announce()
	})
	return answer, nil
}

// awaitOrder waits until there is an order for an attempt's executor, or it may take longer.
func (a *Attempt) awaitOrder(ctx context.Context, longer <-chan struct{}, patience time.Duration) {
	// A report that is held for longer than half a lease would risk it.
	patience = min(patience, MaxWait, a.Span.Duration()/2)
	if patience <= 0 {
		return
	}
	timer := time.NewTimer(patience)
	defer timer.Stop()
	select {
	case <-a.Stopped:
	case <-longer:
	case <-timer.C:
	case <-ctx.Done():
	}
}

// heard renews the lease at the end of a report.
func (a *Attempt) heard() {
	a.svc.Engine.Decide(func(tx *engine.Tx) {
		a.Waiting--
		a.Renew(tx.Now())
	})
}

// errEnded says that an attempt is not in progress; overdue says why.
var errEnded = errors.New("the attempt is not in progress")

// overdue says what became of an attempt that is not in progress; other errors
// stay as they are.
func (svc *Service) overdue(ctx context.Context, caller identity.Caller, ref identity.UUID, err error) error {
	if !errors.Is(err, errEnded) {
		return err
	}
	if err := svc.Engine.Settle(ctx); err != nil {
		return err
	}
	if _, err := svc.attemptKept(caller, ref); err != nil {
		return err
	}
	return problem.New(problem.CodeConflict, "attempt %s has ended: its lease was lost, or it was completed", ref)
}

// lateReport keeps a note of a report that came too late, and returns why it
// was refused.
func (svc *Service) lateReport(ref accounting.Ref, report despatch.Updates, refused error) error {
	p, ok := refused.(*problem.Problem)
	if !ok || p.Code != problem.CodeConflict {
		return refused
	}
	now := svc.Now()
	var notes []accounting.Command
	for _, u := range report.Updates {
		if u.Type != despatch.Heartbeat && len(notes) < 10 {
			notes = append(notes, accounting.AddNote{
				Ref: ref, Key: accounting.Key("late-" + u.Key), Time: accounting.Instant(now),
				Text: fmt.Sprintf("refused, too late: %s, with fence %d", lateText(u), report.Fence),
			})
		}
	}
	svc.keepNotes(notes...)
	return refused
}

// lateText is what an update that came too late would have said, in short.
func lateText(u despatch.Update) string {
	said := strings.Join(slices.DeleteFunc([]string{string(u.Type), u.Action, u.Message}, func(s string) bool { return s == "" }), " ")
	if u.Exposure != nil {
		said += " " + u.Exposure.ID
	}
	return text.Line(said, 300)
}

// keepNotes adds notes to the record.
func (svc *Service) keepNotes(notes ...accounting.Command) {
	ticket := svc.Engine.Decide(func(tx *engine.Tx) {
		for _, n := range notes {
			if n.Validate() == nil {
				tx.Record(n)
			}
		}
	})
	if err := ticket.Wait(); err != nil {
		svc.Log.Warn("a note of a late report is lost", "error", err)
	}
}

// checkUpdates refuses a report that makes no sense, as a whole.
func checkUpdates(updates []despatch.Update) error {
	if len(updates) > MaxReport {
		return problem.New(problem.CodeInvalid, "%d updates in one report; send at most %d at a time", len(updates), MaxReport)
	}
	for i, u := range updates {
		if u.Type == despatch.Heartbeat {
			continue
		}
		if err := checkType(u, fmt.Sprintf("/updates/%d", i)); err != nil {
			return err
		}
		if u.Bytes < 0 {
			return &problem.Problem{Code: problem.CodeInvalid, Field: fmt.Sprintf("/updates/%d/bytes", i), Detail: "the data size must not be negative"}
		}
		if u.Step != nil {
			if err := u.Step.Check(); err != nil {
				return &problem.Problem{Code: problem.CodeInvalid, Field: fmt.Sprintf("/updates/%d/step", i), Detail: err.Error()}
			}
		}
		for _, f := range filesOf(u) {
			if err := f.Check(); err != nil {
				return &problem.Problem{Code: problem.CodeInvalid, Field: fmt.Sprintf("/updates/%d", i), Detail: fmt.Sprintf("%.200q can't be listed: %v", f.Name, err)}
			}
		}
		command := accounting.RecordUpdates{Ref: SomeRef, Updates: []accounting.Update{recorded(u, 1)}}
		if err := command.Validate(); err != nil {
			return &problem.Problem{Code: problem.CodeInvalid, Field: fmt.Sprintf("/updates/%d", i), Detail: whyNot(err)}
		}
		if size := sizeOfUpdate(command.Updates[0]); size > maxUpdateBytes {
			return problem.New(problem.CodeInvalid, "update %q is about %d bytes, but the limit is %d per update: send its files in several updates", u.Key, size, maxUpdateBytes)
		}
	}
	return nil
}

// take applies new updates to the session of an attempt.
func (a *Attempt) take(tx *engine.Tx, fresh []despatch.Update, digests []uint64) {
	s := tx.Session(a.Session)
	if s == nil || len(fresh) == 0 {
		return
	}
	now := tx.Now()
	a.heardOf, a.firstHeard = now, cmp.Or(a.firstHeard, now)
	if len(digests) > 0 && len(a.Seen) == MaxUpdates { // with the last of them, and so once
		fresh = append(fresh, despatch.Update{Key: "last-line", Type: despatch.LogLine, Time: now.Time(),
			Message: fmt.Sprintf("this attempt has sent %d reports, so further log lines are not kept", MaxUpdates)})
	}
	updates := make([]accounting.Update, 0, len(fresh))
	var passing []engine.Event
	var files []despatch.File
	var learned []bandwidth.Change
	next := *s
	for _, u := range fresh {
		at, dated := a.timeOf(s, u.Time, now), u
		if !u.Time.IsZero() { // the history is in order. Exposures keep their own times, which were observed
			a.lastReported = max(a.lastReported, at)
			dated.Time = a.lastReported.Time()
		}
		updates = append(updates, recorded(dated, now))
		files = append(files, filesOf(u)...)
		a.proposal.take(u)
		a.noteSetUp(tx, &next, u)
		learned = append(learned, a.learn(tx, s, u, at)...)
		if e, ok := a.svc.applyUpdate(tx, &next, u, at); ok {
			passing = append(passing, e)
		}
	}
	if slices.ContainsFunc(fresh, changesSession) {
		a.follow(tx, s, tx.Change(s, func(s *store.Session) { modified := s.Modified; *s = next; s.Modified = modified }))
	}
	if slices.ContainsFunc(fresh, func(u despatch.Update) bool { return u.Vacated }) && next.Attempt.Running != 0 && len(next.Attempt.Members) == 0 {
		a.vacate(tx, tx.Session(s.ID))
	}
	a.svc.Counts.Updates(len(fresh))
	ref, written := a.Ref, a.Keep(files)
	tx.Record(recordUpdates(ref, updates)...)
	tx.Store(func(disk *store.Tx) error {
		if err := putFiles(disk, ref, written); err != nil {
			return err
		}
		if err := putLearned(disk, learned); err != nil {
			return err
		}
		return disk.PutUpdates(ref, digests)
	})
	tx.OnDurable(func() { a.svc.Hub.Pass(s.ID, passing) })
}

// changesSession reports whether an update changes its session's own record. Most
// go into the history, and into rows of their own.
func changesSession(u despatch.Update) bool {
	switch u.Type {
	case despatch.ExposureTaken, despatch.FileSeen:
		return false
	case despatch.LogLine:
		return u.Packages != ""
	}
	return true
}

// filesOf is what an update says of files.
func filesOf(u despatch.Update) []despatch.File {
	switch {
	case u.Type == despatch.FileSeen && u.File != nil:
		return []despatch.File{*u.File}
	case u.Type == despatch.ExposureTaken && u.Exposure != nil:
		return u.Exposure.Files
	}
	return nil
}

// applyUpdate changes a session as an update says, and returns the passing
// event that those who watch it should see, if it is one.
func (svc *Service) applyUpdate(tx *engine.Tx, s *store.Session, u despatch.Update, at scheduling.Instant) (engine.Event, bool) {
	now := afterTrail(s, at)
	switch u.Type {
	case despatch.ActionStarted, despatch.ActionCompleted:
		svc.applyAction(tx, s, u, at)
		noteUpdate(s, u, now)
	case despatch.ActionFailed:
		noteUpdate(s, u, now)
	case despatch.ConnectorOpened:
		s.Connectors = putConnector(s.Connectors, *u.Connector, now)
		return engine.Event{Time: now.Time(), Type: engine.EventLog, Message: textOf(u)}, true
	case despatch.ConnectorClosed:
		s.Connectors = closeConnector(s.Connectors, u.Connector.Name, now)
		return engine.Event{Time: now.Time(), Type: engine.EventLog, Message: textOf(u)}, true
	case despatch.Progressed:
		svc.queue(s, u, at)
		s.Progress = u.Progress
		return engine.Event{Time: now.Time(), Type: engine.EventProgress, Progress: u.Progress, Message: u.Message, Start: u.Start}, true
	case despatch.LogLine:
		if u.Packages != "" {
			svc.notePackages(tx, s, u, now)
			break
		}
		return engine.Event{Time: now.Time(), Type: engine.EventLog, Message: u.Message}, true
	}
	return engine.Event{}, false
}

// afterTrail keeps a session's trail in order, though updates may come in any.
func afterTrail(s *store.Session, at scheduling.Instant) scheduling.Instant {
	if len(s.Trail) == 0 {
		return at
	}
	return max(at, s.Trail[len(s.Trail)-1].At)
}

// applyAction moves a session's phase as its actions go on. The user may have
// cancelled it meanwhile: a terminal phase stays.
func (svc *Service) applyAction(tx *engine.Tx, s *store.Session, u despatch.Update, at scheduling.Instant) {
	now, started := afterTrail(s, at), u.Type == despatch.ActionStarted
	stage, complete := request.Staged(s, u.Action)
	main, last := request.IsMain(s, u.Action)
	if main && (at > s.Attempt.Saving || started && at == s.Attempt.Saving) { // an executor may begin again after a restart
		s.Attempt.Saving, s.Attempt.EndedUnstopped = 0, false
	}
	if main && started {
		s.Attempt.LastStart = max(s.Attempt.LastStart, at)
		s.Attempt.Machine = despatch.Machine{Name: text.Line(u.Machine.Name, maxName), Size: u.Machine.Size}
	}
	switch {
	case u.Action == request.SaveID && at < s.Attempt.LastStart: // late news of a save before that restart
	case u.Action == request.SaveID && s.Attempt.Saving == 0:
		s.Attempt.Saving, s.Attempt.EndedUnstopped = at, s.Attempt.Stop == ""
	case u.Action == request.SaveID:
		s.Attempt.Saving = min(s.Attempt.Saving, at)
	case stage > 0:
		store.Advance(s, ivoa.SessionPreparing, now)
		if !started && complete && stage == s.Stages {
			store.Advance(s, ivoa.SessionAvailable, now)
		}
	case main && started && at > cmp.Or(store.CancelledAt(s), at): // its clock may be ahead, so it is charged as if it had said nothing
	case main && started:
		if s.Attempt.Queued != 0 {
			postpone(s, now)
			dequeue(s, now)
		}
		isFirst := s.Attempt.Running == 0
		s.Attempt.Running = min(cmp.Or(s.Attempt.Running, at), at)
		if store.Advance(s, ivoa.SessionRunning, now) && isFirst {
			svc.stretch(tx, s)
		}
	case last:
		store.Advance(s, ivoa.SessionReleasing, now)
	}
}

// putFiles stores files of an attempt.
func putFiles(tx *store.Tx, ref identity.UUID, files []despatch.File) error {
	for _, f := range files {
		if err := tx.PutFile(ref, f); err != nil {
			return err
		}
	}
	return nil
}
