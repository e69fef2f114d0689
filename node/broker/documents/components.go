package documents

import (
	"strconv"
	"strings"

	"starling/api/ivoa"
	"starling/federation/identity"
)

// Base is what every component of a request has.
type Base interface{ Base() *ivoa.Component }

// Living is a component that changes while its session runs.
type Living interface {
	Base
	Life() *ivoa.Lifecycle
}

// Walk lists a request's components in a fixed order: the executable, the
// compute resource, its volumes, storage, data. A session keeps the UUIDs of
// its components in this order.
func Walk(c *ivoa.Components) []Base {
	var all []Base
	if c.Executable != nil {
		all = append(all, c.Executable)
	}
	if c.Compute != nil {
		all = append(all, c.Compute)
		for _, v := range c.Compute.Mounted().Volumes {
			all = append(all, v)
		}
	}
	for _, s := range c.Storage {
		all = append(all, s)
	}
	for _, d := range c.Data {
		all = append(all, d)
	}
	return all
}

// A stored request refers to its components by their place in the walk, since
// each session that it is offered as has components with UUIDs of their own.
const PlacePrefix = "#"

func PlaceRef(index int) string { return PlacePrefix + strconv.Itoa(index) }

// Resolve turns a reference of a stored request into the UUID of the session's
// component.
func Resolve(ref string, ids []identity.UUID) string {
	place, found := strings.CutPrefix(ref, PlacePrefix)
	index, err := strconv.Atoi(place)
	if !found || err != nil || index < 0 || index >= len(ids) {
		return ref
	}
	return ids[index].String()
}

func resolveAll(refs []string, ids []identity.UUID) []string {
	if len(refs) == 0 {
		return nil
	}
	resolved := make([]string, len(refs))
	for i, ref := range refs {
		resolved[i] = Resolve(ref, ids)
	}
	return resolved
}
