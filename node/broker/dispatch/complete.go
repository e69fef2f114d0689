package dispatch

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/api/despatch"
	"starling/api/feature"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/federation/text"
	"starling/node/audit"
	"starling/node/billing"
	"starling/node/broker/booking"
	"starling/node/data/blob"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/record"
	"starling/node/store"
	"starling/scheduling"
)

// Complete takes the final report of an attempt. The end of the session, the
// history entry's end and all charges are one durable write. The same report
// again changes nothing and says so; a different one is a conflict (promise 3).
func (svc *Service) Complete(ctx context.Context, caller identity.Caller, ref identity.UUID, c despatch.Completion) (record.CompletionAnswer, error) {
	var none record.CompletionAnswer
	switch c.Outcome {
	case despatch.Completed, despatch.Partial, despatch.Failed, despatch.Abandoned:
	default:
		return none, &problem.Problem{Code: problem.CodeInvalid, Field: "/outcome", Detail: fmt.Sprintf("%q is not an outcome: use COMPLETED, PARTIAL, FAILED or ABANDONED", c.Outcome)}
	}
	if len(c.Files) > MaxFiles {
		return none, &problem.Problem{Code: problem.CodeInvalid, Field: "/files", Detail: fmt.Sprintf("%d files; at most %d are allowed per attempt", len(c.Files), MaxFiles)}
	}
	if err := checkSteps(c.Steps); err != nil {
		return none, err
	}
	if err := c.Provenance.Check(); err != nil {
		return none, &problem.Problem{Code: problem.CodeInvalid, Field: "/provenance", Detail: err.Error()}
	}
	if err := checkUsage(c.Usage); err != nil {
		return none, err
	}
	if err := svc.Engine.Writable(); err != nil {
		return none, err
	}
	now := svc.Now()
	command, err := RecordCompletion(ref, c, now)
	if err != nil {
		return none, err
	}
	if err := svc.billing.CountUsage(ref, command.Resources); err != nil {
		return none, err
	}
	if entry, is, err := svc.completeMember(ctx, caller, ref, c, command.Resources); is {
		return record.CompletionAnswer{HistoryEntry: entry}, err
	}
	if err := svc.awaitMembers(ctx, caller, ref, c.Fence); err != nil {
		return none, err
	}
	files, err := recordFiles(c.Files, now)
	if err != nil {
		return none, err
	}
	results, err := svc.readManifest(caller, ref, c.Manifest)
	if err != nil {
		return none, err
	}
	missing := unsent(c.Files, func(f despatch.File) bool {
		inManifest := results != nil && cmp.Or(f.Role, despatch.RoleOutput) == despatch.RoleOutput
		return inManifest || svc.sent(ctx, caller, ref, c.Fence, f)
	})
	funds, err := svc.fundsFor(ctx, caller, ref, c)
	if err != nil {
		return none, err
	}
	var answer accounting.HistoryEntry
	var late error // it is no attempt in progress, or not the caller's
	err = svc.Engine.Do(ctx, func(tx *engine.Tx) error {
		a, err := svc.attemptFor(tx, caller, ref, c.Fence)
		if err != nil {
			late = err
			return err
		}
		if err := audit.CheckIDs(c.IDs, tx.Session(a.Session)); err != nil {
			return err
		}
		a.results, a.listed, a.funds = results, c.Files, funds
		answer = a.Conclude(tx, c, command, files)
		return nil
	})
	if late != nil {
		return svc.completedBefore(ctx, caller, ref, command, svc.overdue(ctx, caller, ref, late))
	}
	if err != nil {
		return none, err
	}
	said := record.CompletionAnswer{HistoryEntry: answer}
	if missing != "" {
		said.Messages = []string{missing}
		svc.keepNotes(accounting.AddNote{Ref: command.Ref, Key: "unsent", Time: command.Recorded, Text: missing})
	}
	return said, nil
}

