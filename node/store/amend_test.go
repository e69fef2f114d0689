package store

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/api/ivoa"
	"starling/api/wire"
	"starling/federation/identity"
	"starling/node/verdict"
	"starling/scheduling"
)

func TestAnAmendmentSetsTheTermsAndThePlan(t *testing.T) {
	hours := func(n scheduling.Span) scheduling.Span { return n * scheduling.Hour }
	memory := Amendment{Change: wire.Change{Memory: ivoa.Exactly(8)}, News: "changed"}
	for name, c := range map[string]struct {
		amendments []Amendment
		machines   int
		plan       string // cores, memory and hours
		terms      Terms
	}{
		"a size": {amendments: []Amendment{memory}, plan: "2 8 1", terms: Terms{Number: 1, Change: memory.Change, News: "changed", Size: scheduling.Resources{Cores: 2}}},
		"a range, on several machines": {
			amendments: []Amendment{{Change: wire.Change{Cores: &ivoa.Range{Max: new(int64(4))}}}}, machines: 3, plan: "3 4 1",
			terms: Terms{Number: 1, Change: wire.Change{Cores: &ivoa.Range{Max: new(int64(4))}}, Size: scheduling.Resources{Memory: 4}},
		},
		"an extension is no change": {
			amendments: []Amendment{memory, Extension(hours(2))}, plan: "2 8 2",
			terms: Terms{Number: 2, Change: memory.Change, News: "changed", Duration: hours(2), Extended: true, Size: scheduling.Resources{Cores: 2}},
		},
		"a change replaces an extension": {
			amendments: []Amendment{Extension(hours(2)), {Change: wire.Change{Duration: "PT3H"}, RanOutOf: "time"}}, plan: "2 4 3",
			terms: Terms{Number: 2, Change: wire.Change{Duration: "PT3H"}, RanOutOf: "time", Duration: hours(3), Size: scheduling.Resources{Cores: 2, Memory: 4}},
		},
	} {
		size := scheduling.Resources{Cores: 2, Memory: 4}
		s := &Session{Plan: Plan{Resources: size, Machines: c.machines, Duration: hours(1), Releasing: scheduling.Second}.StartingAt(1)}
		s.Terms.Size = size
		for _, a := range c.amendments {
			Amend(s, a, 1)
		}
		assert.Equal(t, c.terms, s.Terms, name)
		assert.Equal(t, c.plan, fmt.Sprint(s.Plan.Cores, s.Plan.Memory, int64(s.Plan.Duration/scheduling.Hour)), name)
		assert.Equal(t, s.Plan.StartingAt(1), s.Plan, name)
	}
}

func TestAChangeOfAnUnplacedJobForgetsWhatSitesHaveSaid(t *testing.T) {
	was := &Session{Deferred: &Deferred{Bid: identity.UUID{1}}}
	Obstruct(was, verdict.Obstacle{Verdict: verdict.Because(verdict.Funds, "too dear")}, "", 1)
	s := *was
	Amend(&s, Amendment{Change: wire.Change{Duration: "PT1M"}, News: "changed"}, 2)
	assert.Nil(t, s.Obstacle)
	assert.Zero(t, s.Deferred.Bid)
	assert.NotZero(t, was.Deferred.Bid, "the earlier version stays as it was")
	assert.Equal(t, NotPlacedYet(&s, 2), s.Messages[0])
}
