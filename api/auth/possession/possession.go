// Package possession proves that one has a signature of a message, without giving the signature away.
//
// A bearer token is its claims and their signature. A node that sent both to a peer would let the peer use the token.
// It sends the claims and this proof instead. The peer checks the proof with the issuer's public key, and can make
// neither the token of it, nor a proof for another context.
//
// The proofs are the textbook zero-knowledge proofs of knowledge: Schnorr's (RFC 8235) for ES256 and EdDSA, and Guillou and
// Quisquater's for RS256. The prover commits to a random value, takes the hash of all that is public as the challenge
// (Fiat-Shamir), and responds. The verifier computes the commitment from challenge and response, and hashes again.
package possession

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"encoding/binary"
	"errors"
	"slices"
)

// challengeBytes makes a forger try 2^128 hashes.
const challengeBytes = 16

var (
	errKey       = errors.New("proofs need a key of P-256, Ed25519, or RSA with the exponent 65537")
	errSignature = errors.New("the signature is malformed")
	errProof     = errors.New("the proof does not verify")
)

// A Statement is what is proved: the prover has the key's signature of the message.
type Statement struct {
	Key     crypto.PublicKey
	Message []byte
	// Context says who proves it to whom. A proof is valid in no other.
	Context string
}

// A scheme is the proof for one key and message.
type scheme interface {
	// commit begins a proof. Two responses to one commitment would give the signature away.
	commit(signature []byte) (commitment []byte, respond func(challenge []byte) []byte, err error)
	// commitment is what the prover must have committed to, if the response is right.
	commitment(challenge, response []byte) ([]byte, error)
}

// Prove returns a proof. The signature is encoded as in a JWS.
func (s Statement) Prove(signature []byte) ([]byte, error) {
	scheme, err := s.scheme()
	if err != nil {
		return nil, err
	}
	commitment, respond, err := scheme.commit(signature)
	if err != nil {
		return nil, err
	}
	challenge, err := s.challenge(commitment)
	if err != nil {
		return nil, err
	}
	return slices.Concat(challenge, respond(challenge)), nil
}

// Verify returns nil if the proof was made for this statement, by somebody who has the signature.
func (s Statement) Verify(proof []byte) error {
	scheme, err := s.scheme()
	if err != nil {
		return err
	}
	if len(proof) < challengeBytes {
		return errProof
	}
	commitment, err := scheme.commitment(proof[:challengeBytes], proof[challengeBytes:])
	if err != nil {
		return errProof
	}
	if want, err := s.challenge(commitment); err != nil || !bytes.Equal(want, proof[:challengeBytes]) {
		return errProof
	}
	return nil
}

func (s Statement) scheme() (scheme, error) {
	switch key := s.Key.(type) {
	case *rsa.PublicKey:
		if key.E == rsaExponent {
			return rs256{key, s.Message}, nil
		}
	case *ecdsa.PublicKey:
		if key.Curve == elliptic.P256() {
			return es256{key, s.Message}, nil
		}
	case ed25519.PublicKey:
		return edDSA{key, s.Message}, nil
	}
	return nil, errKey
}

func (s Statement) challenge(commitment []byte) ([]byte, error) {
	key, err := x509.MarshalPKIXPublicKey(s.Key)
	if err != nil {
		return nil, err
	}
	transcript := []byte("starling proof of possession 1")
	for _, part := range [][]byte{key, s.Message, []byte(s.Context), commitment} {
		transcript = append(binary.BigEndian.AppendUint64(transcript, uint64(len(part))), part...)
	}
	sum := sha256.Sum256(transcript)
	return sum[:challengeBytes], nil
}
