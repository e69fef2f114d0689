// Package refusals tells why the sites have refused a run or a deferred job, and whether waiting can help.
package refusals

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"starling/api/ivoa"
	"starling/node/broker/offers"
	"starling/node/problem"
	"starling/node/store"
	"starling/scheduling"
)

// The bounds of the pause between two tries.
const (
	MinPause = scheduling.Second
	MaxPause = scheduling.Minute
)

// unusable is the error of a run whose inputs can't be had, however long it waits.
type unusable struct{ error }

// TooEarly marks the error of a job that inherits the directory of one that hasn't ended. It waits however long that takes.
func TooEarly(err error) error { return tooEarly{err} }

type tooEarly struct{ error }

func (e tooEarly) Unwrap() error { return e.error }

// IsTooEarly reports whether an error was marked by TooEarly.
func IsTooEarly(err error) bool {
	_, is := errors.AsType[tooEarly](err)
	return is
}

// refusal is this site's error for a deferred job, and why no other site takes it.
type refusal struct{ here, elsewhere error }

// Everywhere joins the two. It is nil if this site has taken the job.
func Everywhere(here, elsewhere error) error {
	if here == nil {
		return nil
	}
	return refusal{here, elsewhere}
}

func (r refusal) Unwrap() []error { return []error{r.here, r.elsewhere} }

func (r refusal) Error() string {
	if here := Reason(r.here); !strings.Contains(r.elsewhere.Error(), here) {
		return r.elsewhere.Error() + "; " + here
	}
	return r.elsewhere.Error()
}

// IsFinal reports whether an error about inputs will stay as it is.
func IsFinal(err error) bool {
	final := []problem.Code{problem.CodeNotFound, problem.CodeInvalid, problem.CodeConflict, problem.CodeTooLarge}
	return slices.ContainsFunc(final, func(code problem.Code) bool { return problem.Is(err, code) })
}

// IsOutage reports whether a job is refused only because a site doesn't answer.
func IsOutage(err error) bool {
	return LacksMajority(err) || problem.Is(err, problem.CodeUnavailable) || problem.Is(err, problem.CodeUnreachable)
}

// LacksMajority reports whether a job can't move, or can't be paid for, until the federation's record is reachable.
func LacksMajority(err error) bool {
	refused, is := errors.AsType[*problem.Problem](err)
	return errors.Is(err, ErrNoMajority) || is && refused.Code == problem.CodeFunds && refused.RetryAfter > 0
}

// OutagePause bounds the pause of a job that waits for other sites, since nothing tells it of their return.
const OutagePause = 15 * scheduling.Second

// PauseAfter is how long to wait before the next try, when tries have been refused for some time.
func PauseAfter(why error, refused scheduling.Span) scheduling.Span {
	if IsOutage(why) {
		refused = min(refused, OutagePause)
	}
	return min(max(refused, MinPause), MaxPause)
}

// UnusableIfFinal marks a final error about inputs, so that WhyNever knows it.
func UnusableIfFinal(err error) error {
	if IsFinal(err) {
		return unusable{err}
	}
	return err
}

// WhyNever says why a run can never start: an input doesn't exist, clashes with another, or needs a token that the
// array doesn't have. It is "" if the run was refused for another reason, or not at all.
func WhyNever(array *store.Session, err error) string {
	if final, is := errors.AsType[unusable](err); is {
		return problem.Reason(final.error)
	}
	for _, m := range Objections(err) {
		switch {
		case offers.SaysAbsent(m) && m.Values["data"] != "" && m.Values["catalogue"] == "":
			return "data " + m.Values["data"] + ": " + m.Values["reason"]
		case offers.SaysAbsent(m), offers.SaysRefused(m), m.Kind == ivoa.MessageDuplicateResource:
			return m.Text
		case m.Kind == offers.MessageToken && !array.TokensOf.IsZero(): // one without tokens relies on sites that need none
			return m.Text
		}
	}
	return ""
}

// Reason says why there is no run: of a NO, the first reason.
func Reason(err error) string {
	if both, is := errors.AsType[refusal](err); is {
		return both.Error()
	}
	if objections := Objections(err); len(objections) > 0 {
		return objections[0].Text
	}
	return cmp.Or(problem.Reason(err), err.Error())
}

// Objections returns the reasons of a NO; none for any other error.
func Objections(err error) []ivoa.Message {
	refused, is := errors.AsType[*problem.Problem](err)
	if !is || refused.Offers == nil || refused.Offers.Meta == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(refused.Offers.Meta.Messages), func(m ivoa.Message) bool { return m.Level != ivoa.LevelError })
}

// ErrNoMajority is the error for a job that this site refuses, and that can't move at present.
var ErrNoMajority = errors.New("it can't move to another site until a majority of the sites can be reached")
