package admission

import (
	"starling/api/feature"
	"starling/api/ivoa"
	"starling/node/problem"
	"starling/node/store"
)

// A job that is submitted as held is deferred, and stored with its hold in one transaction. The stored request doesn't
// mention the hold: nodes of an earlier release can then take the job over, and a rerun isn't held.

// takeHold moves the hold from a request's timing to its session.
func (svc *Service) takeHold(timing *ivoa.ArrayTiming, s *store.Session) error {
	if s.Held = timing.Kind == ivoa.KindHeldTiming; !s.Held {
		return nil
	}
	timing.Kind = ivoa.KindPipelineTiming
	return svc.Require(feature.DeferredJobs, "submitting a held job")
}

// isAlone reports whether a draft is a single job that waits for no other: only for its release, or as a step for a site.
func isAlone(s *store.Session) bool {
	return (s.Held || !s.Part.During.IsZero()) && s.Array.Indices == "" && !s.Array.Unlisted && len(s.Array.After) == 0
}

// withoutTiming encodes the request of such a job.
func withoutTiming(request *ivoa.ExecutionRequest) ([]byte, error) {
	plain := ivoa.Clone(request)
	plain.Schedule.Timing = nil
	return ivoa.Encode(ivoa.JSON, plain)
}

func errCannotHold() error {
	return problem.New(problem.CodeConflict, "the job can't be held here, since it couldn't move to a site that runs it: submit it there, or without the hold")
}
