package store

import (
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/scheduling"
)

// Part says of which session another one is part, and names the part in it: a run of an
// array by its index. The whole may be another node's.
type Part struct {
	Of   identity.UUID `json:"of,omitzero"`
	Name string        `json:"name,omitzero"`
	// During is the attempt at the whole which this is a step of, and doesn't outlive;
	// zero: it goes on by itself.
	During identity.UUID `json:"during,omitzero"`
}

// Array is what a session has whose runs are sessions of their own. It is never despatched
// itself, and books nothing.
type Array struct {
	Deferred
	Indices string `json:"indices,omitzero"` // of the runs that it makes itself
	// Unlisted says that its files are found when After is empty. Until then it counts as one run.
	Unlisted bool `json:"unlisted,omitzero"`
	// ItemList is the location of its Items, if they are too many for its stored request.
	ItemList ivoa.Location `json:"itemList,omitzero"`
	// AfterEach are the arrays that it follows run by run.
	AfterEach []identity.UUID `json:"afterEach,omitempty"`
	// Earlier are the arrays whose completed runs count as this one's, and Kept is how many those are.
	Earlier  []identity.UUID `json:"earlier,omitempty"`
	Kept     int             `json:"kept,omitzero"`
	Replaced []string        `json:"replaced,omitempty"` // as in ivoa.Array

	Total int `json:"total"`
	// The runs from position Made on are pending, and so are those in Gaps.
	Made int    `json:"made,omitzero"`
	Gaps Ranges `json:"gaps,omitempty"`
	// Held are the pending runs that were held one by one. HeldByOperator are among them.
	Held           Ranges `json:"held,omitempty"`
	HeldByOperator Ranges `json:"heldByOperator,omitempty"`
	// GivenUp are the runs that failed without a session, up to MaxRanges.
	GivenUp Ranges `json:"givenUp,omitempty"`

	// A run is active from its acceptance to its end. RunRows counts those that have rows of their own, so that the
	// array's row doesn't grow with its width. Running has the others, where releases before feature.PendingRuns look for them.
	RunRows int   `json:"runRows,omitzero"`
	Running []Run `json:"running,omitempty"`

	Completed int `json:"completed,omitzero"`
	Failed    int `json:"failed,omitzero"`
	// Cancelled are among Failed, and don't count towards MaxFailures.
	Cancelled   int `json:"cancelled,omitzero"`
	MaxFailures int `json:"maxFailures,omitzero"`
}

// Active counts the active runs.
func (a *Array) Active() int { return a.RunRows + len(a.Running) }

// TooManyFailed reports whether MaxFailures is reached.
func (a *Array) TooManyFailed() bool {
	return a.MaxFailures > 0 && a.Failed-a.Cancelled >= a.MaxFailures
}

// Run is a run of an array that was accepted and hasn't ended.
type Run struct {
	ID   identity.UUID      `json:"id"`
	Name string             `json:"name,omitzero"`
	Made scheduling.Instant `json:"made"`
	// Start is when it is to begin, where another node has it.
	Start scheduling.Instant `json:"start,omitzero"`
	// Queued says that its start there was only estimated, and that it hasn't been seen to begin.
	Queued bool `json:"queued,omitzero"`
	// Retries says that it is queued there again, after an attempt.
	Retries bool `json:"retries,omitzero"`
}

// Progress is how far a run at another site has got. The zero value is unknown.
type Progress int

// The kinds of progress.
const (
	NotBegun Progress = iota + 1
	Begun
	BetweenAttempts
)

// Progress returns what the array knows of a run at another site.
func (r Run) Progress(now scheduling.Instant) Progress {
	switch {
	case r.Retries:
		return BetweenAttempts
	case r.Waits(now):
		return NotBegun
	}
	return Begun
}

// Waits reports whether a run at another site is yet to start.
func (r Run) Waits(now scheduling.Instant) bool { return r.Queued || r.Start > now }

// Subject is somebody on whose behalf something is done later: what her issuer said of her,
// and what this node made of it, without any token. It doesn't end with her token, but with the work for which it is kept
// (promise 21).
type Subject struct {
	User     string   `json:"user"`
	Groups   []string `json:"groups,omitempty"`
	Proposal string   `json:"proposal,omitzero"`
	Outsider bool     `json:"outsider,omitzero"`

	Issuer       string          `json:"issuer,omitzero"`
	Name         string          `json:"name,omitzero"`
	Entitlements []string        `json:"entitlements,omitempty"`
	Capabilities []string        `json:"capabilities,omitempty"`
	Roles        []identity.Role `json:"roles,omitempty"` // that she claims
	Claims       string          `json:"claims,omitzero"` // to be of this proposal
}

// SubjectOf is what is kept of a caller.
func SubjectOf(c identity.Caller) Subject {
	return Subject{
		User: c.User, Groups: c.Groups, Proposal: c.Proposal, Outsider: c.Outsider, Issuer: c.Subject.Issuer, Name: c.Subject.Name,
		Entitlements: c.Subject.Groups, Capabilities: c.Subject.Capabilities, Roles: c.Subject.Claims.Roles, Claims: c.Subject.Claims.Proposal,
	}
}

// Caller is the subject as a user who asks.
func (s Subject) Caller() identity.Caller {
	c := identity.Caller{User: s.User, Groups: s.Groups, Proposal: s.Proposal, Outsider: s.Outsider, Roles: []identity.Role{identity.RoleUser}}
	c.Subject = identity.Subject{
		Issuer: s.Issuer, Name: s.Name, Groups: s.Entitlements, Capabilities: s.Capabilities,
		Claims: identity.Claims{Roles: s.Roles, Proposal: s.Claims},
	}
	return c
}

// ArrayOf returns the array of which a session is a run, or zero.
func ArrayOf(s *Session) identity.UUID {
	if !s.Part.During.IsZero() { // it is a step of a workflow
		return identity.UUID{}
	}
	return s.Part.Of
}