// unsent says which files of a completion nobody will ever read: they have no location, and
// were not sent. They stay listed, since that they were made is worth knowing.
func unsent(files []despatch.File, sent func(despatch.File) bool) string {
	var names []string
	for _, f := range files {
		if f.Location == "" && !sent(f) {
			names = append(names, f.Name)
		}
	}
	if len(names) == 0 {
		return ""
	}
	return text.Line(fmt.Sprintf("files that can't be read here, since they have no location and were not sent with this role and checksum before the completion: %d, such as %s",
		len(names), strings.Join(names[:min(len(names), 3)], ", ")), 1000)
}

// sent reports whether a file of a completion can be read here. One that has come without its size
// and checksum is compared with those of the completion now.
func (svc *Service) sent(ctx context.Context, caller identity.Caller, ref identity.UUID, fence uint64, f despatch.File) bool {
	if svc.Uploads == nil {
		return false
	}
	kept := blob.File{Attempt: ref, Role: cmp.Or(f.Role, despatch.RoleOutput), Name: f.Name}
	if file, err := svc.Uploads.Open(kept, f.SHA256); err == nil {
		file.Close()
		return true
	}
	file, err := svc.Uploads.Open(kept, "")
	if err != nil {
		return false
	}
	defer file.Close()
	if info, err := file.Stat(); err != nil || info.Size() != f.Bytes {
		return false
	}
	have, err := svc.Receive(ctx, caller, ref, fence, despatch.Piece{
		Name: f.Name, Role: kept.Role, Offset: f.Bytes, Bytes: f.Bytes, SHA256: f.SHA256,
	}, strings.NewReader(""))
	return err == nil && have.Bytes == f.Bytes
}

// held is what of an estimate is released as the charge is posted: nothing where
// the session will be despatched again, and keeps its hold.
func held(estimate []accounting.Quantity, again bool) []accounting.Quantity {
	if again {
		return nil
	}
	return estimate
}

// completedBefore answers a completion of an attempt that has ended already.
func (svc *Service) completedBefore(ctx context.Context, caller identity.Caller, ref identity.UUID, command accounting.CompleteAttempt, refused error) (record.CompletionAnswer, error) {
	p, ok := refused.(*problem.Problem)
	if !ok || p.Code != problem.CodeConflict {
		return record.CompletionAnswer{}, refused
	}
	kept, err := svc.attemptKept(caller, ref)
	if err != nil {
		return record.CompletionAnswer{}, err
	}
	if kept.Completion != "" && kept.Completion == command.Digest() {
		answer := record.CompletionAnswer{Duplicate: true}
		err := svc.record.Look(ctx, nil, func(view accounting.View) (err error) {
			answer.HistoryEntry, err = ledger.History(view, accounting.Everyone(), command.Ref)
			return err
		})
		return answer, err
	}
	if kept.Completion != "" {
		refused = problem.New(problem.CodeConflict, "attempt %s was already completed with a different report; an operator can correct it", ref)
	}
	svc.keepNotes(accounting.AddNote{
		Ref: command.Ref, Key: accounting.Key("late-" + command.Digest()), Time: command.Recorded,
		Text: fmt.Sprintf("refused: a completion %s that arrived after the attempt had ended", command.Outcome),
	})
	return record.CompletionAnswer{}, refused
}

