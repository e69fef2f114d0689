package web

import (
	"strconv"

	"starling/api/wire"
	"starling/federation/identity"
)

// BundledJobs returns the jobs that a request for a bundle names, that of its path first.
func BundledJobs(v *Context) ([]identity.UUID, error) {
	first, err := v.Uuid("uuid")
	if err != nil {
		return nil, err
	}
	ids := []identity.UUID{first}
	for _, text := range v.AnyQuery().List(wire.BundleWith) {
		id, err := identity.ParseUUID(text)
		if err != nil {
			return nil, Invalid(wire.BundleWith, err.Error())
		}
		if ids = append(ids, id); len(ids) > wire.MaxBundled {
			return nil, Invalid(wire.BundleWith, "a bundle has at most "+strconv.Itoa(wire.MaxBundled)+" jobs")
		}
	}
	return ids, nil
}
