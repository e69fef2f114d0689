package transfer

import (
	"context"
	"errors"
	"io"
	"net/http"
	"strconv"
	"strings"

	"starling/node/data/tree"
)

// Part takes a file as it comes.
type Part interface {
	io.Writer
	// Restart says that the file comes from its beginning, for the first time or again, and in
	// which version by its server; "": it doesn't say.
	Restart(version string) error
}

// file is a Part on disk.
type file struct{ tree.SparseWriter }

// Restart implements Part.
func (f *file) Restart(string) error {
	f.Offset, f.Expanded = 0, false
	return f.File.Truncate(0)
}

// Stream is Fetch into a Part. What it has got is whole only if there is no error.
func (s *Stager) Stream(ctx context.Context, r Request, into Part) (Result, error) {
	ctx, cancel := context.WithTimeout(ctx, s.Overall)
	defer cancel()
	t, err := newFetch(s, r, into)
	if err == nil {
		err = t.run(ctx)
	}
	if err != nil {
		return Result{}, t.explain(err)
	}
	return Result{Bytes: t.have, SHA256: t.hasher.SHA256(), Checked: len(t.expected) > 0}, nil
}

// Look asks a server whether a request's file would be given, of the size that the request says, if
// the server tells. It returns the file's version, "" where the
// server doesn't say, and its size, 0 where it doesn't. Of the file itself one byte is fetched: not
// all servers answer HEAD, and a signed URL is for GET alone.
func (s *Stager) Look(ctx context.Context, r Request) (version string, bytes int64, err error) {
	t := &fetch{Stager: s, Request: r}
	version, bytes, err = t.look(ctx)
	if err != nil {
		err = t.explain(err)
	}
	return version, bytes, err
}

// Permits is Look for a file that is read some other way, with retries.
func (s *Stager) Permits(ctx context.Context, r Request) error {
	t := &fetch{Stager: s, Request: r}
	err := t.retry().Do(ctx, func() (bool, error) {
		_, _, err := t.look(ctx)
		return false, err
	})
	if err != nil {
		return t.explain(err)
	}
	return nil
}

func (t *fetch) look(ctx context.Context) (tag string, bytes int64, err error) {
	ctx, cancel := context.WithTimeout(ctx, t.Headers)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, t.URL, nil)
	if err != nil {
		return "", 0, Permanent(errors.New("the location is not a URL"))
	}
	if err := t.authorise(ctx, req); err != nil {
		return "", 0, err
	}
	req.Header.Set("Accept-Encoding", "identity")
	req.Header.Set("Range", "bytes=0-0")
	resp, err := t.do(req)
	if err != nil {
		return "", 0, err
	}
	defer resp.Body.Close()
	switch resp.StatusCode {
	case http.StatusOK:
		bytes = max(resp.ContentLength, 0)
	case http.StatusPartialContent:
		_, total, _ := strings.Cut(resp.Header.Get("Content-Range"), "/")
		bytes, _ = strconv.ParseInt(total, 10, 64) // "*": it doesn't say
		bytes = max(bytes, 0)
	case http.StatusRequestedRangeNotSatisfiable: // it has no first byte
	default:
		return "", 0, t.refusal(resp)
	}
	return version(resp.Header), bytes, t.verifySize(bytes)
}
