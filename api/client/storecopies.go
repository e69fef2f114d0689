package client

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"starling/api/ivoa"
	"starling/api/wire"
	"starling/node/data/transfer"
	"starling/node/data/tree"
)

// ErrOlderNode says that a node on the way can't copy or rename at a site.
var ErrOlderNode = errors.New("the node's release is too old for that")

// refusesParameter reports whether a node doesn't know a parameter of a query, or its value.
func refusesParameter(err error, name string) bool {
	refused, is := errors.AsType[*Problem](err)
	return is && refused.Status == http.StatusBadRequest && refused.Field == name
}

// openBetween has no timeout, since a copy may take hours.
func (c *Client) openBetween(ctx context.Context, path string, from, to ivoa.Stored, more url.Values) (*http.Response, error) {
	what := call{method: http.MethodPost, path: path, query: nodeQuery(from.Node)}
	what.query.Set("from", from.Location().Unredacted())
	what.query.Set("to", to.Location().Unredacted())
	maps.Copy(what.query, more)
	resp, err := c.open(ctx, what)
	if refusesParameter(err, "overwrite") {
		return nil, ErrOlderNode
	}
	if NotFound(err) { // of the route, or of a file?
		what.query = nodeQuery(from.Node)
		if _, probed := c.do(ctx, what); NotFound(probed) {
			return nil, ErrOlderNode
		}
	}
	return resp, err
}

// CopyAtSite has a node copy between two of its places. With contents, the target directory keeps its mode and time.
func (c *Client) CopyAtSite(ctx context.Context, from, to ivoa.Stored, contents bool, o tree.Overwrite) (done wire.Copied, err error) {
	more := url.Values{}
	setFlag(more, "contents", contents)
	setUnlessEmpty(more, "overwrite", string(o))
	resp, err := c.openBetween(ctx, "/store-copies", from, to, more)
	if err != nil {
		return done, err
	}
	return c.readCopied(resp, nil)
}

// readCopied waits for the end of a copy. Numbers before its outcome say how many bytes have arrived.
func (c *Client) readCopied(resp *http.Response, position *transfer.Position) (done wire.Copied, err error) {
	defer resp.Body.Close()
	body, report := bufio.NewReader(resp.Body), position.Jump
	for {
		next, err := body.Peek(1)
		if err != nil || next[0] < '0' || next[0] > '9' {
			break
		}
		line, _ := body.ReadSlice('\n') // an error comes again below
		if arrived, err := strconv.ParseInt(strings.TrimSpace(string(line)), 10, 64); err == nil && arrived > 0 {
			report(arrived)
			report = position.Move // the first may be that of an earlier transfer
		}
	}
	if err := json.NewDecoder(io.LimitReader(body, 16<<20)).Decode(&done); err != nil {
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
func (c *Client) Rename(ctx context.Context, from, to ivoa.Stored, evenIfNeeded bool) error {
	more := url.Values{}
	setFlag(more, wire.EvenIfNeeded, evenIfNeeded)
	resp, err := c.openBetween(ctx, "/store-renames", from, to, more)
	if err != nil {
		return err
	}
	return resp.Body.Close()
}
