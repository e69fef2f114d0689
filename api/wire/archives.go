package wire

import (
	"starling/accounting"
)

// Archive is a closing as one node sees it.
type Archive struct {
	accounting.Closing
	// Awaited are the sites that must still sign, and Witness says that one more of any site is needed.
	Awaited []accounting.NodeName `json:"awaited,omitempty"`
	Witness bool                  `json:"witness,omitzero"`
	// Directory is where this node has the archive, if it has signed it.
	Directory string `json:"directory,omitempty"`
	// Writing says that this node is at work on it, and Written how many attempts it has so far.
	Writing bool  `json:"writing,omitzero"`
	Written int64 `json:"written,omitzero"`
	// Error is why this node's last try to write and sign it failed.
	Error string `json:"error,omitempty"`
	// Duplicate says that the order found nothing to do.
	Duplicate bool `json:"duplicate,omitzero"`
}

// ClosePeriod asks a node to archive a period and to sign that.
type ClosePeriod struct {
	Period accounting.Period `json:"period"`
	// Early allows a period that hasn't ended.
	Early bool `json:"early,omitzero"`
}
