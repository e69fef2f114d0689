package client

import (
	"context"

	"starling/node/broker/explain/told"
)

// Explanation tells what became of a session, and why it waited.
func (c *Client) Explanation(ctx context.Context, id string) (*told.Explanation, error) {
	explanation := new(told.Explanation)
	return explanation, c.getJSON(ctx, sessionPath(id)+"/explanation", nil, explanation)
}
