package arrays

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"starling/api/feature"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/controller/outcomes"
	"starling/node/engine"
	"starling/node/store"
	"starling/node/verdict"
	"starling/scheduling"
)

// A run of this node's is counted in the decision that accepts it, and again in the one
// that ends it: so no crash makes one twice, or forgets one.

// Changed keeps what arrays know of their runs. It is called for every change of a session,
// within the decision that makes it.
func (svc *Service) Changed(tx *engine.Tx, was, is *store.Session) {
	if is.Array != nil {
		svc.changed(tx, was, is)
	}
	if !is.Part.Of.IsZero() {
		svc.runChanged(tx, was, is)
	}
}

func (svc *Service) runChanged(tx *engine.Tx, was, is *store.Session) {
	s, run := svc.findRun(tx, is.Part.Of, is.ID)
	if s == nil {
		if was.In(store.StageOffered) && store.Accepted(is) && !is.Custody.Gone {
			svc.begun(tx, is.Part.Of, string(is.Owners.User.ID), store.Run{ID: is.ID, Name: is.Part.Name, Made: tx.Now()})
		}
		return
	}
	active := svc.active(tx, s)
	outside := active.outside(s.Array)
	svc.track(tx, s, run)
	switch {
	case was == nil:
	case is.Custody.Gone: // it goes on at another node
		svc.worker.Add(s.ID)
	case was.Live() && !is.Live():
		svc.ended(tx, s.ID, is.ID, is.Phase, whyFailed(is))
	case !isRunning(was) && isRunning(is):
		svc.running(tx, s, is)
	case active.outside(s.Array) > outside: // another can wait in its place
		svc.worker.Add(s.ID)
	}
}

// changed keeps up with an array itself. A new one is reconciled once it can be read.
func (svc *Service) changed(tx *engine.Tx, was, is *store.Session) {
	if is.Quarantine != nil && !was.In(store.Final) && is.In(store.StageEnded) && is.Phase == ivoa.SessionCancelled {
		tx.OnDurable(func() { svc.CancelOrphans(is.ID) })
	}
	switch {
	case was == nil:
		delete(*svc.memory.In(tx), is.ID) // of an earlier stay here
		tx.OnDurable(func() { svc.worker.Add(is.ID) })
	case was.Terms.Number != is.Terms.Number: // the record must have the change before sites are asked
		svc.stateOf(tx, is).pausedUntil = 0
		tx.OnDurable(func() { svc.worker.Add(is.ID) })
	case was.Phase == is.Phase && (store.HoldsDiffer(was, is) || len(was.Array.After) > len(is.Array.After)):
		svc.worker.Add(is.ID)
	case was.Phase != is.Phase:
		if store.Terminal(is.Phase) {
			svc.cancelRuns(tx, is)
		}
		svc.worker.Add(is.ID)
	}
}

// change puts a changed copy of an array in its place.
func change(tx *engine.Tx, s *store.Session, edit func(*store.Session, *store.Array)) *store.Session {
	return tx.Change(s, func(s *store.Session) {
		a := *s.Array
		a.Running, a.After = slices.Clone(a.Running), slices.Clone(a.After)
		s.Array = &a
		edit(s, &a)
	})
}

// arrayOf returns a live array; nil: there is none.
func arrayOf(tx *engine.Tx, id identity.UUID) *store.Session {
	if s := tx.Session(id); s != nil && s.Array != nil {
		return s
	}
	return nil
}

// begun counts a pending run that was accepted here.
func (svc *Service) begun(tx *engine.Tx, id identity.UUID, user string, run store.Run) {
	s := arrayOf(tx, id)
	if s == nil || string(s.Owners.User.ID) != user || s.Array.Unlisted {
		return
	}
	position := store.PositionOf(svc.stateOf(tx, s).indices, run.Name)
	if s.Array.Pending().Has(position) && (position == s.Array.Made || svc.Enabled(feature.PendingRuns)) { // earlier releases can't read gaps
		change(tx, s, func(s *store.Session, _ *store.Array) { svc.add(tx, s, position, run) })
	}
}