// Conclude ends an attempt as its executor says.
func (a *Attempt) Conclude(tx *engine.Tx, c despatch.Completion, command accounting.CompleteAttempt, files []accounting.Update) accounting.HistoryEntry {
	now := tx.Now()
	s := tx.Session(a.Session)
	ended, lag := a.endOf(s, c.Time, now)
	began, until := chargedTime(s, ended, lag)
	digest := command.Digest() // of what was reported, before anything is changed
	a.usage = a.finalUsage(s, c)
	withMembers(s, &c, &command)
	written := a.Keep(c.Files)
	if f := a.unreportedFailure(s, c); f != nil {
		c.Outcome, c.Failure = despatch.Failed, f
		command.Outcome, command.Failure = accounting.Failed, &accounting.Failure{Code: f.Code, Message: f.Message}
	}
	command.Cause = a.statedCause(s, c)
	command.Basis = a.svc.billing.Basis(tx, s, began, until)
	command.Started, command.Time = command.Basis.Start, accounting.Instant(max(began, ended, a.lastReported))
	if !a.svc.Enabled(feature.Basis) && (a.firstHeard != 0 || len(files) > 0) { // the record has that as the attempt's start
		command.Time = max(command.Time, accounting.Instant(cmp.Or(a.firstHeard, now)))
	}
	if cancelled := store.CancelledAt(s); cancelled != 0 {
		command.Resources = a.svc.billing.UsedUntil(s, command.Resources, began, max(began, cancelled), ended)
	}
	command.Resources = a.svc.billing.WithFootprint(s, command.Resources, until.Sub(began))
	s, next := a.decideRetry(tx, s, c, a.svc.billing.Bounded(s, command))
	charge := a.charge(tx, s, c, &command, next)
	tx.Record(recordUpdates(a.Ref, files)...)
	tx.Record(charge.Notes...)
	if a.results != nil && a.results.Manifest.Unlisted > 0 {
		tx.Record(accounting.AddNote{Ref: command.Ref, Key: "unlisted", Time: command.Recorded, Text: fmt.Sprintf(
			"%d result files are not listed in this history; `starling files` shows the full list", a.results.Manifest.Unlisted)})
	}

	again, hold := next.again(), store.HoldOf(s)
	command.Draws = a.svc.billing.DrawExcess(tx, s, command.Charges, held(billing.Unspent(s, command.Estimate), again))
	s = tx.Change(s, func(s *store.Session) {
		dequeue(s, now)
		endInstallation(s)
		notePackageSet(s, c.Provenance, now)
		s.Attempt.Ended, s.Attempt.Steps, s.Attempt.Usage = true, stepsOf(s, c), a.totalUsage()
		s.ExitCode, s.Attempt.ChargedUntil = c.ExitCode, until
		s.Spent = charge.Spent
		if again {
			warnOfCheckpoint(s, c.CheckpointError, now)
			store.Fire(s, store.EventRetry, now)
		} else {
			if c.Failure != nil {
				s.Messages = store.AppendMessage(s.Messages, lastMessage(s, c, now))
			}
			a.endSession(s, c, now)
			if s.Delivery != nil {
				s.Attempt.Vacated = cmp.Or(s.Attempt.Vacated, now)
			}
			a.svc.booking.LeaveStorage(tx, s)
		}
	})
	a.Finish(tx, s)
	entry := a.svc.entryOf(tx, s, a, command)
	ref, kept := a.Ref, a.Kept(a.svc.booking.Executors(tx)[a.Executor], s)
	kept.Completion, kept.Results, kept.Samples = digest, a.results, a.samples()
	kept.Ended, kept.KWh, kept.Provenance = scheduling.Instant(command.Time), accounting.KWhOf(command.Charges), c.Provenance
	tx.Store(func(disk *store.Tx) error {
		if err := disk.DeleteUpdates(ref); err != nil {
			return err
		}
		if err := putFiles(disk, ref, written); err != nil {
			return err
		}
		return disk.PutAttempt(ref, kept)
	})
	// A hold that is given back since there is no other try pays for this one: so the
	// charge is recorded behind that.
	if again {
		a.svc.bookRetry(tx, a.settleHold(tx, s, next, command, charge.Borne), next, c)
	} else {
		command.Hold = hold
		if s.Delivery != nil { // before the charge, so that nobody takes the session for ended
			tx.Record(a.svc.billing.HoldResults(s, now))
		}
		tx.Record(a.svc.billing.VoidAdded(s, now)...)
		a.svc.booking.ContinueSeries(tx, s, veto(s, c))
	}
	tx.Record(command)
	tx.Record(charge.Discounts...)
	a.svc.Counts.Completed(string(c.Outcome), now.Sub(began))
	return entry
}

// unreportedFailure returns why an attempt has failed although its executor says that it has completed, or nil.
func (a *Attempt) unreportedFailure(s *store.Session, c despatch.Completion) *despatch.Failure {
	isExcused := store.Terminal(s.Phase) || wasPreempted(s) && !s.NoRestart
	switch {
	case a.overflowed && c.Manifest == nil && achieved(c):
		return &despatch.Failure{Code: despatch.CodeResults, Message: fmt.Sprintf(
			"the executor listed more than %d files without sending a manifest, so the remaining files are lost. Put them into an archive, or have the executor upgraded", MaxFiles)}
	case c.Outcome == despatch.Completed && !achieved(c) && !isExcused:
		return &despatch.Failure{Code: *c.ExitCode, Message: fmt.Sprintf("the program ended with exit status %d", *c.ExitCode)}
	}
	return nil
}

