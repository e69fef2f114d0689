package ivoa

import (
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
)

// Content is what a location of simple data says of what is there: the schema has no
// other place for it.
type Content struct {
	Location  string            // without what was said
	Checksums map[string]string // by algorithm, as NewChecksum has both
	Bytes     int64             // 0: not said
	About     int64             // bytes, as they were when somebody looked; nothing is held to that
	Name      string            // of the file in the session; "": as the location ends
}

// ParseContent reads a location that checksums, a size in bytes and a name may follow:
// #sha256=…&size=…&name=…. What they are called may be spelt in any way. A fragment that says nothing
// of the kind is left out. The error says what is wrong; the location is good all the
// same.
func ParseContent(location string) (Content, error) {
	plain, fragment, _ := strings.Cut(location, "#")
	c := Content{Location: plain}
	var wrong []error
	for part := range strings.SplitSeq(fragment, "&") {
		wrong = append(wrong, c.read(part))
	}
	return c, errors.Join(wrong...)
}

// read reads one part of a fragment.
func (c *Content) read(part string) error {
	name, value := part, ""
	if i := strings.IndexAny(part, "=:"); i >= 0 {
		name, value = part[:i], part[i+1:]
	}
	if strings.EqualFold(name, "size") {
		n, err := strconv.ParseInt(value, 10, 64)
		if err != nil || n < 0 {
			return errors.New("what follows #size= must be a number of bytes")
		}
		c.Bytes = n
		if n == 0 { // which is said by no size, but by the one checksum of an empty file
			return c.add("sha256", emptySHA256)
		}
		return nil
	}
	if strings.EqualFold(name, "about") {
		c.About, _ = strconv.ParseInt(value, 10, 64) // else it is a place within the file
		c.About = max(c.About, 0)
		return nil
	}
	if strings.EqualFold(name, "name") {
		return c.call(value)
	}
	if _, known := checksumDigits[plainAlgorithm(name)]; !known && !isHexadecimal(name, 32) && !isHexadecimal(value, 8) {
		return c.readUnknown(part)
	}
	return c.add(name, value)
}

// readUnknown ignores a place within the file, as #hdu=1, but keeps a checksum that it ends with, as in #checksum=md5:….
func (c *Content) readUnknown(part string) error {
	plain, _ := url.PathUnescape(part) // what is badly escaped is no checksum
	words := strings.FieldsFunc(plain, func(r rune) bool { return strings.ContainsRune("=:#;,", r) })
	if len(words) < 2 {
		return nil
	}
	sum, err := NewChecksum(words[len(words)-2], words[len(words)-1])
	if err != nil {
		return nil
	}
	return c.add(sum.Type, sum.Value)
}

// call reads the file's name, which is escaped as in any URL.
func (c *Content) call(escaped string) error {
	name, err := url.PathUnescape(escaped)
	if err != nil || !IsFileName(name) {
		return errors.New("what follows #name= must be the name of a file, without slashes")
	}
	c.Name = name
	return nil
}

// IsFileName reports whether a file can be called so in any directory.
func IsFileName(name string) bool {
	return name != "" && len(name) <= 255 && !strings.ContainsAny(name, "/\x00") && name != "." && name != ".."
}

// emptySHA256 is that of no bytes.
const emptySHA256 = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"

func (c *Content) add(name, value string) error {
	sum, err := NewChecksum(name, value)
	if err != nil {
		return err
	}
	if other, twice := c.Checksums[sum.Type]; twice && other != sum.Value {
		return fmt.Errorf("two %s checksums are given, and they differ", sum.Type)
	}
	if c.Checksums == nil {
		c.Checksums = map[string]string{}
	}
	c.Checksums[sum.Type] = sum.Value
	return nil
}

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
