package possession

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha512"
	"slices"

	"filippo.io/edwards25519"
)

// edDSA shows the point R of a signature (R, s), and proves knowledge of s with s·B = Y = R + digest·key.
// The commitment is k·B, and the response to c is z = k - c·s. So the commitment equals z·B + c·Y.
type edDSA struct {
	key     ed25519.PublicKey
	message []byte
}

func (edDSA) commit(signature []byte) ([]byte, func([]byte) []byte, error) {
	r, s, err := pointAndScalar(signature)
	if err != nil {
		return nil, nil, err
	}
	var random [sha512.Size]byte
	_, _ = rand.Read(random[:]) // it never fails
	k := reduce(random[:])
	return slices.Concat(r.Bytes(), new(edwards25519.Point).ScalarBaseMult(k).Bytes()), func(challenge []byte) []byte {
		c := reduce(challenge)
		return slices.Concat(r.Bytes(), c.Subtract(k, c.Multiply(c, s)).Bytes())
	}, nil
}

func (p edDSA) commitment(challenge, response []byte) ([]byte, error) {
	r, z, err := pointAndScalar(response)
	if err != nil {
		return nil, err
	}
	key, err := new(edwards25519.Point).SetBytes(p.key)
	if err != nil {
		return nil, err
	}
	digest := sha512.Sum512(slices.Concat(r.Bytes(), p.key, p.message))
	y := key.Add(r, key.ScalarMult(reduce(digest[:]), key))
	return slices.Concat(r.Bytes(), new(edwards25519.Point).VarTimeDoubleScalarBaseMult(reduce(challenge), y, z).Bytes()), nil
}

// pointAndScalar reads a signature or a response.
func pointAndScalar(both []byte) (*edwards25519.Point, *edwards25519.Scalar, error) {
	if len(both) != ed25519.SignatureSize {
		return nil, nil, errSignature
	}
	point, err := new(edwards25519.Point).SetBytes(both[:scalarBytes])
	if err != nil {
		return nil, nil, err
	}
	s, err := edwards25519.NewScalar().SetCanonicalBytes(both[scalarBytes:])
	return point, s, err
}

// reduce makes a scalar of at most 64 bytes.
func reduce(littleEndian []byte) *edwards25519.Scalar {
	var wide [sha512.Size]byte
	copy(wide[:], littleEndian)
	s, _ := edwards25519.NewScalar().SetUniformBytes(wide[:]) // its only error is another length
	return s
}
