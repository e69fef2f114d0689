package store

import (
	"cmp"
	"slices"

	"starling/api/ivoa"
	"starling/api/wire"
	"starling/federation/identity"
	"starling/scheduling"
)

// Revision is how a job has been changed since it was submitted. Its request stays as it came, here and in the record, and
// whoever asks for the job again applies the change.
type Revision struct {
	Number int         `json:"number,omitzero"` // of changes
	Change wire.Change `json:"change,omitzero"` // all of them, without the sites
	// News is the message about the last one, which the job repeats at each site.
	News string `json:"news,omitzero"`
}

// WhyUnchangeable says why a job can't give up its place and be placed again; "": it can.
func WhyUnchangeable(s *Session) string {
	switch {
	case s.Remote != nil:
		return "it is at a third-party broker"
	case Repeats(s):
		return "it is a series"
	case len(s.Bringing) > 0:
		return "its site has recalled data for it"
	case slices.ContainsFunc(s.Storage, func(st Storage) bool { return st.Existing || st.Lasts(0) > 0 }):
		return "it has storage that outlives it"
	}
	return ""
}

// Defer takes a job back to the stage before it was placed, under a new hold. The caller frees its slot and voids its holds.
func Defer(s *Session, owner *Admission, hold identity.UUID, now scheduling.Instant) {
	// Its duration may be an extension, or this site's default.
	s.Admission, s.Deferred = owner, &Deferred{For: owner.Subject, ByOperator: owner.Urgent, Extended: s.OpenEnd == nil}
	s.Times.Unpaid, s.Times.Unweighed, s.Times.Paid = false, false, nil
	s.Arrived = cmp.Or(s.Arrived, s.Created) // its wait goes on if it stays here
	s.Times.Hold, s.Added, s.NotBefore, s.Front = hold, nil, 0, false
	s.Plan.Pool, s.Plan.Queued, s.OtherPools = identity.UUID{}, false, nil
	if WantsToken(s) || s.Lent {
		s.TokensOf = cmp.Or(s.TokensOf, s.ID)
	}
	s.Messages = slices.DeleteFunc(slices.Clone(s.Messages), func(m ivoa.Message) bool { // the others are about its offer
		return m.Kind != MessageAttempt && m.Kind != MessageMoved && m.Kind != MessageToken && m.Kind != ivoa.MessageNotification
	})
	Fire(s, EventDefer, now)
}

// Revise changes a deferred job or an array. Its plan shows the least that it asks for.
func Revise(s *Session, c wire.Change, news string, now scheduling.Instant) {
	s.Revision.Number++
	s.Revision.Change, s.Revision.News = c.Over(s.Revision.Change), news
	d := EditDeferred(s)
	d.Bid, d.RanOutOf = identity.UUID{}, ""
	ClearObstacle(s)
	if len(c.Sites) > 0 {
		s.Sites = c.Sites
	}
	for amount, r := range map[*int64]*ivoa.Range{&s.Plan.Resources.Cores: c.Cores, &s.Plan.Resources.Memory: c.Memory} {
		if r != nil {
			*amount = *cmp.Or(r.Min, new(int64(1))) * int64(max(1, s.Plan.Machines))
		}
	}
	if length, err := ivoa.ParseDuration(c.Duration); err == nil {
		ExtendDeferred(s, scheduling.SpanOf(length))
	}
	s.Messages = slices.DeleteFunc(slices.Clone(s.Messages), func(m ivoa.Message) bool { return m.Kind == MessageDeferred })
	if s.Deferred != nil {
		s.Messages = slices.Insert(s.Messages, 0, NotPlacedYet(s, now))
	}
	Tell(s, now, ivoa.LevelInfo, "{change}", "change", news)
}

// NotPlacedYet is the message that marks a deferred job.
func NotPlacedYet(s *Session, now scheduling.Instant) ivoa.Message {
	template := "it is placed when the jobs before it have ended"
	switch {
	case len(s.Deferred.After) > 0:
	case s.Revision.Number > 0:
		template = "it is placed again, since it was changed"
	case !s.Part.During.IsZero():
		template = "it is placed when a site can take it"
	case len(s.Predecessors) == 0:
		template = "it is placed when it is released"
	}
	return ivoa.NewMessage(now.Time(), ivoa.LevelInfo, MessageDeferred, template)
}
