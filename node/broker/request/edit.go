package request

import (
	"cmp"
	"path"
	"slices"
	"strconv"
	"strings"

	"starling/api/ivoa"
	"starling/node/broker/documents"
)

// Changes to the data of a request that hasn't been parsed, so that its references are names.

// refersTo reports whether a reference means a component.
func refersTo(ref string, c documents.Base) bool {
	return ref != "" && (ref == c.Base().Name() || ref == c.Base().UUID())
}

// mountsOf returns the volumes that mount a component itself.
func mountsOf(req *ivoa.ExecutionRequest, c documents.Base) (mounts []*ivoa.SimpleVolumeMount) {
	if req.Compute == nil {
		return nil
	}
	for _, v := range req.Compute.Mounted().Volumes {
		if v, ok := v.(*ivoa.SimpleVolumeMount); ok && refersTo(v.Resource, c) {
			mounts = append(mounts, v)
		}
	}
	return mounts
}

// holds reports whether a storage resource lists a data resource.
func holds(s ivoa.StorageResource, d ivoa.DataResource) bool {
	return slices.ContainsFunc(s.Holds().Data, func(ref string) bool { return refersTo(ref, d) })
}

// MountPath returns the directory in which a session finds a data resource; "" if no volume has it.
func MountPath(req *ivoa.ExecutionRequest, d ivoa.DataResource) string {
	mounts := mountsOf(req, d)
	for _, s := range req.Storage {
		if refersTo(d.Place().Storage, s) || holds(s, d) {
			mounts = append(mounts, mountsOf(req, s)...)
		}
	}
	if len(mounts) == 0 {
		return ""
	}
	return mounts[0].Path
}

// InLiveVolume returns the path at which a session finds data that lie in a directory which it mounts live, if they are
// mounted at the same path as that. They need no volume of their own then.
func InLiveVolume(req *ivoa.ExecutionRequest, d ivoa.DataResource) (at string, is bool) {
	live, _ := Live(req)
	if len(live) == 0 {
		return "", false
	}
	for _, v := range req.Compute.Mounted().Volumes {
		v, isSimple := v.(*ivoa.SimpleVolumeMount)
		if !isSimple {
			continue
		}
		if place, is := live[v.Resource]; is && !refersTo(v.Resource, d) && v.Path == MountPath(req, d) {
			below, inside := ivoa.LocationOf(d).PathIn(place)
			return path.Join(v.Path, below), inside
		}
	}
	return "", false
}

func takenNames(req *ivoa.ExecutionRequest) map[string]bool {
	taken := map[string]bool{}
	for _, c := range documents.Walk(&req.Components) {
		taken[c.Base().Name()] = true
	}
	return taken
}

// Relocate gives a data resource the first of some locations, and adds one for each of the others, in the
// same storage and at the same path. Without locations it is removed.
func Relocate(req *ivoa.ExecutionRequest, d *ivoa.SimpleDataResource, locations []ivoa.Location) {
	if len(locations) == 0 {
		DropData(req, d)
		return
	}
	d.Location = locations[0]
	if len(locations) == 1 {
		return
	}
	taken, at := takenNames(req), slices.Index(req.Data, ivoa.DataResource(d))
	for i, location := range locations[1:] {
		more := &ivoa.SimpleDataResource{Component: ivoa.Component{Kind: d.Kind}, Placement: d.Placement, Location: location}
		req.Data = slices.Insert(req.Data, at+1+i, ivoa.DataResource(more))
		mountLike(req, d, nameOf(more, cmp.Or(d.Name(), "data"), taken))
	}
}

// mountLike puts the data of a name into the storage and the volumes that others have.
func mountLike(req *ivoa.ExecutionRequest, d ivoa.DataResource, name string) {
	for _, s := range req.Storage {
		if holds(s, d) {
			s.Holds().Data = append(s.Holds().Data, name)
		}
	}
	for _, v := range mountsOf(req, d) {
		mounts := req.Compute.Mounted()
		mounts.Volumes = append(mounts.Volumes, &ivoa.SimpleVolumeMount{Component: ivoa.Component{Kind: v.Kind}, Path: v.Path, Mode: v.Mode, Resource: name})
	}
}

// Multiply adds a copy of each of some data resources, in the same storage and at the same path as another.
func Multiply(req *ivoa.ExecutionRequest, like ivoa.DataResource, originals []ivoa.DataResource) (copies []ivoa.DataResource) {
	taken := takenNames(req)
	if live, _ := InLiveVolume(req, like); live == "" {
		intoStorage(req, like, taken)
	}
	for i, original := range originals {
		d := ivoa.Clone(original)
		d.Base().Meta, d.Place().Storage = nil, like.Place().Storage
		req.Data, copies = append(req.Data, d), append(copies, d)
		mountLike(req, like, nameOf(d, like.Base().Name()+"-"+strconv.Itoa(i+1), taken))
	}
	return copies
}

// intoStorage puts data that are mounted themselves into a new storage at their path. Each piece of data outside of a storage
// books a whole GiB.
func intoStorage(req *ivoa.ExecutionRequest, d ivoa.DataResource, taken map[string]bool) {
	mounts := mountsOf(req, d)
	if len(mounts) == 0 {
		return
	}
	storage := &ivoa.SimpleStorageResource{Component: ivoa.Component{Kind: ivoa.KindSimpleStorage}, Size: ivoa.Exactly(defaultSize)}
	req.Storage, d.Place().Storage = append(req.Storage, storage), nameOf(storage, "input", taken)
	for _, v := range mounts {
		v.Resource = storage.Name()
	}
}

// DropData removes a data resource, and the volumes that mount it.
func DropData(req *ivoa.ExecutionRequest, d ivoa.DataResource) {
	req.Data = slices.DeleteFunc(req.Data, func(other ivoa.DataResource) bool { return other == d })
	for _, s := range req.Storage {
		s.Holds().Data = slices.DeleteFunc(s.Holds().Data, func(ref string) bool { return refersTo(ref, d) })
	}
	for _, v := range mountsOf(req, d) {
		mounts := req.Compute.Mounted()
		mounts.Volumes = slices.DeleteFunc(mounts.Volumes, func(other ivoa.VolumeMount) bool { return other == ivoa.VolumeMount(v) })
	}
}

// Unparse makes a stored request fit to be submitted again: references become names, and what
// was looked up is forgotten.
func Unparse(req *ivoa.ExecutionRequest) {
	taken, places := takenNames(req), map[string]documents.Base{}
	for i, c := range documents.Walk(&req.Components) {
		places[documents.PlaceRef(i)] = c
	}
	rename := func(ref *string) {
		if c := places[*ref]; c != nil && !taken[*ref] {
			*ref = nameOf(c, "resource-"+strings.TrimPrefix(*ref, documents.PlacePrefix), taken)
		}
	}
	for _, c := range documents.Walk(&req.Components) {
		switch c := c.(type) {
		case *ivoa.SimpleVolumeMount:
			rename(&c.Resource)
		case ivoa.StorageResource:
			for i := range c.Holds().Data {
				rename(&c.Holds().Data[i])
			}
		case ivoa.DataResource:
			rename(&c.Place().Storage)
			c.Place().Found = nil
			if simple, is := c.(*ivoa.SimpleDataResource); is {
				simple.Location = simple.Location.WithoutAbout()
			}
		}
	}
}
