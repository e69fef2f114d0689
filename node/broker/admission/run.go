package admission

import (
	"context"
	"slices"
	"strconv"

	"starling/api/ivoa"
	"starling/federation/identity"
	asked "starling/node/broker/request"
	"starling/node/problem"
	"starling/node/store"
)

// indexVariable tells a run which of its array it is. Programs that were written for a cluster read slurmIndexVariable, and
// often take 0 without it.
const (
	indexVariable      = "STARLING_ARRAY_INDEX"
	slurmIndexVariable = "SLURM_ARRAY_TASK_ID"
)

// PrepareRun turns an array's request into one that sites make offers for: a run's, with the changes since, and with the
// results that it reads. It returns the caller on whose behalf that is asked.
func (svc *Service) PrepareRun(ctx context.Context, array *store.Session, request *ivoa.ExecutionRequest, index string) (identity.Caller, error) {
	svc.applyTerms(array, request)
	caller, err := svc.ownerOf(ctx, array)
	if err != nil {
		return caller, err
	}
	if err := svc.findOwnResult(ctx, caller, request, index); err != nil {
		return caller, problem.OfInputs(err)
	}
	if err := RunOf(request, array.ID, index); err != nil {
		return caller, err
	}
	return caller, problem.OfInputs(svc.resolveFor(ctx, caller, array.ID, request, array.Array.AfterAny))
}

// RunOf turns the request for an array into that for one of its runs.
func RunOf(request *ivoa.ExecutionRequest, array identity.UUID, index string) error {
	timing := Wanted(request)
	request.Notify = nil // the array notifies, once for all
	request.Schedule.Timing, request.RerunOf = nil, ""
	request.PartOf, request.Part = array.String(), index
	if index == "" || request.Executable == nil {
		return nil
	}
	programs := programsOf(request.Executable)
	if programs == nil {
		return &problem.Problem{Code: problem.CodeInvalid, Field: "/schedule/timing/indices", Detail: "only processes and containers can be run as an array: " +
			ivoa.ShortKind(request.Executable.Base().Kind) + " has no environment variables through which to pass the index"}
	}
	if err := asked.Apart(request, index, func(d ivoa.DataResource) bool { return varies(d, timing) }); err != nil {
		return &problem.Problem{Code: problem.CodeInvalid, Field: "/data", Detail: err.Error()}
	}
	pointAtOwnRuns(request, timing, index)
	number, _ := strconv.Atoi(index) // an array names its runs by numbers
	if err := fillInputs(request, timing, number); err != nil {
		return err
	}
	for _, p := range programs {
		p.set(indexVariable, index)
		if _, isOwn := (*p.environment)[slurmIndexVariable]; !isOwn {
			p.set(slurmIndexVariable, index)
		}
	}
	nameAfterRun(request, index)
	return nil
}

// nameAfterRun turns an array's name, if it has one, into that of a run.
func nameAfterRun(request *ivoa.ExecutionRequest, index string) {
	if meta := request.Executable.Base().Meta; meta != nil && meta.Name != "" {
		meta.Name += "_" + index
	}
}

// program is what a run may change of a process or a container.
type program struct {
	command     *[]string
	environment *map[string]string
}

func (p program) set(name, value string) {
	if *p.environment == nil {
		*p.environment = map[string]string{}
	}
	(*p.environment)[name] = value
}

// programsOf returns an executable's program, or those of a task's steps; nil if any is of another kind.
func programsOf(executable ivoa.Executable) []program {
	switch e := executable.(type) {
	case *ivoa.Process:
		return []program{{&e.Command, &e.Environment}}
	case *ivoa.DockerContainer:
		return []program{{&e.Command, &e.Environment}}
	case *ivoa.Task:
		all := []program{}
		for _, step := range e.Steps {
			more := programsOf(step)
			if more == nil {
				return nil
			}
			all = slices.Concat(all, more)
		}
		return all
	}
	return nil
}