// AddRun implements sessions.Submitter.
func (svc *Service) AddRun(tx *engine.Tx, array *store.Session, position int, run store.Run) {
	change(tx, array, func(s *store.Session, a *store.Array) {
		a.Submit(position)
		svc.putRun(tx, s, run)
	})
}

// add counts a run that was accepted. Lists show the site of a single job's run as the job's.
func (svc *Service) add(tx *engine.Tx, s *store.Session, position int, run store.Run) {
	if s.Array.Held.Has(position) {
		store.Tell(s, run.Made, ivoa.LevelWarn, "run {run} is not held: it was submitted by a site that didn't know about the hold", "run", run.Name)
	}
	s.Array.Submit(position)
	store.ClearObstacle(s)
	svc.putRun(tx, s, run)
	if run.Name != "" {
		return
	}
	site := svc.Name
	if run.ID.Owner() != site.Tag() && svc.Network != nil {
		site, _ = svc.Network.Owner(run.ID.Owner())
	}
	store.Tell(s, run.Made, ivoa.LevelInfo, "it was accepted at {site}, as job {session}", "site", string(site), "session", run.ID.String())
}

// nameOf is the name of an array's nth run: its index, or "" where there is but one without.
func (svc *Service) nameOf(tx *engine.Tx, s *store.Session, n int) string {
	if s.Array.Indices == "" {
		return ""
	}
	return strconv.Itoa(svc.stateOf(tx, s).indices.At(n))
}

// running notes that a run is in progress, and so the array.
func (svc *Service) running(tx *engine.Tx, s, run *store.Session) {
	if store.Terminal(s.Phase) || s.Phase == ivoa.SessionRunning {
		svc.worker.Add(s.ID) // another may be asked for
		return
	}
	tx.Change(s, func(s *store.Session) {
		for _, w := range run.Waited { // the array has waited for what its first run has
			s.Waits(w)
		}
		start(s, tx.Now())
	})
}

// start has an array run, perhaps before the start that was expected.
func start(s *store.Session, now scheduling.Instant) {
	if s.Plan.Start > now {
		s.Plan = s.Plan.StartingAt(now)
	}
	store.Advance(s, ivoa.SessionRunning, now)
}

// whyFailed is what a session says last of an error; "" if there was none.
func whyFailed(s *store.Session) string {
	for _, m := range slices.Backward(s.Messages) {
		if m.Level == ivoa.LevelError {
			return ": " + m.Text
		}
	}
	return ""
}

// ended counts a run that has come to its end, and ends the array with the last. Why it has
// failed is known of runs at this node.
func (svc *Service) ended(tx *engine.Tx, id, run identity.UUID, phase ivoa.SessionPhase, why string) {
	s, own := svc.findRun(tx, id, run)
	if s == nil {
		return
	}
	if (phase == ivoa.SessionCancelled || s.Custody.Epoch > 0) && svc.replaceDuplicate(tx, s, own) {
		svc.worker.Add(id)
		return
	}
	if svc.active(tx, s).extra.has(run) { // no run waits for its cores
		svc.stateOf(tx, s).nextExtra = 0
	}
	now := tx.Now()
	svc.stateOf(tx, s).lastEnd = now
	s = change(tx, s, func(s *store.Session, a *store.Array) {
		name := svc.stateOf(tx, s).label(own.Name)
		svc.dropRun(tx, s, run)
		switch {
		case phase == ivoa.SessionCompleted:
			a.Completed++
		case phase == ivoa.SessionCancelled && store.Terminal(s.Phase): // with the array
		default:
			if a.Failed++; !store.Terminal(s.Phase) {
				template := "run {run} has {phase}, job {session}{reason}"
				if phase == ivoa.SessionCancelled {
					a.Cancelled++
					template = "run {run} was cancelled (job {session})"
				}
				if name == "" {
					template = "the job" + strings.TrimPrefix(template, "run {run}")
				}
				store.Tell(s, now, ivoa.LevelWarn, template, "run", name, "phase", string(phase), "session", run.String(), "reason", why)
			}
		}
		progress(s, now)
	})
	said := strconv.Itoa(s.Array.Completed+s.Array.Kept) + " of " + strconv.Itoa(s.Array.Total+s.Array.Kept) + " completed"
	tx.OnDurable(func() {
		svc.Hub.Pass(id, []engine.Event{{Time: now.Time(), Type: engine.EventProgress, Progress: s.Progress, Message: said}})
	})
	svc.stateOf(tx, s).pausedUntil = 0
	if !store.Terminal(s.Phase) || !s.Live() { // cancelRest visits all runs, and has a timer of its own
		svc.worker.Add(id)
	}
}

