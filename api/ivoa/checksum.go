package ivoa

import (
	"fmt"
	"slices"
	"strings"
)

// emptySHA256 is that of no bytes.
const emptySHA256 = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"

// The supported algorithms, and the number of hexadecimal digits of each.
var (
	checksumAlgorithms = [...]string{"adler32", "md5", "sha1", "sha256", "sha512"}
	checksumDigits     = [len(checksumAlgorithms)]int{8, 32, 40, 64, 128}
)

// plainAlgorithm is an algorithm's name as we write it: SHA-256 is sha256.
func plainAlgorithm(name string) string {
	return strings.ToLower(strings.NewReplacer("-", "", "_", "", " ", "").Replace(name))
}

func isHexadecimal(text string, minDigits int) bool {
	return len(text) >= minDigits && strings.Trim(text, "0123456789abcdefABCDEF") == ""
}

// NewChecksum reads a checksum however people spell it, and writes it as sha256 and
// hexadecimal digits in lower case. The error is for users.
func NewChecksum(algorithm, value string) (Checksum, error) {
	c := Checksum{Type: plainAlgorithm(algorithm), Value: strings.ToLower(strings.TrimSpace(value))}
	known := slices.Index(checksumAlgorithms[:], c.Type)
	if known < 0 {
		return Checksum{}, fmt.Errorf("%.40q is not a supported checksum: use %s", algorithm, strings.Join(checksumAlgorithms[:], ", "))
	}
	digits := checksumDigits[known]
	if c.Type == "adler32" && c.Value != "" && len(c.Value) < digits { // it is a number, and some leave out its zeros
		c.Value = strings.Repeat("0", digits-len(c.Value)) + c.Value
	}
	if len(c.Value) != digits || strings.Trim(c.Value, "0123456789abcdef") != "" {
		return Checksum{}, fmt.Errorf("the %s checksum must be %d hexadecimal digits", c.Type, digits)
	}
	return c, nil
}
