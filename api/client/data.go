package client

import (
	"context"
	"net/url"

	"starling/api/wire"
)

// FoundData is where data are.
type FoundData struct {
	Data []wire.Whereabouts `json:"data"`
}

// FindData asks where data are, by their names.
func (c *Client) FindData(ctx context.Context, names []string) (*FoundData, error) {
	found := new(FoundData)
	return found, c.getJSON(ctx, "/data", url.Values{"name": names}, found)
}
