package transfer

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"starling/api/ivoa"
	"starling/federation/outbound"
)

// Error is why a file could not be fetched.
type Error struct {
	URL   string // without what may be secret in it
	Cause error
}

// Error implements error.
func (e *Error) Error() string { return fmt.Sprintf("fetch %s: %v", e.URL, e.Cause) }

// Unwrap gives the cause.
func (e *Error) Unwrap() error { return e.Cause }

// permanentError won't go away by trying again.
type permanentError struct{ error }

// Permanent marks an error as one that is not Retryable.
func Permanent(err error) error { return permanentError{err} }

func (p permanentError) Unwrap() error { return p.error }

// Retryable reports whether trying again may help.
func Retryable(err error) bool {
	refused := errors.As(err, new(*outbound.Refusal))
	return !refused && !errors.As(err, &permanentError{}) && !errors.Is(err, context.Canceled)
}

// AllFailed joins the errors of a file's copies. It is Retryable if any of them is.
func AllFailed(failures []error) error {
	if len(failures) < 2 {
		return errors.Join(failures...)
	}
	var all []string
	for _, err := range failures {
		all = append(all, err.Error())
	}
	hopeful := slices.IndexFunc(failures, func(err error) bool { return Retryable(err) || errors.Is(err, ErrExpired) })
	if hopeful < 0 {
		hopeful = len(failures) - 1
	}
	return joined{strings.Join(all, "; "), failures[hopeful]}
}

// joined says all of several errors, and is one of them.
type joined struct {
	message string
	is      error
}

func (j joined) Error() string { return j.message }
func (j joined) Unwrap() error { return j.is }

// explain names the URL, and takes it out of the cause, where net/http has put
// it with everything that may be secret.
func (t *fetch) explain(err error) error {
	var inner *url.Error
	if errors.As(err, &inner) {
		again := Retryable(err)
		if err = inner.Err; !again && Retryable(err) {
			err = Permanent(err)
		}
	}
	var unknown *net.DNSError
	if errors.As(err, &unknown) && unknown.IsNotFound {
		err = fmt.Errorf("there is no host %s; check the location", unknown.Name)
	}
	return &Error{URL: ivoa.SplitURL(t.URL).Redacted(), Cause: err}
}

// because adds to an error what to do.
func because(err error, advice string) error { return fmt.Errorf("%w; %s", err, advice) }

// busyError is of a server that says when it wants to be asked again.
type busyError struct {
	error
	after time.Duration
}

func (b busyError) Unwrap() error { return b.error }

// longestPause bounds what a server can make a file wait for at one time.
const longestPause = 5 * time.Minute

// busy adds to an error the pause that its answer asks for, in seconds or as a date.
func busy(err error, h http.Header) error {
	after, said := outbound.RetryAfter(h, time.Now())
	if !said {
		return err
	}
	return busyError{err, min(after, longestPause)}
}

// statusError is an answer that is not the file.
func (b Bearer) statusError(status int) error {
	err := fmt.Errorf("the server answered %d %s", status, http.StatusText(status))
	switch {
	case outbound.Temporary(status):
		return err
	case status == http.StatusUnauthorized, status == http.StatusForbidden:
		return b.refused(err)
	case status == http.StatusNotFound, status == http.StatusGone:
		return Permanent(because(err, "check the location"))
	}
	return Permanent(err)
}
