package arrays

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

// Why a run is refused, and whether waiting can help.

// unusable is the error of a run whose inputs can't be had, however long it waits.
type unusable struct{ error }

// tooEarly is the error of a job that inherits the directory of one that hasn't ended. It waits however long that takes.
type tooEarly struct{ error }

func (e tooEarly) Unwrap() error { return e.error }

func isTooEarly(err error) bool {
	_, is := errors.AsType[tooEarly](err)
	return is
}

// refusal is this site's error for a deferred job, and why no other site takes it.
type refusal struct{ here, elsewhere error }

// RefusedEverywhere joins the two for a Placer. It is nil if this site has taken the job.
func RefusedEverywhere(here, elsewhere error) error {
	if here == nil {
		return nil
	}
	return refusal{here, elsewhere}
}

func (r refusal) Unwrap() []error { return []error{r.here, r.elsewhere} }

func (r refusal) Error() string {
	if here := reasonOf(r.here); !strings.Contains(r.elsewhere.Error(), here) {
		return r.elsewhere.Error() + "; " + here
	}
	return r.elsewhere.Error()
}

// isFinal reports whether an error about inputs will stay as it is.
func isFinal(err error) bool {
	final := []problem.Code{problem.CodeNotFound, problem.CodeInvalid, problem.CodeConflict, problem.CodeTooLarge}
	return slices.ContainsFunc(final, func(code problem.Code) bool { return problem.Is(err, code) })
}

// isOutage reports whether a job is refused only because a site doesn't answer.
func isOutage(err error) bool {
	return errors.Is(err, ErrNoMajority) || problem.Is(err, problem.CodeUnavailable) || problem.Is(err, problem.CodeUnreachable)
}

// outagePause bounds the pause of a job that waits for other sites, since nothing tells it of their return.
const outagePause = 15 * scheduling.Second

// pauseAfter is how long to wait before the next try, when tries have been refused for some time.
func pauseAfter(why error, refused scheduling.Span) scheduling.Span {
	if isOutage(why) {
		refused = min(refused, outagePause)
	}
	return min(max(refused, shortest), longest)
}

func unusableIfFinal(err error) error {
	if isFinal(err) {
		return unusable{err}
	}
	return err
}

// whyNever says why a run can never start: an input doesn't exist, clashes with another, or needs a token that the
// array doesn't have. It is "" if the run was refused for another reason, or not at all.
func whyNever(array *store.Session, err error) string {
	if final, is := errors.AsType[unusable](err); is {
		return problem.Reason(final.error)
	}
	for _, m := range objectionsOf(err) {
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

// reasonOf says why there is no run: of a NO, the first reason.
func reasonOf(err error) string {
	if both, is := errors.AsType[refusal](err); is {
		return both.Error()
	}
	if objections := objectionsOf(err); len(objections) > 0 {
		return objections[0].Text
	}
	return cmp.Or(problem.Reason(err), err.Error())
}

// objectionsOf returns the reasons of a NO; none for any other error.
func objectionsOf(err error) []ivoa.Message {
	refused, is := errors.AsType[*problem.Problem](err)
	if !is || refused.Offers == nil || refused.Offers.Meta == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(refused.Offers.Meta.Messages), func(m ivoa.Message) bool { return m.Level != ivoa.LevelError })
}
