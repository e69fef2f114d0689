package accounting

import "math"

// StatesSince is the version of the commands that know a grant's state, required grants and investigators.
const StatesSince = 10

// A State says whether new jobs may spend a grant. Nodes enforce it, and the ledger doesn't: a job that holds money is
// paid for in any state.
type State string

// The states. A Budget that is open has none, and an order without one keeps it.
const (
	// Open is only in the order that resumes a grant.
	Open State = "open"
	// Stopped refuses every new job on the grant's path, and keeps its amount.
	Stopped State = "stopped"
	// Withdrawn is the total of 0 for a grant that is used. Its amount is what was charged, held and entrusted then.
	Withdrawn State = "withdrawn"
)

// PartUsed returns the part of a grant that is used. A grant of nothing has none, and neither has a withdrawn one.
func PartUsed(used, granted float64, state State) (part float64, has bool) {
	if granted <= 0 || state == Withdrawn {
		return 0, false
	}
	return used / granted, true
}

// PartUsed is the function of that name for a budget.
func (b Budget) PartUsed() (part float64, has bool) {
	return PartUsed(b.Charged.Float(), b.Allocated.Float(), b.State)
}

// GrantsAnything is false for a grant of nothing, and for a withdrawn one.
func (b Budget) GrantsAnything() bool { return !b.Allocated.IsZero() && b.State != Withdrawn }

// Rank orders grants by their PartUsed. Those without one are the lowest.
func Rank(part float64, has bool) float64 {
	if !has {
		return -1
	}
	return part
}

// Percent rounds a part. It is 100 or more only if all is used.
func Percent(part float64) int {
	percent := math.Round(100 * part)
	if part < 1 {
		percent = min(percent, 99)
	}
	return int(min(percent, math.MaxInt32))
}
