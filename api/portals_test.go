package api

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/assert"
)

const portal, allowedOrigin = "https://portal.example.org", "Access-Control-Allow-Origin"

func preflight(w *world, origin, path string) *http.Response {
	return w.do(call{method: http.MethodOptions, path: path, stranger: true, header: map[string]string{
		"Origin": origin, "Access-Control-Request-Method": http.MethodPost, "Access-Control-Request-Headers": "authorization",
	}})
}

func TestNoPortalIsAllowedByDefault(t *testing.T) {
	assert.Empty(t, preflight(newWorld(t), portal, "/requests").Header.Get(allowedOrigin))
}

func TestAPortalMayAskForTheAPIAloneAndWithoutCookies(t *testing.T) {
	w := newWorld(t, func(o *Options) { o.Portals = []string{portal} })
	allowed := preflight(w, portal, "/requests")
	assert.Equal(t, http.StatusNoContent, allowed.StatusCode)
	assert.Equal(t, portal, allowed.Header.Get(allowedOrigin))
	assert.Equal(t, "authorization", allowed.Header.Get("Access-Control-Allow-Headers"))
	assert.Empty(t, allowed.Header.Get("Access-Control-Allow-Credentials"))

	for _, stranger := range []string{"null", "http://portal.example.org", portal + ".evil.example", portal + ":8443"} {
		assert.Empty(t, preflight(w, stranger, "/requests").Header.Get(allowedOrigin), stranger)
	}
	for _, ofJob := range []string{on("/connect/notebook/"), on("/connect/notebook/api/kernels"), on("/links/notebook"), on("/shell")} {
		assert.Empty(t, preflight(w, portal, ofJob).Header.Get(allowedOrigin), ofJob)
		assert.Empty(t, w.do(call{path: ofJob, header: map[string]string{"Origin": portal}}).Header.Get(allowedOrigin), ofJob)
	}
}

func TestAPortalNeedsATokenEvenAtADevelopmentNode(t *testing.T) {
	w := newWorld(t, func(o *Options) {
		o.Authenticator, o.Dev, o.BaseURL, o.Portals = names{dev: true}, true, "http://127.0.0.1:7733", []string{portal}
	})
	ask := func(c call, origin string) *http.Response {
		c.host, c.header = "127.0.0.1:7733", map[string]string{"Origin": origin, "Sec-Fetch-Site": "cross-site"}
		return w.do(c)
	}
	request := call{method: http.MethodPost, path: "/requests", body: sampleRequest}
	wantProblem(t, ask(request, "https://evil.example"), http.StatusForbidden)

	request.stranger = true
	for _, withoutToken := range []call{request, {path: "/sessions", stranger: true}} {
		refused := ask(withoutToken, portal)
		assert.Equal(t, portal, refused.Header.Get(allowedOrigin), "the portal can read why")
		wantProblem(t, refused, http.StatusUnauthorized)
	}
	assert.Nil(t, w.broker.asked)

	request.stranger = false
	assert.Equal(t, http.StatusSeeOther, ask(request, portal).StatusCode)
}
