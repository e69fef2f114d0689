package store

import (
	"errors"
	"slices"

	"starling/accounting"
)

// Check returns an error if the fields of a session contradict each other. They may within a transaction, but not at its end.
func (s *Session) Check() error {
	beyondLimit := func(spent accounting.Quantity) bool {
		return spent.Amount > amountOf(s.Terms.MaxCost, spent.Name)+amountOf(s.Terms.Extra, spent.Name)
	}
	switch {
	case s.Array != nil && s.Deferred != nil, s.Remote != nil && DeferredOf(s) != nil:
		return errors.New("it is more than one of array, deferred and remote")
	case s.HeldByOperator && !s.Held:
		return errors.New("only an operator can release it, but it isn't held")
	case s.HeldByManager && !s.HeldByOperator:
		return errors.New("a manager has held it, but its owner can release it")
	case s.Tries < 0:
		return errors.New("its number of tries is negative")
	case s.In(Executing) && s.Times.Unpaid:
		return errors.New("it runs without a hold")
	case s.In(Executing) && s.Obstacle != nil:
		return errors.New("it runs despite an obstacle")
	case !s.lacksTerms && slices.ContainsFunc(s.Spent.Costs, beyondLimit):
		return errors.New("it has spent more than its cost limit")
	}
	return nil
}

// CheckGrowth returns an error if a change has lowered what only grows. was is nil for a new session.
func CheckGrowth(was, is *Session) error {
	if was == nil {
		return nil
	}
	hasFallen := func(before accounting.Quantity) bool {
		after := find(is.Spent.Costs, before.Name)
		return after.Amount < before.Amount && (after.Name == "" || after.Unit == before.Unit)
	}
	switch {
	case is.Fence < was.Fence:
		return errors.New("its fence has fallen")
	case is.Times.Done.Count != was.Times.Done.Count: // each execution has a sum of its own
	case is.Spent.Requeues < was.Spent.Requeues, is.Spent.Enlarged < was.Spent.Enlarged, is.Spent.Retried < was.Spent.Retried,
		slices.ContainsFunc(was.Spent.Costs, hasFallen):
		return errors.New("the sum of its attempts has fallen")
	}
	return nil
}
