package jobs

import (
	"errors"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"mvdan.cc/sh/v3/shell"

	"starling/api/ivoa"
)

// Where a job finds its inputs, and writes its results.
const (
	inputDirectory  = "/srcnet/input"
	outputDirectory = "/srcnet/output"
	// rucioDirectory has the data of Rucio if an area takes the place of inputDirectory.
	rucioDirectory = "/srcnet/rucio"
)

// The labels of a job's task.
const (
	labelJob     = ivoa.LabelSRCNetJob
	labelRequest = "srcnet.request_id"
	labelDataset = "srcnet.out_dataset"
	labelNotes   = "srcnet.workflow_params"
	labelType    = "srcnet.workflow_type" // only if it is typePy
	labelOutput  = "srcnet.output"
	labelDigest  = "srcnet.digest"
	// labelNonce tells which of several concurrent submissions has created the job.
	labelNonce = "srcnet.nonce"
)

// request translates a submission into a session's request.
func (s *submission) request(nonce string, locate locator) (*ivoa.ExecutionRequest, error) {
	o, err := s.options()
	if err != nil {
		return nil, err
	}
	compute := &ivoa.SimpleComputeResource{Cores: o.cores, Memory: o.memory}
	compute.Kind = ivoa.KindSimpleCompute
	if o.gpus != nil {
		compute.Extras = []ivoa.Extra{&ivoa.GPUs{ExtraKind: ivoa.ExtraKind{Kind: ivoa.KindGPUs}, Count: o.gpus}}
	}
	r := &ivoa.ExecutionRequest{Components: ivoa.Components{Compute: compute}, Schedule: o.schedule}
	step, err := program(o.image, o.line, o.environment)
	if err != nil {
		return nil, invalid(atOptions+"/--cmd", "%v", err)
	}
	task := &ivoa.Task{Steps: []ivoa.Executable{step}, Labels: map[string]string{
		labelJob: s.JobID, labelRequest: s.RequestID, labelDataset: s.Params.OutDataset,
		labelNotes: s.notes(), labelDigest: s.digest(), labelNonce: nonce, labelOutput: o.output,
	}}
	if s.isPy() {
		task.Labels[labelType] = typePy
	}
	maps.DeleteFunc(task.Labels, func(_, value string) bool { return value == "" })
	task.Kind = ivoa.KindTask
	task.NeedMeta().Name = s.JobID
	r.Executable = task
	didsAt := inputDirectory
	if o.input != "" {
		didsAt = rucioDirectory
	}
	if err := addInputs(r, s.Params.DIDs, didsAt); err != nil {
		return nil, err
	}
	if o.output != "" && s.Params.OutDataset != "" {
		return nil, invalid(atOutput, "results go to one place; leave out either this or out_dataset")
	}
	if strings.HasPrefix(o.input, "/") && path.Clean(o.input) == path.Clean(o.output) {
		return r, addWorkArea(r, o.input, locate)
	}
	if err := addOutput(r, s.Params.OutDataset, o.storage); err != nil {
		return nil, err
	}
	return r, addAreas(r, o, locate)
}

// program runs a command line in a shell. A line that begins with an option has the arguments of
// the image's entry point, as in astroquery's examples.
func program(image, line string, environment map[string]string) (ivoa.Executable, error) {
	arguments := line == "" || strings.HasPrefix(line, "-")
	if image == "" && arguments {
		return nil, errors.New("there is nothing to run; give a command line here, or an --image that has an entry point")
	}
	if image == "" {
		return &ivoa.Process{Component: ivoa.Component{Kind: ivoa.KindProcess}, Command: []string{"/bin/sh", "-c", line}, Environment: environment}, nil
	}
	c := &ivoa.DockerContainer{Component: ivoa.Component{Kind: ivoa.KindDockerContainer}, Image: &ivoa.DockerImage{Locations: []string{image}}}
	c.Environment = environment
	if !arguments {
		c.Entrypoint, c.Command = "/bin/sh", []string{"-c", line}
		return c, nil
	}
	var err error
	if c.Command, err = shell.Fields(line, func(string) string { return "" }); err != nil || strings.Contains(line, "$") {
		return nil, errors.New("the arguments of an entry point are plain or quoted words, without $; begin with the program's name to have a shell run the line")
	}
	return c, nil
}

// addInputs mounts data of Rucio. Their placement is the broker's job, as for any session.
func addInputs(r *ivoa.ExecutionRequest, dids []string, directory string) error {
	for i, did := range dids {
		name := "workflow_params/rucio_dids/" + strconv.Itoa(i)
		data, err := rucioData(name, did)
		if err != nil {
			return err
		}
		if !slices.Contains(dids[:i], did) {
			r.Data = append(r.Data, data)
			mount(r, name, directory, ivoa.ReadOnly)
		}
	}
	return nil
}

// addOutput mounts the directory for results, and has it sent to a dataset if one is named.
func addOutput(r *ivoa.ExecutionRequest, dataset string, size *ivoa.Range) error {
	const name = "workflow_params/out_dataset"
	storage := &ivoa.SimpleStorageResource{Component: ivoa.Component{Kind: ivoa.KindSimpleStorage}, Size: size}
	storage.NeedMeta().Name = outputDirectory
	r.Storage = append(r.Storage, storage)
	mount(r, outputDirectory, outputDirectory, ivoa.ReadWrite)
	if dataset == "" {
		return nil
	}
	data, err := rucioData(name, dataset)
	if err != nil {
		return err
	}
	data.Rucio.Type, data.Storage = ivoa.ObjectDataset, outputDirectory
	r.Data = append(r.Data, data)
	mount(r, name, outputDirectory, ivoa.WriteOnly)
	return nil
}

// rucioData names the resource after its parameter, so that the broker's messages do.
func rucioData(parameter, did string) (*ivoa.RucioDataResource, error) {
	named, _ := ivoa.DataNamed(did)
	data, ok := named.(*ivoa.RucioDataResource)
	if !ok {
		return nil, invalid(parameter, "%.100q is not scope:name", did)
	}
	data.NeedMeta().Name = parameter
	return data, nil
}

func mount(r *ivoa.ExecutionRequest, resource, path string, mode ivoa.VolumeMode) {
	mounts := r.Compute.Mounted()
	mounts.Volumes = append(mounts.Volumes, &ivoa.SimpleVolumeMount{
		Component: ivoa.Component{Kind: ivoa.KindSimpleVolume}, Path: path, Mode: mode, Resource: resource,
	})
}
