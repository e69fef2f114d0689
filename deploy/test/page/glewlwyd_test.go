package page

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/cookiejar"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/deploy/test/browser"
	"starling/deploy/test/launch"
	"starling/federation/certificate/certificatetest"
)

// glewlwyd is Debian's OpenID Connect issuer, on loopback, with a database of its own.
type glewlwyd struct {
	url, certificate, key string
}

const glewlwydConfiguration = `port=%s
bind_address="127.0.0.1"
external_url=%q
login_url="login.html"
api_prefix="api"
allow_origin="*"
log_mode="console"
admin_scope="g_admin"
profile_scope="g_profile"
user_module_path="/usr/lib/glewlwyd/user"
client_module_path="/usr/lib/glewlwyd/client"
user_auth_scheme_module_path="/usr/lib/glewlwyd/scheme"
plugin_module_path="/usr/lib/glewlwyd/plugin"
use_secure_connection=true
secure_connection_pem_file=%q
secure_connection_key_file=%q
database={type="sqlite3"; path=%q}
static_files_path=%q
static_files_mime_types=({extension=".html"; mime_type="text/html"})
`

type object = map[string]any

func startGlewlwyd(t *testing.T) *glewlwyd {
	if missing := browser.Absent("glewlwyd", "sqlite3"); missing != "" {
		t.Skipf("%s is not installed; make verify installs it", missing)
	}
	dir := t.TempDir()
	address, release, err := launch.Reserve()
	require.NoError(t, err)
	t.Cleanup(release)
	_, port, _ := net.SplitHostPort(address)
	g := &glewlwyd{url: "https://" + address}
	g.certificate, g.key = certificatetest.Server(t, dir)
	database, config := filepath.Join(dir, "glewlwyd.db"), filepath.Join(dir, "glewlwyd.conf")
	said, err := exec.Command("sqlite3", database, "pragma synchronous=off", ".read /usr/share/dbconfig-common/data/glewlwyd/install/sqlite3").CombinedOutput()
	require.NoError(t, err, "%s", said)
	pages := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(pages, "login.html"), []byte("<title>Log in</title>"), 0o600))
	require.NoError(t, os.WriteFile(config, fmt.Appendf(nil, glewlwydConfiguration, port, g.url, g.certificate, g.key, database, pages), 0o600))
	server := &launch.Process{Program: "glewlwyd", Arguments: []string{"-c", config}, Log: filepath.Join(dir, "log")}
	require.NoError(t, server.Start())
	t.Cleanup(func() {
		if server.Kill(); t.Failed() {
			t.Log(server.Said())
		}
	})
	require.Eventually(t, func() bool {
		answer, err := g.client(t).Get(g.url + "/config")
		return err == nil && answer.Body.Close() == nil
	}, browser.Patience, 50*time.Millisecond, "Glewlwyd answers")
	return g
}

// client has cookies of its own, and follows no redirects.
func (g *glewlwyd) client(t *testing.T) *http.Client {
	certificate, err := os.ReadFile(g.certificate)
	assert.NoError(t, err)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(certificate)
	jar, _ := cookiejar.New(nil)
	return &http.Client{
		Jar: jar, Timeout: browser.Patience, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, DisableKeepAlives: true},
	}
}

func (g *glewlwyd) call(t *testing.T, client *http.Client, method, path string, body object) {
	t.Helper()
	text, err := json.Marshal(body)
	require.NoError(t, err)
	r, err := http.NewRequestWithContext(t.Context(), method, g.url+"/api"+path, bytes.NewReader(text))
	require.NoError(t, err)
	r.Header.Set("Content-Type", "application/json")
	answer, err := client.Do(r)
	require.NoError(t, err)
	defer answer.Body.Close()
	said, _ := io.ReadAll(answer.Body)
	require.Equal(t, http.StatusOK, answer.StatusCode, "%s %s: %s", method, path, said)
}

