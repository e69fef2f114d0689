package offers

import (
	"slices"

	"starling/api/despatch"
)

// whyNoGang says why an executor gets no sessions on several machines.
func whyNoGang(r despatch.Registration) string {
	asUser := slices.ContainsFunc(r.Kinds, func(kind string) bool { _, is := despatch.RunTokenOf(kind); return is })
	switch {
	case slices.Contains(r.Kinds, despatch.KindGangProcess):
		return "it does that with the programs of its machines only; leave out the image"
	case asUser:
		return "its science platform starts single containers, and can't start several together or connect them"
	}
	return "its executors aren't set up for that (executor.machines), or are of an earlier release"
}
