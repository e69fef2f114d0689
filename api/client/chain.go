package client

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/url"

	"starling/api/ivoa"
	"starling/api/wire"
	"starling/node/data/transfer"
)

// Layers returns the jobs whose changes to the working directory a session or an array inherits, the earlier first.
func (c *Client) Layers(ctx context.Context, id string) (jobs []string, err error) {
	var submission struct {
		Request struct {
			Data []struct {
				Location ivoa.Location `json:"location"`
			} `json:"data"`
		} `json:"request"`
	}
	err = c.getJSON(ctx, sessionPath(id)+"/submission", nil, &submission)
	if gone, is := errors.AsType[*Problem](err); is && gone.Status == http.StatusGone { // its site has lost its disk
		err = c.getJSON(ctx, sessionPath(id)+"/submission", url.Values{"copy": {"true"}}, &submission)
	}
	for _, d := range submission.Request.Data {
		if job, is := d.Location.Layer(); is {
			jobs = append(jobs, job)
		}
	}
	return jobs, err
}

// Changes opens the list of what a session has changed in its working directory.
func (c *Client) Changes(ctx context.Context, s *ivoa.Session) io.ReadCloser {
	if content, bundled := c.bundled[s.UUID()].Content[wire.PartChanges]; bundled {
		return openBundled(content, 0)
	}
	return c.OpenStored(ctx, ivoa.Stored{Node: s.Row().Site, Store: ivoa.StoreSessions, Path: s.UUID() + ivoa.ChangesSuffix})
}

// OpenStored opens a file of a store.
func (c *Client) OpenStored(ctx context.Context, at ivoa.Stored) io.ReadCloser {
	what := storeCall(http.MethodGet, at)
	return transfer.NewReader(ctx, c.retry(), c.idle(), 0, func(ctx context.Context, offset int64) (io.ReadCloser, error) {
		return c.openFrom(ctx, what, offset)
	})
}
