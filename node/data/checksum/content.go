package checksum

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// The algorithms, named as in ivoa.Checksum.
const (
	Adler32 = "adler32"
	MD5     = "md5"
	SHA1    = "sha1"
	SHA256  = "sha256"
	SHA512  = "sha512"
)

// Sums are checksums in hexadecimal, by algorithm.
type Sums map[string]string

// Content is what is known of a file: what its source has announced, or what has arrived.
type Content struct {
	Bytes int64 // 0 in an announcement: not known
	Sums  Sums
}

// Of returns the content with a size and a SHA-256, which is "" if it is not known.
func Of(bytes int64, sha256 string) Content {
	if sha256 == "" {
		return Content{bytes, Sums{}}
	}
	return Content{bytes, Sums{SHA256: sha256}}
}

// OfBytes returns the content of a small file.
func OfBytes(file []byte) Content {
	sum := sha256.Sum256(file)
	return Of(int64(len(file)), hex.EncodeToString(sum[:]))
}

// Verify returns a *Mismatch if what has arrived differs from the announcement, in its size or by an algorithm that both have.
func (announced Content) Verify(arrived Content) error {
	if announced.Bytes > 0 && arrived.Bytes != announced.Bytes {
		return &Mismatch{Got: fmt.Sprint(arrived.Bytes), Want: fmt.Sprint(announced.Bytes)}
	}
	for _, algorithm := range slices.Sorted(maps.Keys(announced.Sums)) {
		got, want := arrived.Sums[algorithm], strings.ToLower(announced.Sums[algorithm])
		if got != "" && got != want {
			return &Mismatch{algorithm, got, want}
		}
	}
	return nil
}

// Mismatch is the error of a file that is not what its source has announced.
type Mismatch struct {
	Algorithm string // "": the sizes differ
	Got, Want string
}

// Error implements error.
func (m *Mismatch) Error() string {
	if m.Algorithm == "" {
		return fmt.Sprintf("it is %s bytes long and should be %s", m.Got, m.Want)
	}
	name := strings.NewReplacer("SHA", "SHA-", "ADLER", "Adler-").Replace(strings.ToUpper(m.Algorithm))
	return fmt.Sprintf("its %s is %s and should be %s", name, m.Got, m.Want)
}
