package store

import (
	"starling/accounting"
	"starling/federation/identity"
	"starling/scheduling"
)

// Remote marks a session that a broker of another make runs. It books nothing here, and no
// executor gets it.
type Remote struct {
	Broker identity.NodeName `json:"broker"`
	ID     identity.UUID     `json:"id"` // the broker's UUID for it
	// Quote is what it costs if it runs for all of its time.
	Quote []accounting.Quantity `json:"quote,omitempty"`
	// Ended is until when it is charged, if that is before its end here.
	Ended scheduling.Instant `json:"ended,omitzero"`
	// SilentSince is the broker's last answer about it, while the broker gives no news. An end here meanwhile is charged until then.
	SilentSince scheduling.Instant `json:"silentSince,omitzero"`
	// Closed says that nothing is left to do at the broker: it has ended there, too.
	Closed bool `json:"closed,omitzero"`
}

// Reporter is how the history and the ledger name the broker, in place of an executor and a tariff.
func (r *Remote) Reporter() string { return accounting.BrokerPrefix + string(r.Broker) }

// Followed reports whether a session was accepted, and may be alive at a broker of another make.
func Followed(s *Session) bool { return s.Remote != nil && !s.Remote.Closed && Accepted(s) }
