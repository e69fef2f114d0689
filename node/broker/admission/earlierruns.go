package admission

import (
	"context"
	"slices"
	"strconv"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/sessions"
	"starling/node/problem"
	"starling/node/store"
)

// That a product exists doesn't say that it is whole: a directory arrives file by file, and a program that works at the site
// writes in place. So the runs that were to make it count too.

// runState is what has become of the newest run for a product.
type runState int

const (
	runHasCompleted runState = iota + 1
	runHasFailed
	runIsUnfinished
)

// recentArrays is how many ended arrays of a name are looked at. A run that has failed is in the next array again.
const recentArrays = 30

// earlierRuns is what the user's arrays of one name have done.
type earlierRuns struct {
	states map[ivoa.Stored]runState // by their products
	// doubt says why a later stage may be at work on runs that count as completed.
	doubt string
}

// findEarlierRuns looks at the arrays of the request's name. Having no name counts as one.
func (l *listing) findEarlierRuns(ctx context.Context, template ivoa.Location) (earlier earlierRuns, err error) {
	name := nameOf(l.request)
	isOurs := func(job *ivoa.Session) bool { return job.Array != nil && job.Name() == name }
	active := []ivoa.SessionPhase{ivoa.SessionAccepted, ivoa.SessionWaiting, ivoa.SessionPreparing, ivoa.SessionRunning, ivoa.SessionReleasing}
	unfinished, missing, err := l.listJobs(ctx, sessions.SessionFilter{Phases: active}, 0)
	if err != nil {
		return earlier, err
	}
	if missing != "" {
		l.warn("an unfinished array of this name may have been missed: %s", missing)
	}
	recent, _, err := l.listJobs(ctx, sessions.SessionFilter{Name: name}, recentArrays)
	if err != nil || len(recent) == 0 {
		return earlier, err
	}
	later := l.tracePipeline(ctx, unfinished, isOurs)
	earlier = earlierRuns{states: map[ivoa.Stored]runState{}, doubt: missing}
	if later.doubt != nil {
		earlier.doubt = problem.Reason(later.doubt)
	}
	recent = slices.DeleteFunc(recent, func(job *ivoa.Session) bool { return !isOurs(job) || !store.Terminal(job.Phase) })
	for earlier.doubt == "" && len(recent) > 0 && recent[len(recent)-1].Phase == ivoa.SessionCompleted { // it can only undo an older failure
		recent = recent[:len(recent)-1]
	}
	unfinished = slices.DeleteFunc(unfinished, func(job *ivoa.Session) bool { return !isOurs(job) })
	for _, array := range slices.Concat(unfinished, recent, later.arrays) { // the newest first
		followed := later.followed[array.UUID()]
		switch err := l.noteRuns(ctx, array, template, followed, earlier.states); {
		case err == nil:
		case !store.Terminal(array.Phase) || !followed.isEmpty():
			return earlier, problem.New(problem.CodeUnavailable, "--unless-exists can't tell what the unfinished array %s has: %s", array.UUID(), problem.Reason(err))
		default:
			l.warn("what the failed runs of array %s have left may count as products: %s", array.UUID(), problem.Reason(err))
		}
	}
	return earlier, nil
}

// listJobs returns the caller's newest jobs of a filter; all, if limit is 0. missing says which site's may be incomplete.
func (l *listing) listJobs(ctx context.Context, filter sessions.SessionFilter, limit int) (jobs []*ivoa.Session, missing string, err error) {
	filter.Owner = l.caller.User
	for cursor, more := "", true; more; more = cursor != "" && (limit == 0 || len(jobs) < limit) {
		size := runsPage
		if limit > 0 {
			size = limit - len(jobs)
		}
		page, err := l.svc.sessions.Sessions(ctx, l.caller, filter, cursor, size)
		if err != nil {
			return nil, "", err
		}
		for _, m := range page.Messages {
			if m.Level == ivoa.LevelWarn {
				missing = m.Text
			}
		}
		jobs, cursor = append(jobs, page.Sessions...), page.Cursor
	}
	return jobs, missing, nil
}

// noteRuns adds the states of an array's products, where no newer array has said any. template is for an array that
// names no products itself.
func (l *listing) noteRuns(ctx context.Context, listed *ivoa.Session, template ivoa.Location, followed runSet, states map[ivoa.Stored]runState) error {
	id, err := identity.ParseUUID(listed.UUID())
	if err != nil || listed.Array.Single {
		return err
	}
	request, err := l.svc.sessions.RequestAnywhere(ctx, l.caller, id)
	if err != nil {
		return err
	}
	timing := Wanted(request)
	if timing == nil || timing.Each == nil && !timing.ByValue {
		return nil
	}
	if !timing.UnlessExists.IsZero() {
		template = timing.UnlessExists
	} else if listed.Name() == "" { // nothing says that it is the same work
		return nil
	}
	indices, err := ivoa.ParseOwnIndices(timing.Indices)
	if err != nil {
		return err
	}
	byIndex, err := l.statesOfRuns(ctx, listed)
	if err != nil {
		return err
	}
	for n := range indices.Count {
		from, to := n, n+1
		if timing.Each != nil {
			from, to = timing.ItemsOfRun(timing.Each, n)
		}
		state := max(runHasCompleted, byIndex[indices.At(n)])
		if followed.has(indices.At(n)) {
			state = runIsUnfinished
		}
		for _, run := range ownValues(timing, from, to) {
			product, invalid := productOf(template, run)
			if invalid == nil && (states[product] == 0 || state == runIsUnfinished) {
				states[product] = state
			}
		}
	}
	return nil
}

// statesOfRuns returns those of an array's runs that haven't completed, by their indices.
func (l *listing) statesOfRuns(ctx context.Context, array *ivoa.Session) (states map[int]runState, err error) {
	if array.Phase == ivoa.SessionCompleted {
		return nil, nil
	}
	id, err := identity.ParseUUID(array.UUID())
	if err != nil {
		return nil, err
	}
	array, err = l.svc.sessions.Anywhere(ctx, l.caller, id) // lists leave out the active runs
	if err != nil {
		return nil, err
	}
	states = map[int]runState{}
	note := func(list string, state runState) int {
		indices, _ := ivoa.ParseOwnIndices(list) // none, if it is empty
		for n := range indices.Count {
			states[indices.At(n)] = state
		}
		return indices.Count
	}
	note(array.Array.GivenUp, runHasFailed)
	switch a := array.Array; {
	case store.Terminal(array.Phase):
		note(a.Pending, runHasFailed)
	case note(a.Pending, runIsUnfinished)+note(a.Active, runIsUnfinished) < int(a.Runs-a.Completed-a.Failed): // as the record has it, or it has just moved on
		note(timingOf(array).Indices, runIsUnfinished)
	}
	failed, _, err := l.listJobs(ctx, sessions.SessionFilter{PartOf: id, Phases: []ivoa.SessionPhase{ivoa.SessionFailed, ivoa.SessionCancelled}}, 0)
	for _, run := range failed {
		index, _ := strconv.Atoi(run.Part) // an array names its runs by numbers
		states[index] = runHasFailed
	}
	return states, err
}
