package brokered

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/federation/text"
	"starling/node/engine"
	"starling/node/foreign"
	"starling/node/problem"
	"starling/node/store"
	"starling/scheduling"
)

const (
	// The API has no events, so a session is polled: after a fifth of the time since its last change, within these bounds.
	minPoll, maxPoll = 250 * time.Millisecond, 15 * time.Second
	// doubtFor is how long a broker may deny a session or its output, or ignore an acceptance, before that is believed.
	// It outlasts the restart of a broker behind a proxy.
	doubtFor = 2 * scheduling.Minute
	// cancelFor is how long beyond a session's end a broker is told to cancel it.
	cancelFor = 7 * scheduling.Day
)

// follower looks after one session.
type follower struct {
	*Service
	id        identity.UUID
	phase     ivoa.SessionPhase
	changed   scheduling.Instant // when that phase was first seen
	heard     scheduling.Instant // the broker's last answer about it, or this node's start
	ended     scheduling.Instant // the first report of its end, if the output has delayed the end here
	returned  scheduling.Instant // the first answer after the latest silence, or this node's start
	overdue   scheduling.Instant // the first answer after the limit of its phase
	doubted   scheduling.Instant // see doubtEnds
	silence   string             // the error that the session's warning names
	uncopied  error              // why the copy of its output is incomplete
	copyTries int                // of the last of its output
	last      foreign.Report     // zero until the broker has answered this process
}

// follow compares a session with the broker's, and asks for another call until both have ended. It acts only on what is durable.
func (svc *Service) follow(ctx context.Context, k key) error {
	s, err := svc.SessionOf(k.session)
	if problem.Is(err, problem.CodeNotFound) || err == nil && !store.Followed(s) {
		svc.followers.Delete(k.session)
		return nil
	}
	if err == nil {
		known, _ := svc.followers.LoadOrStore(s.ID, &follower{Service: svc, id: s.ID, heard: svc.Now(), returned: svc.Now()})
		f := known.(*follower)
		if s.Phase != f.phase {
			f.phase, f.changed = s.Phase, svc.Now()
		}
		err = f.round(ctx, s)
		svc.worker.AddAfter(k, min(max(minPoll, svc.Now().Sub(f.changed).Duration()/5), maxPoll))
	}
	if err != nil && ctx.Err() == nil {
		svc.Log.ErrorContext(ctx, "a session at another broker can't be followed", "session", k.session.String(), "error", err)
	}
	return err
}

// round asks the broker once, and stores what follows from its answer.
func (f *follower) round(ctx context.Context, s *store.Session) error {
	r, failure := foreign.Report{}, errors.New("this node's configuration no longer lists it")
	if b := f.brokers[s.Remote.Broker]; b != nil {
		r, failure = align(ctx, b, s)
		if failure == nil {
			defer func() { f.last = r }()
		}
		if failure == nil && (hasBegun(r) || store.Terminal(r.Phase) && !s.Attempt.Ref.IsZero()) && !store.Terminal(s.Phase) {
			if done, err := f.takeOutput(ctx, b, r); !done {
				return err
			}
		} else if failure == nil && !s.Attempt.Ref.IsZero() && store.Terminal(r.Phase) && !f.tryCopy(ctx, b, s.Attempt.Ref, r) {
			return nil // the last lines of a program that was stopped may yet come
		}
	}
	if ctx.Err() != nil {
		return nil
	}
	return f.Engine.Do(ctx, func(tx *engine.Tx) error {
		switch current := tx.Session(f.id); {
		case current == nil || store.Terminal(current.Phase) != store.Terminal(s.Phase): // it was cancelled meanwhile: the next round tells the broker
		case failure != nil:
			f.failed(tx, current, failure)
		default:
			f.reported(tx, current, r)
		}
		return nil
	})
}

