package sessions

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"starling/api/ivoa"
	"starling/api/wire"
	"starling/federation/identity"
	"starling/node/audit"
	"starling/node/broker/space"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/site"
	"starling/node/store"
)

// DeleteResults deletes the results of all attempts of a session that has ended, unless a job needs them. Logs and the
// lists of the results stay.
func (svc *Service) DeleteResults(
	ctx context.Context, caller identity.Caller, id identity.UUID, how wire.DeleteResults,
) (done wire.DeletedResults, err error) {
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
	d := deletion{caller: caller, session: s, of: s.ID, forced: how.EvenIfNeeded}
	if how.Siblings && !s.Part.Of.IsZero() {
		d.of = s.Part.Of
	}
	if !d.forced {
		err = svc.checkUnneeded(ctx, &d)
	}
	if err == nil {
		err = svc.Engine.Do(ctx, func(tx *engine.Tx) error { return svc.markDeleted(tx, &d) })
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
		return problem.New(problem.CodeConflict, "job %s is an array, so its results belong to its runs; to delete them, send one request per site for any run at that site, with siblings=true", s.ID)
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
	return problem.New(problem.CodeConflict, "the results of job %s are still being saved or sent; try again afterwards", id)
}

// deletion is what one request deletes.
type deletion struct {
	caller  identity.Caller
	forced  bool
	session *store.Session
	of      identity.UUID // that session, or what it is part of
	jobs    map[identity.UUID]bool
	kept    []space.Kept
	reruns  []*space.Rerun // that keep some of the jobs
}

// names are the ids by which a job may read these results.
func (d deletion) names() []identity.UUID {
	names := slices.Collect(maps.Keys(d.jobs))
	if whole := d.session.Part.Of; !whole.IsZero() {
		names = append(names, whole)
	}
	for _, r := range d.reruns {
		names = append(names, r.ID)
	}
	return names
}

func (d deletion) isReadableBy(job store.Dependent) bool {
	return job.MayRead(string(d.session.Owners.User.ID), store.SharedWith(d.session))
}

// entitled keeps the jobs that may read the results.
func (d deletion) entitled(readers []store.Dependent) []store.Dependent {
	return slices.DeleteFunc(readers, func(job store.Dependent) bool { return !d.isReadableBy(job) })
}

const theseResults = "these results"

func (d deletion) errNeeded(readers []store.Dependent) error {
	return site.ErrNeeded(d.caller, theseResults, d.entitled(readers))
}

// gather finds what is to be deleted.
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
	return nil
}

// markDeleted looks again, and notes in the sessions that their results are deleted. From then on nobody gets them.
func (svc *Service) markDeleted(tx *engine.Tx, d *deletion) error {
	if err := svc.gather(tx, d); err != nil {
		return err
	}
	if err := d.errNeeded(svc.booking.Space.LocalReaders(tx, d.names())); err != nil && !d.forced {
		return err
	}
	caller, now := d.caller, tx.Now().Time()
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

// AsNewJob follows the advice to rerun a job whose results are gone. The jobs after it still name the old one.
const AsNewJob = "as a new job. If it is part of a chain, then rerun each later step in order, and continue from the last new job"

// AdviseRerun ends a problem with the rerun that has some effect, such as "recreates them".
func AdviseRerun(p *problem.Problem, job string, onlyFailed bool, effect string) error {
	command, pairs := "starling rerun {job}", []string{"job", job}
	if onlyFailed {
		command, pairs = command+" --failed", append(pairs, "runs", "failed")
	}
	return p.Advise(ivoa.RemedyRerun, "; `"+command+"` "+effect+" "+AsNewJob, pairs...)
}

// resultsDeleted refuses to read results that were deleted; nil for any others.
func resultsDeleted(s *store.Session) error {
	for _, m := range s.Messages {
		if m.Kind == ivoa.MessageResultsDeleted {
			return resultsGone(s, "were deleted by "+m.Values["user"]+" at "+m.Values["time"])
		}
	}
	return nil
}
