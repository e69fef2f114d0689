package request

import (
	"slices"

	"starling/api/despatch"
	"starling/api/ivoa"
)

// MinShared is the size in bytes from which homes and results in the shared directory are read in place. A smaller input
// is copied in no time, and so has a checksum, and doesn't change under its job.
const MinShared = 16 << 20

// ByDescriptor is the need of a container that mounts a directory which a job can replace by a link.
const ByDescriptor = "urn:starling:data:by-descriptor"

// sharedMounts returns how many mounts a piece of data takes in the shared directory; 0 if it is copied.
func (r *reader) sharedMounts(d ivoa.DataResource) int {
	at, _ := ivoa.LocationOf(d).Stored()
	mounts := r.directories.Mounts[at]
	replaceable := at.Store != ivoa.StoreSessions && at.Directory() && at.Path != ""
	if mounts == 0 || !slices.ContainsFunc(r.takers, func(e despatch.Registration) bool {
		return slices.Contains(e.InPlace, r.directories.Shared) && !(replaceable && r.mountsByName(e))
	}) {
		return 0
	}
	if replaceable {
		r.needDescriptors()
	}
	return mounts
}

func (r *reader) mountsByName(e despatch.Registration) bool {
	return e.MountsByName && slices.ContainsFunc(programs(r.Request.Executable), func(p programAt) bool {
		switch e := p.Executable.(type) {
		case *ivoa.Process, *ivoa.Workflow:
			return false
		case *ivoa.JupyterNotebook:
			return e.Image != nil
		}
		return true
	})
}

// needDescriptors is said only where it matters, since earlier releases don't know the need.
func (r *reader) needDescriptors() {
	if slices.ContainsFunc(r.takers, r.mountsByName) {
		r.DataKinds = AddOnce(r.DataKinds, ByDescriptor)
	}
}

// needLive notes that the executor must mount a store's directory.
func (r *reader) needLive(store string) {
	dir, isNamed := r.directories.Shared, r.directories.Shared != ""
	for _, s := range r.directories.Stores {
		if s.Name == store {
			dir, isNamed = s.Directory, isNamed || s.AsUser
		}
	}
	need := despatch.KindLive
	if isNamed && dir != "" {
		need += LocatedAt + dir
	}
	r.DataKinds = AddOnce(r.DataKinds, need)
}
