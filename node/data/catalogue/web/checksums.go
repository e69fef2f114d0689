package web

import (
	"net/http"

	"starling/api/ivoa"
	"starling/node/data/checksum"
)

// checksumsOf returns those of a whole file that an answer announces.
func checksumsOf(resp *http.Response) (all []ivoa.Checksum) {
	if checksum.ClaimsWebPage(resp.Header) {
		return nil // with its own checksum, a login page would pass for the file
	}
	sums := checksum.FromHeader(resp.Header)
	if resp.StatusCode == http.StatusOK { // else it is that of a part
		sums.AddBase64(checksum.MD5, resp.Header.Get("Content-MD5"))
	}
	for _, algorithm := range []string{checksum.SHA256, checksum.SHA512, checksum.SHA1, checksum.MD5, checksum.Adler32} {
		if sums[algorithm] != "" {
			all = append(all, ivoa.Checksum{Type: algorithm, Value: sums[algorithm]})
		}
	}
	return all
}
