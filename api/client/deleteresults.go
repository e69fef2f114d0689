package client

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/url"

	"starling/api/wire"
)

// DeleteResults deletes the results of a session. With siblings, it also deletes those that its site has of the other
// ended runs or steps of its array or workflow.
func (c *Client) DeleteResults(ctx context.Context, id string, siblings bool) (done wire.DeletedResults, err error) {
	what := call{method: http.MethodDelete, path: sessionPath(id) + "/results"}
	if siblings {
		what.query = url.Values{"siblings": {"true"}}
	}
	resp, err := c.open(ctx, what) // without a timeout: there may be many files
	if p, is := errors.AsType[*Problem](err); is && (p.Status == http.StatusMethodNotAllowed || wire.LacksRoute(p.Status, p.Detail)) {
		return done, errors.New("this node or the job's site runs a release that can't delete results")
	}
	if err != nil {
		return done, err
	}
	defer resp.Body.Close()
	return done, json.NewDecoder(io.LimitReader(resp.Body, maxAnswer)).Decode(&done)
}
