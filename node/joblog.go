package node

import (
	"log/slog"
	"slices"

	"starling/api/ivoa"
	"starling/node/engine"
	"starling/node/site"
	"starling/node/store"
)

// logJob logs that a change has accepted, started, moved or ended a job, and every change at debug level.
func (b *Broker) logJob(tx *engine.Tx, was, is *store.Session) {
	b.logChange(tx, was, is)
	restored := !tx.Writes(is.ID)
	if restored || !store.Accepted(is) || was.In(store.Final) {
		return
	}
	if !was.In(store.Active) && is.In(store.Active) {
		b.logWhenDurable(tx, is, "job accepted")
	}
	if was != nil && beganToRun(was, is) {
		b.logWhenDurable(tx, is, "job started")
	}
	switch {
	case is.In(store.Active):
	case is.Custody.Gone:
		b.logWhenDurable(tx, is, "job moved")
	case is.ExitCode != nil:
		b.logWhenDurable(tx, is, "job ended", slog.String("outcome", string(is.Phase)), slog.Int("exit", *is.ExitCode))
	default:
		b.logWhenDurable(tx, is, "job ended", slog.String("outcome", string(is.Phase)))
	}
}

// beganToRun reads the trail, since one change may pass through several phases.
func beganToRun(was, is *store.Session) bool {
	seen := newest(was)
	return slices.ContainsFunc(is.Trail, func(step store.Step) bool { return step.Seq > seen && step.Phase == ivoa.SessionRunning })
}

// logWhenDurable leaves out the job's command and messages, which may contain its user's secrets.
func (b *Broker) logWhenDurable(tx *engine.Tx, s *store.Session, event string, more ...slog.Attr) {
	ctx := site.ThreadOf(s)
	if !b.site.Log.Enabled(ctx, slog.LevelInfo) {
		return
	}
	attributes := []slog.Attr{slog.String("session", s.ID.String()), slog.String("user", string(s.Owners.User.ID))}
	if s.Name != "" {
		attributes = append(attributes, slog.String("name", s.Name))
	}
	if !s.Part.Of.IsZero() {
		attributes = append(attributes, slog.String("parent", s.Part.Of.String()))
	}
	tx.OnDurable(func() { b.site.Log.LogAttrs(ctx, slog.LevelInfo, event, append(attributes, more...)...) })
}
