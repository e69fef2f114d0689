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

// DeleteResults deletes the results of a session.
func (c *Client) DeleteResults(
	ctx context.Context, id string, how wire.DeleteResults,
) (done wire.DeletedResults, err error) {
	what := call{method: http.MethodDelete, path: sessionPath(id) + "/results", query: url.Values{}}
	setFlag(what.query, "siblings", how.Siblings)
	setFlag(what.query, wire.EvenIfNeeded, how.EvenIfNeeded)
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

// setFlag leaves out a parameter that is false, since older nodes refuse those that they don't know.
func setFlag(query url.Values, name string, value bool) {
	if value {
		query.Set(name, "true")
	}
}
