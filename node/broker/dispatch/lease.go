package dispatch

import (
	"starling/accounting"
	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/booking"
	"starling/node/broker/request"
	"starling/node/engine"
	"starling/node/site"
	"starling/node/store"
	"starling/scheduling"
)

// watchLease sets a timer for the end of an attempt's lease.
func (a *Attempt) watchLease(tx *engine.Tx) {
	svc, ref := a.svc, a.Ref // the timer mustn't keep the attempt: most end long before their lease would
	tx.At(a.Lease, func(tx *engine.Tx) {
		now := tx.Now()
		a := svc.state(tx).attempts[ref]
		if a == nil {
			return
		}
		if a.Waiting > 0 || a.isExcused(tx) { // a report that is held back shows that the executor is there
			a.Renew(now)
		}
		if now < a.Lease {
			a.watchLease(tx)
			return
		}
		why := "is lost: the executor sent no report before its lease expired"
		if a.disowned {
			why = "is lost: its executor no longer has it, and no other executor has reported on it"
		}
		a.judge(tx, tx.Session(a.Session), &despatch.Failure{Code: despatch.CodeLost, Message: "an attempt " + why, Retry: true}, false)
		a.lose(tx, why)
	})
}

func (a *Attempt) isExcused(tx *engine.Tx) bool {
	return a.svc.booking.Executors(tx)[a.Executor].IsExcused(tx.Now())
}

// maxSilence is how long an executor that was to stop may do nothing but say that it lives
// once the deadline has passed. Listing many files takes its time.
const maxSilence = 10 * scheduling.Minute

// watchStop takes an attempt for lost whose executor was told to stop and doesn't come to an
// end: or what it has would never be free again. The deadline moves on as long as its results arrive.
func (a *Attempt) watchStop(tx *engine.Tx, deadline scheduling.Instant) {
	svc, ref, arrived := a.svc, a.Ref, a.arrived.Load()
	tx.At(min(max(deadline, a.heardOf).Add(maxSilence), deadline.Add(maxSaving)), func(tx *engine.Tx) {
		a := svc.state(tx).attempts[ref]
		if a == nil {
			return
		}
		if a.arrived.Load() != arrived || a.isExcused(tx) || a.awaitsResults() {
			a.watchStop(tx, tx.Now())
			return
		}
		if now := tx.Now(); now < min(a.heardOf.Add(maxSilence), deadline.Add(maxSaving)) {
			a.watchStop(tx, deadline)
			return
		}
		s := tx.Session(a.Session)
		if a.Stop.Reason == despatch.StopWalltime && (s.Phase == ivoa.SessionReleasing || a.endedInTime(s, despatch.Completion{})) {
			a.lose(tx, "is lost: its program has ended, but its results were not saved in time; a disk may be full")
			return
		}
		why := "is lost: its executor was told to stop and never confirmed it"
		if a.Stop.Reason == despatch.StopWalltime && a.stalled && store.ProgramEnded(s) {
			why = "is lost: it was stopped at its time limit, and the node had no room for its results"
		}
		a.stall(tx, why, false, 0)
	})
}

// giveUp ends an attempt that nobody works on.
func (svc *Service) giveUp(ref identity.UUID, why string) {
	svc.Engine.Decide(func(tx *engine.Tx) {
		if a := svc.state(tx).attempts[ref]; a != nil {
			a.lose(tx, why)
		}
	})
}

// lose ends an attempt whose executor is lost: it is STALLED. The session is
// despatched again, or has failed when it was tried often enough. The fence
// keeps out whoever has it still.
func (a *Attempt) lose(tx *engine.Tx, why string) {
	// An order to stop that nobody heard is no reason not to try again; that
	// the owner has cancelled is, and then the phase is terminal.
	a.stall(tx, why, a.svc.triesLeft(tx.Session(a.Session)), 0)
}

// stall ends an attempt without a report. The session is despatched again, after a
// veto, or has failed.
func (a *Attempt) stall(tx *engine.Tx, why string, again bool, veto scheduling.Span) {
	s, now := tx.Session(a.Session), tx.Now()
	voided := a.svc.billing.VoidHold(s, now)
	s = tx.Change(s, func(s *store.Session) {
		dequeue(s, now)
		endInstallation(s)
		s.Attempt.Ended, s.Attempt.Usage, s.Attempt.ChargedUntil = true, a.totalUsage(), s.Attempt.Running
		if again {
			store.Fire(s, store.EventRetry, now)
			return
		}
		s.Messages = store.AppendMessage(s.Messages, store.AttemptMessage(s, ivoa.LevelWarn, why, now))
		if s.In(store.Final) {
			store.Fire(s, store.EventStopped, now)
		} else {
			booking.EndExecution(s, ivoa.SessionFailed, now)
		}
	})
	a.svc.Log.WarnContext(site.ThreadOf(s), "an attempt is lost", "session", s.ID.String(), "attempt", a.Ref.String(), "again", again, "why", why)
	a.svc.Counts.Completed(site.OutcomeStalled, now.Sub(s.Attempt.Started))
	a.Finish(tx, s)
	a.recordStall(tx, "stalled", why)
	a.keepSamples(tx)
	tx.Store(func(disk *store.Tx) error { return disk.DeleteUpdates(a.Ref) })
	if again {
		a.svc.tryAgain(tx, s, why, booking.Delayed, veto)
		return
	}
	tx.Record(voided...)
	a.svc.booking.ContinueSeries(tx, s, 0)
}

