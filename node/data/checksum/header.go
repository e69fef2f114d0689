package checksum

import (
	"encoding/base64"
	"encoding/hex"
	"net/http"
	"strings"

	"starling/api/ivoa"
)

// FromHeader returns the checksums of a whole file that an answer has: grid storage sends Digest (RFC 3230), newer
// servers Repr-Digest (RFC 9530), and S3 a header of its own. What is malformed is left out. An ETag is no checksum.
func FromHeader(h http.Header) Sums {
	sums := Sums{}
	for _, name := range []string{"Repr-Digest", "Digest"} {
		for member := range strings.SplitSeq(strings.Join(h.Values(name), ","), ",") {
			algorithm, value, _ := strings.Cut(strings.TrimSpace(member), "=")
			value, _, _ = strings.Cut(value, ";")
			switch {
			case strings.EqualFold(algorithm, Adler32) && name == "Digest":
				sums.add(Adler32, value)
			case strings.EqualFold(algorithm, "sha"):
				sums.AddBase64(SHA1, strings.Trim(value, ":"))
			default:
				sums.AddBase64(algorithm, strings.Trim(value, ":"))
			}
		}
	}
	if !strings.EqualFold(h.Get("X-Amz-Checksum-Type"), "COMPOSITE") { // that is a checksum of the parts' checksums
		sums.AddBase64(SHA256, h.Get("X-Amz-Checksum-Sha256"))
	}
	return sums
}

// AddBase64 adds a checksum, unless it is malformed or there is one by its algorithm already.
func (s Sums) AddBase64(algorithm, value string) {
	if sum, err := base64.StdEncoding.DecodeString(strings.TrimSpace(value)); err == nil {
		s.add(algorithm, hex.EncodeToString(sum))
	}
}

func (s Sums) add(algorithm, value string) {
	if sum, err := ivoa.NewChecksum(algorithm, value); err == nil && s[sum.Type] == "" {
		s[sum.Type] = sum.Value
	}
}

// ReprDigest writes a SHA-256 for the header of that name.
func ReprDigest(sha256 string) string {
	sum, _ := hex.DecodeString(sha256)
	return "sha-256=:" + base64.StdEncoding.EncodeToString(sum) + ":"
}
