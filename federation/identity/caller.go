package identity

import (
	"context"
	"slices"
)

// Role is what a caller may do beyond reading and changing its own things.
type Role string

// The roles. A token carries them, configuration maps groups to them.
const (
	RoleUser     Role = "user"     // asks, accepts, reads its own sessions
	RoleExecutor Role = "executor" // pulls work and reports on it
	RoleOperator Role = "operator" // sees and cancels everything of the site
	RoleAuditor  Role = "auditor"  // reads everything, changes nothing
	// RoleAccountant allocates, corrects and refunds, and reads everything.
	RoleAccountant Role = "accountant"
	// RoleBuiltIn marks an executor that runs inside the node and shares the
	// pool of the node's own capacity. No token carries it.
	RoleBuiltIn Role = "built-in"
)

// Caller is on whose behalf something is done. Handlers make one from the
// request's token; every call into the broker takes one, and the broker checks
// ownership against it before it reads or writes anything (promise 8).
type Caller struct {
	User     string   // subject, unique in the federation
	Groups   []string // as the issuer says
	Roles    []Role
	Proposal string // the proposal that pays; empty: the user's personal account
	// Proposals are those that the caller may choose to pay, Proposal among them.
	Proposals []string
	// Managed are the proposals that she manages. Like a role other than user, that rests on a peer's word only if the site allows it.
	Managed []string
	// Outsider says that she charges Proposal as an operator, and is no member of it.
	Outsider bool
	// Namespace begins the names of the caller and of all proposals that she may charge, if only this site's own key
	// vouches for her. It is empty for everybody else.
	Namespace string
	// Subject is what the caller was made of, for a node that asks another one on
	// the caller's behalf; zero for callers of the node's own.
	Subject Subject
	// Run is that of the engine which asks on behalf of its user: it may see, make and end
	// nothing but the steps of that run. Zero for everybody else.
	Run Run
	// Token is what the caller has shown, to be exchanged for others; zero where
	// another node asks on the caller's behalf.
	Token Secret
	// Loan stands in for Token where the node asks for a run of the user's array; nil otherwise.
	Loan Loan
	// PeerToken stands in for Token where the node asks a peer for work that the user has left with it, and signs no
	// assertions; nil otherwise. It returns an access token for that peer alone.
	PeerToken func(context.Context, NodeName) (Secret, error) `json:"-"`
	// Withheld tells her of a role that she lacks only because a peer asks for her without proof; "": none.
	Withheld string
	// WithheldOnly are the proposals that she would manage, if that is all that is withheld.
	WithheldOnly []string
	// Reason is why she cancels or holds a job, for its owner to read.
	Reason string
	// Via are the nodes that the request has come through, the first one first.
	Via []NodeName
	// Trace is that of the request, for those who look into it later, and Span the part
	// of it that this node records; "" where it records none.
	Trace Trace
	Span  Span
}

// Loan is tokens that a user has left with a node, for sessions that are accepted in her absence.
type Loan interface {
	// Holder is the session with which they are kept.
	Holder() UUID
	// Covers reports whether one of them is for a server, and has a scope.
	Covers(server string, writes bool, scope []string) bool
	// ForService returns the one that a service wants to see; zero: there is none.
	ForService(service string) Secret
}

// Has reports whether the caller has the role.
func (c Caller) Has(role Role) bool { return slices.Contains(c.Roles, role) }

// MayRead reports whether the caller may see what the user owns.
func (c Caller) MayRead(owner string) bool {
	return c.User != "" && c.User == owner || c.SeesAll()
}

// MayChange reports whether the caller may change what the user owns.
func (c Caller) MayChange(owner string) bool {
	return c.User != "" && c.User == owner || c.Has(RoleOperator)
}

// SeesAll reports whether lists show the caller everybody's things.
func (c Caller) SeesAll() bool {
	return c.Has(RoleOperator) || c.Has(RoleAuditor) || c.Has(RoleAccountant)
}

// Confine makes the caller the engine of a run, which has nothing of its user's other roles.
func (c *Caller) Confine(run Run) {
	if c.Run, c.Subject.Run = run, run; !run.IsZero() && c.Has(RoleUser) {
		c.Demote()
	}
}

// Demote leaves the caller only the role user.
func (c *Caller) Demote() {
	c.Roles = []Role{RoleUser}
	c.Managed = nil
}

// Manages reports whether the caller is a manager of a proposal.
func (c Caller) Manages(proposal string) bool { return slices.Contains(c.Managed, proposal) }

// ReadsShared reports whether the caller reads the jobs that are shared with a proposal.
func (c Caller) ReadsShared(proposal string) bool { return c.IsMember(proposal) || c.Manages(proposal) }

// Charge has a proposal pay for the caller. Whether she may charge it has been checked.
func (c *Caller) Charge(proposal string) {
	if proposal != c.Proposal {
		c.Proposal, c.Outsider = proposal, proposal != "" && !slices.Contains(c.Proposals, proposal)
	}
}

// IsMember reports whether the caller belongs to a proposal.
func (c Caller) IsMember(proposal string) bool {
	return c.User != "" && proposal != "" && (proposal == c.Proposal && !c.Outsider || slices.Contains(c.Proposals, proposal))
}
