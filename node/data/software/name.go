package software

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"starling/api/ivoa/imagename"
	"starling/api/wire"
	"starling/federation/identity"
	"starling/federation/text"
)

// Name is how a request calls a program: SERVICE:PROGRAM, with :PACKAGE after it, @VERSION, or both.
type Name struct {
	Reference string // as it was written
	program   string // all before the version, in lower case
	version   string // "": the newest that is stable
	service   Known
	// image says that it could be that of an image, too: ska:wsclean of Docker's library.
	image bool
}

// Name reads what stands in a request for an image, and reports whether it may be a program's name.
//
// An image's name is never taken for a program's. Most names of programs are none of images, which
// have only a digest after an @, and one colon after the last slash. But SERVICE:PROGRAM is an image
// of Docker's library with a tag. Tags are mostly versions, which begin with a digit, or "latest":
// these are images. Of others, [Finder.Choose] says whether the service has such a program.
func (f *Finder) Name(reference string) (name Name, may bool) {
	first, rest, found := strings.Cut(reference, ":")
	if f == nil || !found || strings.Contains(rest, "/") {
		return Name{}, false
	}
	i := slices.IndexFunc(f.Services, func(k Known) bool { return strings.EqualFold(k.Name, first) })
	if i < 0 {
		return Name{}, false
	}
	program, version, _ := strings.Cut(strings.ToLower(reference), "@")
	name = Name{Reference: reference, program: program, version: version, service: f.Services[i]}
	if _, err := imagename.Parse(reference); err == nil {
		if version != "" || rest == "latest" || isDigit(rune(rest[0])) {
			return Name{}, false
		}
		name.image = true
	}
	return name, true
}

// Wanted is on what a program is to run.
type Wanted struct {
	Format       wire.ImageFormat
	Architecture string // "": any, but rather amd64
}

// Choice is the program that a name stands for.
type Choice struct {
	wire.Program
	// Newest is the newest stable version, where the program is a deprecated one and there is such.
	Newest string
	// Late says that the service doesn't answer, and that the choice is by what it said before.
	Late error
}

// ErrImage says that a name is that of an image: its service knows no such program. Where it knows
// one with a similar name, the error wraps this one and says so.
var ErrImage = errors.New("there is no such software, so that it is an image")

// Choose finds the program that a name stands for. The error is for the user.
func (f *Finder) Choose(ctx context.Context, caller identity.Caller, name Name, wanted Wanted) (Choice, error) {
	list, _, err := f.find(ctx, caller, name.service, name.program)
	var late *Late
	if err != nil && !errors.As(err, &late) {
		if name.image {
			return Choice{}, fmt.Errorf("%s can't be looked up: %w; if it is an image, write docker.io/library/%s", name.Reference, err, name.Reference)
		}
		return Choice{}, fmt.Errorf("%s can't be looked up: %w", name.Reference, err)
	}
	list = slices.DeleteFunc(list, func(p wire.Program) bool { return !name.means(p) })
	if len(list) == 0 {
		return Choice{}, f.unknown(ctx, caller, name)
	}
	slices.SortStableFunc(list, func(a, b wire.Program) int {
		return cmp.Or(CompareVersions(b.Version, a.Version), strings.Compare(a.Name, b.Name))
	})
	exact := func(p wire.Program) bool {
		return strings.TrimPrefix(strings.ToLower(p.Version), "v") == strings.TrimPrefix(name.version, "v")
	}
	if name.version != "" && slices.ContainsFunc(list, exact) { // 3.4-1 sorts like 3.4.1, but is another version
		list = slices.DeleteFunc(list, func(p wire.Program) bool { return name.takes(p) && !exact(p) })
	}
	first := slices.IndexFunc(list, name.takes)
	if first < 0 {
		return Choice{}, name.noVersion(list)
	}
	best, err := wanted.best(slices.DeleteFunc(slices.Clone(list), func(p wire.Program) bool {
		return !name.takes(p) || CompareVersions(p.Version, list[first].Version) != 0
	}))
	if err != nil {
		return Choice{}, fmt.Errorf("%s %w", list[first].Reference(), err)
	}
	choice := Choice{Program: best}
	if late != nil {
		choice.Late = late
	}
	if i := slices.IndexFunc(list, func(p wire.Program) bool { return p.Status == wire.Stable }); best.Status == wire.Deprecated && i >= 0 {
		choice.Newest = list[i].Reference()
	}
	return choice, nil
}

