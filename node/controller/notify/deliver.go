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

// throttled is a failure whose answer has a Retry-After.
type throttled struct {
	error
	wait time.Duration
}

// deliverNext tries the head of a queue once.
func (svc *Service) deliverNext(ctx context.Context, to destination) error {
	d := svc.queues.first(to)
	if d == nil {
		return nil
	}
	if svc.isPending(d.Notification) {
		if wait := d.notBefore.Sub(svc.Now()); wait > 0 {
			svc.worker.AddAfter(to, wait.Duration())
			return nil
		}
		switch wait, limit := svc.reserveTurn(d); {
		case limit == nil:
			if err := svc.deliver(ctx, d); err != nil {
				return err
			}
		case wait > d.At.Add(giveUpAfter).Sub(svc.Now()).Duration():
			d.turn.CancelAt(svc.Now().Time())
			svc.drop(ctx, d.Notification, limit)
		default:
			svc.reportDelay(d, limit)
			svc.worker.AddAfter(to, wait)
			return nil
		}
	}
	if svc.queues.pop(to, svc.Now().Time()) {
		svc.worker.Add(to)
	}
	return nil
}

// reserveTurn counts a mail against its user's limit, once. If it has to wait, it says how long and why.
func (svc *Service) reserveTurn(d *delivery) (wait time.Duration, limit error) {
	if d.Via != ivoa.ViaMail || svc.Relay == nil {
		return 0, nil
	}
	now := svc.Now().Time()
	if d.turn == nil {
		d.turn = d.mails.ReserveN(now, 1)
	}
	if wait = d.turn.DelayFrom(now); wait == 0 {
		return 0, nil
	}
	// The node's clock counts whole milliseconds.
	return max(wait, time.Millisecond), fmt.Errorf("%s sends each user at most %d emails an hour", svc.Name, svc.Mail.PerHour)
}

// deliver sends a notification or gives it up. After an error it is still in the store, and is to be retried.
func (svc *Service) deliver(ctx context.Context, d *delivery) error {
	n := d.Notification
	switch err := svc.attempt(ctx, n); {
	case err == nil:
		svc.finish(ctx, n, "delivered", nil)
	case ctx.Err() != nil:
		return err
	case errors.As(err, new(permanent)):
		svc.drop(ctx, n, err)
	case svc.Now() >= n.At.Add(giveUpAfter):
		svc.drop(ctx, n, fmt.Errorf("after a day, %w", err))
	default:
		svc.outcomes.WithLabelValues(n.Via, "retried").Inc()
		svc.reportDelay(d, err)
		if pause := (throttled{}); errors.As(err, &pause) {
			// Waiting resets the worker's back-off, and a short Retry-After must not keep pauses from growing.
			wait := max(pause.wait, backoff.Delay(firstRetry, lastRetry, d.throttles))
			d.notBefore = min(svc.Now().Add(scheduling.SpanOf(wait)), n.At.Add(giveUpAfter))
			d.throttles++
		}
		return err
	}
	return nil
}

func (svc *Service) reportDelay(d *delivery, why error) {
	if why.Error() != d.reported {
		d.reported = why.Error()
		svc.Engine.Decide(func(tx *engine.Tx) { report(tx, d.Notification, "is delayed", why) })
		svc.queues.delay(d)
		svc.backlog.Add(destination{d.User, d.To})
	}
}

var errBehind = errors.New("an earlier notification to the same address hasn't been delivered yet")

// reportBacklog shows the notifications behind a delayed one as delayed. It reads the queue within the transaction, so
// none of them can have been delivered.
func (svc *Service) reportBacklog(_ context.Context, to destination) error {
	svc.Engine.Decide(func(tx *engine.Tx) {
		for _, n := range svc.queues.delayRest(to) {
			report(tx, n, "is delayed", errBehind)
		}
	})
	return nil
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
func (svc *Service) attempt(ctx context.Context, n *store.Notification) error {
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
