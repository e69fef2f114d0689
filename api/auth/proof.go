package auth

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"

	"github.com/golang-jwt/jwt/v5"

	"starling/api/auth/possession"
	"starling/federation/identity"
)

// ProofHeader goes with an assertion. It holds the user's token, with a proof of possession in place of its signature.
const ProofHeader = "Starling-Proof"

// maxProof bounds it, in bytes: a token, and the proof for an RSA key of 8,192 bits.
const maxProof = maxToken + 11<<10

// A Hop is the way of a request from one node to another. A proof is valid for one of them.
type Hop struct {
	Federation string
	From, To   identity.NodeName
}

func (h Hop) context() string { return fmt.Sprintf("%q %q %q", h.Federation, h.From, h.To) }

// Prove returns what shows another node that this one has a token, and doesn't let that node use the token.
func (v *Verifier) Prove(ctx context.Context, secret identity.Secret, hop Hop) (string, error) {
	id := sha256.Sum256([]byte(hop.context() + secret.Reveal()))
	if proof, made := v.proofs.Get(id); made {
		return proof, nil
	}
	t, err := read(secret.Reveal())
	of, known := v.issuers[t.claims.Issuer]
	if err != nil || !known {
		return "", ErrBadToken
	}
	key, err := of.Keys.Key(ctx, t.algorithm, t.key)
	if err != nil {
		return "", err
	}
	raw, err := possession.Statement{Key: key, Message: []byte(t.signed), Context: hop.context()}.Prove(t.signature)
	if err != nil {
		return "", err
	}
	proof := t.signed + "." + base64.RawURLEncoding.EncodeToString(raw)
	v.proofs.Add(id, proof)
	return proof, nil
}

// VerifyProof returns what the issuer says in the token that a node has proved to have. The token must be for that node,
// whose URL is sender ("": unknown), or for this one: a site also sees tokens that are for its storage.
func (v *Verifier) VerifyProof(ctx context.Context, proof string, hop Hop, sender string) (identity.Subject, error) {
	if len(proof) > maxProof {
		return identity.Subject{}, fmt.Errorf("the proof has %d bytes, at most %d are read", len(proof), maxProof)
	}
	t, err := read(proof)
	if err != nil {
		return identity.Subject{}, fmt.Errorf("%w: %w", ErrBadToken, err)
	}
	t.provedIn = hop.context()
	subject, err := v.check(ctx, t, func(of issuer) *jwt.Validator {
		if sender != "" && slices.Contains(t.claims.Audience, sender) {
			return of.unaddressed
		}
		return of.validator
	})
	if err == nil && t.claims.exchanged(v.issuers[subject.Issuer].Trusted) {
		return identity.Subject{}, errors.New("the token comes from a token exchange, so you didn't log in at that node")
	}
	return subject, err
}
