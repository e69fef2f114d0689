package web

import (
	"context"
	"strconv"
	"strings"
	"time"

	"starling/api/ivoa"
	"starling/federation/backoff"
	"starling/node/problem"
)

const (
	// maxLookUpWait is how long a request is held while a catalogue looks up its data.
	maxLookUpWait = 5 * time.Minute
	// lookUpPoll is how often the node is asked meanwhile.
	lookUpPoll = 500 * time.Millisecond
)

// AfterLookUp calls ask until no catalogue is looking up the data of the request any more, or the
// client's time to wait is over. Most clients of the standards don't retry, so the node waits for them.
func AfterLookUp[T any](v *Context, request *ivoa.ExecutionRequest, ask func(*ivoa.ExecutionRequest) (T, error)) (T, error) {
	wait := preferredWait(v.Request().Header.Values("Prefer"))
	if len(request.Data) == 0 || wait == 0 || v.Peer != "" {
		return ask(request)
	}
	answer, err := ask(ivoa.Clone(request)) // reading a request changes it
	if !problem.Is(err, problem.CodePending) {
		return answer, err
	}
	v.LiftWriteDeadline()
	ctx, done := v.Service.Streams.Until(v.Request().Context())
	defer done()
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	for problem.Is(err, problem.CodePending) && backoff.Sleep(ctx, lookUpPoll) {
		answer, err = ask(ivoa.Clone(request))
	}
	return answer, err
}

// preferredWait reads the preference "wait" of RFC 7240, which has a server ignore those that it can't read.
func preferredWait(headers []string) time.Duration {
	for preference := range strings.SplitSeq(strings.Join(headers, ","), ",") {
		name, value, _ := strings.Cut(preference, "=")
		if seconds, err := strconv.ParseUint(strings.TrimSpace(value), 10, 31); err == nil && strings.EqualFold(strings.TrimSpace(name), "wait") {
			return min(time.Duration(seconds)*time.Second, maxLookUpWait)
		}
	}
	return maxLookUpWait
}
