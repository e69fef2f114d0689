package offers

import (
	"slices"

	"starling/api/despatch"
	"starling/federation/text"
)

// maxNoFabric bounds what an executor tells users, in bytes.
const maxNoFabric = 300

// whyNoGang says why an executor gets no sessions on several machines.
func whyNoGang(r despatch.Registration) string {
	switch {
	case slices.Contains(r.Kinds, despatch.KindGangProcess):
		return "it supports that only without a container; leave out the image"
	case r.NoFabric != "":
		return text.Line(r.NoFabric, maxNoFabric)
	}
	return "its executors aren't set up for that (docs/configure/machines.md), or run an earlier release"
}
