package request

import (
	"slices"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/config"
)

// The node can't copy from a store with asUser, so a job gets its places as mounts, or not at all.

// asUserStore returns the store of this node that a place lies in, if that is one.
func (d Directories) asUserStore(at ivoa.Stored) (_ config.Store, is bool) {
	i := slices.IndexFunc(d.Stores, func(s config.Store) bool { return s.AsUser && s.Name == at.Store })
	if i < 0 || identity.NodeName(at.Node).Tag() != d.Node {
		return config.Store{}, false
	}
	return d.Stores[i], true
}

// requireMount objects unless an input in such a store is read in place.
func (r *reader) requireMount(i int, d ivoa.DataResource, chosen []local) {
	at, _ := ivoa.LocationOf(d).Stored()
	store, is := r.directories.asUserStore(at)
	if !is {
		return
	}
	if at.Path != "" {
		r.needDescriptors()
	}
	switch sha256, others := checksumsOf(d); {
	case !r.mayMount(i, d):
		r.object(ivoa.MessageNotSupported, "an input in the store {store} can only be mounted read-only, and can't be the standard input. "+
			"To change it, use --workdir. Beside a writable input, or one of the same name, give it another directory, such as :/data", "store", at.Store)
	case sha256 != "" || len(others) > 0:
		r.object(ivoa.MessageNotSupported, "the checksum of an input in the store {store} can't be compared: leave it out, or compare it in the job", "store", at.Store)
	case len(chosen) == 0 && r.InPlace.Copied > 0:
		r.object(ivoa.MessageResourceLimit, "the job has too many inputs in the store {store}: name their directory instead", "store", at.Store)
	default:
		r.DataKinds = AddOnce(r.DataKinds, inPlaceNeed+store.Directory)
	}
}
