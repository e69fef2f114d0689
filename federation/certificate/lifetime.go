package certificate

import "time"

// The lifetimes of new and renewed certificates. They can be long, since `starling nodes revoke` ends one at once.
const (
	NodeLifetime      = 5 * 365 * 24 * time.Hour
	AuthorityLifetime = 2 * NodeLifetime
)

// DefaultLifetime is that of a node's certificate that is issued now. None outlasts its CA.
func (a *Authority) DefaultLifetime(now time.Time) time.Duration {
	return min(NodeLifetime, a.Expires().Sub(now))
}
