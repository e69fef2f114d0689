package scheduling

import (
	"cmp"
	"fmt"
	"strings"
)

// Priority says how a job competes with others. Nodes store it by these values.
type Priority string

// The priorities.
const (
	Low    Priority = "low"    // runs only on capacity that no other job can use, and may be preempted
	Normal Priority = ""       // the default
	Urgent Priority = "urgent" // goes first, and preempts
)

// ParsePriority reads a priority as users type it. The empty string is Normal.
func ParsePriority(text string) (Priority, error) {
	switch p := Priority(strings.ToLower(strings.TrimSpace(text))); p {
	case Low, Normal, Urgent:
		return p, nil
	case "normal":
		return Normal, nil
	}
	return Normal, fmt.Errorf("%.40q is not a priority: use low, normal or urgent", text)
}

// String returns the name that users type.
func (p Priority) String() string { return cmp.Or(string(p), "normal") }

// tier is a part of the queue. All jobs of a tier go before those of the next; within a tier, fair share decides.
type tier int

const (
	urgentTier tier = iota
	frontTier       // moved there by an operator
	normalTier
	lowTier
	tiers
)

func (j *Job) tier() tier {
	switch {
	case j.Priority == Urgent:
		return urgentTier
	case j.Front:
		return frontTier
	case j.Priority == Low:
		return lowTier
	}
	return normalTier
}
