package admission

import (
	"context"
	"maps"
	"slices"
	"strconv"

	"starling/api/ivoa"
	"starling/federation/fanout"
	"starling/federation/identity"
	asked "starling/node/broker/request"
	"starling/node/problem"
	"starling/node/worker"
)

// In a pipeline, it is often a later stage that makes the product. So a run counts as unfinished while any job that goes on
// from it is: one that waits for it, reads its results or repeats it, also through other jobs.

// maxStages is how far back from an unfinished job its arrays are looked for. Each stage may cost a round trip.
const maxStages = 10

// runSet is some runs of an array, or a whole job.
type runSet struct {
	all     bool
	indices map[int]bool
}

func (s runSet) has(index int) bool { return s.all || s.indices[index] }

func (s runSet) isEmpty() bool { return !s.all && len(s.indices) == 0 }

// runsByJob has sets of runs by the ids of their jobs.
type runsByJob map[string]runSet

func (m runsByJob) add(id string, more runSet) {
	set := m[id]
	set.all = set.all || more.all
	if set.indices == nil {
		set.indices = map[int]bool{}
	}
	maps.Copy(set.indices, more.indices)
	m[id] = set
}

// addJob takes the id of a job, or of a run as ARRAY_INDEX.
func (m runsByJob) addJob(text string) {
	id, err := identity.ParseJobID(text)
	if err != nil {
		return
	}
	if index, err := strconv.Atoi(id.Run); err == nil {
		m.add(id.Session.String(), runSet{indices: map[int]bool{index: true}})
	} else {
		m.add(id.Session.String(), runSet{all: true})
	}
}

// addSources adds what some runs of a job go on from.
func (m runsByJob) addSources(job *ivoa.Session, runs runSet) {
	timing := timingOf(job)
	for _, id := range timing.AfterEach {
		m.add(id, runs)
	}
	for _, id := range slices.Concat(job.After, timing.After, timing.AfterAny) {
		m.addJob(id)
	}
	for _, id := range asked.NeedsOf(&ivoa.ExecutionRequest{Components: job.Components}).Reads {
		if !slices.Contains(timing.AfterEach, id.String()) {
			m.addJob(id.String())
		}
	}
	if job.Array == nil {
		m.addJob(job.RerunOf)
		m.addJob(job.PartOf + "_" + job.Part)
	}
}

// A pipeline is what a user's unfinished jobs go on from.
type pipeline struct {
	// followed has the runs of the arrays of the name, and arrays has those arrays.
	followed runsByJob
	arrays   []*ivoa.Session
	// doubt says why it may be incomplete.
	doubt error
}

// tracePipeline goes back from unfinished jobs, stage by stage, to the arrays for which isOurs is true.
func (l *listing) tracePipeline(ctx context.Context, unfinished []*ivoa.Session, isOurs func(*ivoa.Session) bool) pipeline {
	p, stage, known := pipeline{followed: runsByJob{}}, runsByJob{}, map[string]*ivoa.Session{}
	for _, job := range unfinished {
		known[job.UUID()] = job
		stage.addSources(job, l.unfinishedFollowers(ctx, job))
	}
	for range maxStages {
		if err := l.lookUpJobs(ctx, slices.Collect(maps.Keys(stage)), known); err != nil {
			p.doubt = err
		}
		earlier := runsByJob{}
		for id, runs := range stage {
			switch job := known[id]; {
			case job == nil || runs.isEmpty():
			case isOurs(job):
				p.followed.add(id, runs)
			default:
				earlier.addSources(job, runs)
			}
		}
		stage = earlier
	}
	for id := range p.followed {
		p.arrays = append(p.arrays, known[id])
	}
	return p
}

// unfinishedFollowers returns the runs of an array that follows others run by run; all, if they can't be told.
func (l *listing) unfinishedFollowers(ctx context.Context, job *ivoa.Session) runSet {
	if len(timingOf(job).AfterEach) == 0 {
		return runSet{}
	}
	states, err := l.statesOfRuns(ctx, job)
	runs := runSet{all: err != nil, indices: map[int]bool{}}
	for index, state := range states {
		if state == runIsUnfinished {
			runs.indices[index] = true
		}
	}
	return runs
}

// lookUpJobs adds jobs to those that are known. One that has expired is known as nil.
func (l *listing) lookUpJobs(ctx context.Context, ids []string, known map[string]*ivoa.Session) error {
	ids = slices.DeleteFunc(ids, func(id string) bool { _, isKnown := known[id]; return isKnown })
	found := make([]*ivoa.Session, len(ids))
	var lookUps worker.Group
	lookUps.SetLimit(fanout.CallsAtOnce)
	for i, text := range ids {
		lookUps.Try(func() (err error) {
			id, _ := identity.ParseUUID(text) // its node has checked it
			found[i], err = l.svc.sessions.Anywhere(ctx, l.caller, id)
			if problem.Is(err, problem.CodeNotFound) {
				return nil
			}
			return err
		})
	}
	err := lookUps.Wait()
	for i, id := range ids {
		known[id] = found[i]
	}
	return err
}

// timingOf returns an empty timing for a job that is no array.
func timingOf(job *ivoa.Session) *ivoa.ArrayTiming {
	if job.Array != nil {
		if timing, is := job.Array.Timing.(*ivoa.ArrayTiming); is {
			return timing
		}
	}
	return new(ivoa.ArrayTiming)
}
