package sessions

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"starling/api/feature"
	"starling/api/ivoa"
	"starling/api/wire"
	"starling/federation/identity"
	"starling/node/audit"
	"starling/node/broker/space"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/store"
)

// DeleteResults deletes the results of all attempts of a session that has ended, unless a job needs them. With siblings,
// it also deletes those that this node has of the other ended runs or steps of its array or workflow. Logs and the lists
// of the results stay.
func (svc *Service) DeleteResults(ctx context.Context, caller identity.Caller, id identity.UUID, siblings bool) (done wire.DeletedResults, err error) {
	s, err := svc.latest(caller, toDelete, id)
	if err != nil {
		return done, err
	}
	if err := svc.deletable(s); err != nil {
		return done, err
	}
	if err := svc.booking.Space.AwaitCount(ctx); err != nil {
		return done, err
	}
	if err := svc.booking.Space.Uncounted(); err != nil {
		return done, err
	}
	d := deletion{session: s, of: s.ID}
	if siblings && !s.Part.Of.IsZero() {
		d.of = s.Part.Of
	}
	svc.Engine.Decide(func(tx *engine.Tx) { err = svc.gather(tx, &d) })
	if err == nil {
		err = svc.neededElsewhere(ctx, caller, d)
	}
	if err == nil {
		err = svc.Engine.Do(ctx, func(tx *engine.Tx) error { return svc.markDeleted(tx, caller, &d) })
	}
	if err != nil {
		return done, err
	}
	done.Jobs = len(d.jobs)
	for _, k := range d.kept {
		freed, failed := svc.booking.Space.Remove(k)
		done.Bytes, err = done.Bytes+freed, errors.Join(err, failed)
	}
	svc.booking.Space.Measure()
	for _, st := range s.Storage {
		if st.Until > svc.Now() {
			done.Messages = append(done.Messages, fmt.Sprintf("the files in storage %s stay until %s", st.ID, ivoa.FormatInstant(st.Until.Time())))
		}
	}
	return done, err
}

func (svc *Service) deletable(s *store.Session) error {
	switch {
	case s.Array != nil:
		return problem.New(problem.CodeConflict, "job %s is an array, and its results are those of its runs: name a run at each site, with siblings=true", s.ID)
	case s.Delivery != nil:
		return errBeingSent(s.ID)
	case !store.Terminal(s.Phase):
		return problem.New(problem.CodeConflict, "job %s is %s: wait until it has ended, or cancel it", s.ID, s.Phase)
	}
	if err := svc.resultsLost(s); err != nil {
		return err
	}
	return svc.Engine.Writable()
}

func errBeingSent(id identity.UUID) error {
	return problem.New(problem.CodeConflict, "the results of job %s are still being saved or sent; try again when that has ended", id)
}

// deletion is what one request deletes.
type deletion struct {
	session *store.Session
	of      identity.UUID // that session, or what it is part of
	jobs    map[identity.UUID]bool
	kept    []space.Kept
}

// names are the ids by which a job may read these results.
func (d deletion) names() map[identity.UUID]bool {
	names := maps.Clone(d.jobs)
	if whole := d.session.Part.Of; !whole.IsZero() {
		names[whole] = true
	}
	return names
}

func errNeeded(reader string) error {
	return problem.New(problem.CodeConflict, "job %s needs these results; wait until it has ended, or cancel it", reader)
}

// gather finds what is to be deleted, unless a job of this node needs it.
func (svc *Service) gather(tx *engine.Tx, d *deletion) error {
	d.jobs, d.kept = map[identity.UUID]bool{d.session.ID: true}, nil
	for _, k := range svc.booking.Space.KeptOf(tx, string(d.session.Owners.User.ID), d.of) {
		if k.Session == d.session.ID || d.of != d.session.ID && !tx.Session(k.Session).In(store.Active) {
			d.jobs[k.Session], d.kept = true, append(d.kept, k)
		}
	}
	for id := range d.jobs {
		if s := tx.Session(id); s != nil && (s.Delivery != nil || store.InProgress(s)) {
			return errBeingSent(id)
		}
	}
	for id := range d.names() {
		if reader := svc.booking.Space.Reader(tx, id); !reader.IsZero() {
			return errNeeded(reader.String())
		}
	}
	return nil
}

