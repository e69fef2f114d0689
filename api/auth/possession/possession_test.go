package possession

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"slices"
	"testing"

	"github.com/golang-jwt/jwt/v5"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

type signed struct {
	Statement
	signature, proof []byte
}

// signedByNewKeys has the same message signed and proved with each algorithm.
func signedByNewKeys(t testing.TB) map[string]signed {
	rs, err := rsa.GenerateKey(rand.Reader, 2048)
	require.NoError(t, err)
	es, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(t, err)
	_, ed, err := ed25519.GenerateKey(rand.Reader)
	require.NoError(t, err)
	all := map[string]signed{}
	for algorithm, key := range map[string]crypto.Signer{"RS256": rs, "ES256": es, "EdDSA": ed} {
		s := signed{Statement: Statement{key.Public(), []byte("claims"), "a to b"}}
		s.signature, err = jwt.GetSigningMethod(algorithm).Sign("claims", key)
		require.NoError(t, err)
		s.proof, err = s.Prove(s.signature)
		require.NoError(t, err)
		all[algorithm] = s
	}
	return all
}

func TestAProofHoldsForItsStatementAlone(t *testing.T) {
	others := signedByNewKeys(t)
	for algorithm, s := range signedByNewKeys(t) {
		t.Run(algorithm, func(t *testing.T) {
			require.NoError(t, s.Verify(s.proof))
			assert.Error(t, Statement{s.Key, s.Message, "b to a"}.Verify(s.proof))
			for _, unsigned := range []Statement{{s.Key, []byte("other claims"), s.Context}, {others[algorithm].Key, s.Message, s.Context}} {
				assert.Error(t, unsigned.Verify(s.proof))
				proof, err := unsigned.Prove(s.signature)
				require.NoError(t, err)
				assert.Error(t, unsigned.Verify(proof), "the prover has no signature of it")
			}
			for i := 0; i < len(s.proof); i += 1 + len(s.proof)/100 {
				changed := slices.Clone(s.proof)
				changed[i] ^= 1
				assert.Error(t, s.Verify(changed), "byte %d", i)
				assert.Error(t, s.Verify(s.proof[:i]), "%d bytes", i)
			}
			again, err := s.Prove(s.signature)
			require.NoError(t, err)
			assert.NotEqual(t, s.proof, again, "each proof has a new nonce")
			assert.False(t, bytes.Contains(s.proof, s.signature[len(s.signature)-scalarBytes:]))
		})
	}
}

func TestAResponseOfZeroProvesNothing(t *testing.T) {
	s := signedByNewKeys(t)["RS256"]
	zeros := make([]byte, len(s.proof)-challengeBytes)
	challenge, err := s.challenge(zeros)
	require.NoError(t, err)
	assert.Error(t, s.Verify(slices.Concat(challenge, zeros)))
	n := s.Key.(*rsa.PublicKey).N
	assert.Error(t, s.Verify(slices.Concat(challenge, bytes.Repeat(n.Bytes(), rsaRounds))))
	s.Key = &rsa.PublicKey{N: n, E: 3}
	assert.ErrorIs(t, s.Verify(s.proof), errKey)
}

func FuzzVerify(f *testing.F) {
	all := signedByNewKeys(f)
	for _, s := range all {
		f.Add(s.proof)
	}
	f.Fuzz(func(t *testing.T, proof []byte) {
		for _, s := range all {
			s.Context = "never proved"
			require.Error(t, s.Verify(proof))
		}
	})
}

func BenchmarkProveAndVerify(b *testing.B) {
	for algorithm, s := range signedByNewKeys(b) {
		b.Run(algorithm, func(b *testing.B) {
			for b.Loop() {
				proof, err := s.Prove(s.signature)
				require.NoError(b, err)
				require.NoError(b, s.Verify(proof))
			}
		})
	}
}
