package client

import (
	"io"
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/ivoa"
	"starling/api/wire"
)

// pair is a client with its own node and an alternate, which notes all requests but probes.
type pair struct {
	*Client
	own       *httptest.Server
	switches  atomic.Int32
	elsewhere chan string
}

func newPair(t *testing.T, own http.HandlerFunc) *pair {
	p := &pair{own: httptest.NewServer(own), elsewhere: make(chan string, 100)}
	t.Cleanup(p.own.Close)
	refusing := node(t, func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusUnauthorized) })
	other := node(t, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/" {
			p.elsewhere <- r.Method + " " + r.URL.Path
		}
		_, _ = io.WriteString(w, "{}")
	})
	var err error
	p.Client, err = New(p.own.URL, time.Minute)
	require.NoError(t, err)
	t.Cleanup(p.Close)
	p.FailOver(Failover{Alternates: []string{refusing.Base, other.Base}, OnSwitch: func(_, _ string) { p.switches.Add(1) }})
	return p
}

func TestConcurrentCallsSwitchNodesOnce(t *testing.T) {
	p := newPair(t, func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "{}") })
	_, err := p.Uploads(t.Context())
	require.NoError(t, err)
	require.Empty(t, p.elsewhere)
	p.own.Close()
	var calls sync.WaitGroup
	for range 8 {
		calls.Go(func() { assert.NoError(t, p.CopyOutput(t.Context(), "j", Stdout, false, io.Discard)) })
	}
	calls.Wait()
	assert.Len(t, p.elsewhere, 8)
	assert.EqualValues(t, 1, p.switches.Load())
}

func TestWhatMeansThisNodeGoesNowhereElse(t *testing.T) {
	p, ctx := newPair(t, func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusBadGateway) }), t.Context()
	_, _ = p.Direct(ctx, Request{Media: ivoa.JSON})
	require.Len(t, p.elsewhere, 1, "a submission isn't given to the proxy of a node that is down")
	require.Equal(t, "POST /direct", <-p.elsewhere)

	only := func(_ any, err error) error { return err }
	for _, err := range []error{
		p.Leave(ctx, true), p.Resume(ctx, ""), only(p.Drain(ctx, wire.Closure{})), only(p.Resize(ctx, wire.Resize{})),
		only(p.Executors(ctx)), only(p.Expel(ctx, "b")), only(p.Pledge(ctx, "2026", nil)),
		p.Remove(ctx, ivoa.Stored{Store: "home", Path: "x"}, false),
		only(p.Sessions(ctx, SessionFilter{Here: true}, false)),
	} {
		assert.ErrorContains(t, err, p.own.URL)
	}
	assert.Empty(t, p.elsewhere)
	assert.NoError(t, p.Remove(ctx, ivoa.Stored{Node: "b", Store: "home", Path: "x"}, false))
}

// The transport repeats the request by itself, and reports only that the second connection was refused.
func TestASubmissionThatMayHaveArrivedIsNotRepeatedElsewhere(t *testing.T) {
	t.Parallel()
	var dying atomic.Pointer[httptest.Server]
	p := newPair(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost {
			dying.Load().Listener.Close()
			panic(http.ErrAbortHandler)
		}
		_, _ = io.WriteString(w, "{}")
	})
	dying.Store(p.own)
	_, err := p.Direct(t.Context(), Request{Media: ivoa.JSON})
	assert.ErrorContains(t, err, "may have been submitted")
	assert.Empty(t, p.elsewhere)
}