// progress notes how far an array has come, and ends it with its last run.
func progress(s *store.Session, now scheduling.Instant) {
	a := s.Array
	s.Progress = new(float64(a.Completed+a.Failed+a.Kept) / float64(a.Total+a.Kept))
	if a.Completed+a.Failed == a.Total && !store.Terminal(s.Phase) {
		finish(s, now)
	}
}

// skip fails the next run of an array without making it, so that it doesn't hold up the others.
func (svc *Service) skip(tx *engine.Tx, s *store.Session, position int, name, reason string) {
	if !s.Array.Pending().Has(position) {
		return
	}
	template, label := "run {run} can't start: {reason}", svc.stateOf(tx, s).label(name)
	level := ivoa.LevelWarn
	if name == "" {
		template, level = "the job can't start: {reason}", ivoa.LevelError
	}
	change(tx, s, func(s *store.Session, a *store.Array) {
		a.GiveUp(store.Ranges{position, position + 1})
		others := &svc.stateOf(tx, s).putOff
		delete(others.obstacles, position)
		if len(a.Pending().And(others.runs)) == 0 {
			store.ClearObstacle(s) // no other run has met it
		}
		store.Tell(s, tx.Now(), level, template, "run", label, "reason", reason)
		progress(s, tx.Now())
	})
}

// finish ends an array all of whose runs have: it is COMPLETED if all of them are.
func finish(s *store.Session, now scheduling.Instant) {
	if s.Array.Failed == 0 {
		store.Fire(s, store.EventComplete, now)
		return
	}
	store.Fire(s, store.EventFail, now)
}

func (svc *Service) stateOf(tx *engine.Tx, s *store.Session) *state {
	known := *svc.memory.In(tx)
	if known[s.ID] == nil {
		known[s.ID] = new(state)
		if s.Array.Indices != "" {
			known[s.ID].indices, _ = ivoa.ParseOwnIndices(s.Array.Indices) // they were read when it was asked for
		}
	}
	return known[s.ID]
}

// scheduleNext asks for the next call that no change would cause: after a pause, or to look at other nodes.
func (svc *Service) scheduleNext(tx *engine.Tx, id identity.UUID) {
	s := arrayOf(tx, id)
	if s == nil {
		delete(*svc.memory.In(tx), id)
		return
	}
	t := svc.stateOf(tx, s)
	due := t.pausedUntil
	if due <= tx.Now() { // one more round follows the end of a pause, and no more
		t.pausedUntil = 0
	}
	if due == 0 && s.Custody.Kept && (!t.recounted || len(s.Array.Held) > 0) { // see recount and replaceAllLost
		due = tx.Now().Add(outcomes.PollEvery)
	}
	if len(svc.active(tx, s).remote) > 0 {
		recheck := tx.Now().Add(outcomes.RecheckEvery)
		due = min(cmp.Or(due, recheck), recheck)
		svc.watcher.Add(struct{}{})
	}
	if t.nextExtra > tx.Now() {
		due = min(cmp.Or(due, t.nextExtra), t.nextExtra)
	}
	if look := nextLook(s, tx.Now()); look != 0 {
		due = min(cmp.Or(due, look), look)
	}
	if store.Terminal(s.Phase) { // those that can't be reached aren't besieged
		due = tx.Now().Add(min(max(tx.Now().Sub(store.PhaseSince(s)), verdict.MinPause), verdict.MaxPause))
	}
	if due != 0 {
		svc.worker.AddAfter(id, due.Sub(tx.Now()).Duration())
	}
}
