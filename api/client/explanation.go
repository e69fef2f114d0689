package client

import (
	"context"

	"starling/api/wire"
)

// Explanation tells what became of a session, and why it waited.
func (c *Client) Explanation(ctx context.Context, id string) (*wire.Explanation, error) {
	explanation := new(wire.Explanation)
	return explanation, c.getJSON(ctx, sessionPath(id)+"/explanation", nil, explanation)
}