func hasBegun(r foreign.Report) bool {
	switch r.Phase {
	case ivoa.SessionOffered, ivoa.SessionAccepted, ivoa.SessionWaiting, ivoa.SessionRejected, ivoa.SessionExpired:
		return false
	case ivoa.SessionCancelled:
		return !r.Started.IsZero()
	}
	return true
}

// takeOutput opens the session's attempt if it has none, and copies its output. It is done
// unless the session's end has to wait for another try.
func (f *follower) takeOutput(ctx context.Context, b *foreign.Broker, r foreign.Report) (done bool, err error) {
	var attempt identity.UUID
	if err := f.Engine.Do(ctx, func(tx *engine.Tx) error {
		if s := tx.Session(f.id); s.In(store.Active) {
			if s.Attempt.Ref.IsZero() {
				s = f.open(tx, s)
			}
			if !r.Started.Equal(f.last.Started) {
				s = noteRestart(tx, s, r)
			}
			s = f.noteEnd(tx, s, r)
			attempt = s.Attempt.Ref
		}
		return nil
	}); err != nil || attempt.IsZero() {
		return false, err
	}
	return f.tryCopy(ctx, b, attempt, r), nil
}

// tryCopy copies an attempt's output. It is done unless the last of the output deserves another try.
func (f *follower) tryCopy(ctx context.Context, b *foreign.Broker, attempt identity.UUID, r foreign.Report) (done bool) {
	f.uncopied = f.copyOutput(ctx, b, attempt, r)
	if f.uncopied == nil || len(r.Output) == 0 || !store.Terminal(r.Phase) {
		return true
	}
	f.copyTries++
	f.ended = cmp.Or(f.ended, f.Now())
	mayPass := errors.Is(f.uncopied, errOutage) && f.Now().Sub(f.ended) < doubtFor
	return !mayPass && f.copyTries >= maxCopyTries
}

// align reads the broker's session, and asks for the phase that the one here calls for. A broker
// that has it already is asked for nothing, so a lost answer does no harm. The report is always that of a read.
func align(ctx context.Context, b *foreign.Broker, s *store.Session) (foreign.Report, error) {
	r, err := b.Session(ctx, s.Remote.ID)
	switch offered, ended := r.Phase == ivoa.SessionOffered, store.Terminal(s.Phase); {
	case err != nil || store.Terminal(r.Phase) || !offered && !ended:
		return r, err
	case offered && ended:
		err = b.SetPhase(ctx, s.Remote.ID, ivoa.SessionRejected)
	case ended:
		err = b.SetPhase(ctx, s.Remote.ID, ivoa.SessionCancelled)
	default:
		err = b.SetPhase(ctx, s.Remote.ID, ivoa.SessionAccepted)
		if refused := new(foreign.StatusError); errors.As(err, &refused) && isFinal(refused.Status) {
			err = errRefused{err}
		}
	}
	if err != nil {
		return r, err
	}
	return b.Session(ctx, s.Remote.ID)
}

// errRefused is a broker's refusal of an acceptance.
type errRefused struct{ error }

func isFinal(status int) bool {
	return slices.Contains([]int{
		http.StatusBadRequest, http.StatusPaymentRequired, http.StatusForbidden, http.StatusConflict, http.StatusGone, http.StatusUnprocessableEntity,
	}, status)
}

const silenceTemplate = "{site} gives no news of the session: {reason}. It is asked again"

