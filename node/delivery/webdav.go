package delivery

import (
	"context"
	"net/http"
	"net/url"
	"strings"
	"time"

	"starling/federation/identity"
	"starling/node/problem"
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

// makeCollection makes a directory and those above it. It also returns nil where the server
// doesn't know MKCOL, which it says with the same status as that the directory exists.
func (w *web) makeCollection(ctx context.Context, dir *url.URL, token identity.Secret) error {
	w.making.Lock()
	defer w.making.Unlock()
	return w.mkcol(ctx, dir, token)
}

func (w *web) mkcol(ctx context.Context, dir *url.URL, token identity.Secret) error {
	if strings.Trim(dir.Path, "/") == "" {
		return nil
	}
	answer, err := w.ask(ctx, "MKCOL", dir, token)
	if err != nil {
		return err
	}
	switch answer.StatusCode {
	case http.StatusConflict, http.StatusNotFound:
		if err := w.mkcol(ctx, parentOf(dir), token); err != nil {
			return err
		}
		if answer, err = w.ask(ctx, "MKCOL", dir, token); err != nil {
			return err
		}
	}
	// Another session, such as a run of the same array, may have made it at the same moment.
	if succeeded(answer) || answer.StatusCode == http.StatusMethodNotAllowed || w.findCollection(ctx, dir, token) == nil {
		return nil
	}
	return judge(dir.Host, answer, time.Now())
}

// findCollection returns nil if a WebDAV server has a directory.
func (w *web) findCollection(ctx context.Context, dir *url.URL, token identity.Secret) error {
	answer, err := w.ask(ctx, "PROPFIND", dir, token)
	switch {
	case err != nil:
		return err
	case answer.StatusCode == http.StatusMultiStatus:
		return nil
	case succeeded(answer):
		return problem.New(problem.CodeForbidden, "%s is no WebDAV server", dir.Host)
	}
	return judge(dir.Host, answer, time.Now())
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
