package store

import (
	"starling/federation/identity"
	"starling/scheduling"
)

// Mint makes the UUIDs of a node. They begin with the time, so records lie in the order of their making.
type Mint struct{ ids *identity.Mint }

// NewMint returns a mint whose UUIDs are all later than highWater.
func NewMint(node identity.NodeName, highWater scheduling.Instant) Mint {
	return Mint{identity.NewMint(node, int64(highWater))}
}

// New returns a UUID that is greater than all before it.
func (m Mint) New(now scheduling.Instant) identity.UUID { return m.ids.New(int64(now)) }

// HighWater is the time of the last UUID.
func (m Mint) HighWater() scheduling.Instant { return scheduling.Instant(m.ids.HighWater()) }

// MadeAt is when a UUID was made.
func MadeAt(id identity.UUID) scheduling.Instant { return scheduling.Instant(id.Milliseconds()) }

// FirstID is the least UUID that can be made at an instant.
func FirstID(at scheduling.Instant) identity.UUID { return identity.FirstUUID(int64(at)) }