// recordStall closes an attempt on record without a report, with the reason.
func (a *Attempt) recordStall(tx *engine.Tx, key accounting.Key, why string) {
	on, now := accounting.Ref(a.Ref.String()), accounting.Instant(tx.Now())
	tx.Record(accounting.StallAttempt{Ref: on, Time: now}, accounting.AddNote{Ref: on, Key: key, Time: now, Text: why})
}

// takeBack ends an attempt that its executor never heard of, since it hung up:
// the session waits for another executor as before, and this was no try.
func (a *Attempt) takeBack(tx *engine.Tx) {
	s := tx.Session(a.Session)
	const why = "never started: the executor disconnected before it received the despatch"
	if !a.mayExcuseUnheard(s) {
		a.lose(tx, why)
		return
	}
	s = tx.Change(s, func(s *store.Session) {
		s.Attempt.Ended = true
		excuseUnheard(s)
		store.Fire(s, store.EventRetry, tx.Now())
	})
	a.svc.Counts.Completed(site.OutcomeStalled, tx.Now().Sub(s.Attempt.Started))
	a.dismiss(tx, s)
	a.recordStall(tx, "unheard", why)
	a.svc.booking.Unbook(tx, s)
	if a.svc.booking.Book(tx, s) != nil {
		a.svc.booking.Place(tx, s, tx.Now())
		return
	}
	a.svc.booking.Pools(tx)[s.Plan.Pool].Expect(tx, s)
}

// watchSlot sets a timer for the end of a running session's time: when only
// the time for release is left, its executor is told to stop; when that has
// passed too, the booking goes on as long as nobody else needs it.
//
// It looks once in a lease at least, so that no timer outlives a session that
// ended early by more than that, however long it was booked for.
func (a *Attempt) watchSlot(tx *engine.Tx, s *store.Session) {
	svc, ref, next := a.svc, a.Ref, s.Plan.RunEnd()
	if warning := next.Add(-noticeOf(s)); tx.Now() < warning {
		next = warning
	} else if !a.warned && a.NearlyUp(tx, s) { // the node was down meanwhile
		next = tx.Now()
	}
	tx.At(min(next, tx.Now().Add(svc.booking.Lease())), func(tx *engine.Tx) {
		now := tx.Now()
		a := svc.state(tx).attempts[ref]
		if a == nil {
			return
		}
		s := tx.Session(a.Session)
		if s.Attempt.Queued != 0 { // that costs none of its time
			a.delay(tx, s)
			svc.withdrawIfDrained(tx, tx.Session(s.ID)) // it was staging its data when the drain began
			a.watchSlot(tx, tx.Session(s.ID))
			return
		}
		if now < s.Plan.RunEnd() {
			a.warn(tx, s)
			a.watchSlot(tx, tx.Session(s.ID))
			return
		}
		if a.awaitStart(tx, s) {
			a.watchSlot(tx, tx.Session(s.ID))
			return
		}
		if !a.Overrun {
			a.Overrun = true
			a.keepBooked(tx)
			s = tx.Session(s.ID)
		}
		// A start that was a moment late has left the slot as it was.
		due := min(s.Attempt.Started.Add(s.Plan.Duration), s.Plan.RunEnd().Add(scheduling.OnTimeWithin))
		if a.leavesTimeToExecutor(tx, s) {
			due = now.Add(svc.booking.Lease())
		}
		if due = max(due, a.Grace); now < due {
			tx.At(due, func(tx *engine.Tx) { a.watchSlot(tx, s) })
			return
		}
		if a.Stop == nil && !wasPreempted(s) {
			tx.Change(s, func(s *store.Session) {
				s.Attempt.Stop = despatch.StopWalltime
				store.Fire(s, store.EventStop, now)
			})
			a.timeUp = now
			a.Order(tx, despatch.Stop{Reason: despatch.StopWalltime, Message: "the job has used up its time", Deadline: a.StopBy(s)})
		}
	})
}

// leavesTimeToExecutor reports whether the node can't know how much of its time a program has had.
func (a *Attempt) leavesTimeToExecutor(tx *engine.Tx, s *store.Session) bool {
	e := a.svc.booking.Executors(tx)[a.Executor]
	wasDelayed := e.IsExcused(max(s.Attempt.Started, tx.Now().Add(-s.Plan.Duration)))
	return wasDelayed || e != nil && e.Registration.EnforcesWalltime && s.Attempt.Running != 0 && !store.ProgramEnded(s)
}

// noticeOf is how long before a session's time is up its user is told: a tenth of it, and ten
// minutes at most. 0: it is so short that no user could do anything.
func noticeOf(s *store.Session) scheduling.Span {
	const least, most = 30 * scheduling.Second, 10 * scheduling.Minute
	notice := min(s.Plan.Duration/10, most)
	if notice < least && s.OpenEnd == nil {
		return 0
	}
	return notice
}

