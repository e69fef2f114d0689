package client

import (
	"context"
	"net/http"

	"starling/api/ivoa"
)

// ListFirst returns the first page of what a directory has, in one request.
func (c *Client) ListFirst(ctx context.Context, dir ivoa.Stored) ([]StoredFile, error) {
	var page struct {
		Files []StoredFile `json:"files"`
	}
	what := storeCall(http.MethodGet, dir)
	what.query.Set("limit", "1000") // the most that a node gives by default
	err := c.read(ctx, what, &page)
	return page.Files, err
}
