package admission

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"starling/api/feature"
	"starling/api/ivoa"
	"starling/federation/identity"
	asked "starling/node/broker/request"
	"starling/node/problem"
	"starling/node/store"
)

// Jobs that wait for others, and data that those are yet to write.

// readAfter notes which sessions an array waits for: those that its timing names, and those whose results it reads.
// It returns those that haven't ended.
func (svc *Service) readAfter(ctx context.Context, caller identity.Caller, request *ivoa.ExecutionRequest, a *store.Array) (unfinished []identity.JobID, err error) {
	timing := Wanted(request)
	refs, err := referencesIn(request)
	if err != nil {
		return nil, err
	}
	all := slices.Concat(timing.After, timing.AfterAny)
	for _, ref := range refs {
		if !slices.Contains(all, ref.Session) && !readsOwnRun(timing, ref) {
			all, timing.After = slices.Insert(all, 0, ref.Session), slices.Insert(timing.After, 0, ref.Session)
		}
	}
	if len(all) > mostAfter {
		return nil, wrong("after", fmt.Errorf("a job can wait for at most %d other jobs", mostAfter))
	}
	mayBeOutlasted := false
	for i, text := range all {
		id, err := identity.ParseJobID(text)
		if err != nil {
			return nil, wrong("after", err)
		}
		anyhow := i >= len(timing.After) && i < len(timing.After)+len(timing.AfterAny)
		before, err := svc.mayWaitFor(ctx, caller, id, anyhow)
		if err != nil {
			return nil, err
		}
		if id, err = svc.bindToIndex(ctx, caller, request, id, before); err != nil {
			return nil, err
		}
		if slices.Contains(a.After, id) {
			continue
		}
		if a.After = append(a.After, id); anyhow {
			a.AfterAny = append(a.AfterAny, id)
		}
		if !hasStopped(before) {
			unfinished = append(unfinished, id)
		}
		mayBeOutlasted = mayBeOutlasted || before.Phase != ivoa.SessionCompleted || !hasLayerOf(request, text)
	}
	if mayBeOutlasted && len(unfinished) == 0 {
		return svc.awaitLayers(ctx, caller, request, a), nil
	}
	return unfinished, nil
}

// awaitLayers has a job wait for those whose directory it inherits, and returns them. They may outlast a predecessor
// that was cancelled before its turn, or that doesn't have the directory.
func (svc *Service) awaitLayers(ctx context.Context, caller identity.Caller, request *ivoa.ExecutionRequest, a *store.Array) (unfinished []identity.JobID) {
	layers := layersIn(request)
	for _, d := range layers[:min(len(layers), maxLayers)] { // resolveLayers reports what is wrong with them
		text, _ := ivoa.LayerOf(d)
		if id, err := identity.ParseJobID(text); err == nil && !slices.Contains(a.After, id) && len(a.After) < mostAfter {
			if s, err := svc.sessions.Job(ctx, caller, id); err == nil && !hasStopped(s) {
				a.After, a.AfterAny, unfinished = append(a.After, id), append(a.AfterAny, id), append(unfinished, id)
			}
		}
	}
	return unfinished
}

// bindToIndex has a request name a predecessor that is a run by its array and index, and returns that id. Its UUID
// wouldn't last: a run that is lost with its site is made again under another.
func (svc *Service) bindToIndex(ctx context.Context, caller identity.Caller, request *ivoa.ExecutionRequest, id identity.JobID, before *ivoa.Session) (identity.JobID, error) {
	run, err := identity.ParseJobID(before.PartOf + "_" + before.Part)
	if err != nil || id.Run != "" || !svc.Enabled(feature.PendingRuns) {
		return id, nil
	}
	if array, err := svc.sessions.Anywhere(ctx, caller, run.Session); err != nil || !isArray(array) {
		if recorded, _ := svc.RecordedRun(ctx, run); recorded == id.Session || problem.Is(err, problem.CodeNotFound) {
			return id, nil // nobody makes it again
		}
		return id, err
	}
	for _, list := range [][]string{Wanted(request).After, Wanted(request).AfterAny} {
		if i := slices.Index(list, id.String()); i >= 0 {
			list[i] = run.String()
		}
	}
	refs, _ := referencesIn(request) // readAfter has checked them
	for _, ref := range refs {
		if ref.id == id {
			ref.pointAt(run)
		}
	}
	return run, nil
}

// mayWaitFor checks on behalf of the caller that a session's end can be waited for, and returns it.
func (svc *Service) mayWaitFor(ctx context.Context, caller identity.Caller, id identity.JobID, anyhow bool) (*ivoa.Session, error) {
	if id.Run != "" {
		if err := svc.Require(feature.PendingRuns, "waiting for a run before its array has submitted it"); err != nil {
			return nil, err
		}
	}
	before, err := svc.sessions.Job(ctx, caller, id)
	if err != nil {
		return nil, err
	}
	switch before.Phase {
	case ivoa.SessionOffered, ivoa.SessionRejected, ivoa.SessionExpired:
		return nil, wrong("after", errors.New(called(before)+" was not accepted, so nothing can start after it"))
	case ivoa.SessionFailed, ivoa.SessionCancelled:
		if !anyhow {
			refusal := unsuccessful(before)
			refusal.Code, refusal.Field = problem.CodeInvalid, "/schedule/timing/after"
			return nil, refusal
		}
	}
	if _, elsewhere := svc.PeerWith(id.Session); elsewhere && before.Repeats != nil {
		return nil, wrong("after", errors.New(called(before)+" repeats at another site: to wait for all its executions, submit your job to that site's node"))
	}
	return before, nil
}

// mustWait reports whether a request reads the results of a session that hasn't ended.
func (svc *Service) mustWait(ctx context.Context, caller identity.Caller, request *ivoa.ExecutionRequest) (bool, error) {
	refs, err := referencesIn(request)
	if err != nil {
		return false, err
	}
	for _, ref := range refs {
		if s, err := svc.sessions.Job(ctx, caller, ref.id); err != nil || !hasStopped(s) {
			return err == nil, err
		}
	}
	return false, nil
}

// dropUnwritten takes the data that unfinished sessions may yet write out of the request that tries a first run.
func (svc *Service) dropUnwritten(ctx context.Context, caller identity.Caller, first *ivoa.ExecutionRequest, unfinished []identity.JobID) {
	if len(unfinished) == 0 {
		return
	}
	for _, d := range first.Data {
		if simple, is := d.(*ivoa.SimpleDataResource); is {
			simple.Location = simple.Location.WithExisted(false) // they may make its directory again
		}
	}
	for _, d := range layersIn(first) {
		asked.DropData(first, d)
	}
	refs, _ := referencesIn(first) // readAfter has checked them
	for _, ref := range refs {
		if slices.Contains(unfinished, ref.id) {
			asked.DropData(first, ref.data)
		}
	}
	for _, d := range svc.offers.Absent(ctx, caller, first) {
		asked.DropData(first, d)
	}
}

func hasStopped(s *ivoa.Session) bool { return store.Terminal(s.Phase) && !s.Stopping }
