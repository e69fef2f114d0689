package despatch

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"

	"starling/api/shell"
)

// Shell connects to the user who waits for one of UpdatesAnswer.Shells. Pass the connection to
// shell.Serve. The context bounds only the handshake.
func (c *Client) Shell(ctx context.Context, ref string, fence uint64, id string) (net.Conn, error) {
	header := http.Header{}
	if c.Token != "" {
		header.Set("Authorization", "Bearer "+c.Token)
	}
	address := fmt.Sprintf("%s/history/%s/shells/%s?fence=%d", c.Base, url.PathEscape(ref), url.PathEscape(id), fence)
	conn, response, err := shell.Dial(ctx, c.HTTP, address, header)
	if err != nil && response != nil && response.StatusCode >= http.StatusBadRequest {
		body, _ := io.ReadAll(response.Body)
		return nil, problemOf(response, body)
	}
	return conn, err
}
