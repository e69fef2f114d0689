package config

import (
	"fmt"
	"strings"
	"time"

	"starling/accounting"
)

// Scheduling is how the site is shared between owners whose jobs wait.
type Scheduling struct {
	// After this time, past usage counts half.
	HalfLife time.Duration `key:"halfLife" min:"1s" max:"8760h"`
	// Owners that get more or less than others beside them, who have a weight of 1:
	// [{owner: "proposal:P-7", weight: 3}].
	Shares []OwnerShare `key:"shares"`
	// Jobs with --priority urgent.
	Urgent Urgent `key:"urgent"`
	// Cores that are kept for short and interactive jobs.
	Short Short `key:"short"`
}

// OwnerShare is the weight of one owner.
type OwnerShare struct {
	// KIND:ID, where the kind is tag, programme, proposal or user.
	Owner string `key:"owner"`
	// Its weight among the owners with the same parent.
	Weight float64 `key:"weight" min:"0.001" max:"1000000"`
}

// Urgent says who may send urgent jobs, and what those may stop.
type Urgent struct {
	// The groups whose members may send them. Operators always may.
	Groups []string `key:"groups" example:"[transients]"`
	// Lets them stop normal jobs that had no reservation. They can always stop low ones.
	PreemptNormal bool `key:"preemptNormal"`
}

// Short keeps cores free of long jobs.
type Short struct {
	// How many cores of the site long jobs leave alone.
	Cores int64 `key:"cores" min:"0" max:"1000000"`
	// The longest time that a short job books.
	Within time.Duration `key:"within" min:"1s" max:"8760h"`
}

func (k checker) scheduling(s Scheduling) {
	seen := map[string]bool{}
	for i, share := range s.Shares {
		key := fmt.Sprintf("scheduling.shares[%d].owner", i)
		var owner accounting.Owner
		err := owner.UnmarshalText([]byte(share.Owner))
		k.want(err == nil && owner.Kind != accounting.KindNode && owner.Kind != accounting.KindGroup, key,
			"%q is not an owner: write proposal:ID, programme:ID, tag:ID or user:ID", share.Owner)
		k.want(!seen[share.Owner], key, "%s has two shares; keep one", share.Owner)
		seen[share.Owner] = true
	}
	for i, group := range s.Urgent.Groups {
		k.want(strings.Trim(group, "/ ") != "", "scheduling.urgent.groups", "entry %d is empty", i+1)
	}
}
