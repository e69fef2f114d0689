package offers

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/api/ivoa/imagename"
	"starling/api/wire"
	"starling/federation/identity"
	"starling/federation/text"
	"starling/node/data/software"
)

// Install replaces the names of programs that a request has for images, such as
// ska:wsclean@3.4, by images, and has the request ask for what those need where it leaves that open.
// The notices say so. Where another node asks, that has been done.
func (svc *Service) Install(ctx context.Context, caller identity.Caller, req *ivoa.ExecutionRequest) []ivoa.Notice {
	if svc.Software == nil || len(caller.Via) > 0 {
		return nil
	}
	s := installer{Finder: svc.Software, ctx: ctx, caller: caller, found: map[string]software.Choice{}}
	s.executable("/executable", req.Executable)
	s.reserve(req)
	return s.notices
}

// installer puts images in a request.
type installer struct {
	*software.Finder
	ctx     context.Context
	caller  identity.Caller
	found   map[string]software.Choice // by name, format and architecture
	notices []ivoa.Notice
}

func (s *installer) executable(at string, e ivoa.Executable) {
	switch e := e.(type) {
	case *ivoa.DockerContainer:
		s.image(at+"/image", e.Image)
	case *ivoa.JupyterNotebook:
		s.image(at+"/image", e.Image)
	case *ivoa.SingularityContainer:
		if p, found := s.choose(at+"/location", e.Location, software.Wanted{Format: wire.Singularity}); found {
			e.Location = exactly(p)
			if p.Format == wire.Docker {
				e.Location = "docker://" + e.Location
			}
		}
	case *ivoa.Task:
		for i, step := range e.Steps[:min(len(e.Steps), despatch.MaxSteps)] {
			s.executable(at+"/steps/"+strconv.Itoa(i), step)
		}
	}
}

func (s *installer) image(at string, image *ivoa.DockerImage) {
	if image == nil || len(image.Locations) > imagename.MaxLocations {
		return
	}
	wanted := software.Wanted{Format: wire.Docker}
	if image.Platform != nil {
		wanted.Architecture = software.Architecture(image.Platform.Architecture)
	}
	for i, location := range image.Locations {
		p, found := s.choose(at+"/locations/"+strconv.Itoa(i), location, wanted)
		if !found {
			continue
		}
		if image.Locations[i] = p.Location; len(image.Locations) > 1 {
			image.Locations[i] = exactly(p)
		} else if image.Digest == "" {
			image.Digest = p.Digest
		}
		if image.Platform == nil && p.Architecture != "" && p.Architecture != "amd64" {
			image.Platform = &ivoa.DockerPlatform{Architecture: p.Architecture}
		}
	}
}

// exactly is the location of a program's image, with its digest.
func exactly(p wire.Program) string {
	if p.Digest == "" || strings.Contains(p.Location, "@") {
		return p.Location
	}
	return p.Location + "@" + p.Digest
}

// mostNamed is how many different programs a request may name.
const mostNamed = 32

// choose finds the image that something in a request stands for, if that is the name of a program.
func (s *installer) choose(path, reference string, wanted software.Wanted) (p wire.Program, found bool) {
	name, may := s.Name(reference)
	if !may {
		return p, false
	}
	key := fmt.Sprint(reference, wanted)
	if choice, known := s.found[key]; known {
		return choice.Program, choice.Location != ""
	}
	if len(s.found) > mostNamed {
		return p, false
	}
	if len(s.found) == mostNamed {
		s.found[key] = software.Choice{}
		s.say(path, ivoa.LevelError, "more than %d different programs are named; specify the others as images", mostNamed)
		return p, false
	}
	choice, err := s.Choose(s.ctx, s.caller, name, wanted)
	s.found[key] = choice
	switch {
	case err == software.ErrImage:
		return p, false
	case errors.Is(err, software.ErrImage):
		s.say(path, ivoa.LevelWarn, "%s: %v", reference, err)
		return p, false
	case err != nil:
		s.say(path, ivoa.LevelError, "%v", err)
		return p, false
	}
	s.tell(path, reference, choice)
	return choice.Program, true
}