// NearlyUp reports whether the time of a running session is.
func (a *Attempt) NearlyUp(tx *engine.Tx, s *store.Session) bool {
	notice := noticeOf(s)
	isRunning := s.Phase == ivoa.SessionRunning && !store.ProgramEnded(s) && a.Stop == nil
	return notice > 0 && tx.Now() >= s.Plan.RunEnd().Add(-notice) && isRunning
}

// warn tells the user of a session once that its time is nearly up. One with an open end is
// given more first.
func (a *Attempt) warn(tx *engine.Tx, s *store.Session) {
	switch {
	case a.warned || !a.NearlyUp(tx, s):
		return
	case s.OpenEnd != nil:
		a.svc.OnEnding(s.ID)
	default:
		a.Warn(tx, s, "")
	}
	a.warned = true
}

// Warn tells the user of a session that its time is nearly up, and why the node can't give it
// more; "": it hasn't tried.
func (a *Attempt) Warn(tx *engine.Tx, s *store.Session, why string) {
	tx.Change(s, func(s *store.Session) {
		text, values := "it will be stopped at {end}, its time limit", []string{"end", ivoa.FormatInstant(s.Plan.RunEnd().Time())}
		if why != "" {
			text, values = text+", since it can't be given more time: {reason}", append(values, "reason", why)
		} else if lengthens(s) && !store.Repeats(s) {
			const advice = ". `starling extend {session} 1h` gives it an hour more"
			text, values = text+advice, ivoa.WithRemedy(ivoa.RemedyExtend, advice, append(values, "session", s.ID.String())...)
		}
		store.Retell(s, tx.Now(), ivoa.LevelInfo, text, values...)
	})
}

// keepBooked extends the booking of an attempt that is being stopped, unless it only waits to send its results.
func (a *Attempt) keepBooked(tx *engine.Tx) {
	now := tx.Now()
	s := tx.Session(a.Session)
	if (a.stalled || a.unsent != "") && canVacate(s) {
		a.vacate(tx, s)
	} else if s.Attempt.Vacated == 0 && s.Plan.End.Sub(now) < 2*booking.TidyEvery {
		end := now.Add(4 * booking.TidyEvery)
		if a.svc.booking.Pools(tx)[s.Plan.Pool].Extend(tx, s, now, end) {
			tx.Change(s, func(s *store.Session) { s.Plan.End = end })
		}
	}
	tx.At(now.Add(booking.TidyEvery), func(tx *engine.Tx) {
		if a.svc.state(tx).attempts[a.Ref] == a {
			a.keepBooked(tx)
		}
	})
}

// maxSetUp is how long an executor may take to pull a program's image and start it. Without a bound, one that never
// reports a start would have no time limit.
const maxSetUp = scheduling.Hour

// noteSetUp notes when an executor begins to set a program up. A sequence has no program, and a plain executor may never
// report a start. One that has reported starts needn't register for a set-up, since earlier releases couldn't.
func (a *Attempt) noteSetUp(tx *engine.Tx, s *store.Session, u despatch.Update) {
	e := a.svc.booking.Executors(tx)[a.Executor]
	if e == nil {
		return
	}
	main, _ := request.IsMain(s, u.Action)
	e.ReportsStarts = e.ReportsStarts || main && u.Type == despatch.ActionStarted
	if a.setUp != 0 || s.Attempt.Running != 0 || s.Kind == ivoa.KindSequence || !lengthens(s) {
		return
	}
	if main && (e.Registration.SetsUp || e.ReportsStarts) && (u.Type == despatch.LogLine || u.Progress != nil) {
		a.setUp = tx.Now()
	}
}

// awaitStart extends the booking of a session whose data or image are still arriving when its time is up, unless
// somebody else has booked that time.
func (a *Attempt) awaitStart(tx *engine.Tx, s *store.Session) bool {
	now := tx.Now()
	settingUp := s.Attempt.Running == 0 && a.setUp != 0 && now.Sub(a.setUp) < maxSetUp
	if s.Phase != ivoa.SessionPreparing && !settingUp || a.Stop != nil || a.Overrun || now.Sub(a.heardOf) > maxSilence {
		return false
	}
	for _, span := range []scheduling.Span{max(s.Plan.Duration, leastDelay), s.Plan.Duration} {
		if end := now.Add(span).Add(s.Plan.Releasing); a.svc.booking.Pools(tx)[s.Plan.Pool].Extend(tx, s, now, end) {
			tx.Change(s, func(s *store.Session) { s.Plan.End = end })
			return true
		}
	}
	return false
}

// stretch gives a session that begins to run later than planned, since its data
// came late, its full time all the same, if nobody else has booked it.
func (svc *Service) stretch(tx *engine.Tx, s *store.Session) {
	end := s.Attempt.Running.Add(s.Plan.Duration).Add(s.Plan.Releasing)
	if end <= s.Plan.End || wasPreempted(s) {
		return
	}
	if svc.booking.Pools(tx)[s.Plan.Pool].Extend(tx, s, s.Attempt.Running, end) {
		s.Plan.End = end
	}
}
