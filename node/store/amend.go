package store

import (
	"cmp"
	"slices"

	"starling/api/ivoa"
	"starling/api/wire"
	"starling/federation/identity"
	"starling/federation/text"
	"starling/scheduling"
)

// An Amendment is a change of a job's terms.
type Amendment struct {
	// Change has the cost limit as a request would, for reruns. Limit is the same in the job's present currency.
	Change wire.Change
	Limit  float64
	// IsExtension says that only the time limit rises. A rerun keeps a change, but no extension.
	IsExtension bool
	News        string // of a change
	// RanOutOf is that of Terms.
	RanOutOf string
}

// Amend gives the caller's own copy of a job, or of an array, new terms. Its plan shows the least that it asks for.
func Amend(s *Session, a Amendment, now scheduling.Instant) {
	c, terms, machines := a.Change, &s.Terms, int64(max(1, s.Plan.Machines))
	terms.Number++
	if !a.IsExtension {
		terms.Change, terms.News, terms.RanOutOf = c.Over(terms.Change), a.News, a.RanOutOf
		terms.Outgrown = false
	}
	if len(c.Sites) > 0 {
		s.Sites = c.Sites
	}
	if c.MaxCost > 0 {
		terms.setLimit(a.Limit)
	}
	least := func(r *ivoa.Range) int64 { return *cmp.Or(r.Min, new(int64(1))) * machines }
	if c.Cores != nil {
		terms.Size.Cores, s.Plan.Cores = 0, least(c.Cores)
	}
	if c.Memory != nil {
		terms.Size.Memory, s.Plan.Memory = 0, least(c.Memory)
	}
	if length, err := ivoa.ParseDuration(c.Duration); err == nil {
		terms.Duration, terms.Extended = scheduling.SpanOf(length), a.IsExtension
		s.Plan.Duration, s.Plan.End = terms.Duration, s.Plan.End.Add(terms.Duration-s.Plan.Duration)
	}
	if a.IsExtension { // programs read the limit in ISO 8601, as the value "duration"
		Retell(s, now, ivoa.LevelInfo, "time limit raised to {limit}", "limit", text.Duration(s.Plan.Duration.Duration()), "duration", c.Duration)
		return
	}
	if c.Duration != "" {
		s.OpenEnd = nil
	}
	if DeferredOf(s) != nil {
		askAnew(s, now)
	}
	Tell(s, now, ivoa.LevelInfo, "{change}", "change", a.News)
}

// RaiseLimit is Amend for a higher cost limit and nothing else. A job that has a tariff, or awaits more, stays so.
func RaiseLimit(s *Session, a Amendment, now scheduling.Instant) {
	was, keepsTariff := s.Terms, KeptTariff(s) != ""
	Amend(s, a, now)
	s.Terms.RanOutOf, s.Terms.Outgrown = was.RanOutOf, was.Outgrown
	if keepsTariff {
		s.Terms.News = was.News
	}
}

// askAnew forgets what the sites have said of an unplaced job's earlier terms.
func askAnew(s *Session, now scheduling.Instant) {
	EditDeferred(s).Bid = identity.UUID{}
	ClearObstacle(s)
	s.Messages = slices.DeleteFunc(slices.Clone(s.Messages), func(m ivoa.Message) bool { return m.Kind == MessageDeferred })
	if s.Deferred != nil {
		s.Messages = slices.Insert(s.Messages, 0, NotPlacedYet(s, now))
	}
}

// Extension returns the amendment that raises a time limit.
func Extension(limit scheduling.Span) Amendment {
	return Amendment{Change: wire.Change{Duration: Duration(limit)}, IsExtension: true}
}

// TakeRecorded gives the caller's own copy of a job, from a backup, what the record knows of its attempts and of the
// amendments of an unplaced one. Only a change alters the limit itself at a site.
func TakeRecorded(s, recorded *Session) {
	if DeferredOf(s) != nil {
		limit := s.Terms.MaxCost
		s.Terms, s.Sites = recorded.Terms, recorded.Sites
		if s.Terms.Change.MaxCost == 0 {
			s.Terms.MaxCost = limit
		}
		s.Plan.Resources, s.Plan.Duration = recorded.Plan.Resources, recorded.Plan.Duration
		s.Plan = s.Plan.StartingAt(s.Plan.Start)
	}
	counts := Spent{Requeues: recorded.Spent.Requeues, Enlarged: recorded.Spent.Enlarged, Retried: recorded.Spent.Retried}
	s.Spent, _ = s.Terms.Charge(counts, recorded.Spent.Costs, nil)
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
