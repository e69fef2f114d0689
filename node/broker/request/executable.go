package request

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/api/ivoa/imagename"
)

// What is to run is judged here as executors judge it, so that nothing is offered that
// could never begin.

func (r *reader) executable() {
	switch e := r.Request.Executable.(type) {
	case nil:
		r.object(ivoa.MessageExecutableRequired, "the request has no {property}: say what to run", "property", "executable")
		return
	case *ivoa.DockerContainer:
		r.docker(atExecutable, e)
	case *ivoa.Process:
		r.process(atExecutable, e)
	case *ivoa.Task:
		r.task(e)
	case *ivoa.Sequence:
		r.sequence(e)
	case *ivoa.Workflow:
		r.workflow(e)
	case *ivoa.SingularityContainer:
		r.need("/executable/location", e.Location)
	}
	r.Kind = r.Request.Executable.Base().Kind
	if n, is := r.Request.Executable.(*ivoa.JupyterNotebook); is {
		r.notebook(n)
	}
	r.Name = r.Request.Executable.Base().Name()
}

// atExecutable is the path of what is to run in a request. Those of a task's steps are below it.
const atExecutable = "/executable"

func (j *judge) process(at string, p *ivoa.Process) {
	if len(p.Command) == 0 || p.Command[0] == "" {
		j.object(ivoa.MessageMissingRequiredValue, "{path} is missing: name the program to run, and its arguments", "path", at+"/command")
	}
	j.strings(at, p.Command, p.Environment)
	j.requirements(at, p)
	if p.Network != nil && len(p.Network.Ports) > 0 {
		j.ports(at+"/network/ports", p.Network.Ports)
		for i, port := range p.Network.Ports {
			if protocol := strings.ToUpper(port.Protocol); protocol != "HTTP" && protocol != "HTTPS" {
				j.object(ivoa.MessageNotSupported, "{path}: processes can be reached over HTTP and HTTPS only", "path", fmt.Sprintf("%s/network/ports/%d/protocol", at, i))
			}
		}
		j.DataKinds = AddOnce(j.DataKinds, despatch.KindPorts)
	}
}

func (j *judge) requirements(at string, p *ivoa.Process) {
	if !p.Installs() {
		return
	}
	if at != atExecutable {
		j.object(ivoa.MessageNotSupported, "{path}: the steps of a task can't have requirements", "path", at+"/requirements")
	}
	j.wrong(at+"/requirements", ivoa.CheckRequirements(p.Requirements, p.Installation != nil))
	j.DataKinds = AddOnce(j.DataKinds, despatch.KindRequirements)
	if p.Installation == nil {
		return
	}
	if err := p.Installation.Check(); err != nil {
		j.wrong(at+"/installation", err)
		return
	}
	j.DataKinds = AddOnce(j.DataKinds, despatch.KindInstallation)
	switch p.Installation.Installer {
	case ivoa.InstallerUV:
		if p.Requirements != "" {
			j.object(ivoa.MessageNotSupported, "{path}: uv installs only what its lock has", "path", at+"/requirements")
		}
		j.DataKinds = AddOnce(j.DataKinds, despatch.KindUV)
	case ivoa.InstallerConda:
		j.DataKinds = AddOnce(j.DataKinds, despatch.KindConda)
	}
	for _, channel := range p.Installation.Channels {
		j.DataKinds = AddOnce(j.DataKinds, despatch.KindChannel+channel)
	}
}

// strings looks whether a program can be started with a command and an environment.
func (j *judge) strings(at string, command []string, environment map[string]string) {
	total := 0
	for i, word := range command {
		total += len(word)
		j.wrong(fmt.Sprintf("%s/command/%d", at, i), ivoa.CheckArgument(word))
	}
	for _, name := range slices.Sorted(maps.Keys(environment)) {
		total += len(name) + len(environment[name])
		j.wrong(at+"/environment", ivoa.CheckVariable(name, environment[name]))
	}
	if total > ivoa.MaxCommandBytes || len(command)+len(environment) > ivoa.MaxArguments {
		j.object(ivoa.MessageResourceLimit, "{path}: the command and the environment are too long: the limits are {bytes} bytes and {count} arguments and variables",
			"path", at, "bytes", strconv.Itoa(ivoa.MaxCommandBytes), "count", strconv.Itoa(ivoa.MaxArguments))
	}
}

