package client

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"

	"starling/api/ivoa"
	"starling/api/wire"
)

// ErrOlderNode says that a node on the way can't copy or rename at a site.
var ErrOlderNode = errors.New("the node's release is too old for that")

// openBetween has no timeout, since a copy may take hours.
func (c *Client) openBetween(ctx context.Context, path string, from, to ivoa.Stored, contents bool) (*http.Response, error) {
	what := call{method: http.MethodPost, path: path, query: nodeQuery(from.Node)}
	what.query.Set("from", from.Location())
	what.query.Set("to", to.Location())
	if contents {
		what.query.Set("contents", "true")
	}
	resp, err := c.open(ctx, what)
	if NotFound(err) { // of the route, or of a file?
		what.query = nodeQuery(from.Node)
		if _, probed := c.do(ctx, what); NotFound(probed) {
			return nil, ErrOlderNode
		}
	}
	return resp, err
}

// CopyAtSite has a node copy between two of its places. With contents, the target directory keeps its mode and time.
func (c *Client) CopyAtSite(ctx context.Context, from, to ivoa.Stored, contents bool) (done wire.Copied, err error) {
	resp, err := c.openBetween(ctx, "/store-copies", from, to, contents)
	if err != nil {
		return done, err
	}
	return c.readCopied(resp)
}

// readCopied waits for the end of a copy.
func (c *Client) readCopied(resp *http.Response) (done wire.Copied, err error) {
	defer resp.Body.Close()
	if err := json.NewDecoder(io.LimitReader(resp.Body, 16<<20)).Decode(&done); err != nil {
		return done, c.unreachable(err)
	}
	if done.Unavailable {
		return done, &Problem{Status: http.StatusServiceUnavailable, Detail: done.Error}
	}
	if done.Error != "" {
		return done, errors.New(done.Error)
	}
	return done, nil
}

// Rename has a node give what is at one of its places another name.
func (c *Client) Rename(ctx context.Context, from, to ivoa.Stored) error {
	resp, err := c.openBetween(ctx, "/store-renames", from, to, false)
	if err != nil {
		return err
	}
	return resp.Body.Close()
}
