package possession

import (
	"bytes"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"math/big"
	"slices"
)

const (
	rsaExponent = 65537
	// A round's challenge must be below the exponent, so it has two bytes.
	rsaRounds = challengeBytes / 2
	// sha256Info precedes the digest in a padded message (RFC 8017, section 9.2).
	sha256Info = "\x30\x31\x30\x0d\x06\x09\x60\x86\x48\x01\x65\x03\x04\x02\x01\x05\x00\x04\x20"
)

// rs256 proves knowledge of s with s^e = y (mod n), where y is the padded message. In each round the commitment is k^e,
// and the response to c is z = k·s^c. So the commitment equals z^e·y^-c.
type rs256 struct {
	key     *rsa.PublicKey
	message []byte
}

func (p rs256) commit(signature []byte) (commitment []byte, respond func([]byte) []byte, err error) {
	var nonces [rsaRounds]*big.Int
	for i := range nonces {
		if nonces[i], err = rand.Int(rand.Reader, p.key.N); err != nil {
			return nil, nil, err
		}
		commitment = append(commitment, p.encode(p.raise(nonces[i]))...)
	}
	return commitment, func(challenge []byte) (response []byte) {
		for i, k := range nonces {
			response = append(response, p.timesPower(k, number(signature), challenge[2*i:][:2])...)
		}
		return response
	}, nil
}

func (p rs256) commitment(challenge, response []byte) (commitment []byte, err error) {
	size, digest := p.key.Size(), sha256.Sum256(p.message)
	padding := bytes.Repeat([]byte{0xff}, max(0, size-3-len(sha256Info)-len(digest)))
	y := number(slices.Concat([]byte{0, 1}, padding, []byte{0}, []byte(sha256Info), digest[:]))
	inverse := y.ModInverse(y, p.key.N)
	if inverse == nil || len(response) != rsaRounds*size {
		return nil, errProof
	}
	for i := range rsaRounds {
		z := number(response[i*size:][:size])
		if z.Sign() == 0 || z.Cmp(p.key.N) >= 0 { // zero would answer every challenge
			return nil, errProof
		}
		commitment = append(commitment, p.timesPower(p.raise(z), inverse, challenge[2*i:][:2])...)
	}
	return commitment, nil
}

// raise returns x^e.
func (p rs256) raise(x *big.Int) *big.Int {
	return new(big.Int).Exp(x, big.NewInt(rsaExponent), p.key.N)
}

// timesPower encodes x·base^c.
func (p rs256) timesPower(x, base *big.Int, c []byte) []byte {
	z := new(big.Int).Exp(base, number(c), p.key.N)
	return p.encode(z.Mod(z.Mul(z, x), p.key.N))
}

func (p rs256) encode(x *big.Int) []byte { return x.FillBytes(make([]byte, p.key.Size())) }

func number(bigEndian []byte) *big.Int { return new(big.Int).SetBytes(bigEndian) }
