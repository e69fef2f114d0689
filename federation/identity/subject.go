package identity

import "time"

// Subject is what an issuer says of somebody. What that means at this node its
// configuration decides, which makes a Caller of it: an operator of one site is
// nobody in particular at another, so that Subjects travel between nodes, and
// Callers never do.
type Subject struct {
	Issuer       string    // who says it: the issuer's URL, or a development issuer's name
	Name         string    // whom it says it of, unique at that issuer ("sub")
	FullName     string    // for people to read; it may be empty, and decides nothing
	Email        Email     // where notifications may be mailed; it may be empty
	Groups       []string  // groups and entitlements, as the token has them
	Capabilities []string  // the words of its scope
	Expires      time.Time // until when it says so
	// UnusableGroups says why the groups that UserInfo has named are left out. It is never stored or sent.
	UnusableGroups string
	// GroupsUnknown says that the site needs the groups, and UserInfo is unavailable. It is never stored or sent.
	GroupsUnknown bool
	// Run is that of a Caller.
	Run Run
	// Claims are what the token asks for by itself; only development issuers are
	// believed.
	Claims Claims
	// Verified says of a subject that travels that the node has more than a peer's word for its roles. It is never stored.
	Verified bool
	// Unproven says why not, where somebody waits for the answer.
	Unproven string
}

// Run is one attempt at the run of a workflow.
type Run struct{ Session, Attempt UUID }

// IsZero reports whether there is none.
func (r Run) IsZero() bool { return r == Run{} }

// Claims are roles and a proposal that somebody claims to have.
type Claims struct {
	Roles    []Role
	Proposal string
}