// charge puts an attempt's charges into the command that completes it, unless the attempt is free.
func (a *Attempt) charge(tx *engine.Tx, s *store.Session, c despatch.Completion, command *accounting.CompleteAttempt, next retry) billing.Charge {
	var reserved []accounting.Quantity
	switch {
	case next.awaitsInput:
		command.Resources = nil
		return billing.Charge{Spent: s.Spent}
	case wasPreempted(s) && !achieved(c):
		return billing.Charge{Spent: s.Spent, Notes: []accounting.Command{waive(s, command)}}
	case next.failed && next.requeued == "": // the site bears its failure, rather than the retry
		reserved = s.Terms.RetryPrice(store.Quantities(a.svc.billing.CostsAt(tx, s, tx.Now())))
	}
	return a.svc.billing.Charge(tx, s, command, reserved)
}

// endSession brings a session to its last phase, unless it is there already
// because its owner has cancelled it.
func (a *Attempt) endSession(s *store.Session, c despatch.Completion, now scheduling.Instant) {
	outcome := c.Outcome
	switch {
	case store.Terminal(s.Phase):
		store.Fire(s, store.EventStopped, now)
	case a.timedOut(s, c):
		s.Messages = store.AppendMessage(s.Messages, ivoa.NewMessage(now.Time(), ivoa.LevelError, store.MessageAttempt,
			"stopped at its time limit of {booked}; ask for more time",
			"booked", text.Duration(s.Plan.Duration.Duration()), "duration", store.Duration(s.Plan.Duration)))
		fail(s, now)
	case outcome == despatch.Completed || outcome == despatch.Partial:
		passWarningsOn(s, c.Warnings, now)
		if outcome == despatch.Partial {
			s.Messages = store.AppendMessage(s.Messages, ivoa.NewMessage(now.Time(), ivoa.LevelWarn, store.MessageAttempt, "the executor completed only part of the work"))
		}
		if s.Attempt.Running == 0 {
			s.Attempt.Running = s.Attempt.Started
		}
		if s.Results > 0 {
			store.Deliver(s, now)
			return
		}
		booking.EndExecution(s, ivoa.SessionCompleted, now)
	default:
		passWarningsOn(s, append(adviceOnLocalFiles(c.Failure), c.Warnings...), now)
		fail(s, now)
	}
}

// fail ends an execution that has failed, unless its results are sent first.
func fail(s *store.Session, now scheduling.Instant) {
	if !store.DeliverFailed(s, now) {
		booking.EndExecution(s, ivoa.SessionFailed, now)
	}
}

// lastMessage tells of the failure of a job's last attempt. An attempt that was stopped by a cancel hasn't failed, and the
// owner needs a warning only of somebody else's cancel.
func lastMessage(s *store.Session, c despatch.Completion, now scheduling.Instant) ivoa.Message {
	_, by, found := strings.Cut(c.Failure.Message, "cancelled by ")
	if s.Phase != ivoa.SessionCancelled || c.Failure.Code != codeStopped || !found {
		return store.AttemptMessage(s, levelOf(s, c), reasonOf(c), now)
	}
	level := ivoa.LevelWarn
	if by == string(s.Owners.User.ID) {
		level = ivoa.LevelInfo
	}
	return store.AttemptMessage(s, level, "was cancelled by "+by, now)
}

// reasonOf says in a line why an attempt didn't come to its end.
func reasonOf(c despatch.Completion) string {
	if c.Failure == nil {
		return string(c.Outcome)
	}
	if strings.HasSuffix(c.Failure.Message, fmt.Sprintf("exit status %d", c.Failure.Code)) {
		return fmt.Sprintf("%s: %s", c.Outcome, c.Failure.Message)
	}
	message := c.Failure.Message
	if strings.HasSuffix(message, despatch.OutOfMemory) { // added here, so that it holds for executors of all releases
		message += " with --memory"
	}
	return fmt.Sprintf("%s: %s (code %d)", c.Outcome, message, c.Failure.Code)
}

