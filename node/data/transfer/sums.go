package transfer

import (
	"crypto/md5"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/hex"
	"fmt"
	"hash"
	"hash/adler32"
	"maps"
	"slices"
	"strings"
)

// names are the algorithms of checksums, as people write them.
var names = map[string]string{"adler32": "Adler-32", "md5": "MD5", "sha1": "SHA-1", "sha256": "SHA-256", "sha512": "SHA-512"}

// sums are the checksums of what has come so far: always the SHA-256, and the others that
// there is something to compare with.
type sums map[string]hash.Hash

func newSums(expected map[string]string) (sums, error) {
	s := sums{"sha256": sha256.New()}
	for algorithm := range expected {
		switch algorithm {
		case "adler32":
			s[algorithm] = adler32.New()
		case "md5":
			s[algorithm] = md5.New()
		case "sha1":
			s[algorithm] = sha1.New()
		case "sha512":
			s[algorithm] = sha512.New()
		case "sha256":
		default:
			return nil, Permanent(fmt.Errorf("its checksum has the unknown algorithm %q", algorithm))
		}
	}
	return s, nil
}

func (s sums) add(piece []byte) {
	for _, h := range s {
		h.Write(piece)
	}
}

func (s sums) reset() {
	for _, h := range s {
		h.Reset()
	}
}

func (s sums) of(algorithm string) string { return hex.EncodeToString(s[algorithm].Sum(nil)) }

// compare names the first checksum that isn't as expected, and both values.
func (s sums) compare(expected map[string]string) error {
	for _, algorithm := range slices.Sorted(maps.Keys(expected)) {
		if got, want := s.of(algorithm), strings.ToLower(expected[algorithm]); got != want {
			return Permanent(fmt.Errorf("its %s is %s and should be %s: the data or its description has changed", names[algorithm], got, want))
		}
	}
	return nil
}
