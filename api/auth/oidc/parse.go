package oidc

import (
	"crypto/rsa"
	"encoding/base64"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/go-jose/go-jose/v4"
)

// What a set may have.
const (
	// MaxKeySetBytes bounds the document; the largest issuers' have some 20 KiB.
	MaxKeySetBytes = 256 << 10
	maxKeys        = 64
	maxID          = 256 // bytes of a kid
	// RSA keys: what is shorter can be broken, what is longer takes a node's time.
	minRSA = 2048 // bits
	maxRSA = 8192
)

// keySetDocument is a key as it is published.
type keySetDocument struct {
	ID         string         `json:"kid"`
	Use        string         `json:"use"`
	Operations []string       `json:"key_ops"`
	Algorithm  string         `json:"alg"`
	Private    jsontext.Value `json:"d"`
	material
}

// material is the part of a key that go-jose gets to see. It would reject a good key for a
// malformed certificate or thumbprint (x5c, x5t), which nothing here uses.
type material struct {
	Type  string `json:"kty"`
	Curve string `json:"crv,omitempty"`
	N     string `json:"n,omitempty"`
	E     string `json:"e,omitempty"`
	X     string `json:"x,omitempty"`
	Y     string `json:"y,omitempty"`
}

// ParseKeySet reads a document. Keys that aren't to be used are passed over; skipped
// says why. An error means that it is no set at all.
func ParseKeySet(body []byte) (set KeySet, skipped []error, err error) {
	if len(body) > MaxKeySetBytes {
		return KeySet{}, nil, fmt.Errorf("a key set of %d bytes; at most %d are read", len(body), MaxKeySetBytes)
	}
	var published struct {
		Keys *[]jsontext.Value `json:"keys"`
	}
	if err := json.Unmarshal(body, &published); err != nil {
		return KeySet{}, nil, errors.New("no key set: not a JSON object with each member once, and a list of keys")
	}
	if published.Keys == nil {
		return KeySet{}, nil, errors.New("no key set: it has no member keys")
	}
	if n := len(*published.Keys); n > maxKeys {
		return KeySet{}, nil, fmt.Errorf("%d keys; at most %d are read", n, maxKeys)
	}
	var keys []Key
	for i, raw := range *published.Keys {
		key, err := parseKey(raw)
		if errors.Is(err, errEncryptionKey) {
			continue
		}
		if err != nil {
			skipped = append(skipped, fmt.Errorf("key %d: %w", i+1, err))
			continue
		}
		keys = append(keys, key)
	}
	set, twins := KeySetOf(keys...)
	for _, twin := range twins {
		skipped = append(skipped, fmt.Errorf("two keys have the id %.40q; neither is used", twin.ID))
	}
	return set, skipped, nil
}

// errEncryptionKey is no fault: every realm of Keycloak publishes such a key.
var errEncryptionKey = errors.New("it is for encryption")

func parseKey(raw jsontext.Value) (Key, error) {
	var d keySetDocument
	if err := json.Unmarshal(raw, &d); err != nil {
		return Key{}, errors.New("its members are not of the types that RFC 7517 has")
	}
	switch {
	case d.Private != nil:
		return Key{}, errors.New("its private half is published: whoever has seen it can sign")
	case d.Use == "enc":
		return Key{}, errEncryptionKey
	case d.Use != "" && d.Use != "sig", d.Operations != nil && !slices.Contains(d.Operations, "verify"):
		return Key{}, errors.New("it is not for signatures")
	case len(d.ID) > maxID:
		return Key{}, fmt.Errorf("its id has more than %d bytes", maxID)
	}
	key := Key{ID: d.ID}
	switch {
	case d.Type == "RSA":
		key.Algorithm = RS256
	case d.Type == "EC" && d.Curve == "P-256":
		key.Algorithm, d.X, d.Y = ES256, padCoordinate(d.X), padCoordinate(d.Y)
	case d.Type == "OKP" && d.Curve == "Ed25519":
		key.Algorithm = EdDSA
	default:
		return Key{}, fmt.Errorf("kind %.20q %.20q is none of RSA, EC P-256, OKP Ed25519", d.Type, d.Curve)
	}
	if d.Algorithm != "" && d.Algorithm != key.Algorithm {
		return Key{}, fmt.Errorf("it is for algorithm %.20q, not for %s", d.Algorithm, key.Algorithm)
	}
	var err error
	key.Public, err = d.decode()
	return key, err
}

// padCoordinate restores the leading zeros that Glewlwyd leaves out of one P-256 key in 128.
func padCoordinate(encoded string) string {
	const size = 32
	value, err := base64.RawURLEncoding.DecodeString(encoded)
	if err != nil || len(value) == 0 || len(value) >= size {
		return encoded
	}
	return base64.RawURLEncoding.EncodeToString(append(make([]byte, size-len(value)), value...))
}

// decode decodes an RSA, EC or OKP key, and rejects a weak one.
func (m material) decode() (PublicKey, error) {
	text, err := json.Marshal(m)
	if err != nil {
		return nil, err
	}
	var jwk jose.JSONWebKey
	if err := jwk.UnmarshalJSON(text); err != nil {
		return nil, err
	}
	if key, ok := jwk.Key.(*rsa.PublicKey); ok {
		if bits := key.N.BitLen(); bits < minRSA || bits > maxRSA {
			return nil, fmt.Errorf("an RSA key of %d bits; want %d to %d", bits, minRSA, maxRSA)
		}
		if key.E < 3 || key.E > math.MaxInt32 || key.E%2 == 0 || key.N.Bit(0) == 0 {
			return nil, errors.New("an RSA key with an invalid modulus or exponent")
		}
	}
	return jwk.Key.(PublicKey), nil
}
