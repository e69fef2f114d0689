package store

import (
	"cmp"

	"starling/api/ivoa"
	"starling/api/wire"
	"starling/scheduling"
)

// An Amendment is a change of a job's terms.
type Amendment struct {
	Change wire.Change
	// IsExtension says that only the time limit rises. A rerun keeps a change, but no extension.
	IsExtension bool
	News        string // of a change
}

// Amend gives the caller's own copy of a job, or of an array, new terms. Its plan shows the least that it asks for.
func Amend(s *Session, a Amendment) {
	c, terms, machines := a.Change, &s.Terms, int64(max(1, s.Plan.Machines))
	terms.Number++
	if !a.IsExtension {
		terms.Change, terms.News = c.Over(terms.Change), a.News
	}
	if len(c.Sites) > 0 {
		s.Sites = c.Sites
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
}

// Extension returns the amendment that raises a time limit.
func Extension(limit scheduling.Span) Amendment {
	return Amendment{Change: wire.Change{Duration: Duration(limit)}, IsExtension: true}
}

// TakeRecorded gives the caller's own copy of a job, from a backup, what the record knows of its attempts and of the
// amendments of an unplaced one. The limit itself never changes at a site.
func TakeRecorded(s, recorded *Session) {
	if DeferredOf(s) != nil {
		limit := s.Terms.MaxCost
		s.Terms, s.Sites = recorded.Terms, recorded.Sites
		s.Terms.MaxCost = limit
		s.Plan.Resources, s.Plan.Duration = recorded.Plan.Resources, recorded.Plan.Duration
		s.Plan = s.Plan.StartingAt(s.Plan.Start)
	}
	counts := Spent{Requeues: recorded.Spent.Requeues, Enlarged: recorded.Spent.Enlarged}
	s.Spent, _ = s.Terms.Charge(counts, recorded.Spent.Costs, nil)
}
