package request

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"starling/api/ivoa"
	"starling/api/wire"
)

// resize gives a request the sizes and the duration of a change.
func resize(req *ivoa.ExecutionRequest, c wire.Change) {
	c = ivoa.Clone(c)
	if req.Compute == nil && (c.Cores != nil || c.Memory != nil) {
		req.Compute = &ivoa.SimpleComputeResource{Component: ivoa.Component{Kind: ivoa.KindSimpleCompute}}
	}
	if compute, is := req.Compute.(*ivoa.SimpleComputeResource); is {
		compute.Cores, compute.Memory = cmp.Or(c.Cores, compute.Cores), cmp.Or(c.Memory, compute.Memory)
		switch e := req.Executable.(type) {
		case *ivoa.Process:
			resizeScript(e.Environment, compute, c)
		case *ivoa.DockerContainer:
			resizeScript(e.Environment, compute, c)
		}
	}
	if c.Storage != nil {
		for _, s := range workingStorage(req) {
			s.Size = ivoa.Clone(c.Storage)
		}
	}
	if c.Duration != "" {
		req.Schedule = cmp.Or(req.Schedule, new(ivoa.RequestSchedule))
		req.Schedule.Requested = cmp.Or(req.Schedule.Requested, new(ivoa.RequestedSchedule))
		req.Schedule.Requested.Duration = c.Duration
	}
}

// resizeScript updates the variables from which a Slurm script reads its size.
func resizeScript(env map[string]string, compute *ivoa.SimpleComputeResource, c wire.Change) {
	least := func(r *ivoa.Range) int64 {
		if r == nil || r.Min == nil {
			return 1
		}
		return max(1, *r.Min)
	}
	update := func(name string, value int64) {
		if _, has := env[name]; has {
			env[name] = strconv.FormatInt(max(1, value), 10)
		}
	}
	if c.Cores != nil {
		var tasks int64
		_, _ = fmt.Sscanf(env["SLURM_TASKS_PER_NODE"], "%d", &tasks) // as 2(x3); without it there is one
		update("SLURM_CPUS_PER_TASK", least(c.Cores)/max(1, tasks))
	}
	if c.Cores != nil || c.Memory != nil {
		update("SLURM_MEM_PER_NODE", least(compute.Memory)*1024)
		update("SLURM_MEM_PER_CPU", least(compute.Memory)*1024/least(compute.Cores))
	}
}

// workdir is where clients mount the directory in which a program starts.
const workdir = "/work"

// workingStorage returns what --storage means: the storage of the working directory and of the first output, or else one
// without a volume, which it adds if there is none.
func workingStorage(req *ivoa.ExecutionRequest) []*ivoa.SimpleStorageResource {
	var start, output, unmounted *ivoa.SimpleStorageResource
	for _, storage := range req.Storage {
		s, is := storage.(*ivoa.SimpleStorageResource)
		if !is {
			continue
		}
		mounts := slices.DeleteFunc(mountsOf(req, s), func(v *ivoa.SimpleVolumeMount) bool { return v.Mode == ivoa.ReadOnly })
		for _, v := range mounts {
			if v.Path == workdir {
				start = s
			} else {
				output = cmp.Or(output, s)
			}
		}
		holdsData := slices.ContainsFunc(req.Data, func(d ivoa.DataResource) bool { return refersTo(d.Place().Storage, s) || holds(s, d) })
		if len(mountsOf(req, s)) == 0 && !holdsData {
			unmounted = cmp.Or(unmounted, s)
		}
	}
	if start != nil && output != nil {
		return []*ivoa.SimpleStorageResource{start, output}
	}
	s := cmp.Or(start, output, unmounted)
	if s == nil {
		s = &ivoa.SimpleStorageResource{Component: ivoa.Component{Kind: ivoa.KindSimpleStorage}}
		nameOf(s, "workdir", takenNames(req))
		req.Storage = append(req.Storage, s)
	}
	return []*ivoa.SimpleStorageResource{s}
}

// StartsAtInstant reports whether a request says when its array begins. Clients send a time as an interval of one minute.
// A longer interval bounds the start of every run.
func StartsAtInstant(request *ivoa.ExecutionRequest) bool {
	if request.Schedule == nil || request.Schedule.Requested == nil {
		return false
	}
	window, err := ivoa.ParseInterval(request.Schedule.Requested.Start)
	return err != nil || window.End.Sub(window.Start).Minutes() <= 1
}
