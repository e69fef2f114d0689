package auth

import (
	"encoding/json/v2"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/federation/identity"
)

func TestPromise17ASitesOwnKeySpeaksForNoUserOfTheIssuers(t *testing.T) {
	m := NewMapping(MappingOptions{Rules: rules(), Own: "own", Namespace: "local:uksrc:"})
	c, err := m.Caller(identity.Subject{Issuer: "own", Name: "alice", Groups: []string{"ska/pulsars"}, Claims: identity.Claims{Proposal: "P-8"}})
	require.NoError(t, err)
	assert.Equal(t, "local:uksrc:alice", c.User)
	assert.Equal(t, "local:uksrc:P-8", c.Proposal)
	assert.Equal(t, []string{"local:uksrc:P-7", "local:uksrc:P-8"}, c.Proposals)

	c, err = m.Caller(identity.Subject{Issuer: "own", Name: "lab-7", Claims: identity.Claims{Roles: []identity.Role{identity.RoleExecutor}}})
	require.NoError(t, err)
	assert.Equal(t, "lab-7", c.User, "an executor keeps its registration")
	assert.False(t, c.Has(identity.RoleUser))

	_, err = m.Caller(identity.Subject{Issuer: iamURL, Name: "local:uksrc:alice"})
	assert.ErrorIs(t, err, ErrBadToken)
}

func TestAUsersNameIsTakenFromTheToken(t *testing.T) {
	for payload, want := range map[string]string{
		`{"sub": "7f", "name": "Alice Liddell", "preferred_username": "alice"}`: "Alice Liddell",
		`{"sub": "7f", "name": "\u001b[2J", "preferred_username": "alice"}`:     "alice",
		`{"sub": "7f", "name": 5, "preferred_username": "7f"}`:                  "",
	} {
		var c claims
		require.NoError(t, json.Unmarshal([]byte(payload), &c))
		assert.Equal(t, want, c.fullName(), payload)
	}
}