// failed handles a round without an answer. A broker that is only silent may well be running the
// program, so the session waits for it at least until its planned end.
func (f *follower) failed(tx *engine.Tx, s *store.Session, why error) {
	now, denied := tx.Now(), foreign.HasStatus(why, http.StatusNotFound) || foreign.HasStatus(why, http.StatusGone)
	if !denied {
		f.doubted = 0 // an outage between two denials confirms neither
	}
	isForgotten := denied && f.doubtEnds(now)
	isLost := now > s.Plan.End && now.Sub(max(f.heard, f.ended)) > scheduling.SpanOf(f.Sessions.Lapse)
	switch {
	case (isForgotten || isLost) && store.Terminal(f.last.Phase): // during the wait for its output
		f.reported(tx, s, f.last)
	case isForgotten:
		f.giveUp(tx, f.fail(tx, s, "{site} no longer knows the job"))
	case store.Terminal(s.Phase):
		f.keepCancelling(tx, s)
	case errors.As(why, new(errRefused)):
		f.fail(tx, s, "{site} refused the acceptance of its offer: {reason}; ask again", "reason", why.Error())
	case isLost:
		f.fail(tx, s, "{site} hasn't answered for {time}, and the job's planned end has passed: {reason}",
			"time", text.Duration(f.Sessions.Lapse), "reason", why.Error())
	case !says(s, silenceTemplate) || f.silence != why.Error():
		f.silence = why.Error()
		f.Log.Warn("another broker gives no news of a session", "broker", s.Remote.Broker, "session", s.ID.String(), "error", why)
		tx.Change(s, func(s *store.Session) {
			s.Remote = new(*s.Remote)
			s.Remote.SilentSince = cmp.Or(s.Remote.SilentSince, f.lastSeen(s))
			store.Retell(s, now, ivoa.LevelWarn, silenceTemplate, "site", string(s.Remote.Broker), "reason", why.Error())
		})
	}
}

// lastSeen is until when a session is known to have run. Answers aren't stored, so after a restart of this node only its start is known.
func (f *follower) lastSeen(s *store.Session) scheduling.Instant {
	if f.last.Phase == "" {
		return s.Attempt.Running
	}
	return f.heard
}

// doubtEnds notes an answer that may be a passing mistake, and reports whether such answers have lasted too long for that.
func (f *follower) doubtEnds(now scheduling.Instant) bool {
	f.doubted = cmp.Or(f.doubted, now)
	return now.Sub(f.doubted) >= doubtFor
}

const cancelTemplate = "{site} hasn't confirmed the end yet, and the program may still run there. It is told again"

// keepCancelling handles a session that has ended here, and isn't known to have at the broker.
func (f *follower) keepCancelling(tx *engine.Tx, s *store.Session) {
	switch now := tx.Now(); {
	case now > max(s.Plan.End, s.Modified).Add(cancelFor):
		f.Log.Error("another broker never confirmed the end of a session", "broker", s.Remote.Broker, "session", s.ID.String(), "remote", s.Remote.ID.String())
		f.giveUp(tx, tx.Change(s, func(s *store.Session) {
			store.Tell(s, now, ivoa.LevelWarn, "{site} never confirmed the end", "site", string(s.Remote.Broker))
		}))
	case !says(s, cancelTemplate):
		tx.Change(s, func(s *store.Session) {
			store.Tell(s, now, ivoa.LevelWarn, cancelTemplate, "site", string(s.Remote.Broker))
		})
	}
}

func says(s *store.Session, template string) bool {
	return len(store.WithoutMessage(s.Messages, template)) < len(s.Messages)
}

// reported takes in what the broker says.
func (f *follower) reported(tx *engine.Tx, s *store.Session, r foreign.Report) {
	now, before := tx.Now(), f.heard
	f.heard = now
	if s.Remote.SilentSince != 0 || says(s, silenceTemplate) {
		f.returned = now
		if now.Sub(before) >= doubtFor {
			f.overdue = 0
		}
		s = tx.Change(s, func(s *store.Session) {
			s.Remote = new(*s.Remote)
			s.Remote.SilentSince, s.Messages = 0, store.WithoutMessage(s.Messages, silenceTemplate)
		})
	}
	if r.Phase != ivoa.SessionOffered {
		f.doubted = 0
	}
	switch {
	case store.Terminal(s.Phase) && store.Terminal(r.Phase):
		s = tx.Change(s, func(s *store.Session) {
			passOnWarnings(s, r, now)
			if f.lacksOutput(s) {
				f.tellUncopied(s, now, ivoa.LevelWarn)
			}
		})
		f.close(tx, f.noteUncancelled(tx, s, r))
	case store.Terminal(s.Phase) && r.Phase == ivoa.SessionOffered && now.Sub(f.changed) >= doubtFor:
		f.close(tx, s) // no acceptance is on its way any more, so nothing will run
	case store.Terminal(s.Phase):
		f.keepCancelling(tx, s)
	case r.Phase == ivoa.SessionOffered:
		if f.doubtEnds(now) {
			f.fail(tx, s, "{site} ignores the acceptance of its offer; ask again")
		}
	case s.Attempt.Ref.IsZero() && (r.Phase == ivoa.SessionRejected || r.Phase == ivoa.SessionExpired):
		f.close(tx, f.fail(tx, s, "the offer of {site} was {phase} there before the acceptance arrived; ask again", "phase", string(r.Phase)))
	case store.Terminal(r.Phase):
		f.close(tx, f.finish(tx, s, r, before))
	default:
		f.enforceLimit(tx, f.progress(tx, s, r), r)
	}
}

