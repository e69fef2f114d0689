package client

import (
	"context"
	"net/http"
	"net/url"
	"time"
)

// Link is a way into a session for a browser, which works once.
type Link struct {
	URL     string    `json:"url"`
	Expires time.Time `json:"expires"`
	// Sandboxed says that pages which need cookies won't work there.
	Sandboxed bool `json:"sandboxed,omitempty"`
}

// Link asks for a one-time link into a connector of a session.
func (c *Client) Link(ctx context.Context, session, connector string) (Link, error) {
	var link Link
	err := c.read(ctx, call{method: http.MethodPost, path: sessionPath(session) + "/links/" + url.PathEscape(connector)}, &link)
	return link, err
}
