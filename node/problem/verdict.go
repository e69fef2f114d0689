package problem

import (
	"cmp"
	"errors"
	"slices"

	"starling/node/verdict"
)

// passing is the error of an issuer of tokens for data, which may only be away.
type passing interface {
	error
	Passing() bool
}

// VerdictOf returns what an error of placing means for an accepted job. Without an error it is placed.
func VerdictOf(err error) verdict.Verdict {
	if err == nil {
		return verdict.Verdict{}
	}
	if v, is := errors.AsType[verdict.Verdict](err); is {
		return v
	}
	if issuer, is := errors.AsType[passing](err); is && issuer.Passing() {
		return verdict.Because(verdict.InputDown, err.Error())
	}
	p, is := errors.AsType[*Problem](err)
	if !is {
		return verdict.Because(verdict.Unfit, err.Error())
	}
	if !p.Verdict.IsPlaced() {
		return p.Verdict
	}
	cause := verdict.Unfit
	switch p.Code {
	case CodeUnavailable, CodeUnreachable:
		cause = verdict.SiteDown
	case CodePending:
		cause = verdict.Pending
	}
	return verdict.Because(cause, cmp.Or(p.Detail, p.Error()))
}

// Obstructed returns a problem with a verdict.
func Obstructed(code Code, v verdict.Verdict) *Problem {
	return &Problem{Code: code, Detail: v.Reason, Verdict: v}
}

// OfInputs gives its verdict to an error from finding the inputs of an accepted job. Other errors stay as they are.
func OfInputs(err error) error {
	p, is := errors.AsType[*Problem](err)
	if !is || !p.Verdict.IsPlaced() {
		return err
	}
	judged := *p
	switch {
	case slices.Contains([]Code{CodeNotFound, CodeInvalid, CodeConflict, CodeTooLarge}, p.Code):
		judged.Verdict = verdict.Because(verdict.Invalid, p.Detail)
	case p.Code == CodeUnavailable || p.Code == CodeUnreachable:
		judged.Verdict = verdict.Because(verdict.InputDown, p.Detail)
	}
	return &judged
}
