//go:build docker

package containers

import (
	"bytes"
	"encoding/json"
	"net/http"
	"os"
	"os/exec"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"starling/deploy/test/launch"
)

// eventually waits for a condition. The time bounds a test that hangs.
func eventually(t *testing.T, what string, holds func() bool) {
	t.Helper()
	for until := time.Now().Add(2 * time.Minute); time.Now().Before(until); time.Sleep(50 * time.Millisecond) {
		if holds() {
			return
		}
	}
	t.Fatalf("waited in vain for %s", what)
}

// user is somebody with a token, at a site.
type user struct {
	*launch.Site
	t      *testing.T
	token  string
	header http.Header
}

func at(t *testing.T, site, name string, groups ...string) user {
	t.Helper()
	token, err := federation.Token(name, groups...)
	require.NoError(t, err)
	return user{Site: federation.Site(site), t: t, token: token}
}

// ask sends a request, and decodes the answer unless into is nil.
func (u user) ask(method, path string, body, into any) (status int) {
	u.t.Helper()
	text, err := json.Marshal(body)
	require.NoError(u.t, err)
	answer, err := u.API(u.token, 0).Do(u.t.Context(), method, path, u.header, text)
	require.NoError(u.t, err)
	if into != nil {
		require.NoError(u.t, json.Unmarshal(answer.Body, into), "%s: %s", path, answer.Body)
	}
	return answer.Status
}

// starling runs a command line, as somebody types it on this machine, and returns what it has
// printed.
func (u user) starling(arguments ...string) string {
	u.t.Helper()
	command := exec.CommandContext(u.t.Context(), program, arguments...)
	command.Dir = u.t.TempDir()
	command.Env = append(os.Environ(), "STARLING_NODE="+u.URL, "STARLING_CA="+federation.CA(), "STARLING_TOKEN="+u.token, "XDG_CONFIG_HOME="+command.Dir)
	var errors bytes.Buffer
	command.Stderr = &errors
	out, err := command.Output()
	require.NoError(u.t, err, "starling %v: %s", arguments, &errors)
	return string(out)
}

// sites are the names of all.
func sites() (names []string) {
	for _, s := range federation.Sites {
		names = append(names, s.Name)
	}
	return names
}
