package policy

import (
	"slices"
	"strings"

	"starling/federation/identity"
)

// Admits reports whether a caller is one of those whom a site serves.
func (s Serves) Admits(c identity.Caller) bool {
	if len(s.Issuers) > 0 && !slices.Contains(s.Issuers, c.Subject.Issuer) {
		return false
	}
	if len(s.Users)+len(s.Groups)+len(s.Proposals) == 0 {
		return true
	}
	// Callers' groups have lost the leading slash that some issuers write.
	isMember := func(group string) bool { return slices.Contains(c.Groups, strings.TrimPrefix(group, "/")) }
	return slices.Contains(s.Users, c.User) ||
		slices.ContainsFunc(s.Groups, isMember) ||
		c.Proposal != "" && slices.Contains(s.Proposals, c.Proposal)
}

// judge says why a caller isn't served, nil where it is.
func (s Serves) judge(c identity.Caller) *Message {
	if s.Admits(c) {
		return nil
	}
	proposal := c.Proposal
	if proposal == "" {
		proposal = "none"
	}
	return &Message{"this site doesn't serve {user} (proposal: {proposal})", []string{"user", clean(c.User), "proposal", clean(proposal)}}
}

// Serves reports whether the site serves a caller, for herself or for any of her proposals.
func (p *Policy) Serves(c identity.Caller) bool {
	return p.serves.Admits(c) || slices.ContainsFunc(c.Proposals, func(proposal string) bool {
		c.Proposal = proposal
		return p.serves.Admits(c)
	})
}

// Restricts reports whether anybody is not served.
func (s Serves) Restricts() bool {
	return len(s.Issuers)+len(s.Users)+len(s.Groups)+len(s.Proposals) > 0
}
