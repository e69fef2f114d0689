package program

import (
	"fmt"
	"hash/adler32"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/node/data/catalogue"
	"starling/node/data/catalogue/ruciotest"
	"starling/node/data/catalogue/srcnettest"
)

// SRCNet's storage takes only the tokens that its data management hands out.
func TestSRCNetsStorageIsReadWithTheTokensOfItsDataManagement(t *testing.T) {
	t.Parallel()
	i := issue(t, clientsOf(t, "node", "storm")...)
	introspecting := newStorm(t, i)
	network := srcnettest.New(ruciotest.New())
	var good sync.Map // there are two requests for each file
	network.Accepts = func(token string) bool {
		if _, known := good.Load(token); known {
			return true
		}
		said := introspecting.ask(token)
		if !said.Active || said.Sub != "alice" || len(said.Aud) != 1 || said.Aud[0] != "data-management-api" {
			return false
		}
		good.Store(token, true)
		return true
	}
	var embargo atomic.Bool
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.Contains(r.URL.Path, "/data/download/") && (embargo.Load() || strings.Contains(r.URL.Path, srcnettest.Area("CAM"))) {
			http.Error(w, `{"detail": "under embargo"}`, http.StatusForbidden)
			return
		}
		network.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	network.Rucio.Add(ruciotest.Element{Name: "CAM", URL: ruciotest.URL(server.URL, "CAM")}, ruciotest.Element{Name: "PERTH", URL: ruciotest.URL(server.URL, "PERTH")})
	const files = catalogue.MaxInline + 1
	for n := range files {
		f := ruciotest.File{ID: ruciotest.ID{Scope: "ska", Name: fmt.Sprint("obs/", n)}, Bytes: 4, Adler32: fmt.Sprintf("%08x", adler32.Checksum([]byte("sky\n"))),
			Open: func() io.ReadSeeker { return strings.NewReader("sky\n") }, Copies: map[string]string{"PERTH": ""}}
		if n < 2 { // CAM gives no tokens
			f.Copies["CAM"] = ""
		}
		network.Rucio.Put(f)
		network.Rucio.Collect(ruciotest.ID{Scope: "ska", Name: "all"}, f.ID)
	}

	secret := filepath.Join(t.TempDir(), "secret")
	require.NoError(t, os.WriteFile(secret, []byte(secretOf("node")), 0o600))
	n := startConfigured(t, fmt.Sprintf(`
auth:
  issuers: [{url: %q, ca: %q, exchange: {clientID: node, secretFile: %q}}]
  roles: [{role: user, user: "*"}]
dataTokens: [{url: %q, issuer: %[1]q, audience: data-management-api, scope: openid}]
catalogues: [{name: srcnet, kind: srcnet, url: %[4]q}]
transfers: {start: 0s}
`, i.url, i.authority, secret, server.URL+srcnettest.Data), "--executors", "process")
	n.bearer = i.tokenFor(n, "alice", "openid,offline_access")

	assert.Equal(t, "sky", n.must("run", "--data", "ska:obs/0", "--", "cat", "input/0"))
	assert.Equal(t, fmt.Sprint(files), n.must("run", "--data", "ska:all", "--", "sh", "-c", "cat input/obs/* | grep -c sky"))
	n.must("run", "--array", "1-2", "--data", "ska:obs/1", "--", "grep", "sky", "input/1")

	embargo.Store(true)
	for _, data := range []string{"ska:obs/0", "ska:all"} {
		got := n.starling("run", "--data", data, "--", "true")
		assert.Equal(t, 1, got.status, data)
		assert.Contains(t, oneLine(got.out+got.err), "under embargo", data)
	}
}