// means reports whether a name is that of a program, in any version.
func (n Name) means(p wire.Program) bool {
	program := strings.ToLower(p.Name)
	return program == n.program || strings.HasPrefix(program, n.program+":")
}

// takes reports whether a version is the one that was asked for. A service that knows no statuses
// has stable ones only.
func (n Name) takes(p wire.Program) bool {
	if n.version == "" {
		return p.Status == wire.Stable || p.Status == ""
	}
	return CompareVersions(p.Version, n.version) == 0
}

// noVersion says which versions there are.
func (n Name) noVersion(list []wire.Program) error {
	const shown = 5
	var there []string
	for _, p := range list {
		version := p.Version
		if p.Status != "" && p.Status != wire.Stable {
			version += " (" + string(p.Status) + ")"
		}
		if !slices.Contains(there, version) {
			there = append(there, version)
		}
	}
	if more := len(there) - shown; more > 0 {
		there = append(there[:shown], fmt.Sprintf("%d older ones", more))
	}
	if n.version == "" {
		return fmt.Errorf("%s has no stable version; name one of those that there are: %s", n.Reference, strings.Join(there, ", "))
	}
	program, _, _ := strings.Cut(n.Reference, "@")
	return fmt.Errorf("%s has no version %s; it has %s", program, n.version, strings.Join(there, ", "))
}

// unknown is why nothing is called so, with the name that was probably meant.
func (f *Finder) unknown(ctx context.Context, caller identity.Caller, name Name) error {
	all, _, _ := f.find(ctx, caller, name.service, "")
	var known []string
	for _, p := range all {
		known = append(known, p.Name)
		if parts := strings.SplitN(p.Name, ":", 3); len(parts) == 3 {
			known = append(known, parts[0]+":"+parts[1])
		}
	}
	slices.Sort(known)
	_, own, _ := strings.Cut(name.program, ":")
	meant := text.NearestWithin(max(1, len(own)/3), name.program, slices.Compact(known))
	switch {
	case meant == "" && name.image:
		return ErrImage
	case meant == "":
		return fmt.Errorf("%s knows no software %.200q; `starling software` lists what there is", name.service.Name, name.Reference)
	case name.image:
		return fmt.Errorf("%w; did you mean %s?", ErrImage, meant)
	}
	return fmt.Errorf("%s knows no software %.200q; did you mean %s?", name.service.Name, name.Reference, meant)
}

// best chooses among the images of one version.
func (w Wanted) best(list []wire.Program) (wire.Program, error) {
	rank := func(p wire.Program) int {
		switch {
		case w.Architecture != "" && p.Architecture != "" && p.Architecture != w.Architecture:
			return 4
		case p.Format != w.Format && p.Format == wire.Singularity:
			return 4 // it runs nowhere else
		case p.Format != w.Format:
			return 3
		case p.Architecture == "" || p.Architecture == cmp.Or(w.Architecture, "amd64"):
			return 1
		}
		return 2
	}
	best := slices.MinFunc(list, func(a, b wire.Program) int { return cmp.Compare(rank(a), rank(b)) })
	if rank(best) == 4 {
		var there []string
		for _, p := range list {
			there = append(there, strings.TrimSpace(string(p.Format)+" "+p.Architecture))
		}
		return wire.Program{}, fmt.Errorf("has no %s image that fits; it has: %s", strings.TrimSpace(string(w.Format)+" "+w.Architecture), strings.Join(there, ", "))
	}
	return best, nil
}
