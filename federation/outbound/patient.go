package outbound

import (
	"io"
	"net/http"
	"strconv"
	"time"
)

// Patient asks again where a server wants to be asked later (Retry-After), and says so in time. A
// server that is busy, and may have begun all the same, is only asked what does no harm twice.
type Patient struct {
	Next http.RoundTripper
	// Longest is how long all waiting for one request may take. A server that wants more has its
	// answer taken as it is, and so has one that wants more than the request has time.
	Longest time.Duration
}

// shortestWait is for servers that say 0, or a date that is over by this machine's clock: they are
// busy, too.
const shortestWait = time.Second

// RoundTrip implements http.RoundTripper.
func (p Patient) RoundTrip(r *http.Request) (*http.Response, error) {
	end := time.Now().Add(p.Longest)
	if deadline, has := r.Context().Deadline(); has && deadline.Before(end) {
		end = deadline
	}
	for {
		answer, err := p.Next.RoundTrip(r)
		if err != nil || !repeats(r, answer.StatusCode) {
			return answer, err
		}
		wait, said := RetryAfter(answer.Header, time.Now())
		wait = max(wait, shortestWait)
		if !said || !time.Now().Add(wait).Before(end) {
			return answer, nil
		}
		_, _ = io.CopyN(io.Discard, answer.Body, 64<<10) // so that the connection can be used again
		_ = answer.Body.Close()
		timer := time.NewTimer(wait)
		select {
		case <-timer.C:
		case <-r.Context().Done():
			timer.Stop()
			return nil, r.Context().Err()
		}
		if r = r.Clone(r.Context()); r.GetBody != nil {
			if r.Body, err = r.GetBody(); err != nil {
				return nil, err
			}
		}
	}
}

// repeats reports whether a request can be sent again after an answer.
func repeats(r *http.Request, status int) bool {
	if r.Body != nil && r.Body != http.NoBody && r.GetBody == nil {
		return false
	}
	switch status {
	case http.StatusTooManyRequests:
		return true
	case http.StatusServiceUnavailable:
		return r.Method != http.MethodPost && r.Method != http.MethodPatch || r.Header.Get("Idempotency-Key") != ""
	}
	return false
}

// RetryAfter is how long a server wants to be left alone, as it says in seconds or by a date.
func RetryAfter(h http.Header, now time.Time) (wait time.Duration, said bool) {
	text := h.Get("Retry-After")
	if seconds, err := strconv.ParseUint(text, 10, 31); err == nil {
		return time.Duration(seconds) * time.Second, true
	}
	at, err := http.ParseTime(text)
	return max(0, at.Sub(now)), err == nil
}

// CloseIdleConnections makes http.Client.CloseIdleConnections work.
func (p Patient) CloseIdleConnections() {
	if next, can := p.Next.(interface{ CloseIdleConnections() }); can {
		next.CloseIdleConnections()
	}
}
