package notify

import (
	"cmp"
	"fmt"
	"slices"

	"starling/api/ivoa"
	"starling/federation/text"
	"starling/node/engine"
	"starling/node/store"
)

// What a notification reports.
const (
	started   = "started"
	completed = "completed"
	failed    = "failed"
	cancelled = "cancelled"
)

// Bounds of users' and executors' text in a notification, in bytes.
const (
	maxName   = 100
	maxReason = 500
)

// Changed stores the notifications that a change of a session causes, in the same transaction.
// A session that was read from the store, has arrived from another site or has left for one causes none.
func (svc *Service) Changed(tx *engine.Tx, was, is *store.Session) {
	if len(is.Notify) == 0 || !store.ChangedJob(was, is) {
		return
	}
	if !hasRun(was) && hasRun(is) {
		svc.emit(tx, is, started, ivoa.NotifyStart)
	}
	switch is.Phase {
	case ivoa.SessionCompleted:
		svc.emit(tx, is, completed, ivoa.NotifyEnd)
	case ivoa.SessionFailed:
		svc.emit(tx, is, failed, ivoa.NotifyEnd, ivoa.NotifyFail)
	case ivoa.SessionCancelled:
		svc.emit(tx, is, cancelled, ivoa.NotifyEnd, ivoa.NotifyFail)
	}
}

// hasRun reads the trail, since one change may pass through several phases. A long series has
// dropped the beginning of its trail.
func hasRun(s *store.Session) bool {
	return s.Times.Done.Count > s.Times.Failed || slices.ContainsFunc(s.Trail, func(step store.Step) bool { return step.Phase == ivoa.SessionRunning })
}

// emit notifies the targets that want any of some events. The first of these is part of the id.
func (svc *Service) emit(tx *engine.Tx, s *store.Session, what string, events ...string) {
	for i, target := range s.Notify {
		if target.Disabled || !slices.ContainsFunc(events, func(event string) bool { return slices.Contains(target.On, event) }) {
			continue
		}
		n := svc.describe(s, what)
		n.ID, n.Via, n.To, n.At = fmt.Sprintf("%s.%s.%d", s.ID, events[0], i+1), target.Via, target.To, tx.Now()
		svc.Send(tx, n)
	}
}

// Send stores a notification with a transaction, and delivers it when that is durable.
func (svc *Service) Send(tx *engine.Tx, n *store.Notification) {
	tx.Store(func(disk *store.Tx) error { return disk.PutNotification(n) })
	tx.OnDurable(func() { svc.enqueue(n) })
}

func (svc *Service) describe(s *store.Session, what string) *store.Notification {
	n := &store.Notification{User: string(s.Owners.User.ID), Session: s.ID, Event: what, Name: text.Line(s.Name, maxName), Site: string(svc.Name)}
	if s.Remote != nil {
		n.Site = string(s.Remote.Broker)
	}
	reasonLevel := ivoa.LevelError
	switch a := s.Array; {
	case a == nil:
	case a.Indices != "" || a.Unlisted:
		n.Runs = &store.RunsCounts{Total: a.Total + a.Kept, Completed: a.Completed + a.Kept, Failed: a.Failed}
	default: // a job that has waited for others: only its messages say where its run went, and why that failed
		reasonLevel = ivoa.LevelWarn
		for _, m := range s.Messages {
			if m.Kind == store.MessageAttempt {
				n.Site = cmp.Or(m.Values["site"], n.Site)
			}
		}
	}
	if what != started {
		n.ExitCode = s.ExitCode
	}
	if what == failed {
		n.Reason = lastTrouble(s, reasonLevel)
	}
	return n
}

// lastTrouble is a session's last error, or message of a level. URLs are left out: they may be signed.
func lastTrouble(s *store.Session, level ivoa.Level) string {
	for _, m := range slices.Backward(s.Messages) {
		if m.Level == ivoa.LevelError || m.Level == level && m.Kind != ivoa.MessageNotification {
			return text.Clip(text.WithoutURLs(text.Line(m.Text, 2*maxReason)), maxReason)
		}
	}
	return ""
}
