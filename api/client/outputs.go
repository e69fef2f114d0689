package client

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"

	"starling/api/submit"
	"starling/federation/backoff"
	"starling/federation/outbound"
	"starling/node/data/transfer"
)

// The outputs of a session.
const (
	Stdout = "stdout"
	Stderr = "stderr"
)

// CopyOutput writes one of a session's outputs to w: what there is, or with
// follow all until the session ends. A connection that breaks is taken up where
// it broke, and a node that is starting or stopping is asked again.
func (c *Client) CopyOutput(ctx context.Context, id, output string, follow bool, w io.Writer) error {
	if content, bundled := c.bundled[id].Content[output]; bundled && !follow {
		_, err := w.Write(content)
		return err
	}
	return c.copyOutput(ctx, id, output, follow, w, func() bool { return false })
}

// FollowOutput is CopyOutput for a caller who follows the session's events too. It saves asking whether the session has
// ended, if ended says so.
func (c *Client) FollowOutput(ctx context.Context, id, output string, w io.Writer, ended func() bool) error {
	return c.copyOutput(ctx, id, output, true, w, ended)
}

func (c *Client) copyOutput(ctx context.Context, id, output string, follow bool, w io.Writer, ended func() bool) error {
	var at position
	retry := backoff.Backoff{Min: firstPause, Max: lastPause}
	for {
		n, err := c.copyFrom(ctx, id, output, follow, &at, w)
		if n > 0 {
			at.offset += n
			retry.Reset()
		}
		switch {
		case !follow, isAtLostSite(err), err != nil && !passing(err):
			return err
		case err == nil && (ended() || c.over(ctx, id)):
			return nil
		}
		if !retry.Wait(ctx) {
			return ctx.Err()
		}
	}
}

// CopyAttemptOutput writes an output of one attempt to w.
func (c *Client) CopyAttemptOutput(ctx context.Context, id, attempt, output string, w io.Writer) error {
	of := &Results{Client: c, session: id, Attempt: attempt}
	content := transfer.NewReader(ctx, c.retry(), c.idle(), 0, of.opener("/"+output))
	defer content.Close()
	_, err := io.Copy(w, content)
	return err
}

// isAtLostSite reports whether a job has ended at a site that is lost, so that no other will take it over.
func isAtLostSite(err error) bool {
	p, is := errors.AsType[*Problem](err)
	return is && p.Type == "urn:starling:problem:unreachable"
}

// passing reports whether an error may be gone in a while.
func passing(err error) bool {
	var p *Problem
	return isUnreachable(err) || errors.As(err, &p) && outbound.Temporary(p.Status)
}

// over reports whether a session has ended: there may be no more to read, and more
// to come.
func (c *Client) over(ctx context.Context, id string) bool {
	session, err := c.Session(ctx, id)
	return err == nil && Terminal(session.Phase)
}

// position is how much of an output was read, and from which site.
type position struct {
	site   string
	offset int64
}

func (c *Client) copyFrom(ctx context.Context, id, output string, follow bool, at *position, w io.Writer) (int64, error) {
	what := call{method: http.MethodGet, path: sessionPath(id) + "/" + output, header: http.Header{"Accept": {"*/*"}}}
	if follow {
		what.query = url.Values{"follow": {"true"}}
	}
	if at.offset > 0 {
		what.header.Set("Range", fmt.Sprintf("bytes=%d-", at.offset))
	}
	resp, err := c.open(ctx, what)
	if hasStatus(err, http.StatusRequestedRangeNotSatisfiable) {
		return 0, nil // all of it has been read
	}
	if err != nil {
		return 0, err
	}
	defer resp.Body.Close()
	site := resp.Header.Get(submit.SiteHeader)
	if at.site != "" && site != at.site { // it has moved, and this is another attempt
		at.offset = 0
	}
	if at.site = site; at.offset > 0 && resp.StatusCode != http.StatusPartialContent {
		switch _, err := io.CopyN(io.Discard, resp.Body, at.offset); {
		case err == io.EOF:
			return 0, errors.New("the job was restarted, and its output is shorter than before")
		case err != nil:
			return 0, c.unreachable(err)
		}
	}
	source := &failing{reader: resp.Body}
	n, err := io.Copy(w, source)
	if source.err != nil {
		return n, c.unreachable(source.err)
	}
	return n, err
}

// failing remembers that it was the reading that failed, not the writing.
type failing struct {
	reader io.Reader
	err    error
}

func (f *failing) Read(p []byte) (int, error) {
	n, err := f.reader.Read(p)
	if err != nil && !errors.Is(err, io.EOF) {
		f.err = err
	}
	return n, err
}

func (c *Client) getJSON(ctx context.Context, path string, query url.Values, into any) error {
	return c.read(ctx, call{method: http.MethodGet, path: path, query: query}, into)
}
