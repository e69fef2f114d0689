package possession

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"math/big"
	"slices"

	"filippo.io/nistec"
)

const (
	scalarBytes = 32
	pointBytes  = 1 + scalarBytes // of P-256, compressed
)

// es256 shows the point R of a signature (r, s), whose x is r, and proves knowledge of s with s·R = Y = digest·G + r·key.
// The commitment is k·R, and the response to c is z = k - c·s. So the commitment equals z·R + c·Y.
type es256 struct {
	key     *ecdsa.PublicKey
	message []byte
}

func (p es256) commit(signature []byte) ([]byte, func([]byte) []byte, error) {
	if len(signature) != 2*scalarBytes {
		return nil, nil, errSignature
	}
	s := number(signature[scalarBytes:])
	inverse := new(big.Int).ModInverse(s, order())
	y, err := p.target(signature[:scalarBytes])
	if err != nil || inverse == nil {
		return nil, nil, errSignature
	}
	k, err := rand.Int(rand.Reader, order())
	if err != nil {
		return nil, nil, err
	}
	r := times(inverse, y)
	return slices.Concat(r.BytesCompressed(), times(k, r).Bytes()), func(challenge []byte) []byte {
		c := number(challenge)
		return slices.Concat(r.BytesCompressed(), scalar(c.Sub(k, c.Mul(c, s))))
	}, nil
}

func (p es256) commitment(challenge, response []byte) ([]byte, error) {
	if len(response) != pointBytes+scalarBytes {
		return nil, errProof
	}
	r, err := nistec.NewP256Point().SetBytes(response[:pointBytes])
	if err != nil {
		return nil, err
	}
	y, err := p.target(response[1:pointBytes])
	if err != nil {
		return nil, err
	}
	sum := nistec.NewP256Point().Add(times(number(response[pointBytes:]), r), times(number(challenge), y))
	return slices.Concat(r.BytesCompressed(), sum.Bytes()), nil
}

// target returns Y for the x of R.
func (p es256) target(x []byte) (*nistec.P256Point, error) {
	r := number(x)
	if r.Mod(r, order()).Sign() == 0 { // Y wouldn't depend on the key
		return nil, errSignature
	}
	encoded, err := p.key.Bytes()
	if err != nil {
		return nil, err
	}
	key, err := nistec.NewP256Point().SetBytes(encoded)
	if err != nil {
		return nil, err
	}
	digest := sha256.Sum256(p.message)
	return key.Add(times(number(digest[:]), nistec.NewP256Point().SetGenerator()), times(r, key)), nil
}

func order() *big.Int { return elliptic.P256().Params().N }

func scalar(k *big.Int) []byte {
	return new(big.Int).Mod(k, order()).FillBytes(make([]byte, scalarBytes))
}

func times(k *big.Int, point *nistec.P256Point) *nistec.P256Point {
	product, _ := nistec.NewP256Point().ScalarMult(point, scalar(k)) // its only error is a scalar of another length
	return product
}
