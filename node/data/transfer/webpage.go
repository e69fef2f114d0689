package transfer

import (
	"errors"
	"net/http"
	"net/url"
	"path"
	"strings"

	"starling/api/ivoa"
	"starling/federation/text"
	"starling/node/data/checksum"
)

// errWebPage refuses a page. Nothing tells whether a job wants the index of a directory or the files in it, so the
// message has the form that gets the index, unless the URL may hold a secret.
func (t *fetch) errWebPage() error {
	advice := "add #name=page.html if you want the page"
	if strings.HasSuffix(t.URL, "/") && ivoa.SplitURL(t.URL).Redacted() == t.URL && !strings.Contains(t.URL, "'") {
		advice = "write --data '" + t.URL + "#name=index.html' to get the page as index.html"
	}
	return Permanent(errors.New("the server sent a web page, such as a login page or the index of a directory; " +
		"name the file itself, by a public or signed URL, or " + advice + " (a task's path must then end in .html)"))
}

var (
	dataExtension = text.Pattern(`^\.[A-Za-z][A-Za-z0-9]*$`)
	htmlExtension = text.Pattern(`(?i)^\.[sx]?html?$`)
	pageExtension = text.Pattern(`(?i)^\.(?:[sx]?html?|php|aspx?|jsp|cgi|cfm|do|pl)$`)
)

// mayBeWebPage reports whether an answer claims to be HTML although the request names a directory or another type of
// file. A checksum would show that anyway.
func (t *fetch) mayBeWebPage(h http.Header) bool {
	u, err := url.Parse(t.URL)
	if err != nil || t.Here || t.SHA256 != "" || len(t.Checksums) > 0 || !checksum.ClaimsWebPage(h) {
		return false
	}
	if htmlExtension().MatchString(path.Ext(u.Path)) { // whatever the job calls it
		return false
	}
	extension := path.Ext(t.Name)
	if extension == "" {
		extension = path.Ext(u.Path)
	}
	isDirectory := len(u.Path) > 1 && strings.HasSuffix(u.Path, "/")
	return (isDirectory || dataExtension().MatchString(extension)) && !pageExtension().MatchString(extension)
}
