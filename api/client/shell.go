package client

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"

	"starling/api/shell"
	"starling/api/wire"
	"starling/federation/tracing"
)

// OpenShell connects to a running job. Pass the connection to shell.Run.
func (c *Client) OpenShell(ctx context.Context, id string) (net.Conn, error) {
	if c.Timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, c.Timeout)
		defer cancel()
	}
	node := c.Current()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, node+sessionPath(id)+"/shell", nil)
	if err != nil {
		return nil, err
	}
	tracing.Send(tracing.Resume(ctx, c.Trace), req.Header)
	if err := c.authorize(req, node); err != nil {
		return nil, err
	}
	conn, resp, err := shell.Dial(ctx, c.http, req.URL.String(), req.Header)
	switch {
	case err == nil:
		return conn, nil
	case resp == nil:
		return nil, c.unreachable(err)
	case resp.StatusCode < http.StatusBadRequest:
		return nil, fmt.Errorf("the node at %s doesn't open a WebSocket: %w", node, err)
	}
	body, _ := io.ReadAll(resp.Body)
	problem := c.problemOf(resp, body)
	if wire.LacksRoute(problem.Status, problem.Detail) {
		return nil, errors.New("this node, or the one that runs the job, is too old to open a shell")
	}
	return nil, problem
}
