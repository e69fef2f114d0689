package main

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Promise 8: whatever URL a refusal names, it gets no token but that of a login for its origin.
func TestPromise8ARefusedCallIsRepeatedOnlyWithThatOriginsLogin(t *testing.T) {
	p := newPortal(t)
	askAt := p.other.URL
	own := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/" || strings.HasPrefix(r.URL.Path, "/.well-known/") {
			p.serve(w, r)
			return
		}
		p.mu.Lock()
		defer p.mu.Unlock()
		w.WriteHeader(http.StatusForbidden)
		fmt.Fprintf(w, `{"title": "Forbidden", "detail": "your role doesn't count", "askAt": %q}`, askAt)
	}))
	defer own.Close()
	p.env["STARLING_NODE"] = own.URL
	// refused runs a command, and returns its messages and the token that the other node has got.
	refused := func(named string, args ...string) (said, sent string) {
		p.mu.Lock()
		askAt = named
		delete(p.sent, strings.TrimPrefix(p.other.URL, "https://"))
		p.mu.Unlock()
		return p.run(args...).err, p.lastSent(p.other)
	}
	job := []string{"jobs", "019b0000-0000-8000-8000-000000000001"}
	require.Zero(t, p.login("yes").status)
	said, sent := refused(p.other.URL, job...)
	assert.Contains(t, said, "`starling login --node "+p.other.URL+"`")
	assert.Empty(t, sent)

	require.Zero(t, p.login("yes", "--node", p.other.URL).status)
	itsOwn := p.lastSent(p.other)
	said, sent = refused(p.other.URL, job...)
	assert.Equal(t, 1, strings.Count(said, "sending the request there with your login"), said)
	assert.Equal(t, itsOwn, sent)
	assert.NotEqual(t, p.lastSent(own), sent)

	for name, c := range map[string]struct {
		named string
		args  []string
	}{
		"an order that means the node that gets it": {p.other.URL, []string{"nodes", "finalise"}},
		"a token that may be somebody else's":       {p.other.URL, append(job, "--token", "given")},
		"a path":                                    {p.other.URL + "/service", job},
		"a query":                                   {p.other.URL + "?x=", job},
		"no URL":                                    {p.other.URL + "; echo", job},
	} {
		said, sent = refused(c.named, c.args...)
		assert.Contains(t, said, "your role doesn't count", name)
		assert.NotContains(t, said, "echo", name)
		assert.Empty(t, sent, name)
	}
}