// register sets the issuer up for a node, as docs/install.md says, and with another audience beside it.
func (g *glewlwyd) register(t *testing.T, node, another string) {
	pair, err := tls.LoadX509KeyPair(g.certificate, g.key)
	require.NoError(t, err)
	public, err := x509.MarshalPKIXPublicKey(pair.Leaf.PublicKey)
	require.NoError(t, err)
	private, err := os.ReadFile(g.key)
	require.NoError(t, err)
	admin := g.client(t)
	g.call(t, admin, "POST", "/auth/", object{"username": "admin", "password": "password"}) // as the schema makes them
	g.call(t, admin, "POST", "/scope/", object{"name": "offline_access", "password_required": true})
	g.call(t, admin, "POST", "/user/", object{"username": "alice", "password": "wonderland", "scope": []string{"openid", "offline_access"}, "enabled": true})
	g.call(t, admin, "POST", "/client/", object{
		"client_id": "starling", "confidential": false, "enabled": true, "redirect_uri": []string{node + "/"},
		"authorization_type": []string{"code", "refresh_token", "device_authorization"},
	})
	g.call(t, admin, "POST", "/mod/plugin/", object{"module": "oidc", "name": "oidc", "display_name": "OIDC", "parameters": object{
		"iss": g.url + "/api/oidc", "subject-type": "public", "jwks-show": true,
		"jwt-type": "ecdsa", "jwt-key-size": "256", "key": string(private), "cert": string(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: public})),
		"access-token-duration": 3600, "refresh-token-duration": 86400, "code-duration": 600,
		"auth-type-code-enabled": true, "auth-type-refresh-enabled": true, "pkce-allowed": true,
		"auth-type-device-enabled": true, "device-authorization-expiration": 600, "device-authorization-interval": 1,
		"resource-allowed": true, "resource-scope": object{"openid": []string{node, another}}, "resource-scope-and-client-property": false,
	}})
}

// logIn runs starling login, and confirms its code as alice. It returns what the command has said since.
func (g *glewlwyd) logIn(t *testing.T, login *exec.Cmd) (string, error) {
	stderr, err := login.StderrPipe()
	require.NoError(t, err)
	require.NoError(t, login.Start())
	lines, said := bufio.NewScanner(stderr), ""
	for lines.Scan() {
		said += lines.Text() + "\n"
		page, found := strings.CutPrefix(lines.Text(), "or ")
		if !found {
			continue
		}
		alice := g.client(t)
		g.call(t, alice, "POST", "/auth/", object{"username": "alice", "password": "wonderland"})
		g.call(t, alice, "PUT", "/auth/grant/starling", object{"scope": "openid offline_access"})
		answer, err := alice.Get(strings.TrimSpace(page) + "&g_continue")
		require.NoError(t, err)
		require.NoError(t, answer.Body.Close())
		require.Contains(t, answer.Header.Get("Location"), "deviceComplete")
	}
	return said, login.Wait()
}

// consent makes the calls of Glewlwyd's own login page, from an empty page in its place.
const consent = `void (async () => {
  const call = (method, path, body) => fetch("/api" + path, {method, body: JSON.stringify(body), headers: {"Content-Type": "application/json"}});
  await call("POST", "/auth/", {username: "alice", password: "wonderland"});
  await call("PUT", "/auth/grant/starling", {scope: "openid offline_access"});
  location.assign(new URLSearchParams(location.search).get("callback_url") + "&g_continue");
})()`

func TestAUserLogsInAtGlewlwyd(t *testing.T) {
	const another = "https://another.example.org"
	g := startGlewlwyd(t)
	node := believing(t, g.url+"/api/oidc", g.certificate, func(url string) { g.register(t, url, another) })
	dir := t.TempDir()
	both, err := exec.Command("cat", g.certificate, node.Trust).Output()
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "ca.pem"), both, 0o600))
	ctx, cancel := context.WithTimeout(t.Context(), 3*browser.Patience)
	defer cancel()
	starling := func(arguments ...string) *exec.Cmd {
		command := exec.CommandContext(ctx, program, arguments...)
		command.Env = []string{"HOME=" + dir, "STARLING_NODE=" + node.URL, "STARLING_CA=" + filepath.Join(dir, "ca.pem")}
		return command
	}

	t.Run("for another audience", func(t *testing.T) {
		said, err := g.logIn(t, starling("login", "--audience", another))
		require.Error(t, err, said)
		assert.Contains(t, said, "another audience than "+node.URL)
		assert.Contains(t, said, another)
		assert.NotContains(t, said, "log in again")
	})
	var alice struct{ User string }
	t.Run("by the device flow", func(t *testing.T) {
		said, err := g.logIn(t, starling("login"))
		require.NoError(t, err, said)
		who, err := starling("whoami", "-o", "json").Output()
		require.NoError(t, err)
		require.NoError(t, json.Unmarshal(who, &alice))
		require.NotEmpty(t, alice.User)
	})
	t.Run("from the page", func(t *testing.T) {
		tab := open(t, node.URL+"/#report")
		tab.See(t, press("Log in at "+strings.TrimPrefix(g.url, "https://")), until(`location.pathname == "/login.html"`), do(consent),
			until(says("#who", alice.User+" at jodrell")), until(says("h1", "Report for")))
	})
}
