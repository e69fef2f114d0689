package auth

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/federation/identity"
	"starling/node/config"
)

func TestALoginAtAPeerMakesAUserAndNoMore(t *testing.T) {
	const url, peer = "https://iam.example.org/", "https://peer.example.org"
	issuer := newIAM(t, url)
	b := Bearer{Verifier: issuer.verifier(), Mapping: NewMapping(MappingOptions{Rules: config.Auth{
		Issuers: []config.Issuer{{URL: url}}, Roles: []config.RoleRule{{Role: "user", User: "*"}, {Role: "operator", User: "*"}},
	}})}
	ask := func(token string) (identity.Caller, error) {
		r := httptest.NewRequest(http.MethodGet, "/", nil)
		r.Header.Set("Authorization", "Bearer "+token)
		return b.Authenticate(r)
	}
	good := issuer.sign("ES256", issuer.claimed("aud", peer))
	_, err := ask(good)
	require.ErrorIs(t, err, ErrBadToken, "without auth.failover")

	b.Peers = func() []string { return []string{peer} }
	caller, err := ask(good)
	require.NoError(t, err)
	assert.Equal(t, []identity.Role{identity.RoleUser}, caller.Roles)
	for name, token := range map[string]string{
		"for no member":  issuer.sign("ES256", issuer.claimed("aud", "https://storage.example.org")),
		"expired":        issuer.sign("ES256", issuer.claimed("aud", peer, "exp", 1000)),
		"exchanged":      issuer.sign("ES256", issuer.claimed("aud", peer, "act", map[string]string{"sub": "node"})),
		"of another key": newIAM(t, url).sign("ES256", issuer.claimed("aud", peer)),
	} {
		_, err := ask(token)
		assert.ErrorIs(t, err, ErrBadToken, name)
	}
}