// levelOf is the log level of a final failure, which is expected where the session was
// cancelled.
func levelOf(s *store.Session, c despatch.Completion) ivoa.Level {
	if s.Phase == ivoa.SessionCancelled || c.Failure.Retry {
		return ivoa.LevelWarn
	}
	return ivoa.LevelError
}

// achieved reports whether an executor says that there is a result. It is
// believed, also when it had been told to stop: the order may have crossed the
// end of the work.
func achieved(c despatch.Completion) bool {
	return (c.Outcome == despatch.Completed || c.Outcome == despatch.Partial) && (c.ExitCode == nil || *c.ExitCode == 0)
}

// Finish forgets an attempt and frees what it had.
func (a *Attempt) Finish(tx *engine.Tx, s *store.Session) {
	a.dismiss(tx, s)
	if p := a.svc.booking.Pools(tx)[s.Plan.Pool]; p != nil {
		a.svc.booking.Release(tx, s)
		a.svc.serve(tx, p)
	}
}

// dismiss forgets an attempt: its executor works on it no more.
func (a *Attempt) dismiss(tx *engine.Tx, s *store.Session) {
	delete(a.svc.state(tx).attempts, a.Ref)
	a.endTrial(tx, s)
	a.letGo()
	for _, m := range a.members {
		m.dismiss(tx)
	}
	if e := a.svc.booking.Executors(tx)[a.Executor]; e != nil {
		e.Running--
		a.svc.booking.Space.Ended(tx, s, e.Executor, a.results, a.listed)
	}
	if a.svc.Uploads != nil {
		a.svc.Uploads.Ended(a.Ref)
	}
	a.occupy(tx, s, scheduling.Resources{})
}

// recordFiles makes updates of the files of a completion.
func recordFiles(files []despatch.File, now scheduling.Instant) ([]accounting.Update, error) {
	updates := make([]accounting.Update, 0, len(files))
	for i, f := range files {
		if err := f.Check(); err != nil {
			return nil, &problem.Problem{Code: problem.CodeInvalid, Field: fmt.Sprintf("/files/%d", i), Detail: fmt.Sprintf("%.200q can't be listed: %v", f.Name, err)}
		}
		u := recorded(despatch.Update{Key: "file-" + strconv.Itoa(i), Type: despatch.FileSeen, File: &f}, now)
		if err := (accounting.RecordUpdates{Ref: SomeRef, Updates: []accounting.Update{u}}).Validate(); err != nil {
			return nil, &problem.Problem{Code: problem.CodeInvalid, Field: fmt.Sprintf("/files/%d", i), Detail: whyNot(err)}
		}
		updates = append(updates, u)
	}
	return updates, nil
}

// entryOf is the history entry of a completed attempt as it will be recorded,
// without what was reported piece by piece.
func (svc *Service) entryOf(tx *engine.Tx, s *store.Session, a *Attempt, c accounting.CompleteAttempt) accounting.HistoryEntry {
	entry := accounting.HistoryEntry{
		HistoryRef: c.Ref, Session: accounting.SessionID(s.ID.String()), Phase: c.Outcome, Attempt: s.Attempt.Number,
		Node: accounting.NodeName(svc.Name), Executor: accounting.ExecutorID(a.Executor.String()),
		Owners: audit.OwnersOf(s), Period: svc.billing.Period(s), Opened: accounting.Instant(s.Attempt.Started), Started: c.Started,
		Ended: c.Time, Updated: c.Recorded, Resources: c.Resources, Estimate: c.Estimate, Charges: c.Charges,
		Tariff: c.Tariff, Failure: c.Failure, Quality: c.Quality, ExitCode: c.ExitCode, Cause: c.Cause,
	}
	if e := svc.booking.Executors(tx)[a.Executor]; e != nil {
		entry.ExecutorName = e.Registration.Name
	}
	return entry
}
