package wire

import (
	"time"

	"starling/api/despatch"
)

// Executor is what is told of a registered executor.
type Executor struct {
	UUID     string            `json:"uuid"`
	Name     string            `json:"name"`
	Kinds    []string          `json:"kinds"`
	Capacity despatch.Capacity `json:"capacity"`
	// Machines are the sizes of its machines, one of which has to hold a session. None: one session
	// can have all of the capacity.
	Machines []despatch.Capacity `json:"machines,omitempty"`
	Windows  []despatch.Window   `json:"windows,omitempty"`
	// Attributes are what it says of its machines.
	Attributes map[string][]string `json:"attributes,omitempty"`
	// Shared says that others use its machines too, so that starts there are expected.
	Shared    bool      `json:"shared,omitempty"`
	Simulated bool      `json:"simulated,omitempty"`
	Alive     bool      `json:"alive"`
	SignedOff bool      `json:"signedOff,omitempty"` // it takes no more work
	LastSeen  time.Time `json:"lastSeen"`
	Running   int       `json:"running"`
	// Sick says why it gets only trial jobs; "": it is healthy.
	Sick string `json:"sick,omitempty"`
	// Closures are when it takes no new work, by an operator's order.
	Closures []Closure `json:"closures,omitempty"`
}
