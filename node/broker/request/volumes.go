package request

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/node/broker/documents"
)

func (r *reader) volumes() {
	mounted := map[string]*ivoa.SimpleVolumeMount{}
	live, _ := Live(r.Request)
	for i, v := range r.Request.Compute.Mounted().Volumes {
		path := fmt.Sprintf("/compute/volumes/%d", i)
		simple, ok := v.(*ivoa.SimpleVolumeMount)
		if !ok {
			r.unknown("volume", v.Base().Kind)
			continue
		}
		if !goodMountPath(simple.Path) {
			r.object(ivoa.MessageInvalidValue, "{path} is {value}: a volume must be mounted at an absolute path without '..', '.' or '//'", "path", path+"/path", "value", strconv.Quote(simple.Path))
		}
		if ivoa.InOwnDirectory(simple.Path) && slices.Contains(r.DataKinds, despatch.KindRequirements) {
			r.object(ivoa.MessageInvalidValue, "{path} is {value}: a job with requirements has its packages there; choose another path", "path", path+"/path", "value", strconv.Quote(simple.Path))
		}
		if simple.Mode == "" {
			simple.Mode = ivoa.ReadOnly
		}
		if simple.Mode.Copied() {
			r.DataKinds = AddOnce(r.DataKinds, despatch.KindChanges)
		} else if simple.Mode != ivoa.ReadOnly && !simple.Mode.Writable() {
			r.object(ivoa.MessageInvalidValue, "{path} is {value}: the mode must be READONLY, READWRITE, WRITE (for data that are sent out afterwards), or COPY or KEEP (for writable inputs)", "path", path+"/mode", "value", strconv.Quote(string(simple.Mode)))
		}
		if simple.Resource == "" {
			r.object(ivoa.MessageMissingRequiredValue, "{path} is missing: name the data or storage resource to mount", "path", path+"/resource")
			continue
		}
		_, itself := live[simple.Resource]
		simple.Resource = r.place(path+"/resource", simple.Resource, "data or storage")
		at := strings.TrimSuffix(simple.Path, "/")
		if first := mounted[at]; first != nil && (itself || !r.shared(first, simple)) {
			r.object(ivoa.MessageDuplicateResource, "{path}: another volume is mounted at {value} already; only data resources with the same mode can share a mount point", "path", path+"/path", "value", simple.Path)
		}
		if mounted[at] == nil || simple.Mode != ivoa.WriteOnly {
			mounted[at] = simple
		}
	}
	r.checkMounts()
	r.files()
	writing(r)
}

// checkMounts objects to volumes that wouldn't have their data. Data are staged into one volume or sent from one, never both.
func (r *reader) checkMounts() {
	live, isLive := Live(r.Request)
	mounts, liveAt := map[string][]*ivoa.SimpleVolumeMount{}, map[string]ivoa.Stored{}
	for _, v := range writtenLast(r.Request.Compute.Mounted().Volumes) {
		if v, simple := v.(*ivoa.SimpleVolumeMount); simple {
			mounts[v.Resource] = append(mounts[v.Resource], v)
			if dir, is := live[v.Resource]; is {
				liveAt[path.Clean(v.Path)] = dir
			}
		}
	}
	filled, warned := r.filledStorage(), map[string]bool{}
	isInput := func(v *ivoa.SimpleVolumeMount) bool { return v.Mode != ivoa.WriteOnly }
	isOnlyInput := func(v *ivoa.SimpleVolumeMount) bool { return !v.Mode.Writable() }
	isCopy := func(v *ivoa.SimpleVolumeMount) bool { return v.Mode.Copied() }
	for i, d := range r.Request.Data {
		at, storage := "/data/"+strconv.Itoa(i), d.Place().Storage
		own := mounts[documents.PlaceRef(len(r.components)-len(r.Request.Data)+i)]
		isRead := slices.ContainsFunc(own, isInput) || !filled[storage] && slices.ContainsFunc(mounts[storage], isOnlyInput)
		used, unused := mountPoints(own)
		if len(own) == 0 {
			used, unused = mountPoints(mounts[storage])
		}
		_, inLive := ivoa.LocationOf(d).PathIn(liveAt[used])
		switch {
		case r.written[i] && isRead:
			r.object(ivoa.MessageInvalidValue, "{path} is mounted as both an input and a destination (WRITE), so it would be replaced without being read: "+
				"use one data resource for the input and another for the destination", "path", at)
		case isLive[i] && slices.ContainsFunc(own, isCopy):
			r.object(ivoa.MessageInvalidValue, "{path} is changed in place (READWRITE), so it can't also be a copy: "+
				"add a second data resource for the copy", "path", at)
		case isLive[i]:
		case liveAt[used].Node != "" && !inLive:
			r.object(ivoa.MessageDuplicateResource, "{path} can't share {value} with a directory that is changed in place: mount it at another path",
				"path", at, "value", used)
		case unused != "" && len(own) > 0:
			r.object(ivoa.MessageDuplicateResource, "{path} is mounted at {first} and at {second}: use a separate data resource for each path",
				"path", at, "first", unused, "second", used)
		case unused != "" && !warned[storage]: // the other volume may be meant as scratch space
			warned[storage] = true
			r.remark(ivoa.MessageDuplicateResource, "a storage resource is mounted at {first} and at {second}: "+
				"these are separate directories, and its data are only at {second}", "first", unused, "second", used)
		}
	}
}

// filledStorage returns the places of the storage resources that hold inputs, or the files of an earlier job.
func (r *reader) filledStorage() map[string]bool {
	filled := map[string]bool{}
	for _, w := range r.Storages {
		filled[documents.PlaceRef(w.Place)] = w.Existing != nil
	}
	for _, d := range read(r.Request.Data, r.written) {
		filled[d.Place().Storage] = true
	}
	return filled
}

