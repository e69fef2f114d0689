package store

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/accounting"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/verdict"
)

// runningJob has spent 6 of 5 EUR and an extension of 1.
func runningJob() *Session {
	money := func(value float64) []accounting.Quantity {
		return []accounting.Quantity{NewQuantity(accounting.Monetary, value, "EUR")}
	}
	s := &Session{Phase: ivoa.SessionRunning, Fence: 2, Attempt: Attempt{Ref: identity.UUID{1}}}
	s.Terms, s.Spent = Terms{MaxCost: money(5), Extra: money(1)}, Spent{Costs: money(6), Requeues: 1, Enlarged: 1}
	return s
}

func TestPromise29ContradictionsAreFound(t *testing.T) {
	assert.NoError(t, runningJob().Check())
	for _, c := range []struct {
		edit func(*Session)
		want string
	}{
		{func(s *Session) { s.Array, s.Deferred = new(Array), new(Deferred) }, "more than one"},
		{func(s *Session) { s.Array, s.Remote = new(Array), new(Remote) }, "more than one"},
		{func(s *Session) { s.Deferred, s.Remote = new(Deferred), new(Remote) }, "more than one"},
		{func(s *Session) { s.HeldByOperator = true }, "isn't held"},
		{func(s *Session) { s.Tries = -1 }, "negative"},
		{func(s *Session) { s.Times.Unpaid = true }, "without a hold"},
		{func(s *Session) { s.Obstacle = new(verdict.Obstacle) }, "obstacle"},
		{func(s *Session) { s.Terms.Extra = nil }, "cost limit"},
	} {
		s := runningJob()
		c.edit(s)
		assert.ErrorContains(t, s.Check(), c.want)
	}
}

func TestTheFenceAndTheSumOnlyGrow(t *testing.T) {
	assert.NoError(t, CheckGrowth(nil, runningJob()))
	for name, c := range map[string]struct {
		edit  func(*Session)
		falls bool
	}{
		"no change":        {func(*Session) {}, false},
		"fence":            {func(s *Session) { s.Fence-- }, true},
		"requeues":         {func(s *Session) { s.Spent.Requeues-- }, true},
		"retries":          {func(s *Session) { s.Spent.Enlarged-- }, true},
		"costs":            {func(s *Session) { s.Spent.Costs[0].Amount-- }, true},
		"all costs":        {func(s *Session) { s.Spent.Costs = nil }, true},
		"another currency": {func(s *Session) { s.Spent.Costs[0] = NewQuantity(accounting.Monetary, 5, "GBP") }, false},
		"next execution":   {func(s *Session) { s.Spent, s.Times.Done.Count = Spent{}, 1 }, false},
	} {
		s := runningJob()
		c.edit(s)
		assert.Equal(t, c.falls, CheckGrowth(runningJob(), s) != nil, name)
	}
}
