package client

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"

	"starling/api/wire"
	"starling/node/data/transfer"
)

// Provenance returns the metadata of a job's RO-Crate.
func (c *Client) Provenance(ctx context.Context, id string) ([]byte, error) {
	got, err := c.do(ctx, call{method: http.MethodGet, path: sessionPath(id) + "/provenance"})
	if problem, is := errors.AsType[*Problem](err); is && wire.LacksRoute(problem.Status, problem.Detail) {
		return nil, errors.New("this node's release has no provenance: ask another node")
	}
	if err != nil {
		return nil, err
	}
	return got.body, nil
}

// SubmittedRequest returns the request of the caller's job, in JSON and with its secrets.
func (c *Client) SubmittedRequest(ctx context.Context, id string) ([]byte, error) {
	var submission struct {
		Request json.RawMessage `json:"request"`
	}
	err := c.getJSON(ctx, sessionPath(id)+"/submission", nil, &submission)
	return submission.Request, err
}

// OpenUpload reads a file that the caller has uploaded to this node.
func (c *Client) OpenUpload(ctx context.Context, sha256 string) io.ReadCloser {
	return transfer.NewReader(ctx, c.retry(), c.idle(), 0, func(ctx context.Context, offset int64) (io.ReadCloser, error) {
		return c.openFrom(ctx, call{method: http.MethodGet, path: "/uploads/" + sha256}, offset)
	})
}
