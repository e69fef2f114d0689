package auth

import (
	"context"
	"crypto"
	"crypto/ed25519"

	"starling/api/auth/oidc"
)

// Executor is the issuer of the tokens that an executor signs with its own key.
func Executor(key ExecutorPublicKey, audiences []string) Trusted {
	return Trusted{Name: key.Issuer(), Audiences: audiences, Keys: executorKey(key)}
}

// executorKey is the one key that an executor has.
type executorKey ed25519.PublicKey

// Key implements Keys.
func (k executorKey) Key(_ context.Context, algorithm, id string) (crypto.PublicKey, error) {
	if algorithm != oidc.EdDSA || id != "" {
		return nil, oidc.ErrNoKey
	}
	return ed25519.PublicKey(k), nil
}

// Generation implements Keys.
func (executorKey) Generation() uint64 { return 0 }
