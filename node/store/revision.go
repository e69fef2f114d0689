package store

import (
	"cmp"
	"slices"

	"starling/api/ivoa"
	"starling/api/wire"
	"starling/federation/identity"
	"starling/scheduling"
)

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
	s.Admission, s.Deferred = owner, &Deferred{For: owner.Subject, ByOperator: owner.Urgent}
	if s.OpenEnd != nil { // it would lose that with a time limit
		s.Terms.Duration = 0
	}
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
	Amend(s, Amendment{Change: c, News: news})
	d := EditDeferred(s)
	d.Bid, d.RanOutOf = identity.UUID{}, ""
	ClearObstacle(s)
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
	case s.Terms.News != "":
		template = "it is placed again, since it was changed"
	case !s.Part.During.IsZero():
		template = "it is placed when a site can take it"
	case len(s.Predecessors) == 0:
		template = "it is placed when it is released"
	}
	return ivoa.NewMessage(now.Time(), ivoa.LevelInfo, MessageDeferred, template)
}
