package offers

import (
	"slices"

	"starling/api/ivoa"
	"starling/federation/digest"
	"starling/node/broker/request"
	"starling/node/engine"
)

// mayRunImage reports whether a workflow's step could run in an image: here, or at another site
// that runs containers. Which images such a site takes, it says only when it is asked.
func (svc *Service) mayRunImage(image string) (may bool) {
	step := &request.Parsed{Kind: ivoa.KindTask, DataKinds: append(svc.needsOfAllJobs(), ivoa.KindDockerContainer+request.LocatedAt+image)}
	svc.Engine.Decide(func(tx *engine.Tx) { may = len(svc.booking.Takers(tx, step)) > 0 })
	return may || svc.Network != nil && slices.ContainsFunc(svc.Network.Known(), func(k digest.Known) bool {
		return !k.Self && k.Alive && (k.Slow == nil || slices.Contains(k.Slow.Kinds, ivoa.KindDockerContainer))
	})
}
