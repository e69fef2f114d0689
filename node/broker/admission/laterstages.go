package admission

import (
	"context"
	"slices"
	"strconv"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/problem"
)

// In a pipeline, it is often a later stage that makes the product. So a run counts as unfinished while a job that follows it is.

// followedRuns are the runs of one array that unfinished jobs follow.
type followedRuns struct {
	all     bool
	indices map[int]bool
}

func (f *followedRuns) has(index int) bool { return f != nil && (f.all || f.indices[index]) }

// laterStages finds the runs of some arrays that unfinished jobs follow, by the arrays' ids.
func (l *listing) laterStages(ctx context.Context, arrays, unfinished []*ivoa.Session) (map[string]*followedRuns, error) {
	if len(arrays) == 0 {
		return nil, nil
	}
	known, followed := map[string]*ivoa.Session{}, map[string]*followedRuns{}
	for _, job := range slices.Concat(arrays, unfinished) {
		known[job.UUID()] = job
	}
	runsOf := func(id string) *followedRuns {
		if followed[id] == nil {
			followed[id] = &followedRuns{indices: map[int]bool{}}
		}
		return followed[id]
	}
	isWanted := func(id string) bool {
		return slices.ContainsFunc(arrays, func(array *ivoa.Session) bool { return array.UUID() == id })
	}
	for _, job := range unfinished {
		timing := timingOf(job)
		for _, text := range slices.Concat(job.After, timing.After, timing.AfterAny) {
			before, _ := identity.ParseJobID(text) // its node has checked it
			if index, err := strconv.Atoi(before.Run); err == nil {
				runsOf(before.Session.String()).indices[index] = true
			} else {
				runsOf(before.Session.String()).all = true
			}
		}
		earlier := slices.DeleteFunc(l.earlierStages(ctx, job, known), func(id string) bool { return !isWanted(id) })
		if len(earlier) == 0 {
			continue
		}
		states, err := l.statesOfRuns(ctx, job)
		if err != nil {
			return nil, errUnknownRuns(job, err)
		}
		for index, state := range states {
			for _, id := range earlier {
				runsOf(id).indices[index] = runsOf(id).indices[index] || state == runIsUnfinished
			}
		}
	}
	return followed, nil
}

// earlierStages returns the arrays that a job follows run by run, also through others. It adds those that it looks up to known.
func (l *listing) earlierStages(ctx context.Context, job *ivoa.Session, known map[string]*ivoa.Session) []string {
	stages := slices.Clone(timingOf(job).AfterEach)
	for i := 0; i < len(stages); i++ {
		if _, isKnown := known[stages[i]]; !isKnown {
			id, _ := identity.ParseUUID(stages[i]) // its node has checked it
			stage, err := l.svc.sessions.Anywhere(ctx, l.caller, id)
			if err != nil && !problem.Is(err, problem.CodeNotFound) {
				l.warn("a later stage that is unfinished may have been missed: %s", problem.Reason(err))
			}
			known[stages[i]] = stage
		}
		for _, id := range timingOf(known[stages[i]]).AfterEach {
			if !slices.Contains(stages, id) {
				stages = append(stages, id)
			}
		}
	}
	return stages
}

// timingOf returns an empty timing for a job that is no array.
func timingOf(job *ivoa.Session) *ivoa.ArrayTiming {
	if job != nil && job.Array != nil {
		if timing, is := job.Array.Timing.(*ivoa.ArrayTiming); is {
			return timing
		}
	}
	return new(ivoa.ArrayTiming)
}
