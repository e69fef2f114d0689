package auth

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/auth/oidc"
	"starling/federation/identity"
	"starling/node/config"
)

// EGI Check-in has groups at UserInfo alone, and INDIGO IAM puts them into tokens only if asked.
func TestGroupsThatATokenLacksAreAskedForAtUserInfo(t *testing.T) {
	i := newIAM(t, "https://iam.example.org/")
	says, fails, asked := "", error(nil), 0
	of := i.trusted()
	of.UserInfo = func(_ context.Context, user, _, token string) ([]byte, error) {
		asked++
		assert.Equal(t, "alice", user)
		assert.NotEmpty(t, token)
		return []byte(says), fails
	}
	v := NewVerifier(at(noon), leeway, of)
	for name, tt := range map[string]struct {
		claims []any
		says   string
		fails  error
		asked  int
		groups []string
	}{
		"at UserInfo":          {nil, `{"sub": "alice", "eduperson_entitlement": ["urn:x:group:ska"], "email": "a@example.org"}`, nil, 1, []string{"urn:x:group:ska"}},
		"in the token":         {[]any{"groups", []string{"ska"}, "scope", "openid"}, "", nil, 0, []string{"ska"}},
		"of somebody else":     {nil, `{"sub": "bob", "groups": ["ska"]}`, nil, 1, nil},
		"nobody answers":       {nil, "", errors.New("down"), 1, nil},
		"a login":              {[]any{"scope", "openid profile"}, `{"sub": "alice", "groups": ["ska"]}`, nil, 1, []string{"ska"}},
		"a program's":          {[]any{"scope", "compute.create"}, `{"sub": "alice", "groups": ["ska"]}`, nil, 0, nil},
		"in a form of its own": {nil, `<html>`, nil, 1, nil},
	} {
		says, fails, asked = tt.says, tt.fails, 0
		s, err := v.Verify(t.Context(), i.sign(oidc.EdDSA, i.claimed(append(tt.claims, "jti", name)...)))
		require.NoError(t, err, name)
		assert.Equal(t, tt.groups, s.Groups, name)
		assert.Equal(t, tt.asked, asked, name)
	}
}

func TestAnAddressThatATokenLacksIsAskedForAtUserInfo(t *testing.T) {
	i := newIAM(t, "https://iam.example.org/")
	of := i.trusted()
	of.UserInfo = func(context.Context, string, string, string) ([]byte, error) {
		return []byte(`{"sub": "alice", "groups": ["other"], "email": "a@example.org", "email_verified": true}`), nil
	}
	for want, claims := range map[identity.Email][]any{
		{Address: "a@example.org", Verified: identity.EmailVerified}: nil,
		{Address: "token@example.org"}:                               {"email", "token@example.org"},
		{}:                                                           {"sub", "bob"},
	} {
		s, err := NewVerifier(at(noon), leeway, of).Verify(t.Context(), i.sign(oidc.EdDSA, i.claimed(append(claims, "groups", []string{"ska"})...)))
		require.NoError(t, err)
		assert.Equal(t, want, s.Email)
		assert.Equal(t, []string{"ska"}, s.Groups)
	}
}

func TestWhoGetsNoRoleIsToldByWhat(t *testing.T) {
	i := newIAM(t, "https://iam.example.org/")
	m := NewMapping(MappingOptions{Rules: config.Auth{
		Issuers: []config.Issuer{{URL: i.url, Groups: []string{"wlcg.groups"}}}, Roles: []config.RoleRule{{Role: "user", Group: "ska"}},
	}})
	for want, claims := range map[string][]any{
		"Your token names no groups (claims looked for: wlcg.groups)": nil,
		`You are the user "alice"`:                                    nil,
		"Your groups here are lofar, noirlab":                         {"groups", []string{"/lofar", "noirlab"}},
	} {
		s, err := i.verifier().Verify(t.Context(), i.sign(oidc.EdDSA, i.claimed(claims...)))
		require.NoError(t, err)
		_, err = m.Caller(s)
		assert.ErrorIs(t, err, ErrNoRole)
		assert.ErrorContains(t, err, want)
	}
}

func TestTooManyGroupsAtUserInfoAreNotCalledNone(t *testing.T) {
	i := newIAM(t, "https://iam.example.org/")
	of := i.trusted()
	of.UserInfo = func(context.Context, string, string, string) ([]byte, error) {
		return []byte(`{"sub": "alice", "groups": [` + strings.Repeat(`"a", `, maxGroups) + `"ska"]}`), nil
	}
	s, err := NewVerifier(at(noon), leeway, of).Verify(t.Context(), i.sign(oidc.EdDSA, i.claimed()))
	require.NoError(t, err)
	_, err = NewMapping(MappingOptions{Rules: config.Auth{Issuers: []config.Issuer{{URL: i.url}}, Roles: []config.RoleRule{{Role: "user", Group: "ska"}}}}).Caller(s)
	assert.ErrorContains(t, err, "at most 256")
}

// Prometheus gets its tokens of INDIGO IAM without an audience.
func TestATokenForNobodyOpensNothingButWhatIsSaid(t *testing.T) {
	i := newIAM(t, "https://iam.example.org/")
	b := Bearer{
		Verifier: i.verifier(), Unaddressed: func(r *http.Request) bool { return r.URL.Path == "/metrics" },
		Mapping: NewMapping(MappingOptions{Rules: config.Auth{Issuers: []config.Issuer{{URL: i.url}}, Roles: []config.RoleRule{{Role: "auditor", User: "alice"}}}}),
	}
	for name, tt := range map[string]struct {
		audience any
		metrics  bool
		sessions bool
	}{
		"nobody":    {nil, true, false},
		"anybody":   {anyAudience, true, false},
		"this node": {here, true, true},
		"another":   {"https://storm.example.org", false, false},
	} {
		token := i.sign(oidc.EdDSA, i.claimed("aud", tt.audience))
		for path, opens := range map[string]bool{"/metrics": tt.metrics, "/sessions": tt.sessions} {
			for range 2 { // what was believed for one must not be for the other
				r := httptest.NewRequest(http.MethodGet, path, nil)
				r.Header.Set("Authorization", "Bearer "+token)
				_, err := b.Authenticate(r)
				assert.Equal(t, opens, err == nil, "%s: %s: %v", name, path, err)
			}
		}
	}
}
