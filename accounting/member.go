package accounting

import (
	"net/url"
	"slices"
	"strings"
)

// A member is a user within a proposal. Her limit is one more budget on her jobs' Path. She pays nothing, and so has no accounts.

// MembersSince is the version of the commands that know members, and allocations that state a total.
const MembersSince = 9

// Member returns the owner "member:PROPOSAL/USER". A slash in the proposal's id is escaped, as in a URL.
func Member(proposal, user OwnerID) Owner {
	escaped := strings.NewReplacer("%", "%25", "/", "%2F").Replace(string(proposal))
	return Owner{KindMember, OwnerID(escaped) + "/" + user}
}

// SplitMember undoes Member.
func (o Owner) SplitMember() (proposal, user OwnerID, isMember bool) {
	if o.Kind != KindMember {
		return "", "", false
	}
	escaped, rest, _ := strings.Cut(string(o.ID), "/")
	plain, err := url.PathUnescape(escaped)
	proposal, user = OwnerID(plain), OwnerID(rest)
	return proposal, user, err == nil && proposal != "" && user != "" && Member(proposal, user) == o
}

// Allocation returns the proposal's budget within which a member's lies. Any other budget is its own.
func (id BudgetID) Allocation() BudgetID {
	if proposal, _, isMember := id.Owner.SplitMember(); isMember {
		id.Owner = Proposal(proposal)
	}
	return id
}

// versionFor is the version that a command needs for naming some owners.
func versionFor(owners ...Owner) int {
	if slices.ContainsFunc(owners, func(o Owner) bool { return o.Kind == KindMember }) {
		return MembersSince
	}
	return 1
}

func (o Owners) needs() int {
	if o.CountsMember {
		return MembersSince
	}
	return 1
}

func versionForDraws(draws []Draw) int {
	version := 1
	for _, d := range draws {
		version = max(version, versionFor(d.Owner))
	}
	return version
}

func (c PlaceHold) needs() int       { return max(c.Owners.needs(), versionForDraws(c.Draws)) }
func (c GrantAllowance) needs() int  { return versionFor(c.Owner) }
func (c ReturnAllowance) needs() int { return versionFor(c.Owner) }

func (c PlaceHold) without(version int) Command {
	c.Owners = c.Owners.within(version)
	return c
}

func (o Owners) within(version int) Owners {
	o.CountsMember = o.CountsMember && version >= MembersSince
	return o
}
