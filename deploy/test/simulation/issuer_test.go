package simulation

import (
	"cmp"
	"context"
	"net"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/auth/issuer"
	"starling/federation/identity"
	"starling/node/config"
)

const (
	issuerAddress = "127.2.0.1:8080"
	issuerURL     = "http://" + issuerAddress
	clientSecret  = "of all nodes"
	// shortLifetime is that of a token which ends before most jobs do.
	shortLifetime = time.Minute
	longLifetime  = 23 * time.Hour
)

// tokens says how users get theirs.
type tokens struct {
	lifetime time.Duration     // 0: they outlast the test
	keys     *issuer.Directory // of the federation's issuer; nil: each node signs for its own users
	names    map[string]string // by users' ids, at Keycloak
	// noRefresh gives new tokens the scope for which nodes get no refresh tokens: with offline_access at Keycloak, else without.
	noRefresh           atomic.Bool
	revoked             atomic.Bool // the issuer takes no refresh token any more
	issuerDown          atomic.Bool
	issuerSlow          atomic.Bool
	unanswered          atomic.Int32 // requests while it was down
	unansweredRefreshes atomic.Int32
}

// withExchange has a site take no peer's word for a user, but only tokens of an issuer on the federation's network.
func withExchange(c *config.Config) {
	c.Auth.Delegation, c.Auth.Audience, c.Auth.Payer = "exchange", []string{c.URL}, "only"
	c.Auth.Issuers = []config.Issuer{{URL: issuerURL, Exchange: config.Exchange{ClientID: c.Name}}}
	c.Auth.Roles = []config.RoleRule{{Role: "user", User: "*"}, {Role: "operator", Group: "operator"}, {Role: "accountant", Group: "accountant"}}
	c.Auth.Proposals = []config.ProposalRule{{Group: "proposals/{proposal}"}}
}

// withKeycloak is withExchange at an issuer that imitates Keycloak, where a client's id is its node's URL.
func withKeycloak(c *config.Config) {
	withExchange(c)
	c.Auth.Issuers[0].Exchange.ClientID = c.URL
}

func (f *federation) hasKeycloak() bool {
	return f.a.config.Auth.Issuers[0].Exchange.ClientID == f.a.config.URL
}

func (f *federation) exchanges() bool { return f.a.config.Auth.Delegation == "exchange" }

// startIssuer starts `starling issuer`, with a client for each node. It replaces a refresh token at each use.
func (f *federation) startIssuer() {
	o := issuer.Options{Dir: filepath.Join(f.dir, "issuer"), Identity: issuer.Identity{URL: issuerURL}, Lifetime: shortLifetime, Now: time.Now}
	if f.hasKeycloak() {
		o.Imitate, o.SessionIdle, o.SessionMax = issuer.Keycloak, 30*time.Minute, 10*time.Hour // its defaults
	}
	secret := filepath.Join(f.dir, "client.secret")
	require.NoError(f.t, os.WriteFile(secret, []byte(clientSecret), 0o600))
	for _, s := range f.sites {
		o.Clients = append(o.Clients, issuer.Client{ID: s.config.Auth.Issuers[0].Exchange.ClientID, Secret: clientSecret})
		s.config.Auth.Issuers[0].Exchange.SecretFile = secret
	}
	handler, err := issuer.New(o)
	require.NoError(f.t, err)
	f.keys, err = issuer.OpenDirectory(o.Dir, time.Now)
	require.NoError(f.t, err)
	listener, err := f.network.Host(netip.MustParseAddrPort(issuerAddress).Addr()).Listen(context.Background(), net.ListenConfig{}, "tcp", issuerAddress)
	require.NoError(f.t, err)
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if f.issuerDown.Load() {
			f.unanswered.Add(1)
			if r.PostFormValue("refresh_token") != "" {
				f.unansweredRefreshes.Add(1)
			}
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		if f.issuerSlow.Load() {
			time.Sleep(1500 * time.Millisecond)
		}
		if f.revoked.Load() && r.PostFormValue("refresh_token") != "" {
			r.PostForm.Set("refresh_token", "unknown")
		}
		handler.ServeHTTP(w, r)
	})}
	var serving sync.WaitGroup
	serving.Go(func() { _ = server.Serve(listener) })
	f.t.Cleanup(func() {
		_ = server.Close()
		serving.Wait()
		assert.NoError(f.t, handler.Close())
	})
}

// token returns a new token for the site.
func (s *site) token(u user) string {
	lifetime, isExecutor := s.f.lifetime, slices.Contains(u.Roles, identity.RoleExecutor)
	if lifetime == 0 || isExecutor {
		lifetime = longLifetime
	}
	if s.f.keys == nil || isExecutor {
		token, err := s.issuer.Load().Issue(u, time.Now().Add(-time.Hour), time.Hour+lifetime)
		assert.NoError(s.f.t, err)
		return token
	}
	grant := issuer.Grant{User: u.User, Audience: []string{s.config.URL}, Scope: []string{"openid", "profile"}, Client: issuer.PublicClient}
	if s.f.noRefresh.Load() == s.f.hasKeycloak() {
		grant.Scope = append(grant.Scope, "offline_access")
	}
	if s.f.hasKeycloak() {
		grant.Name = cmp.Or(s.f.names[u.User], strings.ToUpper(u.User))
	}
	grant.Groups = slices.Clone(u.Groups)
	for _, role := range u.Roles {
		grant.Groups = append(grant.Groups, string(role))
	}
	if u.Proposal != "" {
		grant.Groups = append(grant.Groups, "proposals/"+u.Proposal)
	}
	token, err := s.f.keys.Issue(grant, lifetime)
	assert.NoError(s.f.t, err)
	return token
}

// renewToken keeps a valid token in a file, as an agent does while a command runs.
func (s *site) renewToken(u user) (path string, stop func()) {
	file, err := os.CreateTemp(s.f.dir, "token")
	assert.NoError(s.f.t, err)
	assert.NoError(s.f.t, file.Close())
	renew := func() { assert.NoError(s.f.t, os.WriteFile(file.Name(), []byte(s.token(u)), 0o600)) }
	renew()
	done := make(chan struct{})
	var agent sync.WaitGroup
	agent.Go(func() {
		for {
			select {
			case <-done:
				return
			case <-time.After(s.f.lifetime / 4):
				renew()
			}
		}
	})
	return file.Name(), func() {
		close(done)
		agent.Wait()
		assert.NoError(s.f.t, os.Remove(file.Name()))
	}
}
