package outbound

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func noNameServer() *net.Resolver {
	return &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) { return nil, errors.New("no route") }}
}

func TestTheRulesBindBehindAProxy(t *testing.T) {
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { // it connects to nothing
		if r.URL.Path == "/inwards" {
			http.Redirect(w, r, "http://10.0.0.1/", http.StatusFound)
		}
	}))
	defer proxy.Close()
	get := func(names *net.Resolver, url string) error {
		client := New(Options{Proxy: Proxy{URL: proxy.URL}, Resolver: names, Redirects: 1})
		defer client.CloseIdleConnections()
		answer, err := client.Get(url)
		if err != nil {
			return err
		}
		return answer.Body.Close()
	}
	require.NoError(t, get(noNameServer(), "http://archive.example/"))
	assert.ErrorContains(t, get(resolver(t, "10.0.0.1"), "http://archive.example/"), "leads to 10.0.0.1:80")
	for _, server := range []string{
		"10.0.0.1", "10.0.0.1.", "１０.０.０.１", "[::ffff:10.0.0.1]", "167772161", "0xa.1", "012.0.0.0x1", "intranet", "a.localhost",
		"archive.example:25", "archive.example/inwards", proxy.Listener.Addr().String(),
	} {
		assert.ErrorAs(t, get(noNameServer(), "http://"+server), new(*Refusal), server)
	}
}

func TestAProxyThatIsAwayIsNotTheUsersMistake(t *testing.T) {
	_, err := New(Options{Proxy: Proxy{URL: "http://proxy.example:3128"}, Resolver: noNameServer()}).Get("https://archive.example/")
	assert.ErrorContains(t, Plain(err), "outbound.proxy")
	assert.NoError(t, Permanent(err))
}

func TestAProxysRefusalIsToldFromTheServers(t *testing.T) {
	for _, c := range []struct {
		status        int
		header, value string
		byProxy       bool
	}{
		{http.StatusProxyAuthRequired, "Proxy-Authenticate", "Basic", true},
		{http.StatusForbidden, "X-Squid-Error", "ERR_ACCESS_DENIED 0", true},
		{http.StatusForbidden, "Proxy-Status", "gate; error=http_request_denied", true},
		{http.StatusForbidden, "Proxy-Status", "gate; received-status=403", false},
	} {
		proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set(c.header, c.value)
			w.WriteHeader(c.status)
		}))
		answer, err := New(Options{Proxy: Proxy{URL: proxy.URL}, Resolver: noNameServer()}).Get("http://archive.example/")
		if c.byProxy {
			assert.ErrorContains(t, Permanent(err), "refused by the site's proxy", c.value)
		} else if assert.NoError(t, err) {
			assert.NoError(t, answer.Body.Close())
		}
		proxy.Close()
	}
}
