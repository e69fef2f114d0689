// Package problem has the errors that clients of a node may see: what is wrong, where, and
// what to do. Any other error is an internal one, for the log.
package problem

import (
	"errors"
	"fmt"
	"time"

	"starling/api/ivoa"
	"starling/node/store"
	"starling/node/verdict"
)

// Code says in one word what kind of problem it is; package api maps it to a
// status once.
type Code string

// The codes of problems.
const (
	CodeInvalid     Code = "invalid"     // what was sent makes no sense
	CodeNotFound    Code = "not-found"   // there is no such thing, or it isn't the caller's
	CodeForbidden   Code = "forbidden"   // the caller may see it, but not do this
	CodeConflict    Code = "conflict"    // not in the state that it is in
	CodeFunds       Code = "no-funds"    // a hard limit would be passed
	CodeQuota       Code = "quota"       // a quota of the site's policy would be passed
	CodeRefused     Code = "refused"     // a direct request was answered NO
	CodeLimit       Code = "limit"       // too much of something at once
	CodeTooLarge    Code = "too-large"   // more than is taken at all
	CodeGone        Code = "gone"        // it was there, and is no more
	CodeUnavailable Code = "unavailable" // not now; try again
	CodeUnreachable Code = "unreachable" // it is at a site that is lost, and may return
	CodePending     Code = "pending"     // a catalogue is still looking up the data; nothing was done, ask again
)

// Problem is an error that a client may see.
type Problem struct {
	// LeftOut is set if an array was asked for, and nothing is new.
	LeftOut *ivoa.LeftOut
	Code    Code
	Detail  string
	Field   string      // the path of the offending field, if there is one
	Remedy  ivoa.Remedy // zero if it names none

	Session    *ivoa.Session  // as it stands, where an update of it conflicts
	Offers     *ivoa.OfferSet // the NO, where a direct request is refused
	RetryAfter time.Duration  // when to try again; 0: not said
	// Verdict is what the problem means for an accepted job, if its code doesn't say that; see VerdictOf.
	Verdict verdict.Verdict
	// OfNode says that Detail begins with ThisNode. A user who has asked another node gets the node's name in its place.
	OfNode bool
}

// ThisNode is what a node calls itself.
const ThisNode = "this node"

// OfNode returns a problem whose detail says something of this node.
func OfNode(code Code, format string, values ...any) *Problem {
	p := New(code, ThisNode+" "+format, values...)
	p.OfNode = true
	return p
}

// Error implements error.
func (p *Problem) Error() string {
	if p.Field != "" {
		return fmt.Sprintf("%s: %s: %s", p.Code, p.Field, p.Detail)
	}
	return fmt.Sprintf("%s: %s", p.Code, p.Detail)
}

// New returns a problem with a formatted detail.
func New(code Code, format string, values ...any) *Problem {
	return &Problem{Code: code, Detail: fmt.Sprintf(format, values...)}
}

// Advise appends advice to the detail, and names it as the remedy. Its arguments are those of ivoa.NewRemedy.
func (p *Problem) Advise(kind, advice string, pairs ...string) *Problem {
	p.Remedy = ivoa.NewRemedy(kind, advice, pairs...)
	p.Detail += p.Remedy.Advice
	return p
}

// Missing says that there is no such thing, or that it isn't the caller's: which of the
// two is nobody's business.
func Missing(what string, id fmt.Stringer) *Problem {
	if what == "session" { // as the audit trail calls it
		what = "job"
	}
	return New(CodeNotFound, "there is no %s %s here, or it isn't yours", what, id)
}

// Unavailable wraps why nothing can be written.
func Unavailable(err error) *Problem {
	return &Problem{
		Code:       CodeUnavailable,
		OfNode:     true,
		Detail:     fmt.Sprintf(ThisNode+" can't accept anything at the moment: %v. Accepted jobs are safe. Try again, or tell the site's operator to check the disk of the data directory", err),
		RetryAfter: 5 * time.Second,
	}
}

// GroupsUnknown refuses to admit a job while its user's groups can't be read.
func GroupsUnknown() *Problem {
	return &Problem{
		Code:       CodeUnavailable,
		Detail:     "this site needs your groups, but your issuer's UserInfo endpoint doesn't answer. Try again later; accepted jobs go on",
		RetryAfter: 30 * time.Second,
	}
}

// OfStore makes a problem of why the session store takes no writes; other errors stay as
// they are.
func OfStore(err error) error {
	if errors.Is(err, store.ErrUnavailable) {
		return Unavailable(err)
	}
	return err
}

// Reason is what a client may be told of an error: a problem's detail, and "" of an internal one.
func Reason(err error) string {
	var told *Problem
	if errors.As(err, &told) {
		return told.Detail
	}
	return ""
}

// Is reports whether an error is a problem with a code.
func Is(err error, code Code) bool {
	var p *Problem
	return errors.As(err, &p) && p.Code == code
}
