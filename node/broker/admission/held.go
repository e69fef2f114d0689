package admission

import (
	"starling/api/feature"
	"starling/api/ivoa"
	"starling/node/problem"
	"starling/node/store"
	"starling/node/verdict"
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

// errCannotHold takes the verdict of this site, if it was asked.
func errCannotHold(here verdict.Verdict) error {
	const advice = "the job can't be held here, since it couldn't later be moved to a site that can run it: submit the job at such a site, or without the hold"
	if here.Reason == "" {
		return problem.New(problem.CodeConflict, advice)
	}
	return problem.New(problem.CodeConflict, "%s. This site makes no offer: %s", advice, here.Reason)
}
