package web

import (
	"encoding/base64"
	"encoding/hex"
	"net/http"
	"slices"
	"strings"

	"starling/api/ivoa"
)

// checksumsOf are those of a whole file that an answer's headers have: Repr-Digest (RFC 9530),
// Digest (RFC 3230) and Content-MD5. An ETag is none.
func checksumsOf(resp *http.Response) (all []ivoa.Checksum) {
	if strings.HasPrefix(strings.ToLower(resp.Header.Get("Content-Type")), "text/html") {
		return nil // with its own checksum, a login page would pass for the file
	}
	add := func(algorithm, value string) {
		if sum, err := ivoa.NewChecksum(algorithm, value); err == nil && !slices.ContainsFunc(all, func(c ivoa.Checksum) bool { return c.Type == sum.Type }) {
			all = append(all, sum)
		}
	}
	for algorithm, value := range members(resp.Header.Values("Repr-Digest")) {
		value, _, _ = strings.Cut(value, ";")
		add(named(algorithm), hexadecimal(strings.Trim(value, ":")))
	}
	for algorithm, value := range members(resp.Header.Values("Digest")) {
		if !strings.EqualFold(algorithm, "adler32") { // which has hexadecimal digits there
			value = hexadecimal(value)
		}
		add(named(algorithm), value)
	}
	if resp.StatusCode == http.StatusOK { // else it is that of a part
		add("md5", hexadecimal(resp.Header.Get("Content-MD5")))
	}
	return all
}

// members are the names and values of a list in headers.
func members(lists []string) func(yield func(name, value string) bool) {
	return func(yield func(name, value string) bool) {
		for part := range strings.SplitSeq(strings.Join(lists, ","), ",") {
			if name, value, _ := strings.Cut(strings.TrimSpace(part), "="); !yield(name, value) {
				return
			}
		}
	}
}

// named is an algorithm as people call it: SHA is the first of that family.
func named(algorithm string) string {
	if strings.EqualFold(algorithm, "sha") {
		return "sha1"
	}
	return algorithm
}

// hexadecimal makes hexadecimal digits of base64; "" where it is none.
func hexadecimal(text string) string {
	sum, err := base64.StdEncoding.DecodeString(strings.TrimSpace(text))
	if err != nil {
		return ""
	}
	return hex.EncodeToString(sum)
}
