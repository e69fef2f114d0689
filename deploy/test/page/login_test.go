package page

import (
	"cmp"
	"context"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	development "starling/api/auth/issuer"
	"starling/deploy/test/browser"
	"starling/deploy/test/launch"
	"starling/federation/certificate/certificatetest"
)

// believing starts a node as in production, which believes an issuer. It can be registered there first.
func believing(t *testing.T, issuer, authority string, register ...func(url string)) *launch.Node {
	t.Helper()
	node := newBelieving(t, issuer, authority)
	for _, register := range register {
		register(node.URL)
	}
	startAndAwait(t, node)
	return node
}

// newBelieving doesn't start the node.
func newBelieving(t *testing.T, issuer, authority string) *launch.Node {
	t.Helper()
	if absent != "" {
		t.Skipf("%s is not installed; make verify installs it", absent)
	}
	dir := t.TempDir()
	config := filepath.Join(dir, "site.yaml")
	require.NoError(t, os.WriteFile(config, []byte(configuration(issuer, authority)), 0o600))
	node, err := launch.NewNode(program, "jodrell", filepath.Join(dir, "data"), "--config", config)
	require.NoError(t, err)
	node.Arguments = slices.DeleteFunc(node.Arguments, func(a string) bool { return a == "--dev" })
	node.Private(certificatetest.Server(t, dir))
	return node
}

func startAndAwait(t *testing.T, node *launch.Node) {
	t.Helper()
	require.NoError(t, node.Start())
	t.Cleanup(func() { assert.NoError(t, node.Stop(browser.Patience)) })
	ctx, cancel := context.WithTimeout(t.Context(), browser.Patience)
	defer cancel()
	require.NoError(t, node.Ready(ctx))
}

// A user logs in at her institute, whose tokens are refreshed in the page's memory; what the issuer
// refuses is told in its words.
func TestAUserLogsInAtHerInstitute(t *testing.T) {
	for name, d := range dialects {
		t.Run(name, func(t *testing.T) {
			i := newIssuer(t, d)
			node := believing(t, i.url, i.authority)
			tab := open(t, node.URL+"/#costs")
			in := `Log in at ` + i.server.Listener.Addr().String()
			tab.See(t, press(in), click("#no"), until(says("#say", "You declined the login")), press(in), click("#yes"),
				until(says("#who", "alice (5e1f) at jodrell")), until(says("h1", "Costs")))
			assert.Equal(t, node.URL+"/#costs", browser.Find[string](t, tab, `location.href`), "where she wanted to be, without the code")
			assert.NotRegexp(t, `eyJ[\w-]+\.`, browser.Find[string](t, tab, `JSON.stringify([localStorage, sessionStorage, document.cookie])`), "tokens are in memory only")

			// The token is over after seconds, and the page goes on.
			for i.refreshes() < 2 {
				tab.See(t, do(`location.hash = "#work"`), until(says("h1", "My jobs")), do(`location.hash = "#costs"`), until(says("h1", "Costs")))
			}
			tab.See(t, browser.Reload(), until(says("#who", "alice (5e1f) at jodrell"))) // without a word, since the institute knows her

			i.end()
			tab.See(t, until(says("h1", "Welcome to jodrell")), press(in), until(`document.title == "Institute"`))
		})
	}
}

func TestThePageSurvivesAReloadAndLogsOutAtKeycloak(t *testing.T) {
	i := newIssuer(t, dialects["Keycloak"])
	survivesAReloadAndLogsOut(t, believing(t, i.url, i.authority), i.url, "alice", "#yes", "", "#yes")
}

// survivesAReloadAndLogsOut takes the buttons of the issuer's two pages, and the script that fills the first.
func survivesAReloadAndLogsOut(t *testing.T, node *launch.Node, issuer, name, logIn, fill, logOut string) {
	in, asked := press("Log in at "+strings.Split(issuer, "/")[2]), until(`document.querySelector("`+logIn+`")`)
	open(t, node.URL+"/").See(t, in, asked, do(cmp.Or(fill, "true")), click(chromedp.CSS(logIn)), until(says("#who", name+" (")),
		browser.Reload(), until(says("#who", name+" (")),
		press("Log out"), // an issuer needn't ask if the revocation has ended its session
		until(`document.querySelector("`+logOut+`")?.click() || `+says("h1", "Welcome to jodrell")), in, asked)
}

func TestLogOutRevokesTheTokensOrSaysThatItCouldNot(t *testing.T) {
	i := newIssuer(t, dialects["INDIGO IAM"])
	tab := open(t, believing(t, i.url, i.authority).URL+"/")
	in, isIn, isOut := press("Log in at "+i.server.Listener.Addr().String()), until(says("#who", "alice")), until(says("h1", "Welcome"))
	tab.See(t, in, click("#yes"), isIn, press("Log out"), isOut)
	assert.NotContains(t, browser.Find[string](t, tab, `document.body.innerText`), "revoke")
	i.mu.Lock()
	assert.ElementsMatch(t, []string{"refresh_token", "access_token"}, i.revoked)
	assert.Empty(t, i.refresh)
	i.refuses = true
	i.mu.Unlock()
	tab.See(t, in, isIn, press("Log out"), isOut, until(says("[role=alert]", "did not revoke your login")))
}

// The issuer for development has a page to log in at, too.
func TestTheDevelopmentIssuerLetsPagesIn(t *testing.T) {
	var serves http.Handler
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { serves.ServeHTTP(w, r) }))
	defer server.Close()
	own, err := development.New(development.Options{Dir: t.TempDir(), Identity: development.Identity{URL: server.URL}, Now: time.Now})
	require.NoError(t, err)
	defer func() { assert.NoError(t, own.Close()) }()
	serves = own
	node := believing(t, server.URL, authorityOf(t, server))
	tab := open(t, node.URL+"/")
	tab.See(t, press("Log in at "+server.Listener.Addr().String()), until(`document.querySelector("#user")`), do(`document.querySelector("#user").value = "bob"`), click("button[value=yes]"),
		until(says("#who", "bob at jodrell")), until(says(".sites", "jodrell")),
		browser.Reload(), until(says("#who", "bob at jodrell")), press("Log out"), until(says("h1", "Welcome to jodrell")))
}
