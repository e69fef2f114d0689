package page

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"html/template"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// A dialect is how an institute's issuer speaks to pages of other sites.
type dialect struct {
	issuer, authorize, token, keys, logout string // paths
	rotates                                bool   // a refresh token works once
	offline                                string // the scope offline_access is "needed" for a refresh token, "refused", or "ends the session" of the browser
	more                                   func(issuer string) url.Values
	origin                                 func(*http.Request) string // that may read tokens
}

var dialects = map[string]dialect{
	// INDIGO IAM lets every page ask for tokens, and versions before 1.13 let none read where its
	// endpoints are.
	"INDIGO IAM": {
		issuer: "/", authorize: "/authorize", token: "/token", keys: "/jwk", offline: "needed",
		more:   func(string) url.Values { return nil },
		origin: func(*http.Request) string { return "*" },
	},
	"without offline sessions": {
		issuer: "/", authorize: "/authorize", token: "/token", keys: "/jwk", offline: "refused",
		more:   func(string) url.Values { return nil },
		origin: func(*http.Request) string { return "*" },
	},
	// Keycloak answers the pages that its client is registered with, and names itself (RFC 9207).
	"Keycloak": {
		issuer: "/realms/ska", authorize: "/realms/ska/protocol/openid-connect/auth", token: "/realms/ska/protocol/openid-connect/token",
		keys: "/realms/ska/protocol/openid-connect/certs", logout: "/realms/ska/protocol/openid-connect/logout", rotates: true, offline: "ends the session",
		more: func(issuer string) url.Values {
			return url.Values{"session_state": {"a5b1c2"}, "iss": {issuer}}
		},
		origin: func(r *http.Request) string { return r.Header.Get("Origin") },
	},
}

// issuer is such an issuer, with one user who logs in by a button.
type issuer struct {
	dialect
	t         *testing.T
	server    *httptest.Server
	url       string
	authority string // PEM file
	key       *ecdsa.PrivateKey

	mu        sync.Mutex
	loggedIn  bool                  // the browser has a session there
	codes     map[string]url.Values // what was asked for
	refresh   string                // the token that is good
	refreshed int
	revoked   []string // the kinds of the tokens
	refuses   bool     // to revoke
}

// lifetime is that of tokens: short, so that pages have to refresh them.
const lifetime = 4 * time.Second

func newIssuer(t *testing.T, d dialect) *issuer {
	t.Helper()
	i := &issuer{dialect: d, t: t, codes: map[string]url.Values{}}
	var err error
	i.key, err = ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(t, err)
	mux := http.NewServeMux()
	i.server = httptest.NewTLSServer(mux)
	t.Cleanup(i.server.Close)
	i.url = i.server.URL + d.issuer
	mux.HandleFunc("GET "+filepath.Join(d.issuer, ".well-known/openid-configuration"), i.discover)
	mux.HandleFunc("GET "+d.keys, i.certificates)
	mux.HandleFunc("GET "+d.authorize, i.login)
	mux.HandleFunc("POST "+d.token, i.give)
	mux.HandleFunc("POST /revoke", i.revoke)
	if d.logout != "" {
		mux.HandleFunc("GET "+d.logout, i.logOut)
	}
	i.authority = authorityOf(t, i.server)
	return i
}

// authorityOf is a PEM file with what vouches for a server.
func authorityOf(t *testing.T, server *httptest.Server) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "ca.pem")
	require.NoError(t, os.WriteFile(path, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}), 0o600))
	return path
}

func (i *issuer) answer(w http.ResponseWriter, status int, document any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	assert.NoError(i.t, json.NewEncoder(w).Encode(document))
}

func (i *issuer) discover(w http.ResponseWriter, _ *http.Request) {
	document := map[string]string{
		"issuer": i.url, "authorization_endpoint": i.server.URL + i.authorize, "token_endpoint": i.server.URL + i.token, "jwks_uri": i.server.URL + i.keys,
		"revocation_endpoint": i.server.URL + "/revoke",
	}
	if i.logout != "" {
		document["end_session_endpoint"] = i.server.URL + i.logout
	}
	i.answer(w, 200, document)
}

// logOut asks first, as Keycloak does if it is shown no ID token.
func (i *issuer) logOut(w http.ResponseWriter, r *http.Request) {
	assert.Equal(i.t, "starling", r.FormValue("client_id"))
	if r.FormValue("answer") != "yes" {
		assert.NoError(i.t, loginPage.Execute(w, r.URL.String()))
		return
	}
	i.end()
	http.Redirect(w, r, r.FormValue("post_logout_redirect_uri"), http.StatusFound)
}

func (i *issuer) certificates(w http.ResponseWriter, _ *http.Request) {
	number := func(bytes []byte) string { return base64.RawURLEncoding.EncodeToString(bytes) }
	point, err := i.key.PublicKey.Bytes() // 4, x, y
	assert.NoError(i.t, err)
	i.answer(w, 200, map[string]any{"keys": []any{map[string]string{
		"kty": "EC", "crv": "P-256", "alg": "ES256", "use": "sig", "kid": "1", "x": number(point[1:33]), "y": number(point[33:]),
	}}})
}

