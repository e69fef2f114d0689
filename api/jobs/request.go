package jobs

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"mvdan.cc/sh/v3/shell"

	"starling/api/ivoa"
	"starling/node/config/unit"
)

// Where a job finds its inputs, and writes its results.
const (
	inputDirectory  = "/srcnet/input"
	outputDirectory = "/srcnet/output"
)

// The labels of a job's task.
const (
	labelJob     = "srcnet.job_id"
	labelRequest = "srcnet.request_id"
	labelDataset = "srcnet.out_dataset"
	labelNotes   = "srcnet.workflow_params"
	labelDigest  = "srcnet.digest"
	// labelNonce tells which of several concurrent submissions has created the job.
	labelNonce = "srcnet.nonce"
)

const atOptions = "workflow_engine_parameters"

// request translates a submission into a session's request.
func (s *submission) request(nonce string) (*ivoa.ExecutionRequest, error) {
	compute := &ivoa.SimpleComputeResource{}
	compute.Kind = ivoa.KindSimpleCompute
	r := &ivoa.ExecutionRequest{Components: ivoa.Components{Compute: compute}}
	var image, line string
	var storage *ivoa.Range
	for _, name := range slices.Sorted(maps.Keys(s.Options)) {
		value, err := optionText(s.Options[name])
		switch {
		case err != nil:
		case name == "--image":
			image = strings.TrimPrefix(value, "docker://")
		case name == "--cmd":
			line = value
		case name == "--cores":
			compute.Cores, err = amount(value, "cores")
		case name == "--memory":
			compute.Memory, err = amount(value, "GiB")
		case name == "--storage":
			storage, err = amount(value, "GiB")
		case name == "--for":
			r.Schedule, err = runTime(value)
		default:
			err = errors.New("this option is not supported; Starling has --image, --cmd, --cores, --memory, --storage and --for")
		}
		if err != nil {
			return nil, invalid(atOptions+"/"+name, "%v", err)
		}
	}
	step, err := program(image, line)
	if err != nil {
		return nil, invalid(atOptions+"/--cmd", "%v", err)
	}
	task := &ivoa.Task{Steps: []ivoa.Executable{step}, Labels: map[string]string{
		labelJob: s.JobID, labelRequest: s.RequestID, labelDataset: s.Params.OutDataset,
		labelNotes: s.notes(), labelDigest: s.digest(), labelNonce: nonce,
	}}
	maps.DeleteFunc(task.Labels, func(_, value string) bool { return value == "" })
	task.Kind = ivoa.KindTask
	task.NeedMeta().Name = s.JobID
	r.Executable = task
	if err := addInputs(r, s.Params.DIDs); err != nil {
		return nil, err
	}
	return r, addOutput(r, s.Params.OutDataset, storage)
}

// optionText reads the value of an option. Python's users write {"--cores": 4} as often as "4".
func optionText(value any) (string, error) {
	switch value := value.(type) {
	case string:
		return strings.TrimSpace(value), nil
	case float64:
		return strconv.FormatFloat(value, 'f', -1, 64), nil
	}
	return "", errors.New("its value must be a string")
}

func amount(text, of string) (*ivoa.Range, error) {
	n, err := strconv.ParseInt(text, 10, 32)
	if err != nil || n < 1 {
		return nil, fmt.Errorf("%.40q is not a whole number of %s, 1 or more", text, of)
	}
	return ivoa.Exactly(n), nil
}

func runTime(text string) (*ivoa.RequestSchedule, error) {
	d, err := unit.ParseDuration(text)
	if err != nil || d <= 0 {
		return nil, fmt.Errorf("%.40q is not a run time; write it as 10m, 2h or 1d", text)
	}
	return &ivoa.RequestSchedule{Requested: &ivoa.RequestedSchedule{Duration: ivoa.FormatDuration(d)}}, nil
}

// program runs a command line in a shell. A line that begins with an option has the arguments of
// the image's entry point, as in astroquery's examples.
func program(image, line string) (ivoa.Executable, error) {
	arguments := line == "" || strings.HasPrefix(line, "-")
	if image == "" && arguments {
		return nil, errors.New("there is nothing to run; give a command line here, or an --image that has an entry point")
	}
	if image == "" {
		return &ivoa.Process{Component: ivoa.Component{Kind: ivoa.KindProcess}, Command: []string{"/bin/sh", "-c", line}}, nil
	}
	c := &ivoa.DockerContainer{Component: ivoa.Component{Kind: ivoa.KindDockerContainer}, Image: &ivoa.DockerImage{Locations: []string{image}}}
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
func addInputs(r *ivoa.ExecutionRequest, dids []string) error {
	for i, did := range dids {
		name := "workflow_params/rucio_dids/" + strconv.Itoa(i)
		data, err := rucioData(name, did)
		if err != nil {
			return err
		}
		if !slices.Contains(dids[:i], did) {
			r.Data = append(r.Data, data)
			mount(r, name, inputDirectory, ivoa.ReadOnly)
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