// mountPoints returns the path of a resource's last volume, which has its data, and another of its paths; "" for none.
func mountPoints(mounts []*ivoa.SimpleVolumeMount) (used, unused string) {
	for _, v := range mounts {
		if path.Clean(v.Path) != used {
			used, unused = path.Clean(v.Path), used
		}
	}
	return used, unused
}

// KeptInputs returns the paths of the volumes whose inputs are results even if they are unchanged.
func KeptInputs(req *ivoa.ExecutionRequest) (paths []string) {
	if req.Compute == nil {
		return nil
	}
	for _, v := range req.Compute.Mounted().Volumes {
		if v, is := v.(*ivoa.SimpleVolumeMount); is && v.Mode == ivoa.Keep {
			paths = append(paths, v.Path)
		}
	}
	return paths
}

// shared reports whether two volumes can be at one path: data, each a file there; or data that are
// sent home from a volume that is there; or a directory of a store that is copied into such a volume.
func (r *reader) shared(one, other *ivoa.SimpleVolumeMount) bool {
	if one.Mode == ivoa.WriteOnly || other.Mode == ivoa.WriteOnly {
		return one.Mode.Writable() && other.Mode.Writable()
	}
	if d, ok := r.at(other.Resource).(*ivoa.SimpleDataResource); ok && one.Mode == ivoa.ReadWrite && other.Mode == ivoa.ReadOnly {
		live, _ := Live(r.Request)
		_, intoLive := live[one.Resource]
		at, stored := d.Location.Stored()
		return stored && at.Directory() && !intoLive
	}
	_, first := r.at(one.Resource).(ivoa.DataResource)
	_, second := r.at(other.Resource).(ivoa.DataResource)
	return first && second && one.Mode == other.Mode
}

// files looks whether all data that are mounted in one place have names of their own
// there: those of their URLs.
func (r *reader) files() {
	mounts := map[string]string{}
	for _, v := range r.Request.Compute.Mounted().Volumes {
		if v, ok := v.(*ivoa.SimpleVolumeMount); ok {
			mounts[v.Resource] = strings.TrimSuffix(v.Path, "/")
		}
	}
	taken := map[string]stagedInput{}
	n := 0
	for i, c := range r.components {
		d, ok := c.(ivoa.DataResource)
		if !ok {
			continue
		}
		if n++; r.written[n-1] {
			continue
		}
		at, direct := mounts[documents.PlaceRef(i)]
		if !direct {
			at = mounts[d.Place().Storage]
		}
		if at == "" {
			continue
		}
		second := stagedInput{r.entry("data", n-1), heldLocation(d)}
		for _, name := range fileNames(d, r.Staging[n-1].Location) {
			if first, is := taken[at+"/"+name]; is {
				r.checkNamesakes(first, second, at+"/"+name)
			}
			taken[at+"/"+name] = second
		}
	}
}

// stagedInput is a data resource: what messages call it, and its location if a node holds it.
type stagedInput struct {
	called string
	held   ivoa.Location
}

// inParts reports whether it may be one of several archives that are unpacked in one place. A large directory is sent
// so, and so are an array's results.
func (in stagedInput) inParts() bool {
	upload, uploaded := in.held.Upload()
	_, isResults := in.held.Selection()
	return uploaded && upload.Directory() || isResults
}

func (in stagedInput) isDirectory() bool { return in.inParts() || in.held.IsDirectory() }

// checkNamesakes judges two inputs that have the same path in the job.
func (r *reader) checkNamesakes(first, second stagedInput, at string) {
	values := []string{"first", first.called, "second", second.called, "file", at}
	switch {
	case first.inParts() && second.inParts(), first.held.Kind() == ivoa.InStore && first.held == second.held:
	case first.isDirectory() && second.isDirectory(): // no objection, since their files may have different names
		r.remark(ivoa.MessageDuplicateResource, "{first} and {second} are both the directory {file}, "+
			"so files of the same name replace each other: mount one of them at another path", values...)
	default:
		r.object(ivoa.MessageDuplicateResource, "{first} and {second} would both be the file {file}: mount one of them at another path", values...)
	}
}

// MountWarnings are the remarks about data that the job may not find where its user expects them. The job carries them
// too, since many ways of submitting never show an offer set.
func (p *Parsed) MountWarnings() []ivoa.Message {
	return slices.DeleteFunc(slices.Clone(p.Remarks), func(m ivoa.Message) bool { return m.Kind != ivoa.MessageDuplicateResource })
}

// fileNames are the names under which data are staged; none where only their executor knows.
func fileNames(d ivoa.DataResource, location ivoa.Location) (names []string) {
	for _, f := range filesOf(d) { // of a large dataset only some: its executor finds the other clashes
		names = append(names, strings.TrimPrefix(path.Clean("/"+f.Name), "/"))
	}
	if name := fileName(d, location); len(names) == 0 && name != "" {
		names = append(names, name)
	}
	return names
}

// fileName is the name under which data are staged; "" where only their executor knows.
func fileName(d ivoa.DataResource, staged ivoa.Location) string {
	location := cmp.Or(ivoa.LocationOf(d), staged.Address())
	if name := location.FileName(); name != "." { // as a URL without a path has it
		return name
	}
	return ""
}

// goodMountPath takes one way of writing a path, so that two of them tell whether one
// volume lies within the other.
func goodMountPath(at string) bool {
	return len(at) > 1 && len(at) <= 1024 && at[0] == '/' && !strings.ContainsRune(at, 0) &&
		at != "//" && path.Clean(at) == strings.TrimSuffix(at, "/")
}
