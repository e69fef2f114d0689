package store

import (
	"strconv"

	"starling/api/ivoa"
)

// A run is pending until its array submits it. Until then it is only a position in the array's indices, counted from 0.

// Pending returns the positions of the pending runs.
func (a *Array) Pending() Ranges { return a.Gaps.Set(a.Made, a.Total, true) }

// Ready returns the pending runs that aren't held.
func (a *Array) Ready() Ranges { return a.Pending().Without(a.Held) }

// Submit notes that a run is no longer pending, since it has got a session.
func (a *Array) Submit(position int) { a.take(position, position+1) }

// GiveUp counts pending runs as failed.
func (a *Array) GiveUp(runs Ranges) {
	for from, to := range runs.All {
		a.take(from, to)
		if all := a.GivenUp.Set(from, to, true); !all.Full() {
			a.GivenUp = all
		}
	}
	a.Failed += runs.Count()
}

func (a *Array) take(from, to int) {
	a.Gaps = a.Gaps.Set(a.Made, from, true).Set(from, to, false)
	a.Held, a.HeldByOperator = a.Held.Set(from, to, false), a.HeldByOperator.Set(from, to, false)
	a.Made = max(a.Made, to)
}

// PositionOf returns the position of the run of a name among indices, or -1. An array without indices has one run, named "".
func PositionOf(indices ivoa.Indices, name string) int {
	if indices.Count == 0 && name == "" {
		return 0
	}
	index, err := strconv.Atoi(name)
	if err != nil || strconv.Itoa(index) != name {
		return -1
	}
	return indices.Position(index)
}