// neededElsewhere refuses results that a job at another site needs. The record knows those of all users, also at sites
// that are down. Only the sites know the newest, and those of older releases.
func (svc *Service) neededElsewhere(ctx context.Context, caller identity.Caller, d deletion) error {
	if svc.Network == nil {
		return nil
	}
	names := d.names()
	switch reader, err := svc.booking.Space.RemoteReader(ctx, names); {
	case err != nil:
		return err
	case !reader.IsZero():
		return errNeeded(reader.String())
	}
	caller.Via = nil // these requests are this node's own, and may go to the node through which the caller came
	filter := SessionFilter{Owner: string(d.session.Owners.User.ID), Parts: true, Phases: store.ActivePhases()}
	if svc.KeepsSessions() && svc.Enabled(feature.Readers) {
		filter.Since = svc.Now().Time().Add(-space.RecordLag)
	}
	for cursor, more := "", true; more; more = cursor != "" {
		page, err := svc.Sessions(ctx, caller, filter, cursor, 0)
		if err != nil {
			return err
		}
		if i := slices.IndexFunc(page.Messages, func(m ivoa.Message) bool { return m.Level == ivoa.LevelWarn }); i >= 0 && filter.Since.IsZero() {
			return problem.New(problem.CodeUnavailable, "nothing was deleted, since a job at another site may need these results: %s", page.Messages[i].Text)
		}
		for _, s := range page.Sessions {
			document, err := ivoa.Encode(ivoa.JSON, s)
			if err != nil {
				return err
			}
			if slices.ContainsFunc(store.ReadsIn(string(document)), func(job identity.UUID) bool { return names[job] }) {
				return errNeeded(s.UUID())
			}
		}
		cursor = page.Cursor
	}
	return nil
}

// markDeleted looks again, and notes in the sessions that their results are deleted. From then on nobody gets them.
func (svc *Service) markDeleted(tx *engine.Tx, caller identity.Caller, d *deletion) error {
	if err := svc.gather(tx, d); err != nil {
		return err
	}
	now := tx.Now().Time()
	rule := audit.RuleOf(caller, string(d.session.Owners.User.ID), true)
	tx.Record(svc.audit.Allowed(audit.Event{Caller: caller, Action: toDelete.action, Object: audit.Object("session", d.of), Rule: rule}))
	m := ivoa.NewMessage(now, ivoa.LevelInfo, ivoa.MessageResultsDeleted, "its results were deleted by {user} at {time}", "user", caller.User, "time", ivoa.FormatInstant(now))
	mark := func(s *store.Session) {
		if resultsDeleted(s) == nil {
			s.Messages = store.AppendMessage(s.Messages, m)
		}
	}
	for id := range d.jobs {
		if s := tx.Session(id); s != nil { // it has something left to clean up
			tx.Change(s, mark)
			continue
		}
		tx.Store(func(disk *store.Tx) error {
			s, _ := disk.Session(id) // an error here would fail everybody's writes
			if s == nil {
				return nil
			}
			mark(s)
			return disk.PutSession(s)
		})
	}
	return nil
}

// resultsDeleted refuses to read results that were deleted; nil for any others.
func resultsDeleted(s *store.Session) error {
	for _, m := range s.Messages {
		if m.Kind == ivoa.MessageResultsDeleted {
			return problem.New(problem.CodeGone, "the results of job %s were deleted by %s at %s; `starling rerun %[1]s` makes them again", s.ID, m.Values["user"], m.Values["time"])
		}
	}
	return nil
}
