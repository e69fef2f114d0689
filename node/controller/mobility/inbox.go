package mobility

import (
	"context"
	"maps"
	"slices"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/request"
	"starling/node/broker/sessions"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/site"
	"starling/node/store"
	"starling/node/verdict"
)

// inbox acts on what the log has decided about this node's sessions: it takes those that were given to it, and stops
// those that were taken from it or closed. Each step can be repeated, since a notice stays until it is cleared.
type inbox struct {
	*Service
	cleared   map[ledger.Notice]bool // until the record shows it
	tried     retries
	recovered bool
}

func (in *inbox) read(ctx context.Context) (again bool, err error) {
	if in.tried == nil {
		in.tried, in.cleared = retries{}, map[ledger.Notice]bool{}
	}
	seen := map[ledger.Notice]bool{}
	for after := (ledger.Page{Limit: page}); ; {
		var notices []ledger.Notice
		if err := in.Record.View(ctx, func(view accounting.View) error {
			notices = ledger.Notices(view, accounting.NodeName(in.Name), after)
			return nil
		}); err != nil {
			return false, err
		}
		if len(notices) == 0 {
			maps.DeleteFunc(in.cleared, func(n ledger.Notice, _ bool) bool { return !seen[n] })
			err := in.recover(ctx)
			return len(seen) > len(in.cleared) || !in.recovered, err
		}
		after.After = notices[len(notices)-1].Session
		for _, n := range notices {
			if seen[n] = true; in.cleared[n] || !in.tried.due(n.Session, n.Epoch, in.Now()) {
				continue
			}
			err := in.EvenIfQuarantined(ctx, n.Session, func(ctx context.Context) error { return in.act(ctx, n) })
			if unlessPanicked(err) != nil {
				return false, err
			}
		}
	}
}

func (in *inbox) act(ctx context.Context, n ledger.Notice) error {
	id, self := identity.UUID(n.Session), accounting.NodeName(in.Name)
	k, err := in.Kept(ctx, id)
	if err != nil {
		return err
	}
	if k != nil && k.Closed != "" && k.Node == self {
		err = in.close(ctx, k)
	} else {
		err = in.giveUp(ctx, id, n.Epoch)
	}
	if err != nil {
		return err
	}
	if k != nil && k.Closed == "" && k.To == self {
		if taken, err := in.take(ctx, k); !taken {
			return err
		}
	}
	in.cleared[n] = true
	delete(in.tried, id)
	in.Engine.Decide(func(tx *engine.Tx) {
		tx.Record(accounting.ClearNotice{Session: sessionID(id), Node: self, Epoch: n.Epoch})
	})
	return nil
}

// ownCopy runs a transaction on this node's copy of a session, which may be nil or have ended.
func (svc *Service) ownCopy(ctx context.Context, id identity.UUID, do func(tx *engine.Tx, s *store.Session, live bool)) error {
	live := false
	err := svc.Engine.Do(ctx, func(tx *engine.Tx) error {
		if s := tx.Session(id); s != nil {
			live = true
			do(tx, s, true)
		}
		return nil
	})
	if live || err != nil {
		return err
	}
	stored, err := svc.SessionOf(id) // final: only this goroutine brings a session back to life
	if err != nil && !problem.Is(err, problem.CodeNotFound) {
		return err
	}
	return svc.Engine.Do(ctx, func(tx *engine.Tx) error {
		do(tx, stored, false)
		return nil
	})
}

// giveUp ends or hides this node's copy of a session, if it is from before an epoch.
func (svc *Service) giveUp(ctx context.Context, id identity.UUID, epoch int) error {
	return svc.ownCopy(ctx, id, func(tx *engine.Tx, s *store.Session, live bool) {
		if s != nil && !s.Custody.Gone && s.Custody.Epoch < epoch {
			svc.Log.Warn("a session was taken from this node while it couldn't be reached", "session", id.String(), "phase", s.Phase)
			if s.Phase == ivoa.SessionCancelled { // its user was told so, and the other site must stop
				tx.Record(accounting.CloseSession{Session: sessionID(id), Phase: string(s.Phase), Reason: "cancelled at " + string(svc.Name), Time: accounting.Instant(tx.Now())})
			}
			svc.supersede(tx, s, live)
		}
	})
}

const superseded = "superseded: another site has taken the job over"

func (svc *Service) supersede(tx *engine.Tx, s *store.Session, live bool) {
	if live {
		svc.sessions.GiveUp(tx, s, superseded)
		return
	}
	tx.Rewrite(s, func(s *store.Session) {
		s.Custody.Gone = true
		store.Fire(s, store.EventMove, tx.Now())
	})
}

// close ends a session that the record has closed, and keeps it for those who ask later.
func (in *inbox) close(ctx context.Context, k *site.Kept) error {
	phase := ivoa.SessionPhase(k.Closed)
	cancelled, err := in.cancelledRuns(ctx, k)
	if err != nil {
		return err
	}
	return in.ownCopy(ctx, k.Described.ID, func(tx *engine.Tx, s *store.Session, live bool) {
		if k.Note == accounting.SurplusRun {
			in.dropSurplus(tx, k, s, live)
			return
		}
		if live && !store.Terminal(s.Phase) {
			in.sessions.Close(tx, s, k.Epoch, phase, k.Note)
			return
		}
		if s == nil {
			s = k.Described
			s.Plan = s.Plan.StartingAt(s.Created)
			store.Note(s, store.Step{At: s.Created, Phase: ivoa.SessionAccepted})
			store.Note(s, store.Step{At: s.Created, Phase: ivoa.SessionWaiting})
		}
		closed := func(s *store.Session) {
			s.Custody.Gone, s.Custody.Epoch, s.ExitCode = false, k.Epoch, nil
			if s.Array != nil && s.Phase == ivoa.SessionCompleted { // it has counted them as completed
				s.Array = new(*s.Array)
				s.Array.Completed, s.Array.Failed = s.Array.Completed-cancelled, cancelled
			}
			forgetSuperseded(s)
			store.Tell(s, tx.Now(), ivoa.LevelInfo, "{reason}", "reason", k.Note)
			store.Overrule(s, phase, tx.Now())
			s.Trail[len(s.Trail)-1].Seq = uint64(k.Epoch)*store.StepsPerEpoch + 1
		}
		if live {
			s = tx.Change(s, closed)
		} else {
			s = tx.Rewrite(s, closed)
		}
		if in.End(tx, s); cancelled > 0 {
			in.UpdateOutcome(tx, s)
		}
	})
}

