package auth

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/federation/identity"
)

// An executor signs its own tokens: they are good at its node alone, and for nothing but its work.
func TestAnExecutorWithAKeyIsAnExecutorAndNothingElse(t *testing.T) {
	const node = "https://broker.example.org"
	now := time.Date(2026, 12, 1, 12, 0, 0, 0, time.UTC)
	clock := func() time.Time { return now }
	key, err := NewExecutorKey()
	require.NoError(t, err)
	text, err := key.PEM()
	require.NoError(t, err)
	require.True(t, IsExecutorKey(text))
	key, err = ParseExecutorKey(text)
	require.NoError(t, err)
	public, err := ParseExecutorPublicKey(key.Public().String())
	require.NoError(t, err)

	verifier := NewVerifier(clock, 0, Executor(public, []string{node}))
	m := NewMapping(MappingOptions{Rules: rules(), Executors: map[string]string{public.Issuer(): "lab-7"}})
	tokens := &ExecutorTokens{Key: key, Node: node, Now: clock}
	first, err := tokens.Token(t.Context())
	require.NoError(t, err)
	subject, err := verifier.Verify(t.Context(), first)
	require.NoError(t, err)
	caller, err := m.Caller(subject)
	require.NoError(t, err)
	assert.Equal(t, identity.Caller{User: "lab-7", Roles: []identity.Role{identity.RoleExecutor}, Subject: subject}, caller)
	_, err = m.Delegated(subject)
	assert.ErrorIs(t, err, ErrBadToken, "no other node speaks for it")

	now = now.Add(ExecutorTokenLifetime + time.Second)
	_, err = verifier.Verify(t.Context(), first)
	assert.ErrorIs(t, err, ErrBadToken, "it has ended")
	next, err := tokens.Token(t.Context())
	require.NoError(t, err)
	_, err = verifier.Verify(t.Context(), next)
	assert.NoError(t, err, "the next one is signed in time")

	elsewhere, err := key.Token("https://other.example.org", now)
	require.NoError(t, err)
	_, err = verifier.Verify(t.Context(), elsewhere)
	assert.ErrorIs(t, err, ErrBadToken)
	stranger, err := NewExecutorKey()
	require.NoError(t, err)
	forged, err := stranger.Token(node, now)
	require.NoError(t, err)
	_, err = verifier.Verify(t.Context(), forged)
	assert.ErrorIs(t, err, ErrBadToken)
}
