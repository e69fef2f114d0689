package transfer

import (
	"net/http"
	"time"

	"starling/federation/outbound"
)

// client makes the HTTP client: what users' URLs may lead to, and what may come
// back, is outbound's to know.
func client(o Options, http1 bool) *http.Client {
	return outbound.New(outbound.Options{
		Allow: o.Allow, AllowKey: o.AllowKey, AllowPrivate: o.AllowPrivate, Proxy: o.Proxy,
		Redirects: 5, HTTP1: http1,
		Connect: 30 * time.Second, Headers: o.Headers,
	})
}
