package sessions

import (
	"context"
	"slices"

	"starling/api/feature"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/request"
	"starling/node/broker/space"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/site"
	"starling/node/store"
)

// checkUnneeded refuses to delete results that an active job at any site needs, or that a rerun keeps.
func (svc *Service) checkUnneeded(ctx context.Context, d *deletion) (err error) {
	svc.Engine.Decide(func(tx *engine.Tx) { err = svc.gather(tx, d) })
	if err != nil {
		return err
	}
	if d.reruns, err = svc.rerunsKeeping(ctx, *d); err != nil {
		return err
	}
	err = site.AwaitUnneeded(ctx, d.caller, theseResults, func() ([]store.Dependent, error) {
		readers, err := svc.booking.Space.RemoteReaders(ctx, d.names(), d.isReadableBy)
		svc.Engine.Decide(func(tx *engine.Tx) {
			readers = append(readers, svc.booking.Space.LocalReaders(tx, d.names())...)
		})
		return d.entitled(readers), err
	})
	if err != nil {
		return err
	}
	for _, r := range d.reruns {
		if err := svc.checkRerunDeleted(ctx, d.caller, r); err != nil {
			return err
		}
	}
	return svc.askSites(ctx, *d)
}

// rerunsKeeping returns the reruns that count some of the jobs as their own runs.
func (svc *Service) rerunsKeeping(ctx context.Context, d deletion) ([]*space.Rerun, error) {
	array := d.session.Part.Of
	isKeepable := func(k space.Kept) bool {
		run, err := svc.SessionOf(k.Session)
		return err != nil || run.Phase == ivoa.SessionCompleted && resultsDeleted(run) == nil
	}
	if array.IsZero() || !d.session.Part.During.IsZero() || !slices.ContainsFunc(d.kept, isKeepable) {
		return nil, nil
	}
	reruns, err := svc.booking.Space.Reruns(ctx, array)
	here := ivoa.RunsAt(array.String(), string(svc.Name))
	return slices.DeleteFunc(reruns, func(r *space.Rerun) bool {
		return r.User != string(d.session.Owners.User.ID) || slices.Contains(r.Replaced, here)
	}), err
}

// checkRerunDeleted refuses while a rerun that has ended has results of its own. Clients delete a rerun by deleting its
// own runs first, and then those that it kept.
func (svc *Service) checkRerunDeleted(ctx context.Context, caller identity.Caller, r *space.Rerun) error {
	runs, deleted, completedLeft := 0, 0, r.Completed
	filter := SessionFilter{Owner: r.User, PartOf: r.ID, ownRuns: true}
	err := svc.eachPage(ctx, caller, filter, func(page SessionPage) error {
		for _, run := range page.Sessions {
			runs++
			if run.ResultsGone() == "" {
				continue
			}
			deleted++
			if run.Phase == ivoa.SessionCompleted {
				completedLeft--
			}
		}
		return nil
	})
	// A run that has failed may have no results, so a deletion marks only one such run at each site.
	if isDeleted := completedLeft <= 0 && (deleted > 0 || runs == 0); err != nil || isDeleted {
		return err
	}
	return problem.New(problem.CodeConflict, "job %s needs these results, since it is a rerun that kept the completed runs", r.ID).
		Advise(ivoa.RemedyForce, "; delete its results first, with `starling rm -r session:{job}`, or add --even-if-needed", "job", r.ID.String(), "until", "deleted")
}

// askSites looks for the owner's readers that the record doesn't have: the newest, and all before an upgrade is
// finalised.
func (svc *Service) askSites(ctx context.Context, d deletion) error {
	if svc.Network == nil {
		return nil
	}
	names := map[identity.UUID]bool{}
	for _, id := range d.names() {
		names[id] = true
	}
	isDeleted := func(job identity.UUID) bool { return names[job] }
	filter := SessionFilter{Owner: string(d.session.Owners.User.ID), Parts: true, Phases: store.ActivePhases()}
	if svc.KeepsSessions() && svc.Enabled(feature.Readers) {
		filter.Since = svc.Now().Time().Add(-space.RecordLag)
	}
	return svc.eachPage(ctx, d.caller, filter, func(page SessionPage) error {
		silent := slices.IndexFunc(page.Messages, func(m ivoa.Message) bool { return m.Level == ivoa.LevelWarn })
		if silent >= 0 && filter.Since.IsZero() {
			return problem.New(problem.CodeUnavailable,
				"nothing was deleted, since a job at another site may need these results: %s",
				page.Messages[silent].Text)
		}
		var readers []store.Dependent
		for _, s := range page.Sessions {
			id, err := identity.ParseUUID(s.UUID())
			if err == nil && slices.ContainsFunc(readsOfDocument(s), isDeleted) {
				readers = append(readers, store.Dependent{ID: id, User: filter.Owner})
			}
		}
		return d.errNeeded(readers)
	})
}

// readsOfDocument is store.ReadsOf for a session as clients see it.
func readsOfDocument(s *ivoa.Session) []identity.UUID {
	jobs := request.NeedsOf(&ivoa.ExecutionRequest{Components: s.Components}).Reads
	if s.Array != nil {
		for _, text := range s.Array.Earlier {
			if id, err := identity.ParseUUID(text); err == nil {
				jobs = append(jobs, id)
			}
		}
	}
	return jobs
}

// eachPage lists sessions at all sites.
func (svc *Service) eachPage(
	ctx context.Context, caller identity.Caller, filter SessionFilter, visit func(SessionPage) error,
) error {
	caller.Via = nil // these requests are this node's own, and may go to the node through which the caller came
	for cursor, more := "", true; more; more = cursor != "" {
		page, err := svc.Sessions(ctx, caller, filter, cursor, maxPage)
		if err == nil {
			err = visit(page)
		}
		if err != nil {
			return err
		}
		cursor = page.Cursor
	}
	return nil
}
