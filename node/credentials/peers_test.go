package credentials

import (
	"context"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/auth/exchange"
	"starling/federation/identity"
)

// granting is an issuer that says which scope it has granted.
type granting struct{ issuer }

func (g *granting) Exchange(ctx context.Context, subject identity.Secret, w exchange.Want) (exchange.Token, error) {
	token, err := g.issuer.Exchange(ctx, subject, w)
	token.Scope = []string{"openid", exchange.OfflineAccess}
	return token, err
}

func TestATokenForAPeerIsItsUsersAloneAndCannotBeRenewedThere(t *testing.T) {
	iam := &granting{issuer{refresh: true}}
	k, err := OpenPeers(Options{Dir: t.TempDir(), Issuers: map[string]Issuer{storm.Issuer: iam}}, func(_ identity.Caller, peer identity.NodeName) (exchange.Want, error) {
		return exchange.Want{Audience: "https://" + string(peer)}, nil
	})
	require.NoError(t, err)
	sealed, _, err := k.Acquire(t.Context(), session, alice, "b")
	require.NoError(t, err)

	_, _, err = k.Fresh(t.Context(), session, "bob", sealed)
	assert.ErrorIs(t, err, ErrNoRefreshToken)
	token, _, err := k.Fresh(t.Context(), session, alice.User, sealed)
	require.NoError(t, err)
	assert.Equal(t, "access-2", token.Secret.Reveal())
	assert.Equal(t, exchange.Want{Audience: "https://b", Scope: []string{"openid"}}, iam.wants[1])

	k.keeper.Issuers[alice.Subject.Issuer] = awayAtRefresh{iam}
	sealed, _, err = k.Acquire(t.Context(), session, alice, "b")
	require.NoError(t, err)
	assert.NotEmpty(t, sealed, "an outage costs no refresh token")

	iam.refresh = false
	_, _, err = k.Acquire(t.Context(), session, alice, "b")
	assert.ErrorContains(t, err, "the issuer's reason")
}

type awayAtRefresh struct{ Issuer }

func (awayAtRefresh) Refresh(context.Context, identity.Secret, exchange.Want) (exchange.Token, error) {
	return exchange.Token{}, exchange.ErrUnavailable
}
