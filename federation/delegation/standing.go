package delegation

import (
	"crypto"
	"crypto/sha256"
	"fmt"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"

	"starling/federation/identity"
)

// Who reads something reads more soon: a client that waits for a session, a page that shows many.
// To sign and check each of these requests takes longer than all else that a node does to pass
// them on. So an assertion for one that reads can be shown again, with others that do.

const (
	// mostStanding is how many of these a node keeps, of its own and of others'.
	mostStanding = 1024
	// leastLeft is for how long an assertion must still hold that is shown again.
	leastLeft = lifetime / 2
)

// standing is an assertion of this node's that can be shown again.
type standing struct {
	assertion string
	by        crypto.PublicKey // a connection that was made with another key doesn't prove it
	until     time.Time
}

// checked is an assertion of another node's whose signature was good.
type checked struct {
	*claims
	by crypto.PublicKey
}

type digested = [sha256.Size]byte

func newStanding[T any]() *lru.Cache[digested, T] {
	cache, _ := lru.New[digested, T](mostStanding) // whose only error is a size below 1
	return cache
}

// audience tells apart for whom a node asks whom, by way of which others.
func audience(e Errand, federation string, to identity.NodeName) digested {
	s := e.Subject
	return sha256.Sum256(fmt.Appendf(nil, "%q %q %q %q %q %q %q %d %q %q %x %x %t", to, federation, e.Via,
		s.Issuer, s.Name, s.Groups, s.Capabilities, s.Expires.Unix(), s.Claims.Roles, s.Claims.Proposal, s.Run.Session, s.Run.Attempt, s.Verified))
}

// sameKey reports whether two public keys are one.
func sameKey(a, b crypto.PublicKey) bool {
	comparable, ok := a.(interface{ Equal(crypto.PublicKey) bool })
	return ok && comparable.Equal(b)
}