// noteUncancelled warns of a session that has ended here, and that the broker has run to its own end.
func (f *follower) noteUncancelled(tx *engine.Tx, s *store.Session, r foreign.Report) *store.Session {
	if r.Phase != ivoa.SessionCompleted && r.Phase != ivoa.SessionFailed {
		return s
	}
	return tx.Change(s, func(s *store.Session) {
		store.Tell(s, tx.Now(), ivoa.LevelWarn, "{site} didn't cancel the job, which ended there as {phase}",
			"site", string(s.Remote.Broker), "phase", string(r.Phase))
		if s.Attempt.Ref.IsZero() {
			f.uncopied = errors.New("the job had ended here before it was seen to start")
			f.tellUncopied(s, tx.Now(), ivoa.LevelWarn)
		}
	})
}

func passOnWarnings(s *store.Session, r foreign.Report, now scheduling.Instant) {
	if r.Complaint != "" {
		store.Tell(s, now, ivoa.LevelWarn, "{site} warns: {reason}", "site", string(s.Remote.Broker), "reason", r.Complaint)
	}
}

// lacksOutput reports whether the last copy has failed for a program that is known to have run.
func (f *follower) lacksOutput(s *store.Session) bool {
	return errors.As(f.uncopied, new(errPartial)) || f.uncopied != nil && s.Attempt.Running != 0
}

func (f *follower) tellUncopied(s *store.Session, now scheduling.Instant, level ivoa.Level) {
	store.Tell(s, now, level, "the output of {site} is missing or incomplete: {reason}", "site", string(s.Remote.Broker), "reason", f.uncopied.Error())
}

// fail ends a session that the broker hasn't ended.
func (f *follower) fail(tx *engine.Tx, s *store.Session, template string, pairs ...string) *store.Session {
	if store.Terminal(s.Phase) {
		return s
	}
	return tx.Change(s, func(s *store.Session) {
		s.Messages = store.WithoutMessage(s.Messages, silenceTemplate)
		store.Tell(s, tx.Now(), ivoa.LevelError, template, append(pairs, "site", string(s.Remote.Broker))...)
		store.Fire(s, store.EventFail, tx.Now())
	})
}

// giveUp is close for a session whose end the broker hasn't shown.
func (f *follower) giveUp(tx *engine.Tx, s *store.Session) {
	if s.Attempt.Running != 0 {
		f.uncopied = errors.New("the program may have printed more than was copied")
		s = tx.Change(s, func(s *store.Session) { f.tellUncopied(s, tx.Now(), ivoa.LevelWarn) })
	}
	f.close(tx, s)
}

// close stops following a session that has ended.
func (f *follower) close(tx *engine.Tx, s *store.Session) {
	tx.Change(s, func(s *store.Session) {
		s.Remote = new(*s.Remote)
		s.Remote.Closed = true
		s.Messages = store.WithoutMessage(store.WithoutMessage(s.Messages, silenceTemplate), cancelTemplate)
	})
}