var loginPage = template.Must(template.New("").Parse(`<title>Institute</title><a id="yes" href="{{.}}&answer=yes">alice</a> <a id="no" href="{{.}}&answer=no">cancel</a>`))

// login shows the page of the institute, and sends its user back.
func (i *issuer) login(w http.ResponseWriter, r *http.Request) {
	i.mu.Lock()
	defer i.mu.Unlock()
	asked := r.URL.Query()
	assert.Equal(i.t, []string{"code", "starling", "S256"}, []string{asked.Get("response_type"), asked.Get("client_id"), asked.Get("code_challenge_method")})
	back := i.more(i.url)
	if back == nil {
		back = url.Values{}
	}
	back.Set("state", asked.Get("state"))
	silent, answer := asked.Get("prompt") == "none", asked.Get("answer")
	switch {
	case i.offline == "refused" && strings.Contains(asked.Get("scope"), "offline_access"):
		back.Set("error", "invalid_scope")
	case answer == "" && !silent && !i.loggedIn:
		assert.NoError(i.t, loginPage.Execute(w, r.URL.String()))
		return
	case answer == "no":
		back.Set("error", "access_denied")
	case silent && !i.loggedIn:
		back.Set("error", "login_required")
	default:
		i.loggedIn = i.offline != "ends the session" || !strings.Contains(asked.Get("scope"), "offline_access")
		code := rand.Text()
		i.codes[code] = asked
		back.Set("code", code)
	}
	http.Redirect(w, r, asked.Get("redirect_uri")+"?"+back.Encode(), http.StatusFound)
}

// give gives tokens for codes and refresh tokens, and refuses others.
func (i *issuer) give(w http.ResponseWriter, r *http.Request) {
	i.mu.Lock()
	defer i.mu.Unlock()
	w.Header().Set("Access-Control-Allow-Origin", i.origin(r))
	form := r.FormValue
	audience := form("resource")
	switch form("grant_type") {
	case "authorization_code":
		asked := i.codes[form("code")]
		delete(i.codes, form("code"))
		sum := sha256.Sum256([]byte(form("code_verifier")))
		if asked == nil || asked.Get("redirect_uri") != form("redirect_uri") || asked.Get("code_challenge") != base64.RawURLEncoding.EncodeToString(sum[:]) {
			i.answer(w, 400, map[string]string{"error": "invalid_grant", "error_description": "Code not valid"})
			return
		}
		if i.refresh = ""; i.offline != "needed" || strings.Contains(asked.Get("scope"), "offline_access") {
			i.refresh = rand.Text()
		}
	case "refresh_token":
		if form("refresh_token") != i.refresh {
			i.answer(w, 400, map[string]string{"error": "invalid_grant", "error_description": "Token is not active"})
			return
		}
		i.refreshed++
		if i.rotates {
			i.refresh = rand.Text()
		}
	default:
		i.answer(w, 400, map[string]string{"error": "unsupported_grant_type"})
		return
	}
	token := jwt.NewWithClaims(jwt.SigningMethodES256, jwt.MapClaims{
		"iss": i.url, "sub": "5e1f", "preferred_username": "alice", "aud": audience, "iat": time.Now().Unix(), "exp": time.Now().Add(lifetime).Unix(), "jti": rand.Text(), "groups": []string{"ska"},
	})
	token.Header["kid"] = "1"
	signed, err := token.SignedString(i.key)
	assert.NoError(i.t, err)
	i.answer(w, 200, map[string]any{"access_token": signed, "token_type": "Bearer", "expires_in": int(lifetime.Seconds()), "refresh_token": i.refresh, "scope": "openid"})
}

func (i *issuer) revoke(w http.ResponseWriter, r *http.Request) {
	i.mu.Lock()
	defer i.mu.Unlock()
	w.Header().Set("Access-Control-Allow-Origin", i.origin(r))
	assert.Equal(i.t, "starling", r.FormValue("client_id"))
	if i.refuses {
		i.answer(w, 503, map[string]string{"error": "temporarily_unavailable"})
		return
	}
	i.revoked = append(i.revoked, r.FormValue("token_type_hint"))
	if r.FormValue("token") == i.refresh {
		i.refresh = ""
	}
}

// end ends the user's session at the institute, and her refresh token.
func (i *issuer) end() {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.loggedIn, i.refresh = false, ""
}

func (i *issuer) refreshes() int {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.refreshed
}

// configuration has a node believe an issuer.
func configuration(issuer, authority string) string {
	return fmt.Sprintf(`
auth:
  issuers:
    - {url: %q, ca: %q, allowPrivate: true, login: {clientID: starling}}
  roles:
    - {role: user, user: "*"}
`, issuer, authority)
}
