package request

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"starling/api/despatch"
	"starling/api/ivoa"
)

// settings reads what programs find when they start, and what becomes of their output.
func (r *reader) settings() {
	volumes := volumesIn(r.Request)
	_, isTask := r.Request.Executable.(*ivoa.Task)
	for _, p := range programs(r.Request.Executable) {
		switch e := p.Executable.(type) {
		case *ivoa.DockerContainer:
			r.setting(p.at, e.Setting, volumes, true)
			r.alias(p.at, e.Environment, volumes, isTask)
			r.later(p.at, e.Setting, isTask)
			r.localFiles(p.at, e.LocalFiles, isTask)
		case *ivoa.Process:
			r.setting(p.at, e.Setting, volumes, false)
			r.alias(p.at, e.Environment, volumes, isTask)
			r.later(p.at, e.Setting, isTask)
			r.localFiles(p.at, e.LocalFiles, isTask)
		}
	}
}

// setting judges one program's. Its standard input is a file of a volume, and its output goes
// to files of such that it can write. A container may start in a directory of its image, a
// process in volumes only.
func (r *reader) setting(at string, s ivoa.Setting, volumes volumes, contained bool) {
	object := func(property, value, template string) {
		r.object(ivoa.MessageInvalidValue, "{path} is {value}: "+template, "path", at+property, "value", strconv.Quote(value), "volumes", volumes.String())
	}
	for _, file := range []struct {
		property, path string
		written        bool
	}{{"/stdin", s.Stdin, false}, {"/stdout", s.Stdout, true}, {"/stderr", s.Stderr, true}} {
		switch {
		case file.path == "":
		case !goodMountPath(file.path) || strings.HasSuffix(file.path, "/"):
			object(file.property, file.path, "it must be a file's absolute path, without '..', '.' or '//'")
		case !volumes.hold(file.path):
			object(file.property, file.path, "it isn't inside any volume; {volumes}")
		case file.written && !volumes.writable(file.path):
			object(file.property, file.path, "its volume is READONLY or COPY")
		}
	}
	switch workdir := s.Workdir; {
	case workdir == "" || workdir == "/" && contained:
	case !goodMountPath(workdir):
		object("/workdir", workdir, "it must be a directory's absolute path, without '..', '.' or '//'")
	case !contained && !volumes.hold(strings.TrimSuffix(workdir, "/")+"/"):
		object("/workdir", workdir, "a process must start in one of its volumes; {volumes}")
	}
}

// alias judges the second path that a program wants for its working directory.
func (r *reader) alias(at string, environment map[string]string, volumes volumes, isTask bool) {
	switch alias := environment[ivoa.AliasVariable]; {
	case alias == "":
	case isTask || !ivoa.ValidAlias(alias, slices.Collect(maps.Keys(volumes))):
		r.object(ivoa.MessageInvalidValue, "{path} is {value}: it must be an absolute path that doesn't overlap volumes or system directories, and it isn't allowed in a task",
			"path", at+"/environment/"+ivoa.AliasVariable, "value", strconv.Quote(ivoa.Clip(alias)))
	default:
		r.DataKinds = AddOnce(r.DataKinds, despatch.KindAlias)
	}
}

// later looks for what came with tasks: who doesn't know these would ignore it.
func (r *reader) later(at string, s ivoa.Setting, isTask bool) {
	if s.IgnoreFailure && !isTask {
		r.object(ivoa.MessageInvalidValue, "{path}: this option applies only to the steps of a task", "path", at+"/ignoreFailure")
	}
	if (s.Stdout != "" || s.Stderr != "") && !isTask {
		r.DataKinds = AddOnce(r.DataKinds, despatch.KindTask)
	}
}

// volumes are where a request's volumes are mounted, without a slash at the end. Those that a
// session may write are true.
type volumes map[string]bool

func volumesIn(request *ivoa.ExecutionRequest) volumes {
	all := volumes{}
	for _, v := range request.Compute.Mounted().Volumes {
		if v, ok := v.(*ivoa.SimpleVolumeMount); ok {
			all[strings.TrimSuffix(v.Path, "/")] = all[strings.TrimSuffix(v.Path, "/")] || v.Mode.Writable()
		}
	}
	return all
}

// around finds the innermost volume that holds a path.
func (all volumes) around(at string) (writable, found bool) {
	for i := strings.LastIndexByte(at, '/'); i > 0; i = strings.LastIndexByte(at[:i], '/') {
		if writable, found = all[at[:i]]; found {
			break
		}
	}
	return writable, found
}

// hold reports whether a path lies in a volume.
func (all volumes) hold(at string) bool {
	_, found := all.around(at)
	return found
}

// writable reports whether a path lies in a volume that the session may write.
func (all volumes) writable(at string) bool {
	writable, _ := all.around(at)
	return writable
}

// String says what volumes there are.
func (all volumes) String() string {
	paths := slices.Sorted(maps.Keys(all))
	const shown = 20
	if more := len(paths) - shown; more > 0 {
		paths = append(paths[:shown], strconv.Itoa(more)+" others")
	}
	if len(paths) == 0 {
		return "there are none"
	}
	return "there are " + strings.Join(paths, ", ")
}

// Workdir is the directory in which a request has its program start; "" if it names none.
func Workdir(req *ivoa.ExecutionRequest) string {
	switch e := req.Executable.(type) {
	case *ivoa.DockerContainer:
		return e.Workdir
	case *ivoa.Process:
		return e.Workdir
	}
	return ""
}
