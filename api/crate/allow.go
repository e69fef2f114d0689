package crate

import (
	"slices"
	"strings"

	"starling/api/ivoa"
	"starling/api/submit"
	"starling/scheduling"
)

// Anybody can write a crate, and its job runs as whoever reruns it. So a rerun takes only what is named here.

// AllowedOptions returns the options that say how a job runs. Who reads it, where it runs and whom it displaces are left out.
func AllowedOptions(o submit.Options) submit.Options {
	allowed := submit.Options{NoRestart: o.NoRestart, Requeue: o.Requeue, RetryWithMore: o.RetryWithMore, Retries: o.Retries, RetryOn: o.RetryOn}
	if o.Priority == scheduling.Low {
		allowed.Priority = o.Priority
	}
	return allowed
}

// AllowedRequest returns a request that runs once, notifies nobody, and is neither a part nor the successor of another job.
func AllowedRequest(r *ivoa.ExecutionRequest) *ivoa.ExecutionRequest {
	allowed := &ivoa.ExecutionRequest{Components: r.Components, Costs: r.Costs, Metrics: r.Metrics, Pins: r.Pins}
	if r.Schedule == nil {
		return allowed
	}
	allowed.Schedule = new(ivoa.RequestSchedule)
	if r.Schedule.Requested != nil {
		allowed.Schedule.Requested = &ivoa.RequestedSchedule{Duration: r.Schedule.Requested.Duration}
	}
	if timing, is := r.Schedule.Timing.(*ivoa.ArrayTiming); is {
		own := *timing
		own.After, own.Retries = nil, ""
		own.UnlessExists = ivoa.Location{}
		// Otherwise these say which results, names or indices the runs get.
		if own.Indices != "" && !own.Inherited && !slices.ContainsFunc(r.Data, isFromJob) {
			own.AfterAny, own.AfterEach = nil, nil
		}
		allowed.Schedule.Timing = &own
	}
	return allowed
}

func isFromJob(d ivoa.DataResource) bool {
	location := ivoa.LocationOf(d)
	at, _ := location.Stored()
	return location.Kind() == ivoa.OfWorkdir || location.Kind() == ivoa.OfJob || at.Store == ivoa.StoreSessions
}

// Repeatable reports whether a crate can run this kind of program.
func Repeatable(executable ivoa.Executable) bool {
	switch executable.(type) {
	case *ivoa.Process, *ivoa.DockerContainer, *ivoa.SingularityContainer, *ivoa.Task:
		return true
	}
	return false
}

// Exported returns the paths in a job whose content would be sent somewhere, or written straight into a store.
func Exported(r *ivoa.ExecutionRequest) (paths []string) {
	if task, is := r.Executable.(*ivoa.Task); is {
		for _, result := range task.Results {
			paths = append(paths, result.Path)
		}
	}
	if r.Compute == nil {
		return paths
	}
	for _, v := range r.Compute.Mounted().Volumes {
		if v, is := v.(*ivoa.SimpleVolumeMount); is && (v.Mode == ivoa.WriteOnly || v.Mode == ivoa.ReadWrite && mayBeStore(r, v.Resource)) {
			paths = append(paths, v.Path)
		}
	}
	return paths
}

// mayBeStore errs towards yes: "#3" names a resource by its position, and an array can give each run another location.
func mayBeStore(r *ivoa.ExecutionRequest, resource string) bool {
	return strings.HasPrefix(resource, "#") || slices.ContainsFunc(r.Data, func(d ivoa.DataResource) bool {
		location, isNamed := ivoa.LocationOf(d), resource == d.Base().Name() || resource == d.Base().UUID()
		_, isSimple := d.(*ivoa.SimpleDataResource)
		return isSimple && isNamed && (location.Kind() == ivoa.InStore || r.Schedule != nil && r.Schedule.Timing != nil)
	})
}
