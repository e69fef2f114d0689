package documents

import (
	"slices"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/store"
	"starling/node/verdict"
	"starling/scheduling"
)

// ViewWaiting is a session that no executor has yet, as a list of the queue shows it.
func ViewWaiting(s *store.Session, reason string) ivoa.WaitingJob {
	job := ivoa.WaitingJob{
		UUID: s.ID.String(), Name: s.Name, Summary: s.Summary, User: string(s.Owners.User.ID), UserName: s.Owners.User.Name, Priority: string(s.Priority),
		Cores: s.Plan.Cores, Memory: s.Plan.Memory, GPUs: s.Plan.GPUs, Reason: reason,
	}
	if s.Held || s.Obstacle != nil || s.Outlook != nil && s.Outlook.Reason == scheduling.NoRoom {
		return job
	}
	job.Start, job.Reserved = store.Instant(s.Plan.RunStart()), waiting(s).Start == ivoa.StartReserved
	if s.Outlook != nil {
		job.Position = s.Outlook.Ahead + 1
		if s.Outlook.Reason == scheduling.NoExecutor {
			job.Start = ivoa.Time{}
		}
	}
	return job
}

// viewVerdict is nil for the zero verdict.
func viewVerdict(v verdict.Verdict) *ivoa.Verdict {
	if v.IsPlaced() {
		return nil
	}
	return &ivoa.Verdict{Outcome: string(v.Outcome), Cause: string(v.Cause), Until: store.Instant(v.Until), Fits: v.Fits, Occupied: v.Occupied}
}

func viewObstacle(s *store.Session) *ivoa.Verdict {
	if o := store.ObstacleOf(s); o != nil {
		return viewVerdict(o.Verdict)
	}
	return nil
}

// whyBlocked is "" unless a job or an array is blocked.
func whyBlocked(s *store.Session) string {
	if store.IsQuarantined(s) && !s.In(store.Executing) { // an attempt goes on, and may complete the job
		return store.WhyQuarantined(s)
	}
	o := store.ObstacleOf(s)
	if o == nil || !o.Blocked {
		return ""
	}
	subject := "the job hasn't been"
	if s.Array != nil && s.Array.Indices != "" {
		subject = "no run has been"
	}
	return subject + " able to start since " + ivoa.FormatInstant(o.Since.Time()) + ": " + o.Reason
}

// queueOptions lists the changes of a session's place in the queue that its owner, or an operator, may make.
func queueOptions(s *store.Session, operator bool) []ivoa.Option {
	var values []string
	switch {
	case store.IsQuarantined(s) && operator:
		values = append(values, string(ivoa.QueueRelease))
	case store.IsQuarantined(s), !s.In(store.Waiting|store.Unplaced) && !store.Withdrawable(s):
	case s.Held && (operator || !s.HeldByOperator):
		values = append(values, string(ivoa.QueueRelease))
	case !s.Held && !s.TimeBound:
		values = append(values, string(ivoa.QueueHold))
	}
	if operator && (s.In(store.Waiting) && s.Plan.Queued || s.In(store.StageDeferred)) && !s.Front {
		values = append(values, string(ivoa.QueueFront))
	}
	if values == nil {
		return nil
	}
	return []ivoa.Option{&ivoa.EnumValueOption{Target: ivoa.Target{Kind: ivoa.KindEnumValueOption, Path: ivoa.PathQueue}, Values: values}}
}

// addOperatorOptions replaces the owner's options for the queue by an operator's, if the caller is one.
func addOperatorOptions(view *ivoa.Session, s *store.Session, caller identity.Caller) {
	if caller.Has(identity.RoleOperator) {
		others := slices.DeleteFunc(view.Meta.Options, func(o ivoa.Option) bool { return o.OptionPath() == ivoa.PathQueue })
		view.Meta.Options = append(others, queueOptions(s, true)...)
	}
}
