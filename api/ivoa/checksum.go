package ivoa

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// emptySHA256 is that of no bytes.
const emptySHA256 = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"

var checksumAlgorithms = [...]string{"adler32", "md5", "sha1", "sha256", "sha512"}

// checksumDigits are the algorithms of checksums that are compared, with how many
// hexadecimal digits each has.
var checksumDigits = map[string]int{"adler32": 8, "md5": 32, "sha1": 40, "sha256": 64, "sha512": 128}

// plainAlgorithm is an algorithm's name as we write it: SHA-256 is sha256.
func plainAlgorithm(name string) string {
	return strings.ToLower(strings.NewReplacer("-", "", "_", "", " ", "").Replace(name))
}

// isHexadecimal reports whether text may be a checksum of an algorithm that nobody says, or
// that isn't known: so many hexadecimal digits or more.
func isHexadecimal(text string, least int) bool {
	return len(text) >= least && strings.Trim(text, "0123456789abcdefABCDEF") == ""
}

// NewChecksum reads a checksum however people spell it, and writes it as sha256 and
// hexadecimal digits in lower case. The error is for users.
func NewChecksum(algorithm, value string) (Checksum, error) {
	c := Checksum{Type: plainAlgorithm(algorithm), Value: strings.ToLower(strings.TrimSpace(value))}
	digits, known := checksumDigits[c.Type]
	if !known {
		return Checksum{}, fmt.Errorf("%.40q is not a supported checksum: use %s", algorithm, strings.Join(slices.Sorted(maps.Keys(checksumDigits)), ", "))
	}
	if c.Type == "adler32" && c.Value != "" && len(c.Value) < digits { // it is a number, and some leave out its zeros
		c.Value = strings.Repeat("0", digits-len(c.Value)) + c.Value
	}
	if len(c.Value) != digits || strings.Trim(c.Value, "0123456789abcdef") != "" {
		return Checksum{}, fmt.Errorf("the %s checksum must be %d hexadecimal digits", c.Type, digits)
	}
	return c, nil
}
