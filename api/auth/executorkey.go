package auth

import (
	"bytes"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"time"

	"github.com/golang-jwt/jwt/v5"
)

// An executor authenticates to its node without an issuer: it signs its own tokens, and the
// node's configuration has the public key.

// ExecutorIssuerPrefix begins what the tokens name as their issuer. The rest is the key's fingerprint.
const ExecutorIssuerPrefix = "urn:starling:executor:"

// ExecutorTokenLifetime is how long a token is good. The executor signs another when half of it is over.
const ExecutorTokenLifetime = 10 * time.Minute

// executorKeyBlock is the PEM label of a PKCS #8 key.
const executorKeyBlock = "PRIVATE KEY"

// ExecutorPublicKey is the half that the node's configuration has.
type ExecutorPublicKey ed25519.PublicKey

// String is how configurations have it.
func (p ExecutorPublicKey) String() string { return base64.StdEncoding.EncodeToString(p) }

// Issuer is what tokens of this key name as their issuer.
func (p ExecutorPublicKey) Issuer() string {
	sum := sha256.Sum256(p)
	return ExecutorIssuerPrefix + base64.RawURLEncoding.EncodeToString(sum[:12])
}

// ParseExecutorPublicKey reads what String has written.
func ParseExecutorPublicKey(text string) (ExecutorPublicKey, error) {
	key, err := base64.StdEncoding.DecodeString(text)
	if err != nil || len(key) != ed25519.PublicKeySize {
		return nil, errors.New("it is no key that `starling keygen executor` has printed")
	}
	return key, nil
}

// ExecutorKey is an executor's own.
type ExecutorKey struct{ private ed25519.PrivateKey }

// NewExecutorKey makes one.
func NewExecutorKey() (ExecutorKey, error) {
	_, private, err := ed25519.GenerateKey(rand.Reader)
	return ExecutorKey{private}, err
}

// Public is its other half.
func (k ExecutorKey) Public() ExecutorPublicKey {
	return ExecutorPublicKey(k.private.Public().(ed25519.PublicKey))
}

// PEM is how files have it.
func (k ExecutorKey) PEM() ([]byte, error) {
	der, err := x509.MarshalPKCS8PrivateKey(k.private)
	return pem.EncodeToMemory(&pem.Block{Type: executorKeyBlock, Bytes: der}), err
}

// IsExecutorKey reports whether a file holds a key, and no token.
func IsExecutorKey(text []byte) bool {
	return bytes.HasPrefix(bytes.TrimSpace(text), []byte("-----BEGIN"))
}

// ParseExecutorKey reads what PEM has written.
func ParseExecutorKey(text []byte) (ExecutorKey, error) {
	block, _ := pem.Decode(text)
	if block == nil || block.Type != executorKeyBlock {
		return ExecutorKey{}, fmt.Errorf("there is no PEM block %q", executorKeyBlock)
	}
	parsed, err := x509.ParsePKCS8PrivateKey(block.Bytes)
	if err != nil {
		return ExecutorKey{}, err
	}
	private, ok := parsed.(ed25519.PrivateKey)
	if !ok {
		return ExecutorKey{}, errors.New("it is no Ed25519 key; `starling keygen executor` makes one")
	}
	return ExecutorKey{private}, nil
}

// Token signs a token for one node, by its URL.
func (k ExecutorKey) Token(node string, now time.Time) (string, error) {
	public := k.Public()
	return jwt.NewWithClaims(jwt.SigningMethodEdDSA, jwt.RegisteredClaims{
		Issuer: public.Issuer(), Subject: "executor", Audience: jwt.ClaimStrings{node},
		IssuedAt: jwt.NewNumericDate(now), ExpiresAt: jwt.NewNumericDate(now.Add(ExecutorTokenLifetime)), ID: rand.Text(),
	}).SignedString(k.private)
}
