package checksum

import (
	"bytes"
	"net/http"
	"strings"
)

// Servers answer 200 with a login page, or with the index of a directory, in the place of a file. The size and the
// checksums that they announce are then the page's.

// ClaimsWebPage reports whether an answer calls itself HTML. Some servers say that of all their files.
func ClaimsWebPage(h http.Header) bool {
	return strings.HasPrefix(strings.ToLower(h.Get("Content-Type")), "text/html")
}

// BeginsWebPage reports whether the first bytes of a body are those of a web page.
func BeginsWebPage(head []byte) bool {
	head = bytes.ToLower(bytes.TrimLeft(head, "\ufeff \t\r\n"))
	return strings.HasPrefix(http.DetectContentType(head), "text/html") || bytes.HasPrefix(head, []byte("<")) && bytes.Contains(head, []byte("<html"))
}
