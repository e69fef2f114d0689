package client

import (
	"errors"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"starling/federation/backoff"
	"starling/node/data/transfer"
)

const (
	// fewConnections is how many a client goes on with, once a node has closed one for being too many.
	fewConnections = 4
	// maxCrowdedTries outlasts the calls that are still under way on the other connections.
	maxCrowdedTries = 10
)

// thrifty repeats a call on fewer connections if a node has closed its connection unanswered while other calls were under
// way. Nodes do that beyond limits.socketsPerAddress.
type thrifty struct {
	many     *http.Transport
	next     http.RoundTripper // uses many
	few      func() *http.Transport
	crowded  atomic.Bool
	underWay atomic.Int64
}

func newThrifty(many *http.Transport) *thrifty {
	return &thrifty{many: many, next: transfer.Over(many), few: sync.OnceValue(func() *http.Transport {
		few := many.Clone()
		few.MaxConnsPerHost = fewConnections
		return few
	})}
}

// RoundTrip implements http.RoundTripper.
func (t *thrifty) RoundTrip(r *http.Request) (*http.Response, error) {
	amongOthers := t.underWay.Add(1) > fewConnections
	defer t.underWay.Add(-1)
	for try := 0; ; try++ {
		next := t.next
		if t.crowded.Load() {
			next = t.few()
		}
		resp, err := next.RoundTrip(r)
		amongOthers = amongOthers || t.underWay.Load() > fewConnections
		if !amongOthers || !wasClosed(err) || try == maxCrowdedTries {
			return resp, err
		}
		t.crowded.Store(true)
		t.many.CloseIdleConnections()
		again, repeatable := rewound(r)
		if !repeatable || !backoff.Sleep(r.Context(), backoff.Delay(10*time.Millisecond, time.Second, try)) {
			return nil, err
		}
		r = again
	}
}

// CloseIdleConnections makes http.Client.CloseIdleConnections work.
func (t *thrifty) CloseIdleConnections() {
	(&http.Client{Transport: t.next}).CloseIdleConnections()
	if t.crowded.Load() {
		t.few().CloseIdleConnections()
	}
}

// wasClosed reports whether a node that was there has ended a connection without an answer.
func wasClosed(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE) || errors.Is(err, net.ErrClosed) ||
		err != nil && strings.Contains(err.Error(), "server closed idle connection") // net/http doesn't export that error
}

// rewound returns a request that can be sent again. A POST can't: the node may have carried it out.
func rewound(r *http.Request) (again *http.Request, repeatable bool) {
	if r.Method == http.MethodPost || r.Body != nil && r.Body != http.NoBody && r.GetBody == nil {
		return nil, false
	}
	again = r.Clone(r.Context())
	if r.GetBody == nil {
		return again, true
	}
	body, err := r.GetBody()
	again.Body = body
	return again, err == nil
}
