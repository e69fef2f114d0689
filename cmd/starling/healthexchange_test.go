package main

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/auth/issuer"
)

func TestHealthTriesAnExchangeAndComparesTheGroups(t *testing.T) {
	dir, iam := t.TempDir(), httptest.NewUnstartedServer(nil)
	serves, err := issuer.New(issuer.Options{
		Dir: filepath.Join(dir, "iam"), Identity: issuer.Identity{URL: "http://" + iam.Listener.Addr().String()}, Imitate: issuer.IAM,
		Clients: []issuer.Client{{ID: "jodrell", Secret: "secret"}}, Now: time.Now,
	})
	require.NoError(t, err)
	defer serves.Close()
	iam.Config.Handler = serves
	iam.Start()
	defer iam.Close()
	keys, err := issuer.OpenDirectory(serves.Dir, time.Now)
	require.NoError(t, err)
	token, err := keys.Issue(issuer.Grant{User: "alice", Client: issuer.PublicClient}, time.Hour)
	require.NoError(t, err)
	var loses atomic.Bool
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		groups := `["ska"]`
		if loses.Load() && r.Header.Get("Authorization") != "Bearer "+token {
			groups = "[]"
		}
		fmt.Fprintf(w, `{"user": "alice", "groups": %s}`, groups)
	}))
	defer node.Close()
	file, secret := filepath.Join(dir, "site.yaml"), filepath.Join(dir, "secret")
	require.NoError(t, os.WriteFile(secret, []byte("secret"), 0o600))
	health := func(client string) result {
		require.NoError(t, os.WriteFile(file, fmt.Appendf(nil,
			"{dev: true, url: %q, http: %q, auth: {roles: [{role: user, group: ska}], issuers: [{url: %q, exchange: {clientID: %s, secretFile: %q}}]}}",
			node.URL, node.Listener.Addr(), iam.URL, client, secret), 0o600))
		return starling(t, "", "health", "--config", file, "--exchange", "--token", token)
	}

	got := health("jodrell")
	assert.Zero(t, got.status, got.err)
	assert.Contains(t, got.err, "you keep your groups")
	assert.Contains(t, got.err, "auth.reexchangedRoles")

	got = health("unknown")
	assert.Equal(t, 1, got.status)
	assert.Contains(t, got.err, "look at clientID and secretFile")

	loses.Store(true)
	got = health("jodrell")
	assert.Equal(t, 1, got.status)
	assert.Contains(t, got.err, "your groups are ska, but after an exchange none")

	assert.Equal(t, 2, starling(t, node.URL, "health", "--exchange").status)
}