// cancelledRuns counts the runs that the record has as cancelled.
func (in *inbox) cancelledRuns(ctx context.Context, k *site.Kept) (count int, err error) {
	err = in.Record.View(ctx, func(view accounting.View) error {
		runs, err := ledger.Runs(view, k.Session)
		for _, run := range runs {
			if run.Phase == string(ivoa.SessionCancelled) {
				count++
			}
		}
		return err
	})
	return count, err
}

// forgetSuperseded removes an earlier end from a copy that the record has closed.
func forgetSuperseded(s *store.Session) {
	s.Trail = slices.DeleteFunc(slices.Clone(s.Trail), func(step store.Step) bool { return store.Terminal(step.Phase) })
	s.Messages = slices.DeleteFunc(slices.Clone(s.Messages), func(m ivoa.Message) bool { return m.Text == superseded })
}

// dropSurplus hides a run that its array doesn't count, so that each index has one job.
func (in *inbox) dropSurplus(tx *engine.Tx, k *site.Kept, s *store.Session, live bool) {
	if s != nil && !s.Custody.Gone {
		in.supersede(tx, s, live)
	}
	store.ShowAs(k.Described, ivoa.SessionCancelled)
	in.End(tx, k.Described)
}

// take adopts a session that was given to this node. If this site can't run it after all, it looks for another.
func (in *inbox) take(ctx context.Context, k *site.Kept) (taken bool, err error) {
	if s, err := in.SessionOf(k.Described.ID); err == nil && !s.Custody.Gone && s.Custody.Epoch == k.Epoch {
		return true, nil // before a restart
	}
	if in.IsStruckOut(engine.SuspectOf(k.Described)) { // or it would go on to the next site, and end that too
		in.Log.Error("job failed, since it can't be adopted without a panic", "session", string(k.Session))
		return false, in.record(ctx, in.failure(k, store.WhyFailedByBug(in.Name)))
	}
	switch err = in.adopt(ctx, k); {
	case err == nil:
		return true, nil
	case ctx.Err() != nil || problem.Is(err, problem.CodeUnavailable):
		in.NotNow(site.Mobility, k.Described.ID, "it was given to this site, which can't take it at present")
		return false, nil
	}
	if v := problem.VerdictOf(err); v.Outcome == verdict.Never { // there may be no other site to say the same
		return false, in.record(ctx, in.failure(k, v.Reason))
	}
	in.Log.Info("a session that was given to this node can't run here", "session", string(k.Session), "reason", err)
	return false, in.place(ctx, in.tried, orphan{Kept: k, from: in.Name, reason: string(in.Name) + " can't run it after all"})
}

func (in *inbox) adopt(ctx context.Context, k *site.Kept) error {
	if k.Origin == nil || len(k.Moves) == 0 {
		return problem.New(problem.CodeRefused, "the federation's record doesn't have its request")
	}
	if in.Delegated == nil { // the record has only a peer's word for its user
		return problem.New(problem.CodeRefused, "this site doesn't accept a job without its user's token")
	}
	move := k.Moves[len(k.Moves)-1]
	news := "moved from " + string(move.From) + " to " + string(in.Name) + ": " + move.Reason
	if move.From == move.To {
		news = "was queued again from the record: " + move.Reason
	}
	if k.FirstPlacement() {
		news = "was assigned to " + string(in.Name) + ", which made the best offer"
		if k.Described.Terms.News != "" {
			news += " for the changed job"
		}
	}
	if k.Array {
		if err := in.planNotifications(k); err != nil {
			return err
		}
		return in.admission.Adopt(ctx, k.Described, k.Origin.Request, news)
	}
	r, err := in.requestOf(k)
	if err != nil {
		return err
	}
	if r.unknown != nil {
		return r.unknown
	}
	if k.Described.Deferred != nil {
		return in.adoptDeferred(ctx, k, r.caller, news)
	}
	if err := in.admission.Runnable(ctx, r.caller, k.Described, r.body); err != nil {
		return err
	}
	arrival := sessions.Arrival{Described: k.Described, News: news, Submitted: k.Origin.Request}
	arrival.Replaces, _ = identity.ParseUUID(k.OfferSet) // zero if there is none
	if err := in.Record.View(ctx, func(view accounting.View) error {
		arrival.Attempts, err = attemptsOf(view, k)
		return err
	}); err != nil {
		return err
	}
	return in.sessions.Adopt(ctx, r.caller, r.body, r.how, arrival)
}

// planNotifications gives an array or a deferred job its targets back, whose addresses only its request has. Other sessions are asked for anew.
func (in *inbox) planNotifications(k *site.Kept) error {
	req, err := site.DecodeRequest(&store.OfferSet{ID: k.Described.ID, Request: k.Origin.Request})
	if err == nil {
		request.PlanNotifications(in.Node, req.Notify, k.Origin.Email, true).Apply(k.Described)
	}
	return err
}