func (j *judge) docker(at string, d *ivoa.DockerContainer) {
	if d.Image == nil || len(d.Image.Locations) == 0 {
		j.object(ivoa.MessageMissingRequiredValue, "{path} is missing: name at least one place to pull the image from", "path", at+"/image/locations")
	} else {
		j.image(at+"/image", d.Image)
	}
	if d.Privileged {
		j.object(ivoa.MessageNotSupported, "{path}: this site doesn't run privileged containers", "path", at+"/privileged")
	}
	for name := range d.Labels {
		if strings.HasPrefix(name, ivoa.ReservedLabelPrefix) {
			j.object(ivoa.MessageReservedLabel, "label {label}: names that begin with {prefix} are reserved for the broker", "label", name, "prefix", ivoa.ReservedLabelPrefix)
		}
	}
	j.wrong(at+"/entrypoint", ivoa.CheckArgument(d.Entrypoint))
	j.strings(at, d.Command, d.Environment)
	if d.Network != nil {
		j.ports(at+"/network/ports", d.Network.Ports)
	}
	j.DataKinds = AddOnce(j.DataKinds, imageNeed(d))
}

func (j *judge) image(at string, image *ivoa.DockerImage) {
	if len(image.Locations) > imagename.MaxLocations {
		j.object(ivoa.MessageResourceLimit, "{path}: an image can have at most {limit} locations", "path", at+"/locations", "limit", strconv.Itoa(imagename.MaxLocations))
		return
	}
	for i, location := range image.Locations {
		j.wrong(fmt.Sprintf("%s/locations/%d", at, i), imagename.Check(location))
	}
	j.sif(at, image)
	if image.Digest == "" {
		return
	}
	digits := strings.TrimPrefix(strings.ToLower(image.Digest), "sha256:")
	if len(digits) != 64 || strings.Trim(digits, "0123456789abcdef") != "" {
		j.object(ivoa.MessageInvalidValue, `{path} is {value}: it must be "sha256:" followed by 64 hexadecimal digits`, "path", at+"/digest", "value", fmt.Sprintf("%.100q", image.Digest))
		return
	}
	image.Digest = "sha256:" + digits
}

// maxPorts bounds the ports of a container.
const maxPorts = 32

func (j *judge) ports(at string, ports []ivoa.DockerPort) {
	if len(ports) > maxPorts {
		j.object(ivoa.MessageResourceLimit, "{path}: at most {limit} are allowed", "path", at, "limit", strconv.Itoa(maxPorts))
		return
	}
	for i, p := range ports {
		path := fmt.Sprintf("%s/%d", at, i)
		if protocol := strings.ToUpper(p.Protocol); !slices.Contains([]string{"", "TCP", "UDP", "HTTP", "HTTPS"}, protocol) {
			j.object(ivoa.MessageInvalidValue, "{path} is {value}: it must be UDP, TCP, HTTP or HTTPS", "path", path+"/protocol", "value", fmt.Sprintf("%.40q", p.Protocol))
		}
		switch {
		case p.Internal == nil || p.Internal.Port == nil:
			j.need(path+"/internal/port", "")
		case !isPort(int64(*p.Internal.Port)):
			j.object(ivoa.MessageInvalidValue, "{path} is {value}: a port must be from 1 to 65535", "path", path+"/internal/port", "value", strconv.Itoa(int(*p.Internal.Port)))
		}
	}
}

func isPort(n int64) bool { return n >= 1 && n <= 65535 }
