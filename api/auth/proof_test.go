package auth

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/auth/oidc"
	"starling/federation/identity"
)

func TestAProofCountsLikeItsTokenForOneHop(t *testing.T) {
	const sender = "https://peer.example.org"
	i, hop := newIAM(t, "https://iam.example.org"), Hop{Federation: "f", From: "b", To: "a"}
	trusted := i.trusted()
	trusted.ExchangeClient = "nodes"
	v := NewVerifier(at(noon), leeway, trusted)
	prove := func(algorithm string, claims ...any) string {
		proof, err := v.Prove(t.Context(), identity.NewSecret(i.sign(algorithm, i.claimed(claims...))), hop)
		require.NoError(t, err)
		return proof
	}
	for algorithm := range i.keys {
		for _, audience := range []string{sender, here} {
			proof := prove(algorithm, "aud", audience, "groups", []string{"operators"})
			subject, err := v.VerifyProof(t.Context(), proof, hop, sender)
			require.NoError(t, err, algorithm)
			assert.Equal(t, []string{"operators"}, subject.Groups)
			_, err = v.Verify(t.Context(), proof)
			assert.ErrorIs(t, err, ErrBadToken, "a proof is no token")
			for _, other := range []Hop{{"g", "b", "a"}, {"f", "c", "a"}, {"f", "b", "c"}} {
				_, err = v.VerifyProof(t.Context(), proof, other, sender)
				assert.ErrorIs(t, err, ErrBadToken, other)
			}
		}
	}
	_, err := v.VerifyProof(t.Context(), prove(oidc.ES256, "azp", "https://portal.example.org"), hop, sender)
	assert.NoError(t, err, "a client whose id is a URL is a node only where nodes' clients have such ids")
	for told, claims := range map[string][]any{
		"has expired":      {"aud", sender, "exp", noon.Add(-time.Hour).Unix()},
		"another audience": {"aud", "https://storage.example.org"},
		"claim is missing": {"aud", nil},
		"token exchange":   {"act", map[string]string{"sub": "node-a"}},
		"didn't log in at": {"azp", "nodes"},
	} {
		_, err := v.VerifyProof(t.Context(), prove(oidc.ES256, claims...), hop, sender)
		assert.ErrorContains(t, err, told)
	}
}
