package tes

import (
	"math"
	"path"
	"slices"
	"strings"

	"starling/api/ivoa"
)

// disk is the storage of all volumes of a task, and inputNames are what its data are called,
// in a session's request. Messages about them name the task's member.
const disk = "resources/disk"

// request makes a session's request of a task. Each input has a location that every node
// knows, and each output one to which every node can send: found says which.
func (t *Task) request(found places) (r *ivoa.ExecutionRequest, err error) {
	r = &ivoa.ExecutionRequest{}
	program := t.program(found.outputs)
	r.Executable = program
	if program.Origin, err = t.keep(found.inputs); err != nil {
		return nil, err
	}
	storage := &ivoa.SimpleStorageResource{}
	if n := wholeGiB(t.need().Disk); n > 0 { // a size that is named is set aside
		storage.Size = ivoa.Exactly(n)
	}
	storage.Kind = ivoa.KindSimpleStorage
	storage.NeedMeta().Name = disk
	compute := &ivoa.SimpleComputeResource{}
	compute.Kind = ivoa.KindSimpleCompute
	if n := t.need().CPUCores; n > 0 {
		compute.Cores = ivoa.Exactly(int64(n))
	}
	if n := wholeGiB(t.need().RAM); n > 0 {
		compute.Memory = ivoa.Exactly(n)
	}
	var filled []string           // the directories that inputs make volumes
	var copied []ivoa.VolumeMount // last, since the first volume at a path gives it its mode
	for i, in := range t.Inputs {
		data := &ivoa.SimpleDataResource{Location: found.inputs[i]}
		data.Kind = ivoa.KindSimpleData
		data.NeedMeta().Name = strings.TrimPrefix(at("/inputs", i), "/")
		data.Storage = disk
		r.Data = append(r.Data, data)
		where := volume(data.Name(), in.directory())
		switch {
		case slices.Contains(found.readOnly, above(in.Path)):
			data.Location = named(data.Location, in.Path)
			where.Path, where.Mode = above(in.Path), ivoa.ReadOnly
			filled = append(filled, in.directory())
		case in.Type != Directory:
			data.Location = named(data.Location, in.Path)
		case found.live[i] != nil:
			data.Location, where.Path = found.live[i].at.Location(), found.live[i].path
			filled = append(filled, in.directory())
		default: // it is copied into the directory above
			data.Location = named(data.Location, in.Path)
			where.Path, where.Mode = above(in.Path), ivoa.ReadOnly
			copied = append(copied, where)
			continue
		}
		compute.Volumes = append(compute.Volumes, where)
		filled = append(filled, where.Path)
	}
	for _, dir := range t.directories() {
		if !slices.Contains(filled, dir) {
			compute.Volumes = append(compute.Volumes, volume(disk, dir))
		}
	}
	compute.Volumes = append(compute.Volumes, copied...)
	r.Compute, r.Storage = compute, []ivoa.StorageResource{storage}
	return r, nil
}

// named gives a location the name of a file in the job, unless it ends with that name. A name that begins with a dot is
// always given, since executors would sanitise it.
func named(location ivoa.Location, file string) ivoa.Location {
	name := path.Base(file)
	if location.Address().FileName() == name && !strings.HasPrefix(name, ".") {
		return location
	}
	return location.WithName(name)
}

// places are the locations of a task's inputs and outputs. Live is what is mounted itself for an
// input, and not copied; nil: nothing is.
type places struct {
	inputs, outputs []ivoa.Location
	live            []*shared
	readOnly        []string // the directories whose inputs can be read in place
}

// need is what a task needs; nothing where it doesn't say.
func (t *Task) need() Resources {
	if t.Resources == nil {
		return Resources{}
	}
	return *t.Resources
}

// wholeGiB rounds up. Some clients mean 10^9 bytes and some 2^30: all get what they need.
func wholeGiB(amount Number) int64 { return int64(math.Ceil(float64(amount))) }

func volume(resource, dir string) *ivoa.SimpleVolumeMount {
	v := &ivoa.SimpleVolumeMount{Path: dir, Mode: ivoa.ReadWrite, Resource: resource}
	v.Kind = ivoa.KindSimpleVolume
	return v
}

// program is what a task runs, and what is sent home then.
func (t *Task) program(outputs []ivoa.Location) *ivoa.Task {
	task := &ivoa.Task{Labels: t.Tags}
	task.Kind = ivoa.KindTask
	if t.Name != "" || t.Description != "" {
		task.Meta = &ivoa.Metadata{Name: t.Name, Description: t.Description}
	}
	for _, e := range t.Executors {
		step := &ivoa.DockerContainer{
			Image: &ivoa.DockerImage{Locations: []string{e.Image}}, Entrypoint: e.Command[0], Command: e.Command[1:], Environment: e.Env,
			Setting: ivoa.Setting{Stdin: e.Stdin, Workdir: e.Workdir, Stdout: e.Stdout, Stderr: e.Stderr, IgnoreFailure: e.IgnoreError},
		}
		step.Kind = ivoa.KindDockerContainer
		task.Steps = append(task.Steps, step)
	}
	for i, out := range t.Outputs {
		result := out.result()
		result.Location = outputs[i]
		switch {
		case out.several():
			result.Prefix = out.PathPrefix
			result.Location = result.Location.AsDirectory()
		case out.Type == Directory:
			result.Path = path.Clean(out.Path) + "/"
			result.Location = result.Location.AsDirectory()
		}
		task.Results = append(task.Results, result)
	}
	return task
}
