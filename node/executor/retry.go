package executor

import (
	"context"
	"errors"
	"log/slog"
	"net/http"

	"starling/api/despatch"
	"starling/federation/backoff"
)

// retries returns the back-off for requests to the broker.
func (t Timing) retries() *backoff.Backoff {
	return &backoff.Backoff{Min: t.MinBackoff, Max: t.MaxBackoff, Jitter: true}
}

// logRetry logs the first failure as a warning, and its repetitions at debug level.
func logRetry(to *slog.Logger, retry *backoff.Backoff, message string, err error) {
	level := slog.LevelDebug
	if retry.Retries() == 0 {
		level = slog.LevelWarn
	}
	to.Log(context.Background(), level, message, "error", err)
}

// verdict is what an answer to a report means for what comes next.
type verdict int

const (
	accepted verdict = iota
	again            // no answer, or one that may change: repeat it
	unwanted         // this report is no good, the next may be
	refused          // the attempt is not ours any more
)

// judge reads an answer. 401 and 403 are repeated: an operator who mends a
// token must not find that the reports are gone.
func judge(err error) verdict {
	if err == nil {
		return accepted
	}
	if errors.Is(err, despatch.ErrUnsendable) {
		return unwanted
	}
	var problem *despatch.Problem
	if !errors.As(err, &problem) {
		return again
	}
	switch problem.Status {
	case http.StatusNotFound, http.StatusConflict, http.StatusGone:
		if problem.FromProxy { // Traefik answers 404 while the node restarts
			return again
		}
		return refused
	case http.StatusUnauthorized, http.StatusForbidden:
		return again
	}
	if problem.Refused() {
		return unwanted
	}
	return again
}
