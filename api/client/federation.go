package client

import (
	"context"
	"net/http"
	"net/url"

	"starling/accounting"
	"starling/api/wire"
)

// Leave takes the node that is asked out of its federation; with force even if
// sessions have not ended there.
func (c *Client) Leave(ctx context.Context, force bool) error {
	query := url.Values{}
	if force {
		query.Set("force", "true")
	}
	_, err := c.do(ctx, call{method: http.MethodPost, path: "/federation/leave", query: query})
	return err
}

// Drain has an executor, or the whole node, take no new work for a time.
func (c *Client) Drain(ctx context.Context, order wire.Closure) (*wire.Drained, error) {
	out := new(wire.Drained)
	return out, c.order(ctx, "/maintenance", order, "", out)
}

// Resize gives a node's built-in executors more or less of their machine.
func (c *Client) Resize(ctx context.Context, order wire.Resize) (*wire.Resized, error) {
	out := new(wire.Resized)
	return out, c.order(ctx, "/maintenance/capacity", order, "", out)
}

// Resume has it take work again.
func (c *Client) Resume(ctx context.Context, executor string) error {
	query := url.Values{}
	if executor != "" {
		query.Set("executor", executor)
	}
	_, err := c.do(ctx, call{method: http.MethodDelete, path: "/maintenance", query: query})
	return err
}

// Revocations lists the certificates of nodes that were revoked.
func (c *Client) Revocations(ctx context.Context) (*RevocationList, error) {
	list := new(RevocationList)
	return list, c.getJSON(ctx, "/federation/revocations", nil, list)
}

// RevocationList lists revoked certificates.
type RevocationList struct {
	Revocations []accounting.RevokeCertificate `json:"revocations"`
}

// Revoke has certificates of a node be good for nothing any more.
func (c *Client) Revoke(ctx context.Context, r wire.Revocation) (*wire.Exclusion, error) {
	out := new(wire.Exclusion)
	return out, c.order(ctx, "/federation/revocations", r, "", out)
}

// Disks says who uses the disks of a node.
func (c *Client) Disks(ctx context.Context) (*wire.DiskUse, error) {
	use := new(wire.DiskUse)
	return use, c.getJSON(ctx, "/disks", nil, use)
}