// tell says which program was chosen, and what is to be known of it.
func (s *installer) tell(path, reference string, p software.Choice) {
	location, _, _ := strings.Cut(p.Location, "@")
	s.say(path, ivoa.LevelInfo, "%s is %s, at %s%s", reference, p.Reference(), location, needs(p.Program))
	switch {
	case p.Newest != "":
		s.say(path, ivoa.LevelWarn, "%s is deprecated; the newest stable version is %s", p.Reference(), p.Newest)
	case p.Status == wire.Deprecated:
		s.say(path, ivoa.LevelWarn, "%s is deprecated, and there is no stable version", p.Reference())
	case p.Status == wire.Alpha:
		s.say(path, ivoa.LevelWarn, "%s is an alpha version: much of it may not work yet", p.Reference())
	}
	if p.Late != nil {
		s.say(path, ivoa.LevelWarn, "%v", p.Late)
	}
}

// needs says what a program needs at least.
func needs(p wire.Program) string {
	var list []string
	if p.Cores > 0 {
		list = append(list, "cores: "+strconv.FormatInt(p.Cores, 10))
	}
	if p.Memory > 0 {
		list = append(list, "memory: "+strconv.FormatInt(p.Memory, 10)+" GiB")
	}
	if p.GPU {
		list = append(list, "a GPU")
	}
	if len(list) == 0 {
		return ""
	}
	return "; it needs at least " + strings.Join(list, ", ")
}

func (s *installer) say(path string, level ivoa.Level, format string, values ...any) {
	const most = 1000 // bytes
	s.notices = append(s.notices, ivoa.Notice{Path: path, Level: string(level), Message: text.Line(fmt.Sprintf(format, values...), most)})
}

// reserve asks for what the programs need, where the request leaves that open.
func (s *installer) reserve(req *ivoa.ExecutionRequest) {
	var cores, memory int64
	gpu := false
	for _, p := range s.found {
		cores, memory, gpu = max(cores, p.Cores), max(memory, p.Memory), gpu || p.GPU
	}
	if cores == 0 && memory == 0 && !gpu {
		return
	}
	if req.Compute == nil {
		req.Compute = &ivoa.SimpleComputeResource{Component: ivoa.Component{Kind: ivoa.KindSimpleCompute}}
	}
	compute, simple := req.Compute.(*ivoa.SimpleComputeResource)
	if !simple {
		return
	}
	compute.Cores, compute.Memory = orLeast(compute.Cores, cores), orLeast(compute.Memory, memory)
	if gpu && !slices.ContainsFunc(compute.Extras, func(e ivoa.Extra) bool { _, is := e.(*ivoa.GPUs); return is }) {
		compute.Extras = append(compute.Extras, &ivoa.GPUs{ExtraKind: ivoa.ExtraKind{Kind: ivoa.KindGPUs}, Count: ivoa.Exactly(1)})
	}
}

// orLeast is what a request asks for, or else what a program needs. Who names only the most gets no
// less than that, if the program can do with it.
func orLeast(asked *ivoa.Range, least int64) *ivoa.Range {
	switch {
	case least == 0 || asked != nil && (asked.Min != nil || asked.Max != nil && *asked.Max < least):
		return asked
	case asked == nil || asked.Max == nil:
		return &ivoa.Range{Min: &least}
	}
	return &ivoa.Range{Min: &least, Max: asked.Max}
}

// nearestImages are a few of the listed images, without their digests: those whose names begin
// most like one that was asked for.
func nearestImages(listed []string, asked string) (names []string) {
	for _, entry := range listed {
		name, _, _ := strings.Cut(entry, "@")
		names = append(names, name)
	}
	common := func(name string) (n int) {
		for n < min(len(name), len(asked)) && name[n] == asked[n] {
			n++
		}
		return n
	}
	slices.SortStableFunc(names, func(a, b string) int { return common(b) - common(a) })
	return names[:min(len(names), 3)]
}
