package api

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/internal/proxy"
	"starling/api/internal/web"
	"starling/api/ivoa"
	"starling/node/broker/sessions"
	"starling/node/data/transfer"
	"starling/node/engine"
)

// overHTTP2 is a client of a server as clients reach it, with all its timeouts.
func overHTTP2(t *testing.T, s *Server) *http.Client {
	p := newPipes()
	transport := &http.Transport{DialContext: p.dial, TLSClientConfig: privateAt(t, s, p), ForceAttemptHTTP2: true}
	t.Cleanup(transport.CloseIdleConnections)
	return &http.Client{Transport: transport}
}

// thoughtful is another node, which begins its answer after a while, and has something
// to say after another.
type thoughtful struct {
	proxy.Peers
	begins, says time.Duration
}

func (n thoughtful) RoundTrip(r *http.Request) (*http.Response, error) {
	if err := pause(r.Context(), n.begins); err != nil {
		return nil, err
	}
	body, word := io.Pipe()
	go func() {
		err := pause(r.Context(), n.says)
		if err == nil {
			_, err = io.WriteString(word, "at last")
		}
		_ = word.CloseWithError(err)
	}()
	header := http.Header{"X-Request-Id": {"r"}, "Content-Type": {web.PlainText}}
	if strings.Contains(r.URL.Path, proxy.ConnectPrefix) {
		header.Set(proxy.ProgramHeader, "1")
	}
	return &http.Response{StatusCode: http.StatusOK, ProtoMajor: 1, ProtoMinor: 1, Header: header, Body: body, ContentLength: -1, Request: r}, nil
}

func pause(ctx context.Context, length time.Duration) error {
	select {
	case <-time.After(length):
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// away has all at another node.
func away(t *testing.T, o *Options, begins, says time.Duration) {
	o.Node, o.Mapping, o.Authenticator = "jodrell", siteMapping{}, subjects{}
	o.Peers = thoughtful{newSites(t).peersOf("jodrell"), begins, says}
}

// Over HTTP/2 a deadline ends a stream though nothing is being written.
func TestWhatIsSilentForLongIsNotCutOff(t *testing.T) {
	const long = transfer.MaxWriteStall + time.Minute // beyond all timeouts for writing
	const late = 4 * time.Minute                      // a program has five to begin its answer
	for name, c := range map[string]struct {
		path, body string
		how        func(*testing.T, *Options)
	}{
		"a followed output":                 {path: on("/stdout?follow=true")},
		"events":                            {path: on("/events"), how: func(_ *testing.T, o *Options) { o.Limits.Heartbeat = time.Hour }},
		"a followed output of another node": {path: on("/stdout?follow=true"), how: func(t *testing.T, o *Options) { away(t, o, 0, long) }},
		"a program at another node":         {path: on("/connect/lab/"), how: func(t *testing.T, o *Options) { away(t, o, late, 0) }},
		"one that was sent something":       {path: on("/connect/lab/"), body: "think", how: func(t *testing.T, o *Options) { away(t, o, late, long) }},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t, func(o *Options) {
					if c.how != nil {
						c.how(t, o)
					}
				})
				w.broker.output, w.broker.open, w.broker.live = []byte("at first, "), true, make(chan engine.Event, 1)
				time.AfterFunc(long, func() {
					w.change(func(f *fake) {
						f.output, f.open, f.phase = []byte("at first, and at last"), false, ivoa.SessionCompleted
						f.live <- engine.Event{Seq: 1, Type: "log", Message: "at last"}
						close(f.live)
					})
				})
				r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, "https://127.0.0.1"+c.path, strings.NewReader(c.body))
				require.NoError(t, err)
				if c.body == "" {
					r.Method, r.Body = http.MethodGet, nil
				}
				r.Header.Set("Authorization", byAlice)
				resp, err := overHTTP2(t, w.server).Do(r)
				require.NoError(t, err)
				assert.Equal(t, 2, resp.ProtoMajor)
				assert.Contains(t, plainText(t, resp), "at last")
			})
		})
	}
}

// curl has a window of 32 MB, and opens it again when it has read half. So a node can send nothing to a slow one for long.
func TestADownloadMayPauseButNotForEver(t *testing.T) {
	for pause, whole := range map[time.Duration]bool{4 * time.Minute: true, 6 * time.Minute: false} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t)
			w.broker.output = make([]byte, 20<<20) // more than this client's window
			r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "https://127.0.0.1"+on("/stdout"), nil)
			require.NoError(t, err)
			r.Header.Set("Authorization", byAlice)
			resp, err := overHTTP2(t, w.server).Do(r)
			require.NoError(t, err)
			defer resp.Body.Close()
			time.Sleep(pause)
			n, err := io.Copy(io.Discard, resp.Body)
			assert.Equal(t, whole, err == nil, "after %s: %v", pause, err)
			assert.Equal(t, whole, n == int64(len(w.broker.output)), "after %s: %d bytes", pause, n)
		})
	}
}

func TestAFileMayComeSlowly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		body, sender := io.Pipe()
		go func() {
			for range 20 {
				time.Sleep(web.StreamGrace / 2)
				_, _ = io.WriteString(sender, "x")
			}
			_ = sender.Close()
		}()
		r, err := http.NewRequestWithContext(t.Context(), http.MethodPut, "https://127.0.0.1/history/"+attemptID.String()+"/files/a?fence=7", body)
		require.NoError(t, err)
		r.Header.Set("Authorization", byAlice)
		resp, err := overHTTP2(t, w.server).Do(r)
		require.NoError(t, err)
		assert.EqualValues(t, 20, object(t, resp)["bytes"])
	})
}

// answering notes the deadline of an answer.
type answering struct {
	*httptest.ResponseRecorder
	mu       sync.Mutex
	deadline time.Time
}

func (a *answering) SetWriteDeadline(at time.Time) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.deadline = at
	return nil
}

func (a *answering) hurried() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return !a.deadline.IsZero()
}

func TestAProgramMayThinkForLong(t *testing.T) {
	w := newWorld(t)
	answer := &answering{ResponseRecorder: httptest.NewRecorder(), deadline: time.Now().Add(writeTimeout)}
	program := httptest.NewServer(http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		fmt.Fprint(out, answer.hurried())
	}))
	t.Cleanup(program.Close)
	w.broker.target = sessions.Target{Scheme: "http", To: netip.MustParseAddrPort(program.Listener.Addr().String()), Path: "/"}
	w.server.ServeHTTP(answer, call{method: http.MethodPost, path: on("/connect/lab/"), body: "think"}.request().WithContext(context.Background()))
	assert.Equal(t, "false", answer.Body.String())
	assert.True(t, answer.hurried(), "but the end of its answer is bounded")
}
