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
	b := f.brokers[s.Remote.Broker]
	if b != nil {
		r, failure = align(ctx, b, s)
	}
	if failure == nil {
		defer func() { f.last = r }()
		if done, err := f.takeOutput(ctx, b, s, r); !done {
			return err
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

// takeOutput copies a session's output, if there can be any. It is done unless the session's end has to wait for another try.
func (f *follower) takeOutput(ctx context.Context, b *foreign.Broker, s *store.Session, r foreign.Report) (done bool, err error) {
	isLastCopy := store.Terminal(r.Phase) && !s.Attempt.Ref.IsZero()
	if store.Terminal(s.Phase) { // the last lines of a program that was stopped may yet come
		return !isLastCopy || f.tryCopy(ctx, b, s.Attempt.Ref, r), nil
	}
	if !isLastCopy && !hasBegun(r) {
		return true, nil
	}
	attempt, err := f.noteAttempt(ctx, r)
	if err != nil || attempt.IsZero() {
		return false, err
	}
	return f.tryCopy(ctx, b, attempt, r), nil
}

// noteAttempt opens the session's attempt if it has none, and stores the reported times. The result is zero if the session has ended here.
func (f *follower) noteAttempt(ctx context.Context, r foreign.Report) (attempt identity.UUID, err error) {
	err = f.Engine.Do(ctx, func(tx *engine.Tx) error {
		s := tx.Session(f.id)
		if !s.In(store.Active) {
			return nil
		}
		if s.Attempt.Ref.IsZero() {
			s = f.open(tx, s)
		}
		if !r.Started.Equal(f.last.Started) {
			s = noteRestart(tx, s, r)
		}
		attempt = f.noteEnd(tx, s, r).Attempt.Ref
		return nil
	})
	return attempt, err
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

func says(s *store.Session, template string) bool {
	return len(store.WithoutMessage(s.Messages, template)) < len(s.Messages)
}

// change is tx.Change for an edit that may write to the session's Remote.
func change(tx *engine.Tx, s *store.Session, edit func(*store.Session)) *store.Session {
	return tx.Change(s, func(s *store.Session) {
		s.Remote = new(*s.Remote)
		edit(s)
	})
}

// tell adds a message in which {site} is the session's broker.
func tell(s *store.Session, now scheduling.Instant, level ivoa.Level, template string, pairs ...string) {
	store.Tell(s, now, level, template, append(pairs, "site", string(s.Remote.Broker))...)
}
