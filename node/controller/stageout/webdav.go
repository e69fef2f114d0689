package stageout

import (
	"context"
	"net/http"
	"net/url"
	"strings"
	"time"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/federation/outbound"
)

// mayLackDirectory reports whether a server may answer a PUT so because the file's directory is
// missing. WebDAV prescribes 409, but 403, 404 and 500 are in use too.
func mayLackDirectory(code int) bool {
	return code == http.StatusConflict || code == http.StatusNotFound || code == http.StatusForbidden || code == http.StatusInternalServerError
}

// parentOf is the URL of the directory above another, with a slash at its end. It keeps the query,
// which may carry a token.
func parentOf(u *url.URL) *url.URL {
	parent := *u
	escaped := strings.TrimRight(u.EscapedPath(), "/")
	parent.RawPath = escaped[:strings.LastIndexByte(escaped, '/')+1]
	parent.Path, _ = url.PathUnescape(parent.RawPath) // it was escaped just now
	return &parent
}

// putDirectory makes an empty directory.
func (w *web) putDirectory(ctx context.Context, location string, token identity.Secret) error {
	dir, err := url.Parse(ivoa.SplitURL(location).Below("").String())
	if err != nil {
		return errNoURL
	}
	answer, err := w.makeCollection(ctx, dir, token)
	if err != nil || answer.StatusCode == http.StatusCreated || w.hasCollection(ctx, dir, token) {
		return err
	}
	switch code := answer.StatusCode; {
	case succeeded(answer), code == http.StatusBadRequest, code == http.StatusMethodNotAllowed, code == http.StatusNotImplemented:
		return errNoDirectories // it is no WebDAV server
	}
	return judge(dir.Host, answer, time.Now())
}

// makeParents makes the directories above a file. It also returns nil where the server doesn't
// know MKCOL, which it says with the same status as that the directory exists.
func (w *web) makeParents(ctx context.Context, file *url.URL, token identity.Secret) error {
	answer, err := w.makeCollection(ctx, parentOf(file), token)
	// Another session, such as a run of the same array, may have made it at the same moment.
	if err != nil || succeeded(answer) || answer.StatusCode == http.StatusMethodNotAllowed || w.hasCollection(ctx, parentOf(file), token) {
		return err
	}
	return judge(file.Host, answer, time.Now())
}

// makeCollection makes a directory and those above it, and returns the answer about the directory.
func (w *web) makeCollection(ctx context.Context, dir *url.URL, token identity.Secret) (*http.Response, error) {
	w.making.Lock()
	defer w.making.Unlock()
	return w.mkcol(ctx, dir, token)
}

func (w *web) mkcol(ctx context.Context, dir *url.URL, token identity.Secret) (*http.Response, error) {
	answer, err := w.ask(ctx, "MKCOL", dir, token)
	if err != nil || answer.StatusCode != http.StatusConflict && answer.StatusCode != http.StatusNotFound || atTop(dir) {
		return answer, err
	}
	if above, err := w.mkcol(ctx, parentOf(dir), token); err != nil || outbound.Temporary(above.StatusCode) {
		return above, err
	}
	return w.ask(ctx, "MKCOL", dir, token)
}

// atTop reports whether a URL has no directory above it that could be missing.
func atTop(u *url.URL) bool { return strings.Trim(parentOf(u).Path, "/") == "" }

// hasCollection reports whether a WebDAV server says that it has a directory.
func (w *web) hasCollection(ctx context.Context, dir *url.URL, token identity.Secret) bool {
	answer, err := w.ask(ctx, "PROPFIND", dir, token)
	return err == nil && answer.StatusCode == http.StatusMultiStatus
}

// ask makes a request without a body.
func (w *web) ask(ctx context.Context, method string, about *url.URL, token identity.Secret) (*http.Response, error) {
	ctx, cancel := context.WithTimeout(ctx, stall)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, method, about.String(), http.NoBody)
	if err != nil {
		return nil, errNoURL
	}
	if method == "PROPFIND" {
		r.Header.Set("Depth", "0")
	}
	return w.do(r, token)
}
