package notify

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"starling/api/ivoa"
	"starling/federation/backoff"
	"starling/node/broker/request"
	"starling/node/engine"
	"starling/node/store"
	"starling/scheduling"
)

const (
	firstRetry = time.Second
	lastRetry  = 10 * time.Minute
	// giveUpAfter is when news of a job is too old to help.
	giveUpAfter = scheduling.Day
)

// permanent is a failure that another attempt wouldn't mend.
type permanent struct{ error }

// drain sends the notifications of a queue until it is empty, or ctx ends.
func (svc *Service) drain(ctx context.Context, q *queue) {
	for n := svc.queues.next(q); n != nil && ctx.Err() == nil; n = svc.queues.next(q) {
		svc.deliver(ctx, q.user, n)
		svc.queues.done(q)
	}
}

// deliver tries to send a notification until it has arrived or is given up. If ctx ends first, it stays in the store.
func (svc *Service) deliver(ctx context.Context, u *user, n *store.Notification) {
	deadline, reported := n.At.Add(giveUpAfter), ""
	delayed := func(why error) {
		if why.Error() != reported {
			reported = why.Error()
			svc.Engine.Decide(func(tx *engine.Tx) { report(tx, n, "is delayed", why) })
		}
	}
	if n.Via == ivoa.ViaMail && svc.Relay != nil && svc.isPending(n) {
		now, limit := svc.Now(), fmt.Errorf("%s sends one user at most %d mails an hour", svc.Name, svc.Mail.PerHour)
		turn := u.mails.ReserveN(now.Time(), 1)
		if wait := turn.DelayFrom(now.Time()); wait > 0 {
			if wait > deadline.Sub(now).Duration() {
				turn.CancelAt(now.Time())
				svc.drop(ctx, n, limit)
				return
			}
			if delayed(limit); !backoff.Sleep(ctx, wait) {
				return
			}
		}
	}
	for retry := (backoff.Backoff{Min: firstRetry, Max: lastRetry, Jitter: true}); svc.isPending(n); {
		switch err := svc.attempt(ctx, u, n); {
		case err == nil:
			svc.finish(ctx, n, "delivered", nil)
			return
		case ctx.Err() != nil:
			return
		case errors.As(err, new(permanent)):
			svc.drop(ctx, n, err)
			return
		case svc.Now() >= deadline:
			svc.drop(ctx, n, fmt.Errorf("after a day, %w", err))
			return
		default:
			svc.outcomes.WithLabelValues(n.Via, "retried").Inc()
			delayed(err)
		}
		if !retry.Wait(ctx) {
			return
		}
	}
}

// isPending reports whether a notification is still in the store: its user may have been erased.
// If the store can't be read, it is sent.
func (svc *Service) isPending(n *store.Notification) bool {
	pending := true
	_ = svc.Store.View(func(disk *store.Tx) error {
		pending = disk.HasNotification(n)
		return nil
	})
	return pending
}

// attempt sends a notification once. The error is fit for everybody who may read the session.
func (svc *Service) attempt(ctx context.Context, u *user, n *store.Notification) error {
	select {
	case u.connections <- struct{}{}:
		defer func() { <-u.connections }()
	case <-ctx.Done():
		return ctx.Err()
	}
	if n.Via == ivoa.ViaMail {
		return svc.mail(ctx, n)
	}
	return svc.post(ctx, n)
}

func (svc *Service) drop(ctx context.Context, n *store.Notification, why error) {
	svc.Log.Info("a notification is given up", "session", n.Session.String(), "via", n.Via, "reason", why)
	svc.finish(ctx, n, "dropped", why)
}

// finish deletes a notification, and says on its session why it wasn't delivered, if it wasn't.
func (svc *Service) finish(ctx context.Context, n *store.Notification, outcome string, why error) {
	// If the write fails, the notification is sent again after a restart.
	_ = svc.Engine.Do(ctx, func(tx *engine.Tx) error {
		tx.Store(func(disk *store.Tx) error { return disk.DeleteNotification(n) })
		report(tx, n, "was not delivered", why)
		return nil
	})
	svc.outcomes.WithLabelValues(n.Via, outcome).Inc()
}

// report replaces what a session says of a notification. Without a reason it says nothing.
func report(tx *engine.Tx, n *store.Notification, state string, why error) {
	about := func(m ivoa.Message) bool { return m.Kind == ivoa.MessageNotification && m.Values["id"] == n.ID }
	changes := func(s *store.Session) bool { return why != nil || slices.ContainsFunc(s.Messages, about) }
	now := tx.Now()
	edit := func(s *store.Session) {
		s.Messages = slices.DeleteFunc(slices.Clone(s.Messages), about)
		if why != nil {
			s.Messages = store.AppendMessage(s.Messages, ivoa.NewMessage(now.Time(), ivoa.LevelWarn, ivoa.MessageNotification,
				`the {via} "{event}" `+state+": {reason}", "id", n.ID, "via", request.ChannelName(n.Via), "event", n.Event, "reason", why.Error()))
		}
	}
	if s := tx.Session(n.Session); s != nil {
		if changes(s) {
			tx.Change(s, edit)
		}
		return
	}
	// An ended session is only in the store. It is read within the write, so that one which was deleted stays so.
	tx.Store(func(disk *store.Tx) error {
		s, _ := disk.Session(n.Session) // an error here would fail everybody's writes
		if s == nil || s.Live() || !changes(s) {
			return nil
		}
		edit(s)
		return disk.PutSession(s)
	})
}
