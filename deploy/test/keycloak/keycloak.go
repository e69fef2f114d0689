// Package keycloak runs the Keycloak of `make test-real`, with the realm that deploy/keycloak ships.
package keycloak

import (
	"bytes"
	"crypto/x509"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"starling/deploy/test/launch"
	"starling/deploy/test/upstream"
	"starling/federation/certificate"
	"starling/federation/certificate/certificatetest"
)

const (
	// Password is that of all users.
	Password = "a password for tests"
	// Storage is the audience of the realm's storage.
	Storage = "https://storage.example.org"
)

// Server is a Keycloak on loopback.
type Server struct {
	Issuer      string // the realm's URL
	Certificate string // a PEM file
	HTTP        *http.Client

	url string
	// adding is held while a user is added: users share groups.
	adding sync.Mutex
}

// Start runs a server until the test ends. It has no realm yet.
func Start(t *testing.T) *Server {
	installed, dir := upstream.Directory(t, "keycloak"), t.TempDir()
	address, release, err := launch.Reserve()
	require.NoError(t, err)
	t.Cleanup(release)
	host, port, _ := net.SplitHostPort(address)
	pem, key := certificatetest.Server(t, dir, func(c *x509.Certificate) { c.Subject.CommonName = "keycloak" }) // Java needs a name
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.DisableKeepAlives = true
	transport.TLSClientConfig.RootCAs, err = certificate.Trust(pem)
	require.NoError(t, err)
	s := &Server{url: "https://" + address, Certificate: pem, HTTP: &http.Client{Transport: transport, Timeout: 3 * time.Minute}}
	s.Issuer = s.url + "/realms/starling"
	process := &launch.Process{
		Program: installed + "/keycloak/bin/kc.sh", Dir: dir, Log: filepath.Join(dir, "log"),
		Arguments: []string{
			"start", "--optimized", "--cache=local", "--http-host=" + host, "--https-port=" + port, "--hostname=" + s.url,
			"--https-certificate-file=" + pem, "--https-certificate-key-file=" + key,
		},
		Env: []string{
			"JAVA_HOME=" + installed + "/lib/jvm", "JAVA_OPTS_APPEND=-XX:TieredStopAtLevel=1", // which starts twice as fast
			"KC_BOOTSTRAP_ADMIN_USERNAME=admin", "KC_BOOTSTRAP_ADMIN_PASSWORD=" + Password,
			"DBUS_SYSTEM_BUS_ADDRESS=unix:path=" + dir + "/no-bus",
		},
	}
	require.NoError(t, process.Start())
	t.Cleanup(func() {
		_ = syscall.Kill(-process.Pid(), syscall.SIGKILL) // the script and its Java
		<-process.Ended()
		if t.Failed() {
			said := process.Said()
			t.Log("Keycloak:", said[max(0, len(said)-3000):])
		}
	})
	require.Eventually(t, func() bool {
		answer, err := s.HTTP.Get(s.url + "/realms/master")
		return err == nil && answer.Body.Close() == nil && answer.StatusCode == http.StatusOK || !process.Alive()
	}, 10*time.Minute, time.Second)
	require.True(t, process.Alive(), "Keycloak has ended")
	return s
}

// Import makes the realm, with the URLs of up to three nodes in place of the examples. It is deleted when the test ends.
func (s *Server) Import(t *testing.T, nodes ...string) {
	root, err := exec.Command("go", "list", "-m", "-f", "{{.Dir}}").Output()
	require.NoError(t, err)
	realm, err := os.ReadFile(strings.TrimSpace(string(root)) + "/deploy/keycloak/starling-realm.json")
	require.NoError(t, err)
	for i, site := range []string{"uksrc", "spsrc", "jpsrc"}[:len(nodes)] {
		realm = bytes.ReplaceAll(realm, []byte("https://"+site+".example.org"), []byte(nodes[i]))
	}
	s.call(t, http.MethodPost, "", json.RawMessage(realm), nil)
	t.Cleanup(func() { s.Admin(t, http.MethodDelete, "", nil, nil) })
}

// Members are those of a JSON object.
type Members map[string]any

// Admin calls the administrator's API of the realm. The body and the answer may be nil.
func (s *Server) Admin(t *testing.T, method, path string, body, answer any) {
	s.call(t, method, "/starling"+path, body, answer)
}

func (s *Server) call(t *testing.T, method, path string, body, into any) {
	admin := s.post(t, s.url+"/realms/master/protocol/openid-connect/token", url.Values{
		"grant_type": {"password"}, "client_id": {"admin-cli"}, "username": {"admin"}, "password": {Password},
	})
	text, err := json.Marshal(body)
	require.NoError(t, err)
	request, err := http.NewRequest(method, s.url+"/admin/realms"+path, bytes.NewReader(text))
	require.NoError(t, err)
	request.Header = http.Header{"Authorization": {"Bearer " + admin["access_token"].(string)}, "Content-Type": {"application/json"}}
	answer, err := s.HTTP.Do(request)
	text = read(t, answer, err)
	if into != nil {
		require.NoError(t, json.Unmarshal(text, into))
	}
}

func (s *Server) post(t *testing.T, to string, form url.Values) (members Members) {
	answer, err := s.HTTP.PostForm(to, form)
	require.NoError(t, json.Unmarshal(read(t, answer, err), &members))
	return members
}

func read(t *testing.T, answer *http.Response, err error) []byte {
	require.NoError(t, err)
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	require.NoError(t, err)
	require.Less(t, answer.StatusCode, 300, "%s: %s", answer.Request.URL.Path, text)
	return text
}

// Client is a client of the realm. ID is the one in the paths of the administrator's API.
type Client struct{ ID, Secret string }

// Client finds a client by its OAuth id.
func (s *Server) Client(t *testing.T, id string) Client {
	var found []Client
	s.Admin(t, http.MethodGet, "/clients?clientId="+url.QueryEscape(id), nil, &found)
	require.Len(t, found, 1, id)
	return found[0]
}

// AllowOfflineLogins gives the login's client the scope offline_access, as a realm has it that is made by hand.
func (s *Server) AllowOfflineLogins(t *testing.T) {
	var scopes []struct{ ID, Name string }
	s.Admin(t, http.MethodGet, "/client-scopes", nil, &scopes)
	for _, scope := range scopes {
		if scope.Name == "offline_access" {
			s.Admin(t, http.MethodPut, "/clients/"+s.Client(t, "starling").ID+"/optional-client-scopes/"+scope.ID, nil, nil)
		}
	}
}
